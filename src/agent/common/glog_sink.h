#pragma once

#include <string_view>

#include "src/runtime/event_log.h"

namespace muster::agent {

// Forwards the log lines of src/runtime and src/member to glog. Those layers are also part of the
// embeddable library, so they must not depend on glog. Call Install() at startup.
class GlogSink : public runtime::LogSink {
 public:
  // Makes a GlogSink the log sink of the whole process.
  static void Install();

  bool Wants(runtime::LogLevel level) const override;
  void Write(runtime::LogLevel level, std::string_view line) override;
};

}  // namespace muster::agent
