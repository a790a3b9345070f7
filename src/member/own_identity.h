#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/member/common/folder_writer.h"
#include "src/runtime/driver.h"
#include "src/store/disk/data_folder.h"
#include "src/store/disk/identity_file.h"
#include "src/wire/message.h"

namespace muster::member {

// The identity of a starting agent, and the data folder that holds it.
struct OwnIdentity {
  store::DataFolder folder;  // locked, if there is one
  store::IdentityFile file;
  store::IdentityRecord record;  // with the epoch of this start
  absl::Status saved;            // an error if the record is only in memory
  // Of the last run, if that was in another cluster.
  std::string former_cluster = {};
  std::vector<Address> former_peers = {};
};

// Opens the data folder, and counts this start. With an old identity this also works on a full or
// read-only disk. If the last run was in another cluster, the host keeps its id, but forgets the
// peers. `tags` are those that flags or config file name. If it is unset, those of the last run
// stay. Errors have three lines. `lock` is the lock's descriptor if the previous program of this
// process left it open, else -1. Without a folder, the identity is new and only in memory. With a
// `writer`, an old identity is saved by its Await(), and a disk that hangs counts as a full one.
// With `defers_cluster`, the file keeps the former cluster until SaveNewCluster().
absl::StatusOr<OwnIdentity> OpenIdentity(const std::string& folder, const std::string& cluster,
                                         const std::optional<wire::Tags>& tags = {}, int lock = -1,
                                         FolderWriter* writer = nullptr,
                                         bool defers_cluster = false);

// Call it when the disk shows which cluster the stored events belong to. If the new name were saved
// earlier, a failed start would make the next one take them for events of the new cluster.
void SaveNewCluster(OwnIdentity* identity, FolderWriter* writer);

// From the system's random source. Aborts if there is none.
uint64_t RandomBits();

// The tags that other members see. They come from flags and config file, and from `muster tags
// set`. The latter override the former. Both are kept across restarts.
wire::Tags AllTags(const store::IdentityRecord& record);

// Changes the identity while the agent runs, and saves each change at once. On a full or read-only
// disk, the agent runs on with what it has in memory.
class IdentityKeeper {
 public:
  // Nothing else may use the file of `identity`, or change its record.
  IdentityKeeper(FolderWriter* folder, OwnIdentity* identity, runtime::Driver* driver);

  // The peers to contact after a restart.
  void SetPeers(std::vector<Address> peers);
  // Lower epochs are ignored.
  void RaiseEpoch(uint64_t epoch);
  // New tags from the config file.
  absl::Status ConfigureTags(const wire::Tags& tags) { return SetTags(tags, record_.set_tags); }
  // As in api::Backend::ChangeTags. `named`: the tags that flags or config file name now. They
  // cannot be removed.
  absl::Status ChangeTags(const wire::Tags& set, const std::vector<std::string>& remove,
                          const wire::Tags& named);
  // Saves now, even without a change.
  void Save(FolderWriter::Done done) { file_.Write(std::move(done)); }

 private:
  absl::Status SetTags(const wire::Tags& configured, const wire::Tags& set);

  store::IdentityRecord& record_;
  runtime::Driver& driver_;
  KeptFile file_;
};

}  // namespace muster::member
