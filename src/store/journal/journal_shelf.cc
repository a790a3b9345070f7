#include "src/store/journal/journal_shelf.h"

#include <unistd.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/store/disk/durable_file.h"
#include "src/store/journal/pending_file.h"

namespace muster::store {
namespace {

bool IsThere(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

// After a crash, the WAL holds the last batches. The database file moves last, so that a retry can
// finish an interrupted move.
absl::Status MoveDatabase(const std::string& from, const std::string& to) {
  for (const char* const suffix : {PendingFile::kSuffix, "-wal", "-shm", ""}) {
    if (IsThere(from + suffix)) MUSTER_RETURN_IF_ERROR(RenameDurably(from + suffix, to + suffix));
  }
  return absl::OkStatus();
}

}  // namespace

std::string JournalShelf::PathOf(const std::string& cluster) const {
  std::string path = folder_ + "/events-of-";
  for (const char c : cluster) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = absl::ascii_isalnum(byte) || c == '-' || c == '_';
    path += is_plain ? std::string(1, c) : absl::StrCat("%", absl::Hex(byte, absl::kZeroPad2));
  }
  return path + ".db";
}

bool JournalShelf::Has(const std::string& cluster) const { return IsThere(PathOf(cluster)); }

absl::StatusOr<std::string> JournalShelf::MakeRoom(const std::string& cluster) const {
  const std::string place = PathOf(cluster);
  std::string earlier = place;
  for (int number = 1; IsThere(earlier); ++number) earlier = absl::StrCat(place, ".", number);
  if (earlier != place) MUSTER_RETURN_IF_ERROR(MoveDatabase(place, earlier));
  return earlier;
}

absl::StatusOr<std::string> JournalShelf::ArchiveCurrent(const std::string& cluster) const {
  const std::string in_use = folder_ + "/events.db";
  if (!IsThere(in_use)) return PathOf(cluster);
  MUSTER_ASSIGN_OR_RETURN(std::string earlier, MakeRoom(cluster));
  MUSTER_RETURN_IF_ERROR(MoveDatabase(in_use, PathOf(cluster)));
  return earlier;
}

absl::Status JournalShelf::Exchange(const std::string& cluster, const std::string& wanted) const {
  MUSTER_ASSIGN_OR_RETURN(const std::string earlier, ArchiveCurrent(cluster));
  return MoveDatabase(wanted == cluster ? earlier : PathOf(wanted), folder_ + "/events.db");
}

}  // namespace muster::store
