#include "src/cli/feed/saved_lists.h"

#include <cstdint>
#include <utility>

#include "src/api/client/client.h"
#include "src/api/schema/json.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/target_file.h"

namespace muster::cli {
namespace {

struct SavedInstance {
  std::string service, member, member_id, address, zone;
  api::StringMap tags;
  bool has_own_address = false;
  int64_t weight = 0;
  bool restored = false;
  std::vector<std::string> aliases;
  MUSTER_JSON_FIELDS(service, member, member_id, address, zone, tags, has_own_address, weight,
                     restored, aliases)
};

struct SavedFile {
  uint64_t checksum = 0;
  std::vector<std::string> tag_filters;
  std::vector<SavedInstance> instances;
  MUSTER_JSON_FIELDS(checksum, tag_filters, instances)
};

std::string ContentOrNothing(const std::string& path) {
  Result<std::optional<std::string>> content = ReadTarget(path);
  return content.ok() ? (*std::move(content)).value_or("") : "";
}

}  // namespace

SavedLists::SavedLists(const FeedOptions& options) : options_(options) {
  if (options.to.empty() || options.to == "-") return;
  // Several feeds can share a hosts file.
  const std::string writer =
      options.kind == "hosts" ? "." + api::Client::EscapePath(options.service) : "";
  path_ = HiddenFileOf(options.to, writer + ".last-lists");
}

SavedLists::Loaded SavedLists::Load() {
  if (path_.empty()) return {};
  content_ = ContentOrNothing(path_);
  const std::optional<SavedFile> file = api::ReadAnswer<SavedFile>(content_);
  if (!file || file->tag_filters != options_.tags) return {};
  Loaded loaded;
  loaded.text = ContentOrNothing(options_.to);
  if (options_.kind == "hosts") loaded.text = HostsLinesIn(loaded.text, options_.service);
  if (ChecksumOf(loaded.text) != file->checksum) return {};
  for (const SavedInstance& each : file->instances) {
    const absl::StatusOr<Address> address = Address::Parse(each.address);
    if (!address.ok() || !IsPlain(each.service + each.member + each.member_id)) return {};
    loaded.instances.push_back({{each.service, each.member, *address, false, each.tags,
                                 each.member_id, each.zone, each.has_own_address, each.weight},
                                each.restored,
                                {each.aliases.begin(), each.aliases.end()}});
  }
  return loaded;
}

std::optional<Failure> SavedLists::Save(const std::vector<KeptInstance>& instances,
                                        size_t checksum) {
  if (path_.empty()) return std::nullopt;
  SavedFile file = {checksum, options_.tags, {}};
  for (const auto& [each, is_restored, aliases] : instances) {
    file.instances.push_back({each.service, each.member, each.member_id, each.address.ToString(),
                              each.zone, each.tags, each.has_own_address, each.weight, is_restored,
                              std::vector<std::string>(aliases.begin(), aliases.end())});
  }
  std::string content = api::DumpJson(api::ToJson(std::move(file))) + "\n";
  if (content != content_) failure_ = ReplaceFile(path_, {content});
  content_ = std::move(content);
  return failure_;
}

}  // namespace muster::cli
