#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"
#include "src/cli/feed/formats.h"

namespace muster::cli {

// A server of a backend of a running HAProxy.
struct HaproxyServer {
  enum class State { kReady, kDrain, kMaintenance };
  std::string name;
  Address address;  // unset: 0.0.0.0
  State state = State::kMaintenance;
  bool is_held = false;  // an operator has set this state
  int64_t weight = 1;

  bool is_free() const { return !address.is_set() || address.is_unspecified(); }
};

// Reads the answer to "show servers state BACKEND". Only servers with the name of the backend and a
// number are slots; all others belong to the user. Empty if there is none, or the answer is an
// error.
std::vector<HaproxyServer> ReadSlots(const std::string& backend, const std::string& answer);

// Finds the slots that an operator has set to maintenance or drain. The feed takes the address from
// each slot that it puts into maintenance itself. So the difference outlives the feed.
class OperatorHolds {
 public:
  // Sets `is_held`. Call it for each answer of HAProxy. Returns the holds that are new.
  std::vector<HaproxyServer> Mark(std::vector<HaproxyServer>* slots,
                                  const std::vector<Instance>& instances);
  // A command for this slot has failed. So its state is the feed's work, half done.
  void Disown(const std::string& slot) { unfinished_ = slot; }
  // An earlier feed has drained these. Call it before Mark().
  void Inherit(std::set<Address> drained) { inherited_ = std::move(drained); }

 private:
  std::map<std::string, HaproxyServer> known_;  // slots that have an address, but are not ready
  std::string unfinished_;
  std::set<Address> inherited_;
  bool has_looked_ = false;
};

// The commands that bring the slots in step with the instances.
struct HaproxyPlan {
  std::vector<std::string> commands;
  std::map<Address, size_t> numbers;  // of the instances' slots, after the commands
  size_t homeless = 0;                // instances without a slot
};
// Without `sets_weights`, they are left to the operator. An instance that returns gets its
// `former` slot if that is free.
HaproxyPlan PlanSlots(const std::string& backend, const std::vector<HaproxyServer>& slots,
                      const std::vector<Instance>& instances, bool sets_weights = false,
                      const ServerNumbers& former = {});

// A running HAProxy, through the unix socket of its runtime API ("stats socket").
class HaproxySocket {
 public:
  // Each update records the instances' slots in `numbers`.
  HaproxySocket(std::string path, Output* output, NumbersByBackend* numbers)
      : path_(std::move(path)), output_(output), numbers_(numbers) {}

  // Takes over the drains and weights of the feed that wrote this file.
  void Inherit(std::string_view file);

  // Sends one command. Returns HAProxy's answer.
  Result<std::string> Ask(const std::string& command) const;

  // Brings the servers of `backend` in step with the instances. It compares them with what HAProxy
  // has now, so it also works after a restart of HAProxy. Fails if some instance has no server.
  std::optional<Failure> Update(const std::string& backend, const std::vector<Instance>& instances);
  // The same for each of `services`, which has commas between them.
  std::optional<Failure> UpdateAll(const std::string& services,
                                   const std::vector<Instance>& instances);
  // Whether the failure that the last update returned is a shortage of slots.
  bool lacks_slots() const { return lacks_slots_; }

 private:
  std::string path_;
  Output* output_;
  NumbersByBackend* numbers_;
  bool lacks_slots_ = false;
  std::map<std::string, OperatorHolds> holds_;  // by backend
  std::set<std::string> weighted_;              // backends that have had an instance with a weight
};

}  // namespace muster::cli
