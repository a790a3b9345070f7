#include "src/agent/handlers/run_record.h"

#include <glog/logging.h>
#include <sys/stat.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/runtime/programs/environment.h"
#include "src/runtime/programs/program_check.h"
#include "src/runtime/programs/sandbox.h"

namespace muster::agent {

ProgramFile ProgramFile::At(const std::string& path) {
  if (const auto fault = runtime::FindProgramFault(path)) return {fault, fault->fact};
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return {};
  return {{}, absl::StrCat(info.st_ino, " ", info.st_ctim.tv_sec, " ", info.st_ctim.tv_nsec)};
}

runtime::LogLine HandlerLine(const char* event, const HandlerSettings& handler) {
  runtime::LogLine line;
  line.Add("event", event).Add("run", handler.shown_path);
  return line;
}

std::string ProblemOfHandler(const runtime::ProgramRun::Result& result) {
  return result.problem + (result.is_late ? "; 'timeout' in its [[handler]] sets that limit" : "");
}

void RunRecord::Note(const HandlerSettings& handler, std::string_view key, std::string_view value,
                     const runtime::ProgramRun::Result& result) {
  if (!result.problem.empty()) {
    disk_->Ask([path = handler.config.run[0]] { return ProgramFile::At(path); },
               [version = failed_version_](const Error&, const ProgramFile& file) {
                 *version = file.version;
               });
    sandbox_limit_ = runtime::IsInSandbox() ? runtime::FindSandboxLimit(result.output) : Error();
  }
  if (result.is_flood && !std::exchange(has_flooded_, true)) {
    LOG(WARNING) << HandlerLine("handler.flood", handler)
                        .Add("detail",
                             "the handler printed more than 1 MiB in one run, and is slowed down "
                             "while the agent discards the excess; redirect its output to a file")
                        .text();
  }
  if (ProblemOfHandler(result) == problem_) return;
  problem_ = ProblemOfHandler(result);
  if (problem_.empty()) {
    LOG(INFO) << HandlerLine("handler.works", handler).text();
    return;
  }
  runtime::LogLine line = HandlerLine("handler.failed", handler);
  line.Add(key, value).Add("detail", problem_).Add("output", result.output);
  if (result.lacks_datastore && result.start_error == 0) {
    line.Add("note", runtime::kDatastoreWithheld);
  }
  LOG(WARNING) << line.text();
}

bool RunRecord::IsAbout(const ProgramFile& file) const {
  return failed_version_->empty() || *failed_version_ == file.version;
}

}  // namespace muster::agent
