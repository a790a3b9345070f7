#pragma once

#include <uv.h>

#include <optional>

#include "absl/status/status.h"
#include "src/agent/start/http_settings.h"
#include "src/api/access/tokens.h"
#include "src/base/time.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// The tokens and the certificate of the API over TCP, while the agent runs.
class HttpAccessKeeper {
 public:
  static constexpr Duration kDay = Duration::Seconds(86'400);

  // `access`: what the files said at the start.
  HttpAccessKeeper(HttpSettings settings, api::HttpAccess access);
  HttpAccessKeeper(const HttpAccessKeeper&) = delete;
  HttpAccessKeeper& operator=(const HttpAccessKeeper&) = delete;

  // Warns again after each period, as long as the certificate expires soon or has expired.
  void Start(uv_loop_t* loop, Duration period = kDay);
  // Also if it was not started.
  void Close() { timer_.reset(); }

  // Reads the files again, if there are any. If they are wrong, the log says so, and the old access
  // stays.
  absl::Status Reload();
  const api::HttpAccess& access() const { return access_; }

 private:
  void Warn() const;
  void WarnEachPeriod();

  const HttpSettings settings_;
  api::HttpAccess access_;
  Duration period_;
  std::optional<runtime::Timer> timer_;
};

}  // namespace muster::agent
