#pragma once

#include <string_view>

#include "src/runtime/event_log.h"

namespace muster::agent {

// Forwards log lines to glog on behalf of the lower layers, which must not depend on it.
class GlogSink : public runtime::LogSink {
 public:
  // Makes a GlogSink the log sink of the whole process.
  static void Install();

  bool Wants(runtime::LogLevel level) const override;
  void Write(runtime::LogLevel level, std::string_view line) override;
};

}  // namespace muster::agent
