#pragma once

#include <sys/types.h>
#include <uv.h>

#include <array>

#include "src/base/address.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/handle.h"

namespace muster::runtime {

// Closes a member's sockets and its lock file in each child of fork(). Otherwise a child would keep
// them open after the parent crashes, so peers would consider the member frozen, and the member
// could not start again. Use this class only on the loop's thread.
class ForkGuard {
 public:
  ForkGuard();
  ~ForkGuard();
  ForkGuard(const ForkGuard&) = delete;
  ForkGuard& operator=(const ForkGuard&) = delete;

  // Tracks the sockets of `driver` until Stop(). `lock` is the lock's descriptor, or -1.
  void Watch(const Driver* driver, int lock);
  void Stop() { each_turn_.Close(); }
  // Closes the tracked descriptors in this process. The loop must never run again afterwards.
  void CloseAll() const;

 private:
  // Identifies an open file by its inode too, because a descriptor number may have been reused.
  struct Descriptor {
    int fd = -1;
    dev_t device = 0;
    ino_t inode = 0;

    static Descriptor Of(int fd);
    bool operator==(const Descriptor&) const = default;
  };
  void Look();

  const Driver* driver_ = nullptr;
  int lock_ = -1;
  Address bound_;
  Handle<uv_prepare_t> each_turn_;
  // The UDP socket, the TCP socket and the lock file. Writes need the mutex that all ForkGuards
  // share.
  std::array<Descriptor, 3> held_;
};

}  // namespace muster::runtime
