#pragma once

#include <string>
#include <string_view>

#include "src/agent/handlers/handler_settings.h"
#include "src/runtime/event_log.h"
#include "src/runtime/programs/program_run.h"

namespace muster::agent {

// The beginning of a log line about this handler.
runtime::LogLine HandlerLine(const char* event, const HandlerSettings& handler);

// How the last run of a handler has ended. The log says each thing once, until it has changed.
class RunRecord {
 public:
  // `key` and `value` name the event or the query in the log.
  void Note(const HandlerSettings& handler, std::string_view key, std::string_view value,
            const runtime::ProgramRun::Result& result);

  const std::string& problem() const { return problem_; }  // empty: none
  // Whether the program's file is still as it was at the last failure.
  bool IsAbout(const std::string& path) const;

 private:
  std::string problem_;
  std::string failed_program_;  // the state of its file
  bool has_flooded_ = false;
};

}  // namespace muster::agent
