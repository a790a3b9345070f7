#include "tests/referee/list_property_checker.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"

namespace muster::referee {

using wire::State;

ListPropertyChecker::ListPropertyChecker(const History& history, const GroundTruth& truth,
                                         const Lists& lists, Findings* findings)
    : history_(history),
      bounds_(history.Tolerance()),
      truth_(truth),
      lists_(lists),
      findings_(*findings),
      pairs_(static_cast<size_t>(truth.members()),
             std::vector<Pair>(static_cast<size_t>(truth.all_hosts()))) {}

void ListPropertyChecker::OnEvent(int observer, int subject, const core::Event& event) {
  if (event.type == core::EventType::kMemberReturned) ++pairs_[observer][subject].returns;
  const GroundTruth::Link& link = truth_.link(observer, subject);
  if (event.type != core::EventType::kMemberFailed || !link.is_good) return;
  // Only members that recently lost contact with an unstable host may keep it on probation.
  const GroundTruth::Host& host = truth_.host(subject);
  const bool has_missed_it =
      link.good_since > 0 && truth_.Now() < host.damped_until + bounds_.in_flight;
  const double good_for = truth_.Now() - link.good_since;
  if (good_for <= bounds_.in_flight + (has_missed_it ? host.probation() : 0)) return;
  Wrong("1 neighbour: " + FailureWord(event.reason),
        absl::StrCat(HostName(observer), " shows ", HostName(subject),
                     " as failed, after a good link for ", static_cast<int>(good_for), " s"));
}

void ListPropertyChecker::Judge() {
  for (int observer = 0; observer < truth_.members(); ++observer) {
    if (!truth_.IsHealthy(observer)) continue;
    for (int subject = 0; subject < truth_.all_hosts(); ++subject) {
      if (subject == observer) continue;
      JudgeLeft(observer, subject);
      JudgeAway(observer, subject);
      JudgeTruth(observer, subject);
    }
  }
}

void ListPropertyChecker::JudgeTruth(int observer, int subject) {
  const Lists::Entry& entry = lists_.entry(observer, subject);
  const GroundTruth::Link& link = truth_.link(observer, subject);
  const GroundTruth::Host& host = truth_.host(subject);
  Pair& pair = pairs_[observer][subject];
  const bool must_live = link.is_good && subject < truth_.members() && truth_.Runs(subject);
  const bool is_away = truth_.Now() < host.away_until;
  const bool is_shown_away = entry.state == State::kAway;
  const bool is_right =
      must_live ? entry.state == (is_away ? State::kAway : State::kAlive)
                : truth_.Runs(subject) || !(entry.IsUp() || (is_shown_away && !is_away));
  if (is_right) {
    pair.right_at = truth_.Now();
    return;
  }
  const double due_from = must_live ? std::max(link.good_since, host.damped_until)
                                    : std::max(host.ran_at, truth_.host(observer).healthy_since);
  const double changed_at = is_away ? host.away_from : 0;
  const double wrong_for = truth_.Now() - std::max({due_from, pair.right_at, changed_at});
  if (wrong_for > bounds_.wrong_for && wrong_for <= bounds_.wrong_for + kTick) {
    Wrong("2 truth: " + WrongKind(observer, subject, must_live), Shows(observer, subject));
  }
  if (wrong_for > bounds_.wrong_for + kUnaware && !findings_.Has("5 honest: list") &&
      lists_.SaysAllIsWell(observer)) {
    Wrong("5 honest: list", Shows(observer, subject) + ", and says that all is well");
  }
}

void ListPropertyChecker::JudgeLeft(int observer, int subject) {
  const double now = truth_.Now();
  const GroundTruth::Host& host = truth_.host(subject);
  Pair& pair = pairs_[observer][subject];
  const Lists::Entry& entry = lists_.entry(observer, subject);
  if (entry.state != State::kFailed) {
    pair.not_failed_at = now;
    return;
  }
  if (host.should_run) return;
  if (lists_.SawLeftAt(observer, subject, entry)) {
    const bool is_forgotten = now - host.ended_at > history_.forget_after - 2;
    return Wrong(is_forgotten ? "3 left: forgotten, then failed" : "3 left: failed again",
                 Shows(observer, subject));
  }
  if (now - std::max(pair.not_failed_at, truth_.host(observer).healthy_since) <= bounds_.wrong_for)
    return;
  const int remembered_by_all = history_.forget_after / 2;
  if (now - host.ended_at > remembered_by_all) return;
  for (int other = 0; other < truth_.members(); ++other) {
    if (other == observer || other == subject || !truth_.link(observer, other).is_good) continue;
    const std::optional<double> saw_left_at = lists_.SawLeftAt(other, subject, entry);
    if (!saw_left_at) continue;
    const double due_from =
        std::max({*saw_left_at, truth_.link(observer, other).good_since,
                  truth_.host(observer).damped_until, truth_.host(other).damped_until});
    if (now - due_from <= bounds_.wrong_for) continue;
    return Wrong("3 left: not told", absl::StrCat(Shows(observer, subject), "; ", HostName(other),
                                                  " knows that it left"));
  }
}

void ListPropertyChecker::JudgeAway(int observer, int subject) {
  const GroundTruth::Host& host = truth_.host(subject);
  if (truth_.Now() >= host.away_until) return;
  const Lists::Entry& entry = lists_.entry(observer, subject);
  Pair& pair = pairs_[observer][subject];
  if (entry.state == State::kAway) {
    pair.away_at = truth_.Now();
    pair.away_in_run = truth_.host(observer).starts;
  }
  const bool has_known =
      pair.away_at > host.away_from && pair.away_in_run == truth_.host(observer).starts;
  if (has_known && entry.state == State::kFailed) {
    Wrong("3 left: away, then failed", Shows(observer, subject));
  }
}

bool ListPropertyChecker::MustBeDamped(const Trouble& trouble) const {
  const bool is_silent =
      trouble.kind == Kind::kPause || (trouble.kind == Kind::kCut && trouble.how != 3);
  const bool flaps = is_silent && trouble.times >= 3 &&
                     trouble.length >= std::max(10.0, 2.5 * history_.Tolerance()) &&
                     trouble.gap <= 20;
  const bool loses = trouble.kind == Kind::kLoss && trouble.how >= 70 &&
                     trouble.length >= std::max(60.0, 15 * history_.Tolerance());
  const bool is_deaf = trouble.kind == Kind::kCut && trouble.how == 1;
  const bool is_unreached = (is_deaf || trouble.kind == Kind::kDialOut) && trouble.times == 1 &&
                            trouble.length >= bounds_.wrong_for;
  return (((flaps || loses) && truth_.members() >= 5) || is_unreached) &&
         trouble.hosts.size() == 1 &&
         std::ranges::all_of(history_.troubles, [&](const Trouble& other) {
           return &other == &trouble || other.at > trouble.End();
         });
}

void ListPropertyChecker::JudgeDamping(const Trouble& trouble) {
  const int subject = trouble.hosts[0];
  const bool is_unreached = trouble.kind != Kind::kLoss && trouble.times == 1;
  if (is_unreached && lists_.SaysAllIsWell(subject)) {
    Wrong("5 honest: unreached", HostName(subject) + " says that all is well");
  }
  for (int observer = 0; observer < truth_.members(); ++observer) {
    const Lists::Entry& entry = lists_.entry(observer, subject);
    const int returns = pairs_[observer][subject].returns;
    const bool is_out = !entry.state || entry.state == State::kFailed;
    if (observer == subject || (returns <= (is_unreached ? 0 : 1) && is_out)) continue;
    Wrong(trouble.kind == Kind::kLoss ? "6 damping: lossy" : "6 damping: flapping",
          absl::StrCat(Shows(observer, subject), "; returns: ", returns));
  }
}

std::string ListPropertyChecker::WrongKind(int observer, int subject, bool must_live) const {
  const Lists::Entry& entry = lists_.entry(observer, subject);
  if (!must_live) return "dead is " + entry.ToText();
  if (lists_.entry(subject, observer).state) return "live is " + entry.ToText();
  return entry.state ? "live is " + entry.ToText() + ", back unlisted" : "both unlisted";
}

std::string ListPropertyChecker::Shows(int observer, int subject) const {
  return absl::StrCat(HostName(observer), " shows ", HostName(subject), " ",
                      lists_.entry(observer, subject).ToText());
}

}  // namespace muster::referee
