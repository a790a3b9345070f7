#include "src/store/disk/identity_file.h"

#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/store/disk/durable_file.h"

namespace muster::store {
namespace {

constexpr std::string_view kFirstWord = "muster-identity ";
constexpr std::string_view kFirstLine = "muster-identity 1\n";
constexpr std::string_view kChecksumKey = "checksum ";
constexpr size_t kChecksumLineBytes = 9 + 16 + 1;
// 64 peers of the longest form take less than 4 KiB, and twice 32 tags less than 2 KiB.
constexpr size_t kOwnBytesMax = 16 * 1024;
constexpr size_t kFileBytesMax = 4 * kOwnBytesMax;  // with the lines of later versions

std::string ChecksumLine(std::string_view body) {
  char line[kChecksumLineBytes + 1];
  std::snprintf(line, sizeof line, "checksum %016llx\n",
                static_cast<unsigned long long>(XXH3_64bits(body.data(), body.size())));
  return line;
}

absl::Status Unsound(std::string_view why) { return absl::DataLossError(ToAbsl(why)); }

absl::Status OfAnotherVersion(std::string_view fact, std::string_view remedy) {
  return absl::FailedPreconditionError(absl::StrCat(ToAbsl(fact), "; ", ToAbsl(remedy)));
}

// Reads a line "KEY VALUE". False: only a later version understands it.
bool ReadLine(std::string_view line, IdentityRecord* record) {
  const size_t blank = std::min(line.find(' '), line.size());
  const std::string_view key = line.substr(0, blank);
  const std::string_view value = line.substr(std::min(blank + 1, line.size()));
  if (key == "key") {
    std::optional<seal::Secret> seed = seal::Secret::FromText(value);
    if (!seed) return false;
    record->key = std::make_shared<const seal::HostKey>(seal::HostKey::FromSeed(*std::move(seed)));
    return true;
  }
  if (key == "epoch") {
    uint64_t epoch = 0;
    if (!absl::SimpleAtoi(ToAbsl(value), &epoch)) return false;
    record->epoch = epoch;
    return true;
  }
  if (key == "cluster") {
    record->cluster = value;
    return true;
  }
  if (key == "tag" || key == "set-tag") {
    const size_t equals = value.find('=');
    if (equals == 0 || equals == std::string_view::npos) return false;
    (key == "tag" ? record->tags : record->set_tags)
        .emplace_back(value.substr(0, equals), value.substr(equals + 1));
    return true;
  }
  const absl::StatusOr<Address> peer = Address::Parse(value);
  if (key != "peer" || !peer.ok()) return false;
  if (record->peers.size() < IdentityRecord::kPeersMax) record->peers.push_back(*peer);
  return true;
}

// One version of the file. `record` is an error if the file is missing or damaged.
struct Version {
  bool exists = false;
  absl::StatusOr<IdentityRecord> record = absl::NotFoundError("no such file");
};

absl::StatusOr<Version> LoadVersion(const std::string& path) {
  absl::StatusOr<std::optional<std::string>> text = ReadSmallFile(path, kFileBytesMax);
  if (!text.ok()) return text.status();
  Version version;
  if (!text->has_value()) return version;
  version.exists = true;
  version.record = DecodeIdentity(**text);
  seal::Wipe(&**text);
  if (absl::IsFailedPrecondition(version.record.status())) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, " ", version.record.status().message()));
  }
  return version;
}

}  // namespace

std::string EncodeIdentity(const IdentityRecord& record) {
  std::string text;
  // It never moves, so no copy of the secret stays in memory.
  text.reserve(kOwnBytesMax + record.more.size());
  text = kFirstLine;
  if (record.key != nullptr) {
    std::string key = record.key->seed().ToText();
    absl::StrAppend(&text, "key ", key, "\n");
    seal::Wipe(&key);
  }
  absl::StrAppend(&text, "epoch ", record.epoch, "\ncluster ", record.cluster, "\n");
  for (const auto& [key, value] : record.tags) {
    absl::StrAppend(&text, "tag ", key, "=", value, "\n");
  }
  for (const auto& [key, value] : record.set_tags) {
    absl::StrAppend(&text, "set-tag ", key, "=", value, "\n");
  }
  const size_t count = std::min(record.peers.size(), IdentityRecord::kPeersMax);
  for (size_t i = 0; i < count; ++i) {
    absl::StrAppend(&text, "peer ", record.peers[i].ToString(), "\n");
  }
  text += record.more;
  text += ChecksumLine(text);
  return text;
}

