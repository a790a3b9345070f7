#include "src/core/asking/asking.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/core/common/event_report.h"
#include "src/wire/message.h"

namespace muster::core::asking {

void OthersQuestions::OnQuestion(const Source& source, const Question& question) {
  const auto known = std::find_if(held_.begin(), held_.end(), [&](const Held& held) {
    return held.number == question.number && held.from == source.sender;
  });
  if (known != held_.end()) {
    if (known->is_answered) SendAnswer(*known);
    return;
  }
  if (held_.size() == kHeldMax) {
    const auto answered =
        std::find_if(held_.begin(), held_.end(), [](const Held& held) { return held.is_answered; });
    // The host is behind. The other member asks again.
    if (answered == held_.end()) return;
    held_.erase(answered);
  }
  Held held;
  held.id = tools_.turn.next_request++;
  held.number = question.number;
  held.from = source.sender;
  held.until = tools_.turn.now + kMemory;
  held_.push_back(std::move(held));
  tools_.turn.out.effects().Report(AskReport{.kind = AskReport::Kind::kQuestion,
                                             .number = held_.back().id,
                                             .member = source.sender,
                                             .body = std::string(question.body)});
}

void OthersQuestions::Answer(uint64_t id, std::string_view body) {
  MUSTER_CHECK(body.size() <= kBodyBytesMax);
  for (Held& held : held_) {
    if (held.id != id || held.is_answered) continue;
    held.is_answered = true;
    held.answer = std::string(body);
    SendAnswer(held);
  }
}

void OthersQuestions::SendAnswer(const Held& held) {
  const MemberView* to = tools_.view.Find(held.from);
  if (to == nullptr) return;
  mailer_.Send(to->attributes().address, asking::Answer{held.number, held.answer});
}

void OthersQuestions::Run() {
  while (!held_.empty() && held_.front().until <= tools_.turn.now) held_.pop_front();
}

void Asking::OnPacket(const Source& source, std::string_view body) {
  Question question;
  asking::Answer answer;
  if (Decode(tools_.turn.now, body, &question)) {
    others_.OnQuestion(source, question);
  } else if (Decode(tools_.turn.now, body, &answer)) {
    OnAnswer(source, answer);
  } else if (!queries_.OnPacket(source.sender, body)) {
    tools_.turn.Reject(wire::Reject::kMalformed);
  }
}

absl::StatusOr<uint64_t> Asking::Begin(const std::vector<HostId>* some, std::string_view body,
                                       Duration patience, bool is_secret) {
  MUSTER_CHECK(body.size() <= kBodyBytesMax);
  if (open_.size() == kOpenMax) {
    return Error(errors::kBusy, "this agent has too many pending requests to other members",
                 "try again in a few seconds");
  }
  Turn& turn = tools_.turn;
  Open open;
  open.id = turn.next_request++;
  open.number = turn.rng.Next();
  Encode(turn.now, Question{open.number, body}, &open.message);
  open.until = turn.now + std::min(patience, kPatienceMax);
  open.is_for_all = some == nullptr;
  open.is_secret = is_secret;
  AddMembers(&open);
  if (some != nullptr) {
    for (const HostId& id : *some) Add(id, &open);
  }
  open_.push_back(std::move(open));
  return open_.back().id;
}

void Asking::Add(const HostId& id, Open* open) {
  if (open->tries.Insert(id, 0)) open->waiting.Set(id, tools_.turn.now);
}

void Asking::AddMembers(Open* open) {
  const MemberTable& table = tools_.view.table();
  if (!open->is_for_all || open->revision == table.revision()) return;
  open->revision = table.revision();
  for (const MemberView& member : table.all()) {
    if (!member.is_up() || member.id() == tools_.turn.identity.id) continue;
    Add(member.id(), open);
  }
}

void Asking::OnAnswer(const Source& source, const asking::Answer& answer) {
  for (Open& open : open_) {
    if (open.number != answer.number || !open.waiting.Clear(source.sender)) continue;
    if (const auto way = open.streams.extract(source.sender)) tools_.streams.Close(way.mapped());
    tools_.turn.out.effects().Report(AskReport{.kind = AskReport::Kind::kAnswer,
                                               .number = open.id,
                                               .member = source.sender,
                                               .body = std::string(answer.body)});
  }
}

StreamId Asking::StreamTo(const MemberView& to, Open* open) {
  if (open->streams.size() >= kStreamsMax && !open->streams.contains(to.id())) return 0;
  StreamId& stream = open->streams[to.id()];
  if (tools_.streams.Find(stream) == nullptr) {
    stream = tools_.streams.Open(to.attributes().address, StreamRole::kDetour,
                                 tools_.turn.options.stream_budget);
  }
  return stream;
}

void Asking::SendTo(const HostId& id, Duration hop_time, Open* open) {
  const MemberView* to = tools_.view.Find(id);
  if (to == nullptr || !to->is_up()) {
    // A member that has left owes no answer. The others can come back.
    const bool may_return =
        to != nullptr && (to->state == wire::State::kFailed || to->state == wire::State::kAway);
    if (may_return) open->failed.push_back(id);
    return;
  }
  if (!open->is_secret) {
    tools_.turn.out.SendTo(to->attributes().address, tools_.part, open->message);
  } else if (const StreamId stream = StreamTo(*to, open); stream != 0) {
    tools_.turn.out.SendOver(stream, tools_.part, open->message);
  } else {
    return open->waiting.Set(id, tools_.turn.now + kPause);
  }
  // The patience ends before the shift gets too large.
  const int64_t factor = int64_t{1} << open->tries[id]++;
  open->waiting.Set(id, tools_.turn.now + std::min(hop_time * factor, kWaitMax));
}

void Asking::End(size_t index) {
  Open ended = std::move(open_[index]);
  open_.erase(open_.begin() + static_cast<ptrdiff_t>(index));
  for (const auto& [member, stream] : ended.streams) tools_.streams.Close(stream);
  AskReport report{.kind = AskReport::Kind::kEnd, .number = ended.id};
  report.missing = std::move(ended.failed);
  HostId id;
  while (ended.waiting.PopDue(TimePoint::Never(), &id)) report.missing.push_back(id);
  std::sort(report.missing.begin(), report.missing.end());
  tools_.turn.out.effects().Report(std::move(report));
}

TimePoint Asking::next() const {
  TimePoint next = std::min(others_.next(), queries_.next(pause_until_));
  for (const Open& open : open_) {
    if (open.waiting.empty()) return std::min(tools_.turn.now, next);
    next = std::min({next, open.until, std::max(open.waiting.next(), pause_until_)});
  }
  return next;
}

size_t Asking::RunQuestions(size_t room) {
  if (open_.empty()) return room;

  const TimePoint now = tools_.turn.now;
  const Duration hop_time = mailer_.hop_time();

  for (size_t i = 0; i < open_.size();) {
    Open& open = open_[i];
    AddMembers(&open);
    HostId id;
    for (; room > 0 && open.waiting.PopDue(now, &id); --room) SendTo(id, hop_time, &open);
    if (open.waiting.empty() || open.until <= now) {
      End(i);
    } else {
      ++i;
    }
  }
  return room;
}

void Asking::Run() {
  others_.Run();
  const TimePoint now = tools_.turn.now;
  const size_t room = queries_.Run(RunQuestions(now < pause_until_ ? 0 : kBurst));
  if (room == 0 && now >= pause_until_) pause_until_ = now + kPause;
}

void Asking::Check() const {
  queries_.Check();
  MUSTER_CHECK(open_.size() <= kOpenMax);
  for (const Open& open : open_) {
    MUSTER_CHECK(open.waiting.size() + open.failed.size() <= open.tries.size());
  }
}

GuestMaker MakeGuest(Port** port, QueryPort** queries) {
  return [port, queries](const GuestTools& tools) {
    auto guest = std::make_unique<Asking>(tools);
    *port = guest.get();
    if (queries != nullptr) *queries = &guest->queries();
    return guest;
  };
}

}  // namespace muster::core::asking
