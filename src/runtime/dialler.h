#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/core/node.h"
#include "src/runtime/address_probe.h"
#include "src/runtime/driver.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/seed_book.h"
#include "src/runtime/socket_binder.h"

namespace muster::runtime {

// The part of the Driver that joins a cluster. It passes peer addresses from settings, commands and
// datastores to the protocol core (core::Node), resolves host names, and explains failures. Call
// Configure() before Start(), and Close() before destruction. Driver forwards methods such as
// Join() and SetHints() to this class, and driver.h documents them.
class Dialler {
 public:
  // Calls into core::Node append their output, such as packets to send, to `effects`. The Dialler
  // then calls `flush`, which must carry out those effects. All pointers must outlive this object.
  Dialler(uv_loop_t* loop, SocketBinder* sockets, StreamTable* streams, PostQueue* posts,
          core::Effects* effects, std::function<void()> flush);

  absl::Status Configure(const Driver::Config& config);
  // Returns whether any peer that is known without a DNS lookup has an IPv6 address. `former` is
  // the member list that was saved before this process started.
  bool HasIpv6Peer(const std::vector<wire::Update>& former) const;
  // Starts joining the cluster. The gossip sockets must already be open.
  void Start(core::Node* node);
  // Stops all lookups and timers, and kills any running peer discovery commands. `closed` runs,
  // possibly synchronously, once those commands have exited. Only then may this object be
  // destroyed.
  void Close(std::function<void()> closed);

  void Join(const std::vector<std::string>& targets, Driver::JoinResult on_result,
            std::function<void()> on_done);
  void SetHints(std::vector<Address> addresses);
  void WatchDialling(std::function<void(const std::vector<Address>&)> before,
                     std::function<void(const Address&)> in_vain);

  // Adds socket details and a suggested fix to the error of a failed join attempt.
  void Explain(core::Event* event);
  void OnEvent(const core::Event& event);
  void OnMove();
  AddressProbe& probe() { return probe_; }

  core::JoinState join_state() const;
  Error last_join_error() const;
  bool joins_only_itself() const;
  bool IsSeed(const Address& address) const;
  bool was_member() const { return was_member_; }
  bool was_accepted() const { return was_accepted_; }

 private:
  struct Batch;
  // A pending attempt to join through one address.
  struct Request {
    std::string target;
    std::shared_ptr<Batch> batch;
    bool is_retry = false;
  };

  void Prepare(const std::vector<Address>& addresses);
  void SetSeeds();
  void ProbeOwnSeed();
  void RefreshNames();
  void NamesRefreshed();
  std::string JoinFailure() const;
  // Tries to join through the addresses of `target`. `error` is set if its name did not resolve.
  void JoinAddresses(const std::string& target, const std::vector<Address>& addresses,
                     const Error& error, const std::shared_ptr<Batch>& batch,
                     bool is_retry = false);

  uv_loop_t* const loop_;
  SocketBinder& sockets_;
  PostQueue& posts_;
  core::Effects& effects_;
  const std::function<void()> flush_;
  core::Node* node_ = nullptr;
  Resolver resolver_;
  std::unique_ptr<SeedBook> seeds_;
  std::vector<Address> remembered_;
  JoinWatch watch_{loop_, [this] { return JoinFailure(); }};
  AddressProbe probe_;
  Timer next_probe_{loop_};
  // Schedules the next lookup of the join addresses that are host names.
  Timer lookup_retry_{loop_};
  uint64_t lookup_retry_ms_ = 0;
  const uint64_t created_ms_ = uv_now(loop_);
  // The join attempts in progress, by the request ID that core::Node::Join() returned.
  std::map<uint64_t, Request> requests_;
  std::function<void(const std::vector<Address>&)> before_ = [](const auto&) {};
  std::function<void(const Address&)> in_vain_ = [](const auto&) {};
  Error last_error_;  // the last join error, with its suggested fix
  bool logs_ = false;
  bool was_member_ = false;
  bool was_accepted_ = false;
  bool is_closed_ = false;
};

}  // namespace muster::runtime
