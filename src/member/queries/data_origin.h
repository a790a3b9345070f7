#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/member/queries/origin_messages.h"
#include "src/member/queries/questions.h"
#include "src/runtime/driver.h"

namespace muster::member {

// Tells other members where the events and values of this one come from, and asks them the same.
class DataOrigin {
 public:
  // Accepts an invitation if it can. Returns the fields of the answer that concern the origin.
  using Keeper = std::function<OriginAnswer(const HostId& from, const OriginQuestion&)>;

  // All three outlive all calls.
  DataOrigin(Questions* questions, runtime::Driver* driver, const core::events::Port* events);

  // For an owner with a journal. Without one, an origin is only kept in memory.
  void SetKeeper(Keeper keeper) { keeper_ = std::move(keeper); }
  // The stored data were archived, so this member counts as a new one.
  void BeginAnew() { had_values_ = was_member_ = false; }

  // The members have changed.
  void OnChange();
  void OnReports(const std::vector<core::EventReport>& reports);
  // A question of another member. False: it is another kind of question.
  bool OnQuestion(const core::AskReport& report);
  void Ask(const std::vector<HostId>& members, const OriginQuestion& question, Duration patience,
           Questions::Done done);

 private:
  OriginAnswer Answer(const HostId& from, const OriginQuestion& question);

  Questions& questions_;
  const runtime::Driver& driver_;
  const core::events::Port& events_;
  Keeper keeper_;
  std::optional<Origin> in_memory_;
  bool was_member_;
  bool had_values_;  // before it had a peer, other than those that it set while joining
  HostId first_peer_;
  uint64_t first_peers_epoch_ = 0;
};

}  // namespace muster::member
