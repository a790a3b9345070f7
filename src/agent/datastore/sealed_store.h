#pragma once

#include <memory>

#include "src/seal/cluster_key.h"
#include "src/store/datastore/presence_store.h"

namespace muster::agent {

// Marks the rows that are written to `store` with a checksum by the first key, unless this agent
// does not encrypt. With Encryption::kOn, it leaves out rows whose checksum is by none of the keys.
// So other users of a shared datastore cannot choose whom agents contact. The datastore's code has
// no keys. The ring of `credentials` must outlive the result.
std::unique_ptr<store::PresenceStore> SealRows(std::unique_ptr<store::PresenceStore> store,
                                               const seal::Credentials& credentials);

}  // namespace muster::agent
