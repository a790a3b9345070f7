#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <ostream>
#include <string>

#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/store/datastore/presence_store.h"
#include "tests/store/contract/session.h"

// What presence_store.h promises, as tests that know no back end. README.md says how a back end
// runs them.

namespace muster::store::contract {

// A private store of one kind, empty at first: a fresh file, server or table. What it owns ends
// with it.
class Place {
 public:
  virtual ~Place() = default;

  virtual std::string Url() = 0;
  // A handle of its own on this place, as another process would have it.
  virtual std::unique_ptr<PresenceStore> Open(PresenceOptions options);

  // Whether rows live by the clocks of PresenceOptions: then tests advance those instead of
  // waiting in real time.
  virtual bool UsesInjectedClocks() const = 0;

  // By the back end's own means, behind the stores' back:
  // Turns what is stored for a host into something that cannot be read as a record, and leaves its
  // expiry as it is.
  virtual void Damage(const std::string& cluster, const HostId& id) = 0;
  // Removes everything: FLUSHALL, a dropped table, a deleted file.
  virtual void Wipe() = 0;
  // How many rows of the cluster take up room, those included that have expired.
  virtual size_t StoredRows(const std::string& cluster) = 0;

  // Faults, each with its end.
  // The server is killed, or the folder of the file is gone.
  virtual void TakeAway() = 0;
  virtual void BringBack() = 0;
  // The server or the disk stands still.
  virtual void Freeze() = 0;
  virtual void Thaw() = 0;
  // No room is left for rows. A test that needs this calls UseSmallDisk before it opens a store.
  virtual void UseSmallDisk() {}
  virtual void Fill() = 0;
  virtual void Free() = 0;
  // Only for servers. Ends all sessions. Url() then has the new password; the first is kPassword.
  virtual void ChangePassword(const std::string& /*password*/) {}
};

// The parameter of the suite: how a kind of place is made, and how its faults show.
struct PlaceKind {
  std::string name;  // letters and digits: "Redis"
  std::function<std::unique_ptr<Place>()> make;
  std::string says_gone;            // a part of the error after TakeAway
  std::string says_full;            // and after Fill
  bool keeps_rows = true;           // until BringBack
  absl::StatusCode swallowed = {};  // if the address of a server swallows all packets

  friend void PrintTo(const PlaceKind& kind, std::ostream* out) { *out << kind.name; }
};

class PresenceContract : public testing::TestWithParam<PlaceKind> {
 protected:
  void SetUp() override;
  void TearDown() override;

  PresenceStore* Open(const std::string& cluster = "prod");
  TimePoint Now() { return session_->loop().Now(); }
  // Lets `span` go by for the rows: by the injected clocks, else in real time.
  void Pass(Duration span);
  // Scans every 50 ms (real or injected) until `count` rows are live or `budget` has gone by.
  bool BecomesLive(PresenceStore* store, size_t count, Duration budget);
  // The ids of a scan in its order, as numbers given to MakeRecord (below 10,000); -1: unknown.
  std::string Numbers(const PresenceScan& scan) const;

  std::unique_ptr<Place> place_;
  std::unique_ptr<Session> session_;
};

// The faults of all kinds, and those that only servers have.
class PresenceFaults : public PresenceContract {};
class ServerFaults : public PresenceContract {};

// For INSTANTIATE_TEST_SUITE_P: names the tests after the kind.
inline std::string PlaceName(const testing::TestParamInfo<PlaceKind>& info) {
  return info.param.name;
}

}  // namespace muster::store::contract
