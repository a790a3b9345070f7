#include "src/agent/start/datastore_source.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/agent/common/config.h"
#include "src/agent/common/start_failure.h"
#include "src/base/strings.h"
#include "src/base/user_text.h"
#include "src/store/presence_factory.h"

namespace muster::agent {
namespace {

constexpr size_t kUrlFileBytesMax = 4096;

}  // namespace

absl::StatusOr<store::DatastoreUrl> ReadDatastoreFile(const std::string& path) {
  const std::string what = absl::StrCat("cannot read the datastore's URL from ", path);
  absl::StatusOr<std::string> read = ReadSmallFile(path, kUrlFileBytesMax);
  if (absl::IsNotFound(read.status())) {
    return UsageError(what, std::string(read.status().message()),
                      "write the URL into this file, or use --datastore URL");
  }
  if (!read.ok()) {
    return UsageError(what, ToStd(read.status().message()), "write only the URL into this file");
  }
  const absl::StatusOr<std::string_view> text = OnlyValue(*read);
  if (!text.ok()) return Explained(what, text.status(), "write one URL");
  absl::StatusOr<store::DatastoreUrl> url = store::ParseDatastoreUrl(*text, FromUserFolder);
  if (!url.ok()) return Explained(what, url.status(), "write one URL");
  return url;
}

absl::StatusOr<store::DatastoreUrl> FindDatastore(const Settings& settings) {
  if (settings.datastore_file.empty()) return settings.datastore;
  return ReadDatastoreFile(settings.datastore_file);
}

store::UrlSource DatastoreSource(const Settings& settings) {
  if (settings.datastore_file.empty()) return nullptr;
  return [path = settings.datastore_file]() -> absl::StatusOr<store::DatastoreUrl> {
    absl::StatusOr<store::DatastoreUrl> url = ReadDatastoreFile(path);
    if (url.ok()) return url;
    // While the agent runs, this is the state of the datastore, not a usage error.
    return absl::FailedPreconditionError(
        absl::StrJoin(absl::StrSplit(url.status().message(), '\n'), "; "));
  };
}

}  // namespace muster::agent
