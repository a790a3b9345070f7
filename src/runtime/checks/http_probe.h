#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/time.h"
#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/check_target.h"
#include "src/runtime/checks/port_probe.h"
#include "src/runtime/checks/response_drain.h"
#include "src/runtime/checks/tls_exchange.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/seed_book.h"

namespace muster::runtime {

// Runs an HTTP or HTTPS health check, one attempt at a time. It resolves the server's name,
// connects to the first address that accepts, and evaluates the status. Destroy it only between
// attempts.
class HttpProbe {
 public:
  using Done = std::function<void(const CheckResult& result)>;

  // `target` must outlive the probe. After `done` has got a bad status, `on_body` gets the start of
  // that response's body.
  HttpProbe(uv_loop_t* loop, const CheckTarget* target,
            ResponseDrain::BodyHandler on_body = nullptr);

  // Starts an attempt for the service at the given address. `done` runs on the loop, possibly
  // within Start() or Stop().
  void Start(const Address& service, Duration timeout, Done done);
  // Aborts the current attempt, if any. Its `done` is still called.
  void Stop() { Abort({CheckResult::Kind::kOther, "it was stopped"}); }
  // Lowers the time limit for reading and discarding the rest of the HTTP response, which continues
  // after the result of the health check has been reported.
  void CloseWithin(Duration delay) { drain_.CloseWithin(static_cast<uint64_t>(delay.millis())); }

 private:
  enum class Step : uint8_t { kIdle, kLookUp, kPort, kTls };

  void LookUp();
  void HandleAddresses(std::vector<Address> addresses, const Error& error);
  void DialNext();
  void HandlePort(const CheckResult& result);
  const WebHost& Host() const;
  std::string Request() const;
  CheckResult TimeOut() const;
  bool MayKeepBody() const;
  void Abort(CheckResult result);
  void Finish(CheckResult result);

  uv_loop_t* const loop_;
  const CheckTarget& target_;
  const ResponseDrain::BodyHandler on_body_;
  Resolver resolver_;
  // True while a DNS lookup is in progress. A lookup can outlast the attempt that started it, in
  // which case the next attempt waits for its result.
  bool is_looking_up_ = false;
  ResponseDrain drain_{loop_};
  PortProbe port_;
  TlsExchange tls_;
  Timer limit_{loop_};  // the timeout of the whole attempt
  // Limits the time for connecting to one address, so that time remains to try the server's other
  // addresses.
  Timer share_{loop_};

  // The remaining fields describe the current attempt.
  Step step_ = Step::kIdle;
  WebHost service_;
  Duration timeout_;
  std::vector<Address> addresses_;
  size_t dialed_ = 0;
  CheckResult first_failure_;
  std::optional<CheckResult> aborted_;  // the result to report if the attempt was aborted
  Done done_;
};

}  // namespace muster::runtime
