#pragma once

#include <uv.h>

#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/agent/start/preparation.h"
#include "src/api/access/tokens.h"
#include "src/base/time.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// The tokens and the certificate of the API over TCP, while the agent runs.
class HttpAccessKeeper {
 public:
  static constexpr Duration kDay = Duration::Seconds(86'400);

  // `access`: what the files said at the start.
  HttpAccessKeeper(uv_loop_t* loop, HttpSettings settings, api::HttpAccess access)
      : settings_(std::move(settings)),
        access_(std::move(access)),
        timer_(loop, runtime::Timer::kBackground) {}

  // Warns again after each period, as long as the certificate expires soon or has expired.
  void Start(Duration period = kDay);

  // Takes what ReadHttpAccess() has read again, if there are files. If they are wrong, the log says
  // so, and the old access stays.
  absl::Status Take(absl::StatusOr<api::HttpAccess> fresh);
  const api::HttpAccess& access() const { return access_; }

 private:
  void Warn() const;

  const HttpSettings settings_;
  api::HttpAccess access_;
  Duration period_ = kDay;
  runtime::Timer timer_;
};

}  // namespace muster::agent
