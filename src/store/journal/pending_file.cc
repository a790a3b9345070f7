#include "src/store/journal/pending_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string_view>
#include <utility>

#include "proto/journal.pb.h"
#include "src/base/status_macros.h"
#include "src/store/disk/durable_file.h"
#include "src/store/journal/journal_tables.h"

namespace muster::store {
namespace {

// Each batch is preceded by its size and its XXH3-64 checksum, as little-endian words.
constexpr size_t kPendingWordBytes = 8;

void AppendPendingWord(uint64_t word, std::string* bytes) {
  for (size_t i = 0; i < kPendingWordBytes; ++i) {
    bytes->push_back(static_cast<char>(word >> (8 * i)));
  }
}

uint64_t TakePendingWord(std::string_view* bytes) {
  uint64_t word = 0;
  for (size_t i = 0; i < kPendingWordBytes; ++i) {
    word |= uint64_t{static_cast<uint8_t>((*bytes)[i])} << (8 * i);
  }
  bytes->remove_prefix(kPendingWordBytes);
  return word;
}

std::string EncodePending(const JournalBatch& batch, const PendingFile::Link& link,
                          const JournalTime& now) {
  JournalClock clock;
  clock.Begin(now);
  proto::PendingBatch message;
  message.set_previous_stamp(link.previous);
  message.set_delayed_stamp(link.delayed);
  for (const JournalEntry& entry : batch.entries) {
    message.add_places(PackPlace(entry.place));
    message.add_entries(Encode(entry, clock));
  }
  for (const JournalSender& sender : batch.senders) message.add_senders(Encode(sender, clock));
  // A batch can have megabytes, so it is serialized in place, after the room for its header.
  constexpr size_t kHeaderBytes = 2 * kPendingWordBytes;
  std::string bytes(kHeaderBytes, '\0');
  message.AppendToString(&bytes);
  const std::string_view body = std::string_view(bytes).substr(kHeaderBytes);
  std::string header;
  AppendPendingWord(body.size(), &header);
  AppendPendingWord(XXH3_64bits(body.data(), body.size()), &header);
  bytes.replace(0, kHeaderBytes, header);
  return bytes;
}

// Returns nothing at the end of the file, or if the next batch is partial or damaged.
std::optional<proto::PendingBatch> TakePendingBatch(std::string_view* bytes) {
  if (bytes->size() < 2 * kPendingWordBytes) return std::nullopt;
  const uint64_t size = TakePendingWord(bytes);
  const uint64_t checksum = TakePendingWord(bytes);
  proto::PendingBatch message;
  if (size > bytes->size() || XXH3_64bits(bytes->data(), size) != checksum ||
      !message.ParseFromArray(bytes->data(), static_cast<int>(size)) ||
      message.places_size() != message.entries_size()) {
    return std::nullopt;
  }
  bytes->remove_prefix(size);
  return message;
}

}  // namespace

absl::Status PendingFile::Replace(const JournalBatch& batch, const Link& link,
                                  const JournalTime& now) const {
  const std::string fresh = path_ + ".new";
  unlink(fresh.c_str());
  const Descriptor file(open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.get() < 0) return FileError("create", fresh, errno);
  absl::Status status = WriteAll(file.get(), fresh, EncodePending(batch, link, now));
  if (status.ok() && rename(fresh.c_str(), path_.c_str()) != 0) {
    status = FileError("rename", fresh, errno);
  }
  if (!status.ok()) unlink(fresh.c_str());
  return status;
}

absl::Status PendingFile::Append(const JournalBatch& batch, const Link& link,
                                 const JournalTime& now, size_t bytes_max) const {
  const Descriptor file(open(path_.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW));
  struct stat info {};
  if (file.get() < 0 || fstat(file.get(), &info) != 0) return FileError("open", path_, errno);
  if (static_cast<size_t>(info.st_size) >= bytes_max) return FileError("write", path_, EFBIG);
  return WriteAll(file.get(), path_, EncodePending(batch, link, now));
}

absl::StatusOr<JournalBatch> PendingFile::Read(uint64_t stamp, const Sequence& after,
                                               const JournalTime& now) const {
  JournalBatch batch;
  struct stat info {};
  if (stat(path_.c_str(), &info) != 0 && errno == ENOENT) return batch;
  MUSTER_ASSIGN_OR_RETURN(std::optional<std::string> file,
                          ReadSmallFile(path_, static_cast<size_t>(info.st_size)));
  const std::string text = std::move(file).value_or("");
  JournalClock clock;
  clock.Begin(now);
  std::string_view rest = text;
  while (const std::optional<proto::PendingBatch> message = TakePendingBatch(&rest)) {
    const bool has_link = message->delayed_stamp() != 0;  // 0.12.0 wrote no stamps
    if (has_link && stamp != message->previous_stamp() && stamp != message->delayed_stamp()) break;
    for (int i = 0; i < message->entries_size(); ++i) {
      const Sequence place = UnpackPlace(message->places(i));
      if (place <= after) continue;
      const JournalEntry& entry =
          batch.entries.emplace_back(DecodeEntry(place, message->entries(i), clock));
      const bool is_value = entry.event && entry.event->is_retained() && entry.is_shown;
      if (is_value) batch.retained.push_back(entry.event);
    }
    // Skip the senders of a batch that the journal already has, because they can be outdated.
    if (batch.entries.empty()) continue;
    for (const std::string& sender : message->senders()) {
      batch.senders.push_back(DecodeSender(sender, clock));
    }
  }
  return batch;
}

void PendingFile::Remove() const {
  // unlink() would block on a frozen file system, even if there is no file.
  if (access(path_.c_str(), F_OK) == 0) unlink(path_.c_str());
}

}  // namespace muster::store
