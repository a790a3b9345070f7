#pragma once

#include <uv.h>

#include <functional>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/runtime/loop/handle.h"

// What the kernel knows of this host's addresses. Nothing here sends a packet.

namespace muster::runtime {

// Whether an interface has this IP, even if its link is down.
bool HostHas(const Address& address);

// The IP from which packets to `peer` would leave, with port 0. Unset: there is no route.
Address SourceTowards(const Address& peer);

// Tells when addresses or routes change.
class AddressWatch {
 public:
  ~AddressWatch() { Close(); }
  absl::Status Start(uv_loop_t* loop, std::function<void()> changed);
  void Close();

 private:
  int fd_ = -1;
  Handle<uv_poll_t> poll_;
  std::function<void()> changed_;
};

}  // namespace muster::runtime
