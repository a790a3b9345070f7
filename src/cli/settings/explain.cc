#include <algorithm>
#include <iterator>

#include "absl/strings/str_format.h"
#include "src/api/schema/json.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/settings/sim.h"
#include "src/sim/run/bounds.h"
#include "src/sim/run/plan.h"

namespace muster::cli {
namespace {

using api::DumpJson;
using api::Json;

constexpr Duration kShortTtl = Duration::Seconds(300);
constexpr Duration kRefreshMax = Duration::Seconds(30);
constexpr size_t kNameBytes = 16;  // assumed if --name is not given

std::string BytesText(double bytes) {
  constexpr const char* kUnits[] = {"B", "kB", "MB", "GB"};
  size_t unit = 0;
  for (; bytes >= 1000 && unit + 1 < std::size(kUnits); ++unit) bytes /= 1000;
  return absl::StrFormat("%.*f %s", unit == 0 ? 0 : 1, bytes, kUnits[unit]);
}

// A figure as people read it, and its unit for programs.
struct Figure {
  std::string text;
  const char* unit;
};

Figure FigureOf(const sim::Bound& bound) {
  switch (bound.unit) {
    case sim::Unit::kSeconds:
      return {FormatSpan(Duration::Millis(static_cast<int64_t>(bound.value * 1000 + 0.5))), "s"};
    case sim::Unit::kPerSecond:
      return {absl::StrFormat("%.2f/s", bound.value), "1/s"};
    case sim::Unit::kBytesPerSecond:
      return {BytesText(bound.value) + "/s", "B/s"};
    case sim::Unit::kBytes:
      return {BytesText(bound.value), "B"};
    case sim::Unit::kCount:
      break;
  }
  return {absl::StrFormat("%.0f", bound.value), ""};
}

// Warns about settings that do not fit together, apart from those of the protocol.
void WarnOfRest(const agent::Config& config, const agent::Settings& settings,
                std::vector<std::string>* warnings) {
  const Duration ttl = settings.record_ttl;
  const core::Options& options = settings.options;
  if (config.datastore == "none" && config.record_ttl != agent::Config().record_ttl) {
    warnings->push_back("--record-ttl " + config.record_ttl +
                        " has no effect with --datastore none; remove one of them");
  } else if (ttl < options.tolerance * 2) {
    warnings->push_back("datastore records expire after " + FormatSpan(ttl) +
                        ", which is less than twice the tolerance, so an unresponsive host can "
                        "lose its record while it still counts as alive; raise --record-ttl to " +
                        FormatSpan(options.tolerance * 10) + " or more");
  } else if (ttl < kShortTtl) {
    warnings->push_back("datastore records expire after " + FormatSpan(ttl) +
                        ", so after a longer outage a host can find its cluster only through "
                        "--join and remembered peers; raise --record-ttl to 5m or more");
  }
  if (settings.join_timeout && *settings.join_timeout < options.stream_budget) {
    warnings->push_back("--join-timeout " + FormatSpan(*settings.join_timeout) +
                        " is too short, because a single slow response can take " +
                        FormatSpan(options.stream_budget) + "; raise it above that");
  }
}

void AddRecordBounds(const agent::Settings& settings, std::vector<sim::Bound>* bounds) {
  bounds->push_back({"record_ttl", "datastore record TTL", sim::InSeconds(settings.record_ttl),
                     sim::Unit::kSeconds, "--record-ttl"});
  bounds->push_back({"record_refresh", "datastore record refresh interval",
                     sim::InSeconds(std::min(settings.record_ttl / 10, kRefreshMax)),
                     sim::Unit::kSeconds,
                     "TTL/10, at most 30 s, minus up to 10% of random jitter"});
}

std::string RenderBounds(const std::vector<sim::Bound>& bounds, const Output& output) {
  Table table({"FIGURE", "VALUE", "WHY"});
  for (const sim::Bound& bound : bounds) {
    table.AddRow({bound.title, FigureOf(bound).text, {bound.why, Paint::kFaint}});
  }
  return table.Render(output);
}

Json BoundsToJson(const sim::Circumstances& circumstances, const agent::Settings& settings,
                  const std::vector<sim::Bound>& bounds, const std::vector<std::string>& warnings) {
  Json json = {{"members", circumstances.members},
               {"profile", core::ProfileName(settings.profile)},
               {"tolerance_ms", settings.options.tolerance.millis()},
               {"period_ms", settings.options.period.millis()},
               {"latency_us", circumstances.latency.micros()},
               {"loss", circumstances.loss_ppm / 1e6}};
  json["bounds"] = Json::array();
  for (const sim::Bound& bound : bounds) {
    json["bounds"].push_back({{"key", bound.key},
                              {"title", bound.title},
                              {"value", bound.value},
                              {"unit", FigureOf(bound).unit},
                              {"why", bound.why}});
  }
  json["warnings"] = warnings;
  return json;
}

}  // namespace

ExitCode RunExplain(Output& output, const agent::Config& config, const ExplainOptions& options) {
  if (output.format() == Format::kName) return output.Fail(HasNoNames("explain"));
  const absl::StatusOr<agent::Settings> settings = agent::ResolveTimes(config);
  if (!settings.ok()) return output.Fail(FailureOf(settings.status()));
  const Result<uint32_t> loss = LossOf(options.loss);
  if (!loss.ok()) return output.Fail(loss.failure());
  sim::Circumstances circumstances;
  circumstances.options = settings->options;
  circumstances.loss_ppm = *loss;
  circumstances.latency = options.latency.value_or(LatencyOf(settings->profile));
  const int64_t members = options.members.value_or(circumstances.members);
  if (members < sim::kPlanMembersMin || members > 1'000'000) {
    return output.Fail(BadValue("--members", std::to_string(members),
                                "it must be from 2 to 1000000", "choose a number in that range"));
  }
  circumstances.members = static_cast<int>(members);
  circumstances.attribute_bytes = config.name.empty() ? kNameBytes : config.name.size();
  for (const std::string& tag : config.tags) circumstances.attribute_bytes += tag.size();

  std::vector<sim::Bound> bounds = sim::BoundsOf(circumstances);
  AddRecordBounds(*settings, &bounds);
  std::vector<std::string> warnings = sim::WarningsOf(circumstances);
  WarnOfRest(config, *settings, &warnings);
  if (!output.is_table()) {
    output.DataLine(DumpJson(BoundsToJson(circumstances, *settings, bounds, warnings)));
    return ExitCode::kOk;
  }
  if (output.headers()) {
    output.DataLine("n = " + std::to_string(members) + " members, profile " +
                    core::ProfileName(settings->profile) +
                    ", tolerance T = " + FormatSpan(settings->options.tolerance) +
                    ", period P = " + FormatSpan(settings->options.period) + ", latency " +
                    FormatSpan(circumstances.latency) + ", loss " +
                    (options.loss.empty() ? "0%" : options.loss) + "\n");
  }
  output.Data(RenderBounds(bounds, output));
  for (const std::string& warning : warnings) output.DataLine("warning: " + warning);
  return ExitCode::kOk;
}

const CommandText kExplainText = {
    "explain", "", "estimate detection times, traffic and memory for your settings",
    R"(  muster explain --members 500
  muster explain --config /etc/muster.toml --members 2000
  muster explain --profile wan --tolerance 2s --loss 3%     warns if settings conflict
)",
    R"(Accepts the same flags, environment variables and config file as 'muster agent'.
Each figure is shown with its formula, and no running agent is needed. To test these estimates in a
simulation, use 'muster sim'.
)"};

CommandDef ExplainCommand() {
  const auto values = std::make_shared<SettingsOptions>();
  return {
      kExplainText, values,
      AgentDefs(&values->agent,
                {
                    {"--members", "N", "number of members to assume; default: 100",
                     CountSetter(&values->explain.members)},
                    {"--loss", "PERCENT", kLossHelp, &values->explain.loss},
                    {"--latency", "DURATION", kLatencyHelp, SpanSetter(&values->explain.latency)},
                }),
      [](Outside& outside, const SettingsOptions& options) {
        return RunExplain(outside.output, options.agent, options.explain);
      }};
}

}  // namespace muster::cli
