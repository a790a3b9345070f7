#include "src/agent/common/glog_sink.h"

#include <glog/logging.h>

namespace muster::agent {

void GlogSink::Install() {
  static auto* const sink = new GlogSink();  // leaked, because threads may log during exit
  runtime::SetLogSink(sink);
}

bool GlogSink::Wants(runtime::LogLevel level) const {
  return level != runtime::LogLevel::kDebug || VLOG_IS_ON(1);
}

void GlogSink::Write(runtime::LogLevel level, std::string_view line) {
  if (level == runtime::LogLevel::kError) {
    LOG(ERROR) << line;
  } else if (level == runtime::LogLevel::kWarning) {
    LOG(WARNING) << line;
  } else {
    LOG(INFO) << line;
  }
}

}  // namespace muster::agent
