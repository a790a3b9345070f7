// Measures queries that a script answers on each agent, and then the same with Serf, if available.

#include <sys/stat.h>

#include <fstream>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/event_traffic.h"
#include "bench/cluster/fleet.h"
#include "bench/cluster/peer.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

constexpr Duration kSettlingPerAgent = Duration::Millis(150);  // lets the join gossip finish
constexpr Duration kBetweenQueries = Duration::Seconds(1);
constexpr Duration kAnswerTimeout = Duration::Seconds(5);
constexpr double kShareOfSerfMax = 0.5;

// The script's argument is the number of its agent. EventScanner parses its output.
constexpr char kAnswerScript[] = "#!/bin/sh\nprintf '#%06d#' \"$1\"\n";

struct QueryTimes {
  Samples last_s;  // time to the last response received; lost responses add no time
  size_t expected = 0;
  size_t lost = 0;
  size_t repeated = 0;
};

absl::StatusOr<QueryTimes> AskInTurn(const EventDialect& dialect,
                                     const std::vector<std::string>& agents, int queries) {
  Idle(kSettlingPerAgent * static_cast<int64_t>(agents.size()));
  QueryTimes times;
  for (size_t i = 0; i < static_cast<size_t>(queries); ++i) {
    if (i > 0) Idle(kBetweenQueries);
    EventTraffic answers(dialect, {agents[i % agents.size()]});
    const TimePoint end = e2e::Now() + kAnswerTimeout;
    while (answers.expected() < agents.size()) answers.Expect();
    MUSTER_RETURN_IF_ERROR(answers.Subscribe(kAnswerTimeout));
    answers.ReadRest(end);
    if (answers.delivered() == 0) return absl::UnavailableError("a query got no answer at all");
    times.last_s.Add(answers.Seconds().Max());
    times.expected += answers.expected();
    times.lost += answers.expected() - answers.delivered();
    times.repeated += answers.repeated();
  }
  return times;
}

absl::StatusOr<QueryTimes> AskMuster(const std::string& script, size_t count, int queries) {
  Fleet fleet(count, "lan");
  std::vector<std::string> agents;
  for (size_t i = 0; i < count; ++i) {
    const std::string config = fleet[i].options().folder + "/muster.toml";
    std::ofstream(config) << "[[handler]]\nmatch = { type = 'query', name = 'bench' }\n"
                          << "run = ['" << script << "', '" << i << "']\n";
    fleet[i].options().more.push_back("--config=" + config);
    agents.push_back(fleet[i].url());
  }
  MUSTER_RETURN_IF_ERROR(fleet.StartTogether(kStartBudget).status());
  return AskInTurn(MusterQueryDialect(kAnswerTimeout), agents, queries);
}

absl::StatusOr<QueryTimes> AskSerf(const std::string& script, size_t count,
                                   const Settings& settings) {
  SerfFleet fleet;
  MUSTER_RETURN_IF_ERROR(fleet.Start(settings.serf, count, [&](size_t index) {
    return absl::StrCat("-event-handler=query:bench=", script, " ", index);
  }));
  return AskInTurn(SerfQueryDialect(kAnswerTimeout), fleet.rpc_addresses(), settings.repeats);
}

std::string QueryText(const QueryTimes& times) {
  return absl::StrCat(times.last_s.Text(3), " s (least / median / most of ", times.last_s.size(),
                      "); lost ", times.lost, " of ", times.expected, " answers, repeated ",
                      times.repeated);
}

}  // namespace

void MeasureQuery(const Settings& settings, Report* report) {
  const size_t count = settings.agents > 0 ? settings.agents : 64;
  const e2e::ScratchFolder folder;
  const std::string script = folder.path() + "/answer";
  std::ofstream(script) << kAnswerScript;
  chmod(script.c_str(), 0755);

  const absl::StatusOr<QueryTimes> ours = AskMuster(script, count, settings.repeats);
  if (!ours.ok()) return report->AddFailure("query", ours.status());
  Row row{absl::StrCat("a query to ", count, " agents, until the last answer arrives"),
          "none lost or repeated", QueryText(*ours), "",
          VerdictOf(ours->lost + ours->repeated == 0)};
  if (settings.serf.empty()) return report->Add(row);

  const absl::StatusOr<QueryTimes> theirs = AskSerf(script, count, settings);
  row.beside = theirs.ok() ? QueryText(*theirs) : "";
  report->Add(row);
  if (!theirs.ok()) return report->AddFailure("query of Serf", theirs.status());
  const double share = ours->last_s.Median() / theirs->last_s.Median();
  report->Add({"the same: median, as a share of Serf's", "at most " + Fixed(kShareOfSerfMax, 2),
               Fixed(share, 2), "1", VerdictOf(share <= kShareOfSerfMax)});
}

}  // namespace muster::bench
