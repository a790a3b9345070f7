#include "src/agent/common/folder_watch.h"

#include <glog/logging.h>

#include <algorithm>

#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"

namespace muster::agent {

void FolderWatch::Note(File file, const absl::Status& written) {
  outcomes_[file] = written;
  const auto failed = std::find_if(outcomes_.begin(), outcomes_.end(),
                                   [](const absl::Status& outcome) { return !outcome.ok(); });
  const bool was_failing = !state_.error.empty();
  const bool is_failing = failed != outcomes_.end();
  state_.error = is_failing ? std::string(failed->message()) : "";
  if (was_failing == is_failing) return;
  state_.since = runtime::MonotonicNow();
  runtime::LogLine line;
  line.Add("event", is_failing ? "data_folder.failed" : "data_folder.recovered")
      .Add("folder", state_.path);
  if (is_failing) {
    LOG(WARNING) << line.Add("error", state_.error).text();
  } else {
    LOG(INFO) << line.text();
  }
}

}  // namespace muster::agent
