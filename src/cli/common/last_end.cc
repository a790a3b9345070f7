#include "src/cli/common/last_end.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <fstream>

#include "absl/strings/str_replace.h"
#include "src/api/schema/schema.h"

namespace muster::cli {
namespace {

// Few events follow the one that tells of the end.
constexpr off_t kHistoryTailBytes = 65'536;
constexpr const char* kSeeLog = "its log says why (for the service: sudo journalctl -u muster)";

}  // namespace

std::string DescribeLastEnd(const std::string& folder) {
  const std::string path = folder + "/history.jsonl";
  struct stat info {};
  if (stat(path.c_str(), &info) != 0 && errno != EACCES) return "";
  std::ifstream history;
  if (S_ISREG(info.st_mode)) history.open(path);
  if (!history.is_open()) return std::string("if an agent has ended, ") + kSeeLog;
  history.seekg(std::max<off_t>(0, info.st_size - kHistoryTailBytes));
  api::EventAnswer last;
  for (std::string line; std::getline(history, line);) {
    const auto event = api::ReadAnswer<api::EventAnswer>(line);
    if (event && (event->type == "self.started" || event->type == "self.stopped")) last = *event;
  }
  if (last.type != "self.stopped") {
    return std::string("the last agent was killed, or could not go on; ") + kSeeLog;
  }
  return "the last agent ended at " + last.time + ": " +
         absl::StrReplaceAll(last.reason.value_or(""), {{"\n", "; "}});
}

}  // namespace muster::cli
