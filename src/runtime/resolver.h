#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/runtime/peer_target.h"

namespace muster::runtime {

// Turns targets into addresses. The system's resolver looks names up on short-lived threads, which
// wait for nothing else, and for which nothing waits. IP addresses are returned inside the call.
// Use one thread.
class Resolver {
 public:
  // All addresses of the target that a socket bound to `local` can reach, in the system's order. If
  // there are none, `error` has the reason.
  using Done = std::function<void(std::vector<Address> addresses, const std::string& error)>;

  void Start(uv_loop_t* loop, const Address& local);
  // Never calls back after Close().
  void Resolve(const PeerTarget& target, Done done);
  // `closed` runs at once or in the next turn of the loop, whatever is being looked up.
  void Close(std::function<void()> closed);

 private:
  struct Desk;
  struct Lookup {
    uint16_t port = 0;
    Done done;
  };
  static void* Work(void* shared_desk);
  void TakeAnswers();

  uv_loop_t* loop_ = nullptr;
  Address local_;
  std::shared_ptr<Desk> desk_;  // null until the first name
  uv_async_t answered_;         // open while there is a desk
  std::map<uint64_t, Lookup> lookups_;
  uint64_t next_number_ = 0;
  std::function<void()> closed_;
};

}  // namespace muster::runtime
