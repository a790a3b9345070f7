#include "src/core/network/hearing.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"
#include "src/core/common/lists.h"

namespace muster::core {
namespace {

// Input waited: it may tell that somebody is there.
constexpr Duration kLookAgain = Duration::Millis(100);
constexpr size_t kRefusedMax = 64;

// About one ping comes in each period, so a shorter silence is often chance.
Duration UsualPause(const Options& options) { return options.period * 3 / 2; }

}  // namespace

// ---- What is heard ----

bool Hearing::OnMessage(const HostId& sender) {
  const MemberView* member = view_.Find(sender);
  if (sender == turn_.identity.id || member == nullptr || member->is_tombstone()) return false;
  OnWelcome();
  return true;
}

void Hearing::OnWelcome() {
  messages_ = signs_ = {turn_.now};
  if (no_echo_since_.is_never()) questions_ = 0;
  silenced_ = view_.others_up();
  has_had_sign_ = true;
  if (refused_.empty()) return EndWhatIsOver();
  refused_.clear();
  OnChange();
}

void Hearing::NoteProbe() {
  no_echo_since_ = std::min(no_echo_since_, turn_.now);
  for (Silence* silence : {&messages_, &signs_}) {
    silence->asked = std::min(silence->asked, turn_.now);
  }
}

void Hearing::NoteRefusal(const HostId& id, const Address& address) {
  std::erase(refused_, id);
  if (refused_.size() < kRefusedMax) refused_.push_back(id);
  // This host itself refuses without a network, too.
  if (address.WithPort(0) != turn_.identity.attributes.address.WithPort(0)) {
    signs_ = {turn_.now};
    has_had_sign_ = true;
    last_refuser_ = id;
    last_refusers_address_ = address;
    called_at_ = turn_.now;
  }
  OnChange();
}

void Hearing::OnStall(Duration stall) {
  NoteEcho();
  for (Silence* silence : {&messages_, &signs_}) {
    silence->last += stall;
    if (!silence->asked.is_never()) silence->asked += stall;
  }
}

// ---- Who is missed ----

bool Hearing::IsMissed(const MemberView& member) const {
  const bool may_run =
      member.is_up() || (member.state == wire::State::kFailed && wire::MayStillRun(member.reason));
  return may_run && std::find(refused_.begin(), refused_.end(), member.id()) == refused_.end();
}

bool Hearing::MissesOthers() const {
  if (is_awaiting_ || view_.others_up() > refused_.size()) return true;
  const std::vector<MemberView>& all = view_.table().all();
  return std::any_of(all.begin() + 1, all.end(),
                     [this](const MemberView& member) { return IsMissed(member); });
}

void Hearing::SetAwaiting(bool is_awaiting) {
  if (std::exchange(is_awaiting_, is_awaiting) == is_awaiting) return;
  OnChange();
  if (is_awaiting) NoteProbe();  // they are dialled
}

// While there is nobody to hear, a silence does not count.
void Hearing::OnChange() {
  // The old address of a member says nothing of its agent.
  const MemberView* refuser = last_refuser_.is_zero() ? nullptr : view_.Find(last_refuser_);
  if (refuser != nullptr && refuser->attributes().address != last_refusers_address_) {
    last_refuser_ = HostId();
  }
  const bool had_others_up = std::exchange(has_others_up_, view_.others_up() > 0);
  if (has_others_up_ && !had_others_up) {
    messages_ = {turn_.now};
    questions_ = 0;
  }
  const bool missed_others = std::exchange(misses_others_, MissesOthers());
  if (misses_others_ && !missed_others) {
    signs_ = {turn_.now};
    called_at_ = turn_.now;
  }
  silenced_ = std::min(silenced_, view_.others_up());
  EndWhatIsOver();
}

// ---- Questions ----

// A silence begins with the first probe that gets no answer. Until then nobody had to speak.
TimePoint Hearing::Begin(const Silence& silence) const {
  return std::min(silence.asked, silence.last + UsualPause(turn_.options));
}

TimePoint Hearing::ask_at() const {
  if (!has_others_up_ || questions_ > 2) return TimePoint::Never();
  if (questions_ == 0) return std::min(messages_.last, no_echo_since_) + UsualPause(turn_.options);
  const Duration tolerance = turn_.options.tolerance;
  return std::min(Begin(messages_), no_echo_since_) +
         (questions_ == 1 ? tolerance / 2 : tolerance * 19 / 20);
}

bool Hearing::TakeQuestion() {
  while (ask_at() <= turn_.now) ++questions_;
  return questions_ > 1;
}

TimePoint Hearing::call_at() const {
  if (!misses_others_ || last_refuser_.is_zero()) return TimePoint::Never();
  return std::max(Begin(messages_), called_at_) + turn_.options.tolerance / 2;
}

MemberView Hearing::TakeCall() {
  called_at_ = turn_.now;
  wire::Update refuser;
  refuser.id = last_refuser_;
  refuser.attributes.emplace().address = last_refusers_address_;
  return view_.Entry(refuser);
}

// ---- Time ----

TimePoint Hearing::deaf_at() const {
  return has_others_up_ ? Begin(messages_) + turn_.options.tolerance : TimePoint::Never();
}

TimePoint Hearing::isolated_at() const {
  return misses_others_ ? Begin(signs_) + turn_.options.tolerance : TimePoint::Never();
}

// One silent host may be the fault of either.
TimePoint Hearing::lasting_at() const {
  return silenced_ >= 2 ? Begin(signs_) + turn_.options.tolerance * 5 / 2 : TimePoint::Never();
}

TimePoint Hearing::next() const {
  const TimePoint step = is_isolated_ ? lasting_at() : isolated_at();
  return std::max(is_deaf_ ? step : std::min(step, deaf_at()), look_again_);
}

void Hearing::EndWhatIsOver() {
  is_deaf_ = is_deaf_ && deaf_at() <= turn_.now;
  if (!is_isolated_ || isolated_at() <= turn_.now) return;
  is_isolated_ = false;
  turn_.out.effects().AddEvent(EventType::kSelfIsolated).value = 0;
}

void Hearing::Run() {
  if (turn_.now < next()) return;
  if (!turn_.is_drained) {
    look_again_ = turn_.now + kLookAgain;
    return;
  }
  is_deaf_ = deaf_at() <= turn_.now;
  if (isolated_at() <= turn_.now && !std::exchange(is_isolated_, true)) {
    turn_.out.effects().AddEvent(EventType::kSelfIsolated).value = 1;
  }
  if (is_isolated_ && lasting_at() <= turn_.now) {
    turn_.out.effects().AddEvent(EventType::kIsolationLasts).value = std::exchange(silenced_, 0);
  }
}

void Hearing::Check() const {
  MUSTER_CHECK(messages_.last <= turn_.now);
  MUSTER_CHECK(misses_others_ == MissesOthers());
  MUSTER_CHECK(last_answers_.AreAllIn(view_));
}

void LastAnswers::Note(TimePoint now, const HostId& id) {
  Forget(id);
  if (answers_.size() == kMax) answers_.erase(answers_.begin());
  answers_.push_back({id, now});
}

TimePoint LastAnswers::Of(const HostId& id) const {
  const Answer* answer = FindBy(answers_, &Answer::id, id);
  return answer == nullptr ? TimePoint() : answer->at;
}

}  // namespace muster::core
