#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/check_target.h"  // IWYU pragma: export
#include "src/runtime/checks/http_probe.h"
#include "src/runtime/checks/port_probe.h"
#include "src/runtime/loop/errands.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/programs/program_run.h"

namespace muster::runtime {

// Checks one service again and again, the first time at once. Use it on the loop's thread.
// The checks of a list run in order, and the first failure is the result of that round.
class ServiceCheck {
 public:
  using Done = std::function<void(const CheckResult& result)>;

  // `where`: the IP and port of the service. `done` runs for each result that counts, never
  // within the constructor. It may call Close().
  ServiceCheck(uv_loop_t* loop, CheckTarget target, Address where, Duration every, Done done);

  const CheckTarget& target() const { return target_; }
  // An HTTP check does not wait for the body. If `done` has got a bad status, `handler` then gets
  // the start of the body, after MaskOutput(). It must not call Close().
  void OnBody(ResponseDrain::BodyHandler handler) { on_body_ = std::move(handler); }
  // The service may be about to change: the next checks come sooner.
  void Hurry();
  // For the next checks.
  void MoveTo(const Address& where) { where_ = where; }
  // Ends the check that is under way; no result comes any more. `done` runs later, on the loop.
  // Only then may this object be destroyed, also within `done`.
  void Close(std::function<void()> done);

 private:
  const CheckTarget& current() const { return target_.parts()[part_]; }
  void Schedule(Duration delay);
  void Begin();
  void EndCommand(const CheckResult& result);
  void End(CheckResult result);
  void EndRound(const CheckResult& result);

  uv_loop_t* const loop_;
  const CheckTarget target_;
  Address where_;
  const Duration every_;
  const Done done_;
  ResponseDrain::BodyHandler on_body_;
  const CheckTarget* failed_part_ = nullptr;  // of the latest result, if `done_` has got it
  Timer timer_{loop_};                        // for the next check
  Duration pause_;                            // after the next result
  bool is_well_ = false;
  int failures_ = 0;  // in a row, that have not counted yet
  uint8_t part_ = 0;  // the check that is running, or runs next
  bool is_checking_ = false;
  PortProbe probe_;
  std::vector<std::unique_ptr<HttpProbe>> http_;  // by part; null unless it is an HTTP check
  ProgramRun program_;
  Errands disk_;
  std::function<void()> closed_;  // set: no result comes any more
};

}  // namespace muster::runtime
