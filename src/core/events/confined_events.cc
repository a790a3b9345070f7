#include "src/core/events/confined_events.h"

#include <algorithm>
#include <utility>

#include "src/base/error.h"
#include "src/base/error_codes.h"

namespace muster::core::events {
namespace {

constexpr Duration kRetryWhileConfined = Duration::Millis(100);

}  // namespace

ConfinedEvents::ConfinedEvents(const GuestTools& tools, const Start& start)
    : tools_(tools), events_(std::in_place, tools, start) {
  as_new_.events_max = start.events_max;
  as_new_.bytes_max = start.bytes_max;
  admitted_.Insert(tools.turn.identity.id);
  *start.confinement = this;
}

void ConfinedEvents::Admit(const HostId& member) {
  admitted_.Insert(member);
  revision_ = 0;
}

void ConfinedEvents::BeginAnew() {
  events_.emplace(tools_, as_new_);
  written_ = Sequence();
  is_lifted_ = true;
}

bool ConfinedEvents::IsSilent() const {
  if (is_lifted_) return false;
  const MemberTable& table = tools_.view.table();
  if (std::exchange(revision_, table.revision()) != table.revision()) {
    has_stranger_ = std::ranges::any_of(table.all(), [this](const MemberView& member) {
      return !member.has_left() && !admitted_.contains(member.id());
    });
  }
  // The first member that we meet may have moved to another cluster before us.
  return has_stranger_ || (tools_.view.others_up() > 0 && !tools_.turn.proofs.list.is_whole);
}

SendResult ConfinedEvents::Send(Draft draft) {
  if (!IsSilent()) return events_->Send(std::move(draft));
  SendResult result;
  result.retry_after = kRetryWhileConfined;
  result.status = Error(errors::kSendingTooFast,
                        "this agent is just finding out which cluster it has joined", "try again");
  return result;
}

void ConfinedEvents::Written(const Sequence& last) {
  if (!IsSilent()) return events_->Written(last);
  written_ = last;
}

void ConfinedEvents::OnPacket(const Source& source, std::string_view body) {
  const bool is_admitted = is_lifted_ || admitted_.contains(source.sender);
  if (is_admitted && !IsSilent()) events_->OnPacket(source, body);
}

void ConfinedEvents::OnDigest(const Source& source, uint32_t theirs) {
  if (!IsSilent()) events_->OnDigest(source, theirs);
}

TimePoint ConfinedEvents::next() const {
  if (IsSilent()) return TimePoint::Never();
  return written_.is_set() ? tools_.turn.now : events_->next();
}

void ConfinedEvents::Run() {
  if (IsSilent()) return;
  if (written_.is_set()) events_->Written(std::exchange(written_, {}));
  events_->Run();
}

}  // namespace muster::core::events
