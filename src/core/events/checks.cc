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
  catch_up_.Run();
  walk_.Run();
  transfer_.Run();
  if (turn_.now >= ask_at()) {
    if (const MemberView* peer = catch_up_.TakeAsk())
      SendAsk(peer->id(), peer->attributes().address);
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
  // An ack also lacks the digest if the peer has not proved our source yet, as behind a NAT.
  const bool may_be_hidden = theirs == 0 && source.answered;
  if (may_be_hidden && !(catch_up_.is_whole() && marks_.empty())) return;
  if (theirs == 0 || theirs == marks_.digest()) return catch_up_.OnMatch(source.sender);
  // Another question would discard the response that the initial synchronization waits for.
  if (!catch_up_.is_whole() && !catch_up_.Accepts(source.sender)) return;
  if (turn_.now >= next_ask_ || theirs == Guest::kUnknownDigest)
    SendAsk(source.sender, source.from);
}

void Checks::SendAsk(const HostId& peer, const Address& to) {
  if (is_busy()) return;
  if (!catch_up_.Accepts(peer)) asked_until_ = 0;
  catch_up_.OnAsk(peer);
  next_ask_ = turn_.now + mailer_.hop_time() * kHopsBetweenAsks;
  const bool is_large = tools_.view.table().size() > kFewMembers || marks_.size() > kFewMarks;
  if (is_large && tools_.view.LevelOf(peer) >= wire::Level::kFifth) {
    asked_until_ = 0;
    // Without their members, values are dormant, and would differ again and again.
    const bool lacks_list = turn_.proofs.list.at < turn_.proofs.met_at;
    if (only_values_ && lacks_list) return catch_up_.Postpone();
    return walk_.Begin(peer, to, catch_up_.RequestReport(peer));
  }
  Ask ask = marks_.Sums();
  ask.after = asked_until_;
  if (ask.after == 0) ask.report = catch_up_.RequestReport(peer);
  mailer_.Send(to, ask);
}

bool Checks::OnTreeAnswer(const Source& source, const TreeAnswer& answer) {
  if (!walk_.Awaits(source.sender, answer)) return false;
  const bool is_first = answer.prefix.depth == 0;
  if (!catch_up_.Accepts(source.sender) ||
      (is_first && only_values_ && transfer_.Begin(source.sender, answer.total))) {
    walk_.Stop();
    return false;
  }
  walk_.Descend(answer);
  catch_up_.BeginList(source.sender, is_first, answer.is_complete, answer.report);
  Audit(answer.marks, !walk_.is_active());
  next_ask_ = turn_.now + kPause;
  if (!walk_.is_active()) transfer_.Reset();
  return true;
}

bool Checks::OnFrame(StreamId stream, std::string_view body, std::vector<UserEventRef>* values) {
  if (PageAsk ask; only_values_ && Decode(turn_.now, body, &ask)) {
    transfer_.OnAsk(stream, ask);
    return true;
  }
  Page page;
  if (stream != transfer_.stream() || !Decode(turn_.now, body, &page)) return false;
  *values = transfer_.OnPage(page);
  catch_up_.OnProgress();
  return true;
}

void Checks::OnMarks(const Source& source, const MarkList& list, bool is_news) {
  if (list.digest != 0) {
    if (!is_news) OnDigest(source, list.digest);
    return;
  }
  if (is_busy() || !catch_up_.Accepts(source.sender)) return;
  const bool has_more = list.marks.size() == kMarksMax;
  catch_up_.BeginList(source.sender, asked_until_ == 0, list.is_complete, list.report);
  Audit(list.marks, !has_more);
  asked_until_ = has_more ? list.marks.back().subject.hi : 0;
  if (has_more && (is_news || !catch_up_.is_whole() || lists_.Take(turn_.now, 1))) {
    SendAsk(source.sender, source.from);
  } else if (!is_news) {
    next_ask_ = turn_.now + kPause;
  }
}

void Checks::Audit(const std::vector<Mark>& marks, bool is_last) {
  const bool may_expire = only_values_ || tools_.view.table().level() < wire::Level::kSixth;
  for (const Mark& mark : marks) {
    // A branch has nothing to fetch, and nobody takes what the others will forget soon. The mark of
    // an old value looks like that of an old removal, which is forgotten within two hours.
    const Duration overdue = turn_.now - kMemory - mark.sent_at;
    const bool is_void = mark.is_value
                             ? may_expire && overdue > Duration() && overdue < kForgottenWithin
                             : overdue > Duration() || ForkOf(mark.subject);
    if (!is_void && marks_.LatestOf(mark.subject) < mark.latest) catch_up_.Owe(mark);
  }
  catch_up_.EndList(is_last);
}

// In a mass start, one request thus gives both members a match.
void Checks::OnSums(const HostId& peer, std::span<const uint32_t> sums) {
  if (!catch_up_.is_whole() && std::ranges::equal(sums, marks_.Sums().sums))
    catch_up_.OnMatch(peer);
}

void Checks::OnAsk(const Source& source, const Ask& ask) {
  OnSums(source.sender, ask.sums);
  const auto is_hidden = [&](const Mark& mark) { return IsHidden(mark, source.sender); };
  // Level 1 drops a message with an unknown field.
  const bool is_complete =
      catch_up_.is_complete() && tools_.view.LevelOf(source.sender) > wire::Level::kFirst;
  const MatchReport report = catch_up_.ReportFor(source.sender, ask.report);
  mailer_.Send(source.from, MarkList{0, marks_.Differing(ask, is_hidden), is_complete, report});
}

void Checks::OnTreeAsk(const Source& source, const TreeAsk& ask) {
  if (ask.prefix.depth == 0) OnSums(source.sender, ask.sums);
  TreeAnswer answer = marks_.Compare(ask);
  answer.is_complete = catch_up_.is_complete();
  answer.report = catch_up_.ReportFor(source.sender, ask.report);
  mailer_.Send(source.from, answer);
}

bool Checks::IsHidden(const Mark& mark, const HostId& reader) const {
  const UserEventRef value = mark.is_value ? retained_.Find(mark.subject) : nullptr;
  return value != nullptr && !mailer_.CanRead(reader, *value);
}

}  // namespace muster::core::events
