#include "src/core/events/gated_events.h"

#include <algorithm>
#include <utility>

#include "src/base/error.h"
#include "src/base/error_codes.h"

namespace muster::core::events {
namespace {

constexpr Duration kRetryWhileConfined = Duration::Millis(100);

}  // namespace

GatedEvents::GatedEvents(const GuestTools& tools, const Start& start)
    : tools_(tools), events_(std::in_place, tools, start), is_lifted_(!start.is_confined) {
  as_new_.events_max = start.events_max;
  as_new_.bytes_max = start.bytes_max;
  *start.confinement = this;
}

void GatedEvents::Confine() {
  admitted_ = {};
  comparisons_ = {};
  is_lifted_ = false;
  revision_ = 0;
}

void GatedEvents::Admit(const HostId& member) {
  admitted_.Insert(member);
  revision_ = 0;
}

void GatedEvents::BeginAnew() {
  events_.emplace(tools_, as_new_);
  written_ = Sequence();
  is_lifted_ = true;
}

std::optional<bool> GatedEvents::HasOtherValues(const HostId& member) {
  comparisons_.Insert(member, Comparison());
  const Comparison& comparison = *comparisons_.Find(member);
  const MemberView* const other = tools_.view.FindOther(member);
  if (other != nullptr && !comparison.has_other_values) {
    Ask ask = events_->marks().Sums();
    ask.after = comparison.after;
    GuestMailer(&tools_.turn, tools_.view, tools_.part).Send(other->attributes().address, ask);
  }
  return comparison.has_other_values;
}

void GatedEvents::Compare(const HostId& member, std::string_view body) {
  Comparison* const comparison = comparisons_.Find(member);
  if (comparison == nullptr || comparison->has_other_values) return;
  MarkList list;
  if (!Decode(tools_.turn.now, body, &list) || list.digest != 0) return;
  const bool has_other = std::ranges::any_of(list.marks, [this](const Mark& mark) {
    return mark.is_value && events_->marks().LatestOf(mark.subject) != mark.latest;
  });
  if (has_other || list.marks.size() < kMarksMax) {
    comparison->has_other_values = has_other;
  } else {
    comparison->after = list.marks.back().subject.hi;
  }
}

bool GatedEvents::IsSilent() const {
  if (is_lifted_) return false;
  const MemberTable& table = tools_.view.table();
  if (std::exchange(revision_, table.revision()) != table.revision()) {
    has_stranger_ = std::ranges::any_of(table.all(), [this](const MemberView& member) {
      return member.is_up() && member.id() != tools_.turn.identity.id && !IsAdmitted(member.id());
    });
  }
  // Also wait for the complete member list, because our first peer may itself have just moved into
  // another cluster.
  return has_stranger_ || (tools_.view.others_up() > 0 && !tools_.turn.proofs.list.is_whole);
}

SendResult GatedEvents::Send(Draft draft) {
  if (!IsSilent()) return events_->Send(std::move(draft));
  SendResult result;
  result.retry_after = kRetryWhileConfined;
  result.status = Error(errors::kSendingTooFast,
                        "this agent is still determining which cluster it has joined", "try again");
  return result;
}

void GatedEvents::Written(const Sequence& last) {
  if (!IsSilent()) return events_->Written(last);
  written_ = last;
}

void GatedEvents::OnPacket(const Source& source, std::string_view body) {
  if (!IsAdmitted(source.sender)) return Compare(source.sender, body);
  if (!IsSilent()) events_->OnPacket(source, body);
}

void GatedEvents::OnDigest(const Source& source, uint32_t theirs) {
  if (IsAdmitted(source.sender) && !IsSilent()) events_->OnDigest(source, theirs);
}

TimePoint GatedEvents::next() const {
  if (IsSilent()) return TimePoint::Never();
  return written_.is_set() ? tools_.turn.now : events_->next();
}

void GatedEvents::Run() {
  if (IsSilent()) return;
  if (written_.is_set()) events_->Written(std::exchange(written_, {}));
  events_->Run();
}

}  // namespace muster::core::events
