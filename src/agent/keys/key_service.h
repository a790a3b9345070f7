#pragma once

#include <uv.h>

#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "src/agent/keys/key_changer.h"
#include "src/agent/keys/key_exchange.h"
#include "src/agent/keys/key_keeper.h"
#include "src/agent/keys/rotation.h"
#include "src/api/offer/parts.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/asking/port.h"
#include "src/core/common/event_report.h"
#include "src/runtime/driver.h"
#include "src/seal/key_ring.h"

namespace muster::agent {

// Carries out what users want of the cluster's keys. First it asks all members for their keys. Then
// it refuses what would cut members off.
class KeyService : public api::ClusterKeys {
 public:
  // How long members have to say which keys they have, and to write a new key file.
  static constexpr Duration kListFor = Duration::Seconds(3);
  static constexpr Duration kChangeFor = Duration::Seconds(8);

  using Done = std::function<void(const Result&)>;
  // What it needs of the member table.
  struct Members {
    std::function<std::vector<HostId>()> failed;  // they may come back
    std::function<std::string(const HostId&)> name_of;
  };
  struct Options {
    uv_loop_t* loop = nullptr;
    KeyKeeper* keeper = nullptr;  // must outlive this object
    seal::Encryption encryption = seal::Encryption::kOff;
    KeyChanger::Clock clock;
  };

  explicit KeyService(Options options)
      : own_(options.keeper, options.encryption, std::move(options.clock)),
        exchange_(options.loop, &own_) {}

  void Attach(KeyExchange::Node node, Members members);
  void OnReport(const core::AskReport& report) { exchange_.OnReport(report); }
  // Runs `call` in the next turn of the loop.
  void Post(std::function<void()> call) { exchange_.Post(std::move(call)); }
  // Callbacks that wait do not run any more.
  void Close(std::function<void()> closed) { exchange_.Close(std::move(closed)); }

  // ---- api::ClusterKeys ----
  void Run(Order order, Done done) override;

 private:
  using Answers = KeyExchange::Answers;

  // What speaks against an order before any member is asked; OK: nothing.
  Result Check(const Order& order) const;
  // What speaks against it when their keys are known.
  Result CheckMembers(const Order& order, const Answers& answers) const;
  Result CheckMissing(const Answers& answers) const;

  void Begin(const Order& order, const Answers& answers, const Done& done);
  void Change(const KeyChange& change, const Done& done);
  // Goes on until the next gate is passed, or a member lags.
  void Rotate(const Order& order, seal::KeyId to, const Answers& answers, const Done& done);
  void TakeStep(const Order& order, seal::KeyId to, const RotationStep& step,
                const KeyChange& change, const Done& done);

  void Replace(Order order, const Done& done);
  // Goes on until all gates are passed, or a member lags.
  void PassGate(int passed, bool is_forced, const Done& done);

  std::vector<std::string> OpenPoints(const Answers& answers) const;
  Result ResultOf(const Answers& answers, seal::KeyId key) const;
  std::string Names(const std::vector<HostId>& members) const;

  KeyChanger own_;
  KeyExchange exchange_;
  Members members_;
  std::set<std::pair<seal::KeyId, HostId>> holders_;  // have proved that they have a replacement
};

// Connects the service to the node of the driver. `port` is that of the node's guest.
void Attach(runtime::Driver* driver, core::asking::Port* port, KeyService* service);

}  // namespace muster::agent
