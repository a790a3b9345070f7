// Kills programs under `muster run` at random times. Measures when all agents know.

#include <signal.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/event_traffic.h"
#include "bench/cluster/fleet.h"
#include "src/base/rng.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/harness/web_server.h"

namespace muster::bench {
namespace {

constexpr Duration kServiceKnown = Duration::Seconds(30);
constexpr int kFirstPort = 10'000;

// Reads until all agents know of the last event.
absl::Status WaitKnown(const char* what, EventTraffic* traffic) {
  traffic->ReadRest(e2e::Now() + kServiceKnown);
  const size_t missing = traffic->expected() - traffic->delivered();
  if (missing == 0) return absl::OkStatus();
  return absl::DeadlineExceededError(absl::StrCat(missing, " agents did not learn that a program ",
                                                  what, " within ", FormatDuration(kServiceKnown)));
}

absl::StatusOr<Samples> KillPrograms(size_t count, int kills) {
  Fleet fleet(count, "lan");
  const absl::StatusOr<StartTimes> started = fleet.StartTogether(kStartBudget);
  if (!started.ok()) return started.status();
  std::vector<std::string> agents;
  for (size_t i = 0; i < count; ++i) agents.push_back(fleet[i].url());
  EventTraffic starts(ServiceDialect("service.up"), agents);
  EventTraffic ends(ServiceDialect("service.down"), agents);
  MUSTER_RETURN_IF_ERROR(starts.Subscribe(kStartBudget));
  MUSTER_RETURN_IF_ERROR(ends.Subscribe(kStartBudget));
  Rng rng(count);
  for (int i = 0; i < kills; ++i) {
    starts.Expect();
    e2e::WebServer program(fleet[rng.Below(count)], absl::StrCat(ServiceOf(i), ":", kFirstPort + i),
                           {"--every=60s"});
    if (!program.running()) {
      return absl::UnavailableError("no program: " + program.command().Messages());
    }
    MUSTER_RETURN_IF_ERROR(WaitKnown("has started", &starts));
    Idle(Duration::Micros(rng.Between(1'000'000, 2'000'000)));
    ends.Expect();
    program.Signal(SIGKILL);
    MUSTER_RETURN_IF_ERROR(WaitKnown("was killed", &ends));
  }
  if (const size_t down = fleet.CountDown(); down > 0) {
    return absl::InternalError(absl::StrCat(down, " agents ended by themselves"));
  }
  return ends.LastAgentSeconds();
}

}  // namespace

void MeasureServices(const Settings& settings, Report* report) {
  const size_t count = settings.agents > 0 ? settings.agents : 64;
  Row row;
  row.figure = absl::StrCat("SIGKILL of a program until the last of ", count, " agents knows");
  const absl::StatusOr<Samples> times = KillPrograms(count, settings.kills);
  if (!times.ok()) return report->AddFailure(row.figure, times.status());
  const double p99 = times->Quantile(0.99);
  row.measured = absl::StrCat("median ", Fixed(times->Median(), 3), ", p99 ", Fixed(p99, 3),
                              ", most ", Fixed(times->Max(), 3), " s (", times->size(), " kills)");
  row.beside = "has no services";
  report->Add(row);
}

}  // namespace muster::bench
