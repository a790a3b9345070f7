#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace muster::e2e {

// A datastore for the agents of a test: a file, or a real server in the test's own network. It is
// empty at first. The tests of a program use the same server one after the other. Only for the main
// thread.
class Datastore {
 public:
  virtual ~Datastore() = default;

  virtual std::string kind() const = 0;  // "sqlite", "redis", "postgresql"
  virtual std::string url() const = 0;   // for --datastore; holds the password, if there is one
  virtual std::string secret() const { return ""; }  // the current password

  // Writes hang, but connections stay open: stops the server's processes, or keeps a lock on the
  // file.
  virtual absl::Status Freeze() = 0;
  virtual absl::Status Thaw() = 0;
};

// A datastore with a server process.
class ServerDatastore : public Datastore {
 public:
  // Kills the server, as a power failure would.
  virtual void Kill() = 0;
  virtual absl::Status StartAgain() = 0;
  // Also ends the open sessions.
  virtual absl::Status ChangePassword(const std::string& password) = 0;
};

// A new file "shared.db" in `folder`.
std::unique_ptr<Datastore> MakeSqlite(const std::string& folder);
absl::StatusOr<std::unique_ptr<ServerDatastore>> MakeRedis();
absl::StatusOr<std::unique_ptr<ServerDatastore>> MakePostgresql();
// `folder` is used for SQLite.
absl::StatusOr<std::unique_ptr<Datastore>> MakeDatastore(const std::string& kind,
                                                         const std::string& folder);

// All kinds but "none".
inline const std::vector<std::string> kDatastoreKinds = {"sqlite", "redis", "postgresql"};

}  // namespace muster::e2e
