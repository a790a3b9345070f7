#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace muster::store {

// Archives and restores the journal, events.db, which stores user events. When a host moves to
// another cluster, the file is renamed to events-of-CLUSTER.db, so that the old events are neither
// deleted nor sent to the new cluster. The caller must close the Journal before its file is moved.
// All methods except PathOf() block on disk I/O.
class JournalShelf {
 public:
  explicit JournalShelf(std::string folder) : folder_(std::move(folder)) {}

  std::string PathOf(const std::string& cluster) const;
  bool Has(const std::string& cluster) const;
  // Archives events.db as the journal of `cluster`. An existing archive gets a numeric suffix.
  absl::Status SetAside(const std::string& cluster) const {
    return ArchiveCurrent(cluster).status();
  }
  // Archives events.db as the journal of `cluster`, and then moves the archived journal of the
  // cluster `wanted` back to events.db. That archive must exist.
  absl::Status Exchange(const std::string& cluster, const std::string& wanted) const;
  // Frees the path PathOf(cluster) by adding a numeric suffix to the archive that is stored there.
  // Returns that archive's new path, or PathOf(cluster) if there was no archive.
  absl::StatusOr<std::string> MakeRoom(const std::string& cluster) const;

 private:
  // Implements SetAside(), and returns the new path of the cluster's previous archive.
  absl::StatusOr<std::string> ArchiveCurrent(const std::string& cluster) const;

  std::string folder_;
};

}  // namespace muster::store
