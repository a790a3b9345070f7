#include "src/core/events/checks.h"

#include <algorithm>

#include "src/core/events/forks.h"

namespace muster::core::events {

void Checks::OnNews(const HostId& subject) {
  ShowDigest();
  catch_up_.OnMark(subject, marks_.LatestOf(subject));
  const auto known = std::find(news_.begin() + static_cast<ptrdiff_t>(told_), news_.end(), subject);
  if (known != news_.end()) return;
  if (news_.size() == kMarksMax) {
    news_.erase(news_.begin());
    if (told_ > 0) --told_;
  }
  news_.push_back(subject);
  if (check_at_.is_never()) check_at_ = FirstCheck();
}

void Checks::Run() {
  if (turn_.now >= catch_up_.ask_at()) {
    if (const MemberView* peer = catch_up_.TakeAsk()) SendAsk(peer->attributes().address);
  }
  if (turn_.now < check_at_) return;
  if (const MemberView* peer = roster_.MateAfter(is_second_ ? 2 : 1)) {
    MarkList list;
    list.digest = marks_.digest();
    for (const HostId& subject : news_) {
      const Mark* mark = marks_.Find(subject);
      if (mark != nullptr && !IsHidden(*mark, peer->id())) list.marks.push_back(*mark);
    }
    mailer_.Send(peer->attributes().address, list);
  }
  if (!is_second_) {
    told_ = news_.size();
    check_at_ = turn_.now + mailer_.hop_time() * (kHopsUntilSecond - kHopsUntilFirst);
  } else {
    rests_until_ = turn_.now + kRestPerMark * static_cast<int64_t>(told_);
    // What came after the first check gets two of its own.
    news_.erase(news_.begin(), news_.begin() + static_cast<ptrdiff_t>(told_));
    told_ = 0;
    check_at_ = news_.empty() ? TimePoint::Never() : FirstCheck();
  }
  is_second_ = !is_second_;
}

void Checks::OnDigest(const Source& source, uint32_t theirs) {
  if (!catch_up_.Believes(source)) return;
  // An ack also lacks the digest if the peer has not proved our source yet, as behind a NAT.
  const bool may_be_hidden = theirs == 0 && source.answered;
  if (may_be_hidden && !(catch_up_.is_whole() && marks_.empty())) return;
  if (theirs == 0 || theirs == marks_.digest()) return catch_up_.OnMatch(source.sender);
  if (turn_.now >= next_ask_ || theirs == Guest::kUnknownDigest) SendAsk(source.from);
}

void Checks::SendAsk(const Address& to) {
  Ask ask = marks_.Sums();
  ask.after = asked_until_;
  next_ask_ = turn_.now + mailer_.hop_time() * kHopsBetweenAsks;
  mailer_.Send(to, ask);
}

void Checks::OnMarks(const Source& source, const MarkList& list, bool is_news) {
  if (list.digest != 0) {
    if (!is_news) OnDigest(source, list.digest);
    return;
  }
  if (!catch_up_.Believes(source)) return;
  Audit(source.sender, list);
  const bool has_more = list.marks.size() == kMarksMax;
  asked_until_ = has_more ? list.marks.back().subject.hi : 0;
  if (has_more && (is_news || !catch_up_.is_whole())) {
    SendAsk(source.from);
  } else if (!is_news) {
    next_ask_ = turn_.now + kPause;
  }
}

void Checks::Audit(const HostId& peer, const MarkList& list) {
  catch_up_.BeginList(peer, asked_until_ == 0);
  for (const Mark& mark : list.marks) {
    // A branch has nothing to fetch, and nobody takes what the others will forget soon. The mark of
    // an old value looks like that of an old removal, which is forgotten within two hours.
    const Duration overdue = turn_.now - kMemory - mark.sent_at;
    const bool is_void = mark.is_value ? overdue > Duration() && overdue < kForgottenWithin
                                       : overdue > Duration() || ForkOf(mark.subject);
    if (!is_void && marks_.LatestOf(mark.subject) < mark.latest) catch_up_.Owe(mark);
  }
  catch_up_.EndList(list.marks.size() < kMarksMax);
}

void Checks::OnAsk(const Source& source, const Ask& ask) {
  const auto is_hidden = [&](const Mark& mark) { return IsHidden(mark, source.sender); };
  mailer_.Send(source.from, MarkList{0, marks_.Differing(ask, is_hidden)});
}

bool Checks::IsHidden(const Mark& mark, const HostId& reader) const {
  const UserEventRef value = mark.is_value ? retained_.Find(mark.subject) : nullptr;
  return value != nullptr && !mailer_.CanRead(reader, *value);
}

}  // namespace muster::core::events
