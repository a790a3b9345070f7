#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/keys/key_changer.h"
#include "src/agent/keys/key_messages.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/asking/port.h"
#include "src/core/common/event_report.h"
#include "src/runtime/loop/post_queue.h"

namespace muster::agent {

// Puts one change to all members, this one included, and collects their answers. Also answers the
// other members.
class KeyExchange {
 public:
  // What it needs of the node.
  struct Node {
    HostId self;
    core::asking::Port* port = nullptr;
    // Runs a command in which the port may be used. As runtime::Driver::Command.
    std::function<absl::Status(const std::function<void()>& command)> run;
  };
  struct Answers {
    absl::Status status;  // an error: nobody was asked, because this agent itself has failed
    // This member is the first; the others are sorted by id.
    std::vector<std::pair<HostId, KeyState>> states;
    std::vector<HostId> missing;  // members that were up, but did not answer
  };

  // `own` must outlive this object.
  KeyExchange(uv_loop_t* loop, KeyChanger* own) : own_(*own) { posts_.Start(loop); }

  void Attach(Node node) { node_ = std::move(node); }
  // A report of the node.
  void OnReport(const core::AskReport& report);
  // First changes the keys of this agent. If that fails, no other member is asked. `done` runs on
  // the loop, never within the call.
  void Ask(const KeyChange& change, Duration patience, std::function<void(const Answers&)> done);
  // Runs `call` in the next turn of the loop.
  void Post(std::function<void()> call) { posts_.Post(std::move(call)); }
  // Callbacks that wait do not run any more.
  void Close(std::function<void()> closed) { posts_.Close(std::move(closed)); }

 private:
  struct Round {
    Answers answers;
    std::function<void(const Answers&)> done;
  };
  void AskOthers(const std::string& text, bool has_key, Duration patience, Round round);
  void OnQuestion(uint64_t question, const HostId& from, const std::optional<KeyChange>& change);
  void OnAnswer(uint64_t number, const HostId& from, const std::optional<KeyState>& state);
  void OnEnd(uint64_t number, const std::vector<HostId>& missing);

  KeyChanger& own_;
  runtime::PostQueue posts_;
  Node node_;
  LookupMap<uint64_t, Round> rounds_;  // by the number of the question
};

}  // namespace muster::agent
