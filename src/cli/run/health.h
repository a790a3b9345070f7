#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/cli/common/output.h"
#include "src/cli/run/plan.h"
#include "src/runtime/checks/service_check.h"

namespace muster::cli {

// Where the programs of this host listen on a TCP port. Empty if the system does not tell.
std::vector<Address> ListenersOn(uint16_t port);

// The same, from the text of /proc/net/tcp or /proc/net/tcp6.
std::vector<Address> ReadListeners(std::string_view table, uint16_t port);

// Whether one of them accepts connections to this address.
bool AnyTakes(const std::vector<Address>& listeners, const Address& where);

// Checks whether the program answers at the address where other hosts reach it. Tells the user of
// problems and of their end.
class Health {
 public:
  // `changed`: it answers for the first time, or fails, or is well again. `problem` is empty if it
  // is well. `plan` and `output` must outlive this object.
  Health(uv_loop_t* loop, const Plan* plan, Output* output,
         std::function<void(const std::string& problem)> changed);
  Health(const Health&) = delete;
  Health& operator=(const Health&) = delete;

  // Begins to check. `host` is the address of this host; its port does not matter. If it is the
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
  void Take(const std::string& problem);
  void WarnOfSilence(const std::string& problem);

  uv_loop_t* loop_;
  const Plan* plan_;
  Output* output_;
  std::function<void(const std::string& problem)> changed_;
  Address where_;
  uint64_t began_ms_ = 0;
  runtime::ServiceCheck* check_ = nullptr;  // owned; deleted when it is closed
  bool has_answered_ = false;
  bool has_warned_ = false;
  bool is_well_ = false;
  bool is_closed_ = false;
};

// Why nobody can reach a program that should listen at `where`, as far as its listeners show.
// Empty: they show no reason.
std::string ReasonOfSilence(const std::vector<Address>& listeners, const Address& where);

}  // namespace muster::cli
