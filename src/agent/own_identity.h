#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/agent/common/identity_keeper.h"
#include "src/runtime/driver.h"
#include "src/store/disk/data_folder.h"
#include "src/store/disk/identity_file.h"
#include "src/wire/message.h"

namespace muster::agent {

// The identity of a starting agent, and the data folder that holds it.
struct OwnIdentity {
  store::DataFolder folder;  // locked
  store::IdentityFile file;
  store::IdentityRecord record;  // with the epoch of this start
  absl::Status saved;            // an error if the record is only in memory
};

// Opens the data folder, and counts this start. With an old identity this also works on a full or
// read-only disk. If the last run was in another cluster, the host keeps its id, but forgets the
// peers. `tags` are those that flags or config file name. If it is unset, those of the last run
// stay. Errors have three lines. `lock` is the lock's descriptor if the previous program of this
// process left it open, else -1.
absl::StatusOr<OwnIdentity> OpenIdentity(const std::string& folder, const std::string& cluster,
                                         const std::optional<wire::Tags>& tags = {}, int lock = -1);

// From the system's random source. Aborts if there is none.
uint64_t RandomBits();

// The tags of this member come from flags and config file, and from `muster tags set`. The latter
// override the former. Both are kept across restarts.

// The tags that other members see.
wire::Tags AllTags(const store::IdentityRecord& record);

// Whether a member can have so many tags.
bool Fits(const wire::Tags& tags);

// New tags from the config file.
absl::Status ConfigureTags(const wire::Tags& tags, IdentityKeeper* keeper, runtime::Driver* driver);
// As in api::Backend::ChangeTags. `named`: the tags that flags or config file name now. They cannot
// be removed.
absl::Status ChangeTags(const wire::Tags& set, const std::vector<std::string>& remove,
                        const wire::Tags& named, IdentityKeeper* keeper, runtime::Driver* driver);

}  // namespace muster::agent
