#include "tests/referee/play.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/base/check.h"
#include "src/base/rng.h"
#include "src/sim/cluster.h"
#include "tests/referee/bounds.h"
#include "tests/referee/event_property_checker.h"
#include "tests/referee/ground_truth.h"
#include "tests/referee/list_property_checker.h"
#include "tests/referee/lists.h"
#include "tests/referee/nemesis.h"
#include "tests/referee/record_property_checker.h"

namespace muster::referee {
namespace {

// Members send events from kEventsFrom seconds until kEventsAfter seconds after the last fault.
constexpr int kEventsFrom = 5;
constexpr int kEventsAfter = 10;

sim::ClusterConfig ConfigOf(const History& history, const PlayOptions& options) {
  sim::ClusterConfig config;
  config.seed = static_cast<uint64_t>(history.seed);
  config.options = history.Options();
  config.options.tombstone_for = Duration::Seconds(history.forget_after);
  config.options.tombstone_quiet = Duration::Seconds(std::min(3600, history.forget_after / 4));
  MUSTER_CHECK(config.options.probation_min == Duration::Seconds(kProbation) &&
               config.options.probation_max == Duration::Seconds(kProbationMax));
  config.network.loss_ppm = static_cast<uint32_t>(history.loss_ppm);
  config.key = static_cast<uint8_t>(history.is_sealed);
  config.record_events = false;
  config.watched_observers_max = 0;
  config.check_processes = options.checks_cores;
  return config;
}

wire::Update LongDead(int number, Rng& rng) {
  wire::Update dead;
  dead.id = {rng.Next(), rng.Next()};
  dead.incarnation = Incarnation::Of(2, 0);
  dead.state = wire::State::kFailed;
  dead.reason = wire::Reason::kHostUnreachable;
  dead.age_s = 7200;
  dead.attributes.emplace().name = absl::StrCat("dead", number);
  dead.attributes->address = sim::DefaultAddress(10'000 + number);
  dead.attributes->agent = "sim";
  return dead;
}

// Connects the cluster, the fault injector and the checkers for one scenario.
class Match {
 public:
  Match(const History& history, const PlayOptions& options)
      : history_(history), log_(options.log), cluster_(ConfigOf(history, options)) {}

  Findings Play() && {
    AddHosts();
    const int end = PlanTroubles();
    const double calm = std::max<double>(kCalm, 25 * history_.Tolerance());
    cluster_.journal().SetListener([this](const sim::Recorded& each) { OnEvent(each); });
    for (int host = 0; host < history_.members; ++host) cluster_.Start(host);
    for (int host = 1; host < history_.members && history_.has_seeds == 0; ++host) {
      MUSTER_CHECK(cluster_.Join(host, {sim::DefaultAddress(0)}).ok());
    }
    const auto is_over = [&](double now) {
      // The wait is capped, because a permanently isolated host may stay on probation forever.
      const double damped_until =
          std::min<double>(truth_.DampedUntil(), end + calm + 2 * kProbation);
      return now >= std::max(end + calm, damped_until + calm / 2);
    };
    for (int tick = 0; !is_over(tick * kTick); ++tick) {
      nemesis_.RunDue();
      truth_.Update();
      if (truth_.Now() >= kEventsFrom && truth_.Now() < end + kEventsAfter) {
        events_.SendSome(tick);
        events_.SendBursts(tick);
        records_.ChangeSome(tick);
      }
      cluster_.RunFor(Duration::Millis(static_cast<int64_t>(kTick * 1000)));
      lists_.Read();
      FindOwnExits();
      list_referee_.Judge();
      records_.Judge();
    }
    events_.Judge();
    return std::move(findings_);
  }

 private:
  void AddHosts() {
    Rng rng(static_cast<uint64_t>(history_.seed) + 99);
    for (int host = 0; host < truth_.all_hosts(); ++host) {
      cluster_.AddHost(HostName(host));
      cluster_.config(host).event_limits = events_.limits();
      if (history_.rtt_ms != 0) {
        cluster_.PlaceInZone(host, std::ranges::count(history_.zone, host) == 0 ? 0 : 1);
      }
      if (history_.has_seeds == 0) continue;
      cluster_.config(host).seeds = {sim::DefaultAddress(0), sim::DefaultAddress(1)};
    }
    cluster_.network().SetLinks(Duration::Millis(history_.rtt_ms) / 2);
    for (int i = 0; i < history_.dead; ++i) {
      const wire::Update dead = LongDead(i, rng);
      for (int host = 0; host < history_.members; ++host)
        cluster_.disk(host).members.push_back(dead);
    }
  }

  // Schedules all faults, and returns when the last one ends.
  int PlanTroubles() {
    int end = 0;
    for (const Trouble& trouble : history_.troubles) {
      nemesis_.Plan(trouble);
      if (list_referee_.MustBeDamped(trouble)) {
        nemesis_.At(trouble.End() - trouble.gap - kTick,
                    [this, &trouble] { list_referee_.JudgeDamping(trouble); });
      }
      end = std::max(end, trouble.End());
    }
    return end;
  }

  void OnEvent(const sim::Recorded& recorded) {
    const core::Event& event = recorded.event;
    if (event.type == core::EventType::kLeaveDone) truth_.OnChange();
    if (recorded.host >= history_.members) return;
    const int subject = event.member.is_zero() ? -1 : cluster_.HostOf(event.member);
    if (log_ != nullptr) Log(recorded.host, subject, event);
    if (subject < 0 || subject == recorded.host) return;
    list_referee_.OnEvent(recorded.host, subject, event);
  }

  void Log(int observer, int subject, const core::Event& event) const {
    const std::string type = core::EventTypeName(event.type);
    if (type.starts_with("internal.")) return;
    *log_ << absl::StrFormat("%7.2f %s %s %s reason=%d value=%d\n", truth_.Now(),
                             HostName(observer), type, subject < 0 ? "" : HostName(subject),
                             static_cast<int>(event.reason), event.value);
  }

  void FindOwnExits() {
    for (int host = 0; host < history_.members; ++host) {
      if (!truth_.host(host).should_run || !truth_.IsStopped(host)) continue;
      findings_.Add(truth_.Now(), "2 truth: agent stopped itself",
                    absl::StrCat(HostName(host), ": ", ExitName(cluster_.host(host).exit())));
      truth_.OnOwnExit(host);
    }
  }

  const History& history_;
  std::ostream* const log_;
  Findings findings_;
  sim::Cluster cluster_;
  GroundTruth truth_{&cluster_, history_};
  Nemesis nemesis_{&cluster_, &truth_};
  Lists lists_{cluster_, truth_};
  ListPropertyChecker list_referee_{history_, truth_, lists_, &findings_};
  EventPropertyChecker events_{static_cast<uint64_t>(history_.seed), &cluster_, truth_, lists_,
                               &findings_};
  RecordPropertyChecker records_{history_, &cluster_, truth_, lists_, &findings_};
};

}  // namespace

Findings Play(const History& history, const PlayOptions& options) {
  return Match(history, options).Play();
}

}  // namespace muster::referee
