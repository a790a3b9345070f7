#pragma once

#include <string_view>

#include "src/runtime/event_log.h"

namespace muster::agent {

// Passes the lines of the lower layers to glog.
class GlogSink : public runtime::LogSink {
 public:
  // From now on, for the whole process.
  static void Install();

  bool Wants(runtime::LogLevel level) const override;
  void Write(runtime::LogLevel level, std::string_view line) override;
};

}  // namespace muster::agent
