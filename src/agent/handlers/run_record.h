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

// What the disk says about a program.
struct ProgramFile {
  // Waits for the disk.
  static ProgramFile At(const std::string& path);

  std::optional<Error> fault;
  std::string version;  // it changes when somebody repairs the program
};

// The beginning of a log line about this handler.
runtime::LogLine HandlerLine(const char* event, const HandlerSettings& handler);

// Empty: the run has succeeded.
std::string ProblemOfHandler(const runtime::ProgramRun::Result& result);

// How the last run of a handler has ended. The log says each thing once, until it has changed.
class RunRecord {
 public:
  explicit RunRecord(runtime::Errands* disk) : disk_(disk) {}

  // `key` and `value` name the event or the query in the log.
  void Note(const HandlerSettings& handler, std::string_view key, std::string_view value,
            const runtime::ProgramRun::Result& result);

  void Clear() { *this = RunRecord(disk_); }

  const std::string& problem() const { return problem_; }        // empty: none
  const Error& sandbox_limit() const { return sandbox_limit_; }  // that may explain it
  // Whether the program's file is still as it was at the last failure.
  bool IsAbout(const ProgramFile& file) const;

 private:
  runtime::Errands* disk_;
  std::string problem_;
  Error sandbox_limit_;
  // Empty: unknown. The answer of the disk can outlive this object.
  std::shared_ptr<std::string> failed_version_ = std::make_shared<std::string>();
  bool has_flooded_ = false;
};

}  // namespace muster::agent
