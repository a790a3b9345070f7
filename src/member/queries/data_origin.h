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

// Asks other members which cluster their stored events and retained values come from, and responds
// when they ask this member. After its `cluster` setting changes, an agent uses the responses to
// decide whether the cluster was renamed or this host was moved to another cluster. The owner must
// call OnChange(), OnReports() and OnQuestion() for membership changes, events and requests.
class DataOrigin {
 public:
  // Handles a peer's request about which cluster this member's stored data comes from. The handler
  // sets `stage`, `origin`, `is_same_name` and `knows_origin`, and DataOrigin sets the other
  // fields.
  using Keeper = std::function<OriginAnswer(const HostId& from, const OriginQuestion&)>;

  // The three arguments must remain valid for as long as this object is used.
  DataOrigin(Questions* questions, runtime::Driver* driver, const core::events::Port* events);

  // Sets the handler for incoming OriginQuestions. An agent sets one, so that it can store on disk
  // which cluster its data comes from. Without a handler, that information is kept only in memory.
  void SetKeeper(Keeper keeper) { keeper_ = std::move(keeper); }
  // Call this after the previous cluster's events were archived. Later responses then describe this
  // member as a new host, which had neither peers nor retained values when it started.
  void BeginAnew() { had_values_ = was_member_ = false; }

  // Call this when the member list changes. It records the first peer that this member connects to,
  // for OriginAnswer::first_peer.
  void OnChange();
  void OnReports(const std::vector<core::EventReport>& reports);
  // Responds to another member's request. Returns false if the request is not an OriginQuestion.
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
  bool had_values_;  // whether this member had retained values before it had a peer
  HostId first_peer_;
  uint64_t first_peers_epoch_ = 0;
};

}  // namespace muster::member
