#pragma once

#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/store/datastore/presence_store.h"

namespace muster::store {

// Parses the value of --datastore: "none", "sqlite:PATH", a URL of Redis or one of PostgreSQL.
// Errors are kInvalidArgument, and contain no secrets. `resolve` makes file paths absolute; null
// leaves them as they are.
absl::StatusOr<DatastoreUrl> ParseDatastoreUrl(std::string_view text,
                                               const PathResolver& resolve = nullptr);

// Finds the faults that only the library of a back end can find, such as a parameter that libpq
// does not know. Errors are those of ParseDatastoreUrl. OK if the library is not installed. It
// loads the library and keeps it, so an agent does not call this. It dials nothing.
absl::Status CheckDatastoreUrl(const DatastoreUrl& url);

// Creates the store for `url`, which is not `none`. It does not open or dial anything yet, so an
// agent starts even if its datastore is down. If `fresh` is null, the store always uses `url`. If
// `fresh` returns a URL of another kind, operations fail: the kind cannot change while the agent
// runs.
std::unique_ptr<PresenceStore> OpenPresenceStore(const DatastoreUrl& url, UrlSource fresh,
                                                 PresenceOptions options);

}  // namespace muster::store
