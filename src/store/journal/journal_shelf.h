#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace muster::store {

// The journal archive. When a host moves to another cluster, its events.db is renamed to
// events-of-CLUSTER.db, so that the data are neither shared nor deleted. The caller must close the
// Journal before its file is moved. All methods except PathOf() block on disk I/O.
class JournalShelf {
 public:
  explicit JournalShelf(std::string folder) : folder_(std::move(folder)) {}

  std::string PathOf(const std::string& cluster) const;
  bool Has(const std::string& cluster) const;
  // Archives events.db as the journal of `cluster`. An existing archive gets a numeric suffix.
  absl::Status SetAside(const std::string& cluster) const {
    return ArchiveCurrent(cluster).status();
  }
  // Archives events.db like SetAside(), and then restores the archive of `wanted`, which must
  // exist.
  absl::Status Exchange(const std::string& cluster, const std::string& wanted) const;
  // Adds a numeric suffix to the existing archive of `cluster`, if any, and returns its new path.
  absl::StatusOr<std::string> MakeRoom(const std::string& cluster) const;

 private:
  // Implements SetAside(), and returns the new path of the cluster's previous archive.
  absl::StatusOr<std::string> ArchiveCurrent(const std::string& cluster) const;

  std::string folder_;
};

}  // namespace muster::store
