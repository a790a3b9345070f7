#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "src/agent/handlers/handler_settings.h"
#include "src/base/error.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/errands.h"
#include "src/runtime/programs/program_run.h"

namespace muster::agent {

// The state of a handler's executable file.
struct ProgramFile {
  // Inspects the file at `path`. Blocks on disk I/O.
  static ProgramFile At(const std::string& path);

  std::optional<Error> fault;
  std::string version;  // changes when the file is modified or replaced
};

// Returns a log line with the fields `event` and `run` (the handler's path), to which the caller
// can add more fields.
runtime::LogLine HandlerLine(const char* event, const HandlerSettings& handler);

// Returns why the handler failed, or an empty string if it succeeded.
std::string ProblemOfHandler(const runtime::ProgramRun::Result& result);

// Remembers the result of a handler's last execution for `muster doctor`. It logs a result only if
// it differs from the previous one. `disk` must outlive this object.
class RunRecord {
 public:
  explicit RunRecord(runtime::Errands* disk) : disk_(disk) {}

  // Records the result of a handler's execution. `key` and `value` form the log field that
  // identifies the event or query.
  void Note(const HandlerSettings& handler, std::string_view key, std::string_view value,
            const runtime::ProgramRun::Result& result);

  void Clear() { *this = RunRecord(disk_); }

  // Returns why the handler's last execution failed, or an empty string if it did not fail.
  const std::string& problem() const { return problem_; }
  // Returns the systemd sandbox restriction, if any, that may have caused the last failure.
  const Error& sandbox_limit() const { return sandbox_limit_; }
  // Returns false if the handler's executable is known to have changed since the last failure.
  bool IsAbout(const ProgramFile& file) const;

 private:
  runtime::Errands* disk_;
  std::string problem_;
  Error sandbox_limit_;
  // The ProgramFile::version of the handler's executable at its last failure, or empty if unknown.
  // The string is shared with a callback that can outlive this object.
  std::shared_ptr<std::string> failed_version_ = std::make_shared<std::string>();
  bool has_flooded_ = false;
};

}  // namespace muster::agent
