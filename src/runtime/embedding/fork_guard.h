#pragma once

#include <sys/types.h>
#include <uv.h>

#include <array>

#include "src/base/address.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/handle.h"

namespace muster::runtime {

// Closes a member's sockets and its lock file in each child that the host application forks.
// Otherwise, a child would keep them open after the parent crashes. Peers would then see an
// unresponsive member instead of a closed port, and the member could not reacquire its port and
// lock to start again. Use this class only on the event loop's thread.
class ForkGuard {
 public:
  ForkGuard();
  ~ForkGuard();
  ForkGuard(const ForkGuard&) = delete;
  ForkGuard& operator=(const ForkGuard&) = delete;

  // Tracks the sockets of `driver` until Stop(). `lock` is the descriptor of the data directory's
  // lock file, or -1 if there is none.
  void Watch(const Driver* driver, int lock);
  void Stop() { each_turn_.Close(); }
  // Closes the tracked descriptors in this process. The loop must never run again afterwards.
  void CloseAll() const;

 private:
  // A file descriptor with the device and inode that it referred to. CloseAll() compares these, so
  // that it never closes a descriptor number that was reused for another file.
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
