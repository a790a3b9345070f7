#include "src/cli/settings/memory_room.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <new>
#include <optional>
#include <sstream>
#include <string_view>
#include <vector>

#include "absl/strings/str_split.h"

namespace muster::cli {
namespace {

// Returns the number after `key` in the first line that begins with it, or nullopt for "max" or
// "unlimited".
std::optional<int64_t> NumberInFile(const std::string& path, std::string_view key = "") {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with(key)) continue;
    int64_t number = 0;
    if (std::istringstream(line.substr(key.size())) >> number) return number;
    break;
  }
  return std::nullopt;
}

void Tighten(MemoryRoom* room, const MemoryRoom& other) {
  if (other.bytes >= room->bytes) return;
  *room = other;
  room->bytes = std::max<int64_t>(room->bytes, 0);
}

// Applies the limits of the cgroup and its ancestors. The page cache can be reclaimed, so it does
// not count as used.
void TightenByCgroup(MemoryRoom* room, const std::string& top, std::string group,
                     const char* limit_file, const char* used_key) {
  while (true) {
    const std::string folder = top + group + "/";
    if (const std::optional<int64_t> limit = NumberInFile(folder + limit_file)) {
      Tighten(room, {*limit - NumberInFile(folder + "memory.stat", used_key).value_or(0),
                     "the memory limit of the cgroup",
                     "raise the memory limit of the container or unit"});
    }
    const size_t slash = group.rfind('/');
    if (slash == std::string::npos) return;
    group.resize(slash);
  }
}

const OutOfMemoryExit* present_exit = nullptr;

}  // namespace

MemoryRoom FindMemoryRoom(const std::string& root) {
  MemoryRoom room;
  if (const std::optional<int64_t> kib = NumberInFile(root + "/proc/meminfo", "MemAvailable:")) {
    room = {*kib * 1024, "the free memory of this machine", "use a machine with more free memory"};
  }
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    // ID:CONTROLLERS:PATH
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    if (fields[1].empty()) {
      TightenByCgroup(&room, root + "/sys/fs/cgroup", fields[2], "memory.max", "anon ");
    } else if (fields[1] == "memory") {
      TightenByCgroup(&room, root + "/sys/fs/cgroup/memory", fields[2], "memory.limit_in_bytes",
                      "total_rss ");
    }
  }
  const auto tighten = [&](const char* limit_key, const char* used_key, const std::string& name) {
    if (const std::optional<int64_t> limit = NumberInFile(root + "/proc/self/limits", limit_key)) {
      const int64_t used_kib = NumberInFile(root + "/proc/self/status", used_key).value_or(0);
      Tighten(&room, {*limit - used_kib * 1024, name, "raise " + name});
    }
  };
  tighten("Max address space", "VmSize:", "'ulimit -v'");
  tighten("Max data size", "VmData:", "'ulimit -d'");
  return room;
}

OutOfMemoryExit::OutOfMemoryExit(const Failure& failure)
    : text_(FormatFailure(failure)),
      code_(static_cast<int>(failure.exit)),
      former_handler_(std::set_new_handler(Exit)) {
  present_exit = this;
}

OutOfMemoryExit::~OutOfMemoryExit() {
  std::set_new_handler(former_handler_);
  present_exit = nullptr;
}

// This runs when memory is exhausted, so it must not allocate.
void OutOfMemoryExit::Exit() {
  const std::string& text = present_exit->text_;
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, text.data(), text.size());
  _exit(present_exit->code_);
}

}  // namespace muster::cli
