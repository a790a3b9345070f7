#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <string>

#include "src/api/schema/service_why.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/cli/common/output.h"
#include "src/cli/run/plan.h"
#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/service_check.h"

namespace muster::cli {

// Checks whether the program answers at the address where other hosts reach it. Tells the user of
// problems and of their end.
class Health {
 public:
  using Changed = std::function<void(const api::OwnCheckRequest& check)>;

  // `changed` gets the latest result, which has a reason if the check fails. Until the check has
  // passed once, a failure counts only after the start period. `plan` and `output` must outlive
  // this object.
  Health(uv_loop_t* loop, const Plan* plan, Output* output, Changed changed);
  Health(const Health&) = delete;
  Health& operator=(const Health&) = delete;

  // Begins to check. `host` is the address of the service; its port does not matter. If it is the
  // same as before, nothing changes.
  void Watch(const Address& host);
  bool is_well() const { return is_well_; }  // at the last check
  bool has_answered() const { return has_answered_; }
  // The next checks come sooner.
  void Hurry();
  // For good. Destroy this object when the loop has no handles any more.
  void Close();

 private:
  void StopCheck();
  void Take(const runtime::CheckResult& result);
  void TakeBody(const std::string& body);
  void Report(const runtime::CheckResult& result);
  void TakeEarlyFailure(const runtime::CheckResult& result);
  void WarnOfSilence(const runtime::CheckResult& result);
  Error FindCause(const runtime::CheckResult& result) const;
  void Warn(const std::string& warning, const Error& cause, const runtime::CheckResult& result);

  uv_loop_t* loop_;
  const Plan* plan_;
  Output* output_;
  Changed changed_;
  api::OwnCheckRequest latest_;
  bool prints_next_body_ = false;  // the last warning came before the HTTP body
  Address where_;
  const uint64_t began_ms_ = uv_now(loop_);
  uint64_t looked_ms_ = 0;  // when the checks began, or when it last looked for a cause
  runtime::ServiceCheck* check_ = nullptr;  // owned; deleted when it is closed
  bool has_answered_ = false;
  bool has_warned_ = false;
  bool has_noted_proxy_ = false;
  bool is_overdue_ = false;
  bool awaits_listener_ = false;  // the warning said that there is none
  bool is_well_ = false;
  bool is_closed_ = false;
};

}  // namespace muster::cli
