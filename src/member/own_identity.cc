#include "src/member/own_identity.h"

#include <sys/random.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/member/common/error_codes.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/event_log.h"
#include "src/seal/host_key.h"
#include "src/wire/limits.h"

namespace muster::member {
namespace {

// Peers distrust an epoch that is more than 1,024 above the last one (Options::epoch_jump_max).
constexpr uint64_t kUnsavedEpochs = 512;

// Whether a member can have so many tags.
bool Fits(const wire::Tags& tags) {
  size_t bytes = 0;
  for (const auto& [key, value] : tags) bytes += key.size() + value.size();
  return tags.size() <= wire::limits::kTagsMax && bytes <= wire::limits::kTagBytesMax;
}

OwnIdentity IdentityInMemory(const std::string& cluster, const wire::Tags& tags) {
  store::IdentityRecord record;
  record.key = std::make_shared<const seal::HostKey>(seal::HostKey::Make());
  record.epoch = 1;
  record.cluster = cluster;
  record.tags = tags;
  return {store::DataFolder::None(), store::IdentityFile(""), std::move(record), absl::OkStatus()};
}

absl::Status SaveUnlessItHangs(FolderWriter* writer, const store::IdentityRecord& record,
                               store::IdentityFile* file) {
  // The job can outlive this call, so it works on copies.
  const auto copy = std::make_shared<store::IdentityFile>(*file);
  const std::optional<absl::Status> saved =
      writer->Await([copy, record] { return copy->Save(record); });
  if (!saved)
    return Error(errors::kDiskHangs, "cannot write the identity file: the disk is not responding");
  *file = *copy;
  return *saved;
}

}  // namespace

absl::StatusOr<OwnIdentity> OpenIdentity(const std::string& folder, const std::string& cluster,
                                         const std::optional<wire::Tags>& tags, int lock,
                                         FolderWriter* writer, bool defers_cluster) {
  if (folder.empty()) return IdentityInMemory(cluster, tags.value_or(wire::Tags()));
  MUSTER_ASSIGN_OR_RETURN(store::DataFolder locked, store::DataFolder::Open(folder, lock));
  store::IdentityFile file(folder);
  absl::StatusOr<store::IdentityFile::Loaded> loaded = file.Load();
  if (absl::IsDataLoss(loaded.status())) return loaded.status();
  if (!loaded.ok()) {
    return Error::Of(loaded.status()).During("cannot read this host's identity");
  }
  if (!loaded->warning.empty()) {
    runtime::LogWarning(runtime::DetailLine("identity.recovered", loaded->warning));
  }
  store::IdentityRecord record = std::move(loaded->record);
  const bool is_new = record.key == nullptr;
  if (is_new) record.key = std::make_shared<const seal::HostKey>(seal::HostKey::Make());
  std::string former_cluster;
  std::vector<Address> former_peers;
  if (!is_new && record.cluster != cluster) {
    runtime::LogWarning(runtime::LogLine()
                            .Add("event", "cluster.changed")
                            .Add("from", record.cluster)
                            .Add("to", cluster)
                            .Add("detail", "this host keeps its id, but discards its saved peers")
                            .text());
    former_cluster = record.cluster;
    former_peers.swap(record.peers);
  }
  record.cluster = cluster;
  if (tags) record.tags = *tags;
  if (!Fits(AllTags(record))) {
    runtime::LogWarning(
        runtime::LogLine()
            .Add("event", "tags.dropped")
            .Add("tags", absl::StrJoin(record.set_tags, ",", absl::PairFormatter("=")))
            .Add("detail",
                 "the tags set with 'muster tags set' were dropped, because together with those "
                 "from flags and the config file they exceed the limit")
            .text());
    record.set_tags.clear();
  }
  // Saved before it is used, so that two runs never share an epoch, even after a crash.
  ++record.epoch;
  store::IdentityRecord stored = record;
  if (defers_cluster && !former_cluster.empty()) {
    stored.cluster = former_cluster;
    stored.peers = former_peers;
  }
  absl::Status saved =
      is_new || writer == nullptr ? file.Save(stored) : SaveUnlessItHangs(writer, stored, &file);
  if (!saved.ok() && is_new) {
    return Error::Of(saved)
        .During("cannot save this host's identity")
        .OrTry("choose another directory with --data-dir DIR");
  }
  // Earlier runs may have used this epoch without saving it, so take one that is likely to be new.
  // If peers know a higher one, the core goes above that when it joins.
  if (!saved.ok()) record.epoch += RandomBits() % kUnsavedEpochs;
  return OwnIdentity{std::move(locked), std::move(file),           std::move(record),
                     std::move(saved),  std::move(former_cluster), std::move(former_peers)};
}

void SaveNewCluster(OwnIdentity* identity, FolderWriter* writer) {
  // After an error, the IdentityKeeper tries again.
  if (identity->former_cluster.empty() || !identity->saved.ok()) return;
  identity->saved = SaveUnlessItHangs(writer, identity->record, &identity->file);
}

uint64_t RandomBits() {
  uint64_t bits = 0;
  // getrandom() always returns all bytes if they are 256 or fewer.
  MUSTER_CHECK(getrandom(&bits, sizeof bits, 0) == sizeof bits);
  return bits;
}

wire::Tags AllTags(const store::IdentityRecord& record) {
  std::map<std::string, std::string> all(record.set_tags.begin(), record.set_tags.end());
  all.insert(record.tags.begin(), record.tags.end());  // keeps those that are there
  return {all.begin(), all.end()};
}

IdentityKeeper::IdentityKeeper(FolderWriter* folder, OwnIdentity* identity, runtime::Driver* driver)
    : record_(identity->record),
      driver_(*driver),
      file_(folder, FolderWriter::kIdentity, [identity] {
        return [file = &identity->file, record = identity->record] { return file->Save(record); };
      }) {
  folder->Note(FolderWriter::kIdentity, identity->saved);
  if (!identity->saved.ok()) file_.Save(KeptFile::kPauseMs);
}

void IdentityKeeper::SetPeers(std::vector<Address> peers) {
  peers.resize(std::min(peers.size(), store::IdentityRecord::kPeersMax));
  if (peers == record_.peers) return;
  record_.peers = std::move(peers);
  file_.Save(0);
}

void IdentityKeeper::RaiseEpoch(uint64_t epoch) {
  if (epoch <= record_.epoch) return;
  record_.epoch = epoch;
  file_.Save(0);
}

// Tells the other members first, because that checks the limits.
absl::Status IdentityKeeper::SetTags(const wire::Tags& configured, const wire::Tags& set) {
  store::IdentityRecord wanted;
  wanted.tags = configured;
  wanted.set_tags = set;
  MUSTER_RETURN_IF_ERROR(driver_.SetTags(AllTags(wanted)));
  if (configured == record_.tags && set == record_.set_tags) return absl::OkStatus();
  record_.tags = std::move(wanted.tags);
  record_.set_tags = std::move(wanted.set_tags);
  file_.Save(0);
  return absl::OkStatus();
}

absl::Status IdentityKeeper::ChangeTags(const wire::Tags& set,
                                        const std::vector<std::string>& remove,
                                        const wire::Tags& named) {
  std::map<std::string, std::string> tags(record_.set_tags.begin(), record_.set_tags.end());
  wire::Tags configured = record_.tags;
  for (const std::string& key : remove) {
    const auto has_key = [&key](const auto& tag) { return tag.first == key; };
    const bool is_named = std::any_of(named.begin(), named.end(), has_key);
    const bool was_left_over = !is_named && std::erase_if(configured, has_key) > 0;
    if (tags.erase(key) > 0 || was_left_over) continue;
    return is_named ? Error(errors::kNoSuchTag,
                            absl::StrCat("tag '", key, "' comes from a flag or the config file"),
                            "remove it there")
                    : Error(errors::kNoSuchTag, absl::StrCat("this member has no tag '", key, "'"),
                            "'muster members' shows its tags");
  }
  for (const auto& [key, value] : set) tags[key] = value;
  return SetTags(configured, {tags.begin(), tags.end()});
}

}  // namespace muster::member