absl::StatusOr<IdentityRecord> DecodeIdentity(std::string_view text) {
  std::string_view body = text.substr(0, text.size() - std::min(text.size(), kChecksumLineBytes));
  const std::string_view last = text.substr(body.size());
  const bool is_sound = last == ChecksumLine(body);
  const bool has_other_format = text.starts_with(kFirstWord) && !text.starts_with(kFirstLine) &&
                                text.find('\n') != std::string_view::npos;
  // A later format may have another last line. But with ours, and a wrong checksum, a flipped bit
  // only makes the first line look like that of another format.
  if (has_other_format && (is_sound || !last.starts_with(kChecksumKey))) {
    return OfAnotherVersion("has a newer format than this version of Muster reads", kInstallNewer);
  }
  if (!is_sound) {
    return Unsound(text.find(kChecksumKey) == std::string_view::npos
                       ? "it is truncated"
                       : "its checksum does not match its content");
  }
  if (!body.starts_with(kFirstLine)) return Unsound("its format is unknown");
  body.remove_prefix(kFirstLine.size());
  IdentityRecord record;
  while (!body.empty()) {
    const std::string_view line = body.substr(0, body.find('\n'));
    body.remove_prefix(std::min(line.size() + 1, body.size()));
    if (!ReadLine(line, &record)) record.more.append(line).push_back('\n');
  }
  if (record.key != nullptr && record.epoch != 0) return record;
  // Before hosts had keys, the second line was their id.
  if (record.more.starts_with("id ")) {
    return OfAnotherVersion("is of Muster aa407cb or older, which was never released",
                            "choose another folder with --data-dir DIR");
  }
  return OfAnotherVersion("lacks a line that this version of Muster needs", kInstallNewer);
}

IdentityFile::IdentityFile(std::string folder)
    : folder_(std::move(folder)), path_(folder_ + "/identity") {}

absl::StatusOr<IdentityFile::Loaded> IdentityFile::Load() {
  const std::string previous_path = path_ + ".bak";
  const absl::StatusOr<Version> current = LoadVersion(path_);
  if (!current.ok()) return current.status();
  if (current->record.ok()) {
    current_ = *current->record;
    return Loaded{*current_, ""};
  }
  const absl::StatusOr<Version> previous = LoadVersion(previous_path);
  if (!previous.ok()) return previous.status();
  if (!current->exists && !previous->exists) return Loaded();
  const std::string fact = current->exists
                               ? absl::StrCat("is damaged: ", current->record.status().message())
                               : std::string("is missing");
  if (previous->record.ok()) {
    Loaded loaded{*previous->record,
                  absl::StrCat(path_, " ", fact, "; using the previous version, ", previous_path)};
    ++loaded.record.epoch;
    return loaded;
  }
  return absl::DataLossError(absl::StrCat(
      path_, " ", fact, previous->exists ? ", and its previous version is damaged" : "",
      "\nthis host's identity cannot be read from ", folder_, "\n",
      "restore the file from a backup, or remove ", path_, "* to start as a new host"));
}

absl::Status IdentityFile::KeepPrevious() const {
  const std::string spare = path_ + ".bak.new";
  const std::string previous = path_ + ".bak";
  unlink(spare.c_str());
  if (link(path_.c_str(), spare.c_str()) == 0) {
    return rename(spare.c_str(), previous.c_str()) == 0 ? absl::OkStatus()
                                                        : FileError("rename", spare, errno);
  }
  if (errno == ENOENT) return absl::OkStatus();  // somebody removed it
  // This file system has no hard links. For a moment only the previous version exists, which Load()
  // accepts.
  return rename(path_.c_str(), previous.c_str()) == 0 ? absl::OkStatus()
                                                      : FileError("rename", path_, errno);
}

absl::Status IdentityFile::Save(const IdentityRecord& record) {
  const std::string fresh = path_ + ".new";
  std::string text = EncodeIdentity(record);
  const absl::Status written = WriteDurably(fresh, text);
  seal::Wipe(&text);
  if (!written.ok()) return written;
  // A damaged current version must not replace a sound previous one.
  if (current_) MUSTER_RETURN_IF_ERROR(KeepPrevious());
  MUSTER_RETURN_IF_ERROR(RenameDurably(fresh, path_));
  const bool has_new_tags =
      current_ && (current_->tags != record.tags || current_->set_tags != record.set_tags);
  current_ = record;
  // Now the previous version gets the new tags, too. So they outlive damage to either file.
  return has_new_tags ? Save(record) : absl::OkStatus();
}

}  // namespace muster::store
