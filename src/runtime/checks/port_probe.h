#pragma once

#include <uv.h>

#include <functional>
#include <optional>
#include <string>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/runtime/checks/check_result.h"
#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// One try to reach a service: connects over TCP. With a path, also asks for it over HTTP.
class PortProbe {
 public:
  using Done = std::function<void(const CheckResult& result)>;

  // `path` can be empty. `done` runs later, on the loop, when the next try can start.
  void Start(uv_loop_t* loop, const Address& where, const std::string& path, Duration timeout,
             Done done);
  // Ends the try, if there is one. `done` then runs as well.
  void Stop() { Finish({CheckResult::Kind::kOther, "it was stopped"}); }

 private:
  void HandleConnected(int error);
  void Read(ssize_t size);
  void Finish(CheckResult result);

  uv_tcp_t socket_;
  std::optional<Timer> limit_;  // set until the try ends
  uv_connect_t connect_;
  uv_write_t write_;
  std::string request_;  // empty: it only connects
  char buffer_[256];     // more than a status line needs
  std::string answer_;
  CheckResult result_;
  Done done_;
};

}  // namespace muster::runtime
