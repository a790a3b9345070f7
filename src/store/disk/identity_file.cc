#include "src/store/disk/identity_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/store/disk/durable_file.h"
#include "src/store/disk/error_codes.h"

namespace muster::store {
namespace {

constexpr std::string_view kFirstWord = "muster-identity ";
constexpr std::string_view kFirstLine = "muster-identity 1\n";
constexpr std::string_view kChecksumKey = "checksum ";
constexpr size_t kChecksumLineBytes = 9 + 16 + 1;
// 64 peers of the longest form take less than 4 KiB, and twice 32 tags less than 2 KiB.
constexpr size_t kOwnBytesMax = 16 * 1024;
constexpr size_t kFileBytesMax = 4 * kOwnBytesMax;  // with the lines of later versions
constexpr size_t kReserveBytes = 4096;

std::string ChecksumLine(std::string_view body) {
  const uint64_t checksum = XXH3_64bits(body.data(), body.size());
  return absl::StrCat(ToAbsl(kChecksumKey), absl::Hex(checksum, absl::kZeroPad16), "\n");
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

// One version of the file. kNotFound: it is missing. kDataLoss: it is damaged.
absl::StatusOr<IdentityRecord> LoadVersion(const std::string& path) {
  MUSTER_ASSIGN_OR_RETURN(std::optional<std::string> text, ReadSmallFile(path, kFileBytesMax));
  if (!text) return absl::NotFoundError("no such file");
  absl::StatusOr<IdentityRecord> record = DecodeIdentity(*text);
  seal::Wipe(&*text);
  Error error = Error::Of(record.status());
  if (!error.Is(errors::kUnknownFormat)) return record;
  return error.At(path);
}

bool IsLost(const absl::Status& read) { return absl::IsNotFound(read) || absl::IsDataLoss(read); }

// Reserves space for WriteOver(). It does not sync.
void Reserve(const std::string& path) {
  std::string text = "This file reserves space for a full disk.";
  text.resize(kReserveBytes, '\n');
  const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.get() >= 0 && !WriteAll(file.get(), path, text).ok()) unlink(path.c_str());
}

// Like WriteDurably(), but reuses the blocks of `spare`, so it also works on a full disk.
bool WriteOver(const std::string& spare, const std::string& path, std::string_view text) {
  const Descriptor file(open(spare.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  const auto size = static_cast<off_t>(text.size());
  struct stat info {};
  // After a crash during a save, the backup can be a hard link to the current version.
  if (fstat(file.get(), &info) != 0 || !IsTrusted(info) || info.st_nlink != 1 ||
      info.st_blocks * S_BLKSIZE < size) {
    return false;
  }
  return WriteAll(file.get(), spare, text).ok() && ftruncate(file.get(), size) == 0 &&
         fsync(file.get()) == 0 && rename(spare.c_str(), path.c_str()) == 0;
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
    return Error(errors::kUnknownFormat,
                 "the file has a newer format than this version of Muster can read", kInstallNewer);
  }
  if (!is_sound) {
    return absl::DataLossError(text.find(kChecksumKey) == std::string_view::npos
                                   ? "it is truncated"
                                   : "its checksum does not match its content");
  }
  if (!body.starts_with(kFirstLine)) return absl::DataLossError("its format is unknown");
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
    return Error(errors::kUnknownFormat,
                 "the file was written by Muster aa407cb or older, which was never released",
                 "choose another directory with --data-dir DIR");
  }
  return Error(errors::kUnknownFormat, "the file lacks a line that this version of Muster needs",
               kInstallNewer);
}

IdentityFile::IdentityFile(std::string folder)
    : folder_(std::move(folder)), path_(folder_ + "/identity") {}

absl::StatusOr<IdentityFile::Loaded> IdentityFile::Load() {
  const std::string previous_path = path_ + ".bak";
  const absl::StatusOr<IdentityRecord> current = LoadVersion(path_);
  if (current.ok()) return Loaded{current_.emplace(*current), ""};
  if (!IsLost(current.status())) return current.status();
  const absl::StatusOr<IdentityRecord> previous = LoadVersion(previous_path);
  if (!previous.ok() && !IsLost(previous.status())) return previous.status();
  const bool has_current = !absl::IsNotFound(current.status());
  const bool has_previous = !absl::IsNotFound(previous.status());
  if (!has_current && !has_previous) return Loaded();
  const std::string fact = has_current ? path_ + " is damaged: " + Error::Of(current.status()).fact
                                       : path_ + " is missing";
  if (previous.ok()) {
    Loaded loaded{*previous, absl::StrCat(fact, "; using the previous version, ", previous_path)};
    ++loaded.record.epoch;
    return loaded;
  }
  return Error(errors::kIdentityDamaged,
               absl::StrCat(fact, has_previous ? ", and its previous version is damaged" : ""),
               "this host's identity cannot be read from " + folder_,
               absl::StrCat("restore the file from a backup, or remove ", ShellWord(path_),
                            "* to start as a new host"));
}

absl::Status IdentityFile::KeepPrevious() const {
  const std::string spare = path_ + ".bak.new";
  unlink(spare.c_str());
  const bool is_linked = link(path_.c_str(), spare.c_str()) == 0;
  if (!is_linked && errno == ENOENT) return absl::OkStatus();  // somebody removed it
  // On a file system without hard links, only the previous version exists for a moment, which
  // Load() accepts.
  const std::string& from = is_linked ? spare : path_;
  if (rename(from.c_str(), (path_ + ".bak").c_str()) == 0) return absl::OkStatus();
  return FileError("rename", from, errno);
}

absl::Status IdentityFile::Save(const IdentityRecord& record) {
  const std::string fresh = path_ + ".new", reserve = path_ + ".reserve";
  std::string text = EncodeIdentity(record);
  // Without a saved peer, a restarted agent would report a cluster of one, and give no warning.
  // A new cluster name must not be saved this way, because it depends on other files.
  const bool has_first_peers = current_ && current_->peers.empty() && !record.peers.empty() &&
                               current_->cluster == record.cluster;
  const absl::Status written = WriteDurably(fresh, text);
  const bool is_rescued =
      absl::IsResourceExhausted(written) && has_first_peers &&
      (WriteOver(reserve, fresh, text) || WriteOver(path_ + ".bak", fresh, text));
  seal::Wipe(&text);
  if (!written.ok() && !is_rescued) return written;
  // A damaged current version must not replace a sound previous one.
  if (current_) MUSTER_RETURN_IF_ERROR(KeepPrevious());
  MUSTER_RETURN_IF_ERROR(RenameDurably(fresh, path_));
  if (!current_ && record.peers.empty()) Reserve(reserve);
  if (!record.peers.empty()) unlink(reserve.c_str());
  const bool has_new_tags =
      current_ && (current_->tags != record.tags || current_->set_tags != record.set_tags);
  current_ = record;
  // Now the previous version gets the new tags, too. So they outlive damage to either file.
  return has_new_tags ? Save(record) : absl::OkStatus();
}

}  // namespace muster::store
