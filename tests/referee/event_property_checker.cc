#include "tests/referee/event_property_checker.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/rng.h"

namespace muster::referee {
namespace {

constexpr int64_t kShare = 48;  // one sender's quota of events with the small history limit
constexpr uint64_t kTicksBetweenBursts = 30;
constexpr uint64_t kBurstRng = 0x6275727374;

}  // namespace

EventPropertyChecker::EventPropertyChecker(uint64_t seed, sim::Cluster* cluster,
                                           const GroundTruth& truth, const Lists& lists,
                                           Findings* findings)
    : seed_(seed),
      cluster_(*cluster),
      truth_(truth),
      lists_(lists),
      findings_(*findings),
      gaps_(static_cast<size_t>(truth.members())),
      unsent_(gaps_.size()) {
  cluster_.events().SetListener([this](int host, const core::EventReport& report) {
    if (host >= truth_.members() || report.part != core::kUserEventsPart) return;
    if (report.kind == core::EventReport::Kind::kGap) gaps_[host].push_back(report);
    if (report.event) sent_[std::stoul(report.event->payload)].got_at[host] = truth_.Now();
  });
}

sim::EventDisk::Limits EventPropertyChecker::limits() const {
  sim::EventDisk::Limits limits;
  if (HasBursts()) limits.events_max = 4 * kShare;
  return limits;
}

core::events::Draft EventPropertyChecker::NewDraft(int host) {
  core::events::Draft draft;
  draft.name = "e";
  draft.payload = absl::StrCat(sent_.size());
  sent_.push_back({host, truth_.Now(), {}, std::vector<double>(gaps_.size(), -1)});
  return draft;
}

void EventPropertyChecker::SendSome(int tick) {
  const int members = truth_.members();
  for (int host = 0; host < members; ++host) {
    // Each host and tick has its own generator, so that a minimised scenario keeps its events.
    Rng rng(seed_ << 32 | (static_cast<uint64_t>(tick) * 64 + static_cast<uint64_t>(host)));
    if (!rng.Chance(1, static_cast<uint64_t>(std::max(30, 4 * members)))) continue;
    if (!CanSend(host)) continue;
    core::events::Draft draft = NewDraft(host);
    draft.is_retained = rng.Chance(1, 3);
    draft.key = absl::StrCat("k", rng.Below(3));
    sent_.back().sequence = cluster_.events().Send(host, std::move(draft)).sequence;
  }
}

void EventPropertyChecker::SendBursts(int tick) {
  if (!HasBursts()) return;
  const auto members = static_cast<uint64_t>(truth_.members());
  for (int host = 0; host < truth_.members(); ++host) {
    if (!CanSend(host)) continue;
    Rng rng = Rng(seed_ << 32 | static_cast<uint64_t>(tick * 64 + host)).Fork(kBurstRng);
    if (unsent_[host].empty() && rng.Chance(1, kTicksBetweenBursts * members)) {
      for (int64_t left = rng.Between(kShare + 1, 3 * kShare); left > 0; --left) {
        core::events::Draft& draft = unsent_[host].emplace_back(NewDraft(host));
        draft.is_retained = rng.Chance(1, 30);
        draft.key = absl::StrCat("k", rng.Below(3));
      }
    }
    if (!unsent_[host].empty()) OfferBurst(host);
  }
}

void EventPropertyChecker::OfferBurst(int host) {
  std::vector<core::events::Draft>& drafts = unsent_[host];
  auto next = drafts.begin();
  for (const core::events::SendResult& result : cluster_.events().SendAll(host, drafts)) {
    if (!result.status.ok()) break;
    Sent& sent = sent_[std::stoul(next++->payload)];
    sent.at = truth_.Now();
    sent.sequence = result.sequence;
  }
  drafts.erase(drafts.begin(), next);
}

void EventPropertyChecker::Judge() {
  for (const Sent& sent : sent_) {
    if (sent.sequence.is_set()) JudgeEvent(sent);
  }
  JudgeValues();
}

bool EventPropertyChecker::AreTogether(int a, int b) const {
  return truth_.Runs(a) && truth_.Runs(b) && lists_.entry(a, b).state == wire::State::kAlive &&
         lists_.entry(b, a).state == wire::State::kAlive;
}

bool EventPropertyChecker::IsInAGap(int host, const Sent& sent) const {
  return std::ranges::any_of(gaps_[host], [&](const core::EventReport& gap) {
    return gap.sender == cluster_.disk(sent.host).id && gap.first <= sent.sequence &&
           sent.sequence <= gap.last;
  });
}

void EventPropertyChecker::JudgeEvent(const Sent& sent) {
  const bool is_restored = truth_.host(sent.host).restores > 0;
  for (int host = 0; host < truth_.members(); ++host) {
    if (sent.got_at[host] >= 0 || IsInAGap(host, sent)) continue;
    for (int other = 0; other < truth_.members(); ++other) {
      if (sent.got_at[other] <= truth_.host(other).restored_at) continue;
      if (!AreTogether(host, other)) continue;
      findings_.Add(truth_.Now(),
                    is_restored ? "4 events: lost, sender restored" : "4 events: lost",
                    absl::StrCat(HostName(host), " lacks ", sent.sequence.ToString(), " of ",
                                 HostName(sent.host), ", sent at ", static_cast<int>(sent.at),
                                 " s; ", HostName(other), " has it"));
    }
  }
}

void EventPropertyChecker::JudgeValues() {
  std::vector<std::string> values(gaps_.size());
  for (int a = 0; a < truth_.members(); ++a) {
    if (!truth_.Runs(a)) continue;
    for (const UserEventRef& value : cluster_.events().port(a).retained()) {
      absl::StrAppend(&values[a], " ", value->key, "=", value->payload);
    }
    for (int b = 0; b < a; ++b) {
      if (!AreTogether(a, b) || values[a] == values[b]) continue;
      const std::string text = absl::StrCat(HostName(a), values[a], ", ", HostName(b), values[b]);
      findings_.Add(truth_.Now(), "4 events: values differ", text);
      if (lists_.SaysAllIsWell(a) && lists_.SaysAllIsWell(b)) {
        findings_.Add(truth_.Now(), "5 honest: values", text);
      }
    }
  }
}

}  // namespace muster::referee
