#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace muster::store {

// The journals of other clusters, beside events.db. It never deletes one. No Journal may have its
// file open during a change. All calls but PathOf() wait for the disk.
class JournalShelf {
 public:
  explicit JournalShelf(std::string folder) : folder_(std::move(folder)) {}

  std::string PathOf(const std::string& cluster) const;
  bool Has(const std::string& cluster) const;
  // Moves events.db to the shelf, as that of `cluster`. An earlier one gets a number.
  absl::Status SetAside(const std::string& cluster) const { return Shelve(cluster).status(); }
  // The same. Then that of `wanted`, which must be there, becomes events.db.
  absl::Status Exchange(const std::string& cluster, const std::string& wanted) const;
  // Gives an earlier journal of this cluster a number, and returns where it is now.
  absl::StatusOr<std::string> MakeRoom(const std::string& cluster) const;

 private:
  // Returns where an earlier journal of this cluster is now.
  absl::StatusOr<std::string> Shelve(const std::string& cluster) const;

  std::string folder_;
};

}  // namespace muster::store
