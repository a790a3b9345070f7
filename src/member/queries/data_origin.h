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

// Exchanges with other members which cluster their stored events and values come from. After the
// cluster name changes, an agent uses this to distinguish a rename from a move to another cluster.
// The owner must forward membership changes, event reports and incoming questions.
class DataOrigin {
 public:
  // Handles a peer's request about the origin of this member's data. It returns a response in which
  // the origin fields are set, and DataOrigin fills in the other fields.
  using Keeper = std::function<OriginAnswer(const HostId& from, const OriginQuestion&)>;

  // The three arguments must remain valid for as long as this object is used.
  DataOrigin(Questions* questions, runtime::Driver* driver, const core::events::Port* events);

  // Sets the request handler with which an agent persists the origin of its data. Without a
  // handler, the origin is kept only in memory.
  void SetKeeper(Keeper keeper) { keeper_ = std::move(keeper); }
  // Call this after the stored data were archived. The member then reports itself as new.
  void BeginAnew() { had_values_ = was_member_ = false; }

  // Call this when the member list changes, so that the first peer is recorded.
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
