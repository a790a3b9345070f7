#include "src/cli/settings/sim.h"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/agent/start/options.h"
#include "src/api/schema/json.h"
#include "src/base/error_codes.h"
#include "src/base/system_error.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/common/user_file.h"
#include "src/cli/settings/scenario_file.h"
#include "src/cli/settings/sim_cost.h"
#include "src/sim/run/run.h"
#include "src/sim/run/run_page.h"
#include "src/sim/scorer.h"

namespace muster::cli {
namespace {

using api::DumpJson;
using api::Json;

constexpr Duration kDurationMax = Duration::Seconds(24 * 3600);
constexpr Duration kLatencyMax = Duration::Seconds(10);
constexpr int kEventsShown = 20;

// A run, and the command that repeats it.
struct Asked {
  sim::Plan plan;
  std::string loss;
  std::string command;
};

Result<ScenarioFile> ReadScenario(const SimOptions& options) {
  if (options.scenario.empty()) return ScenarioFile{SimSettings(options)};
  const std::string path = member::FromUserFolder(options.scenario);
  constexpr size_t kScenarioBytesMax = size_t{64} << 20;
  const Result<std::string> text = ReadUserFile(
      {"scenario", path, kScenarioBytesMax, ExitCode::kUsage, "check the path after --scenario"});
  if (!text.ok()) return text.failure();
  return ParseScenario(*text, path, options);
}

Result<agent::Settings> ProtocolOf(const SimSettings& given) {
  agent::Config config;
  if (!given.profile.empty()) config.profile = given.profile;
  config.tolerance = given.tolerance;
  absl::StatusOr<agent::Settings> settings = agent::ResolveTimes(config);
  if (!settings.ok()) return FailureOf(settings.status());
  const std::string& period = given.period;
  if (!period.empty() && !ParseDuration(period, &settings->options.period)) {
    return BadValue("--period", period, "it is not a duration",
                    "write a number and a unit, for example 500ms or 1s");
  }
  // Only the period can be wrong: the other values are checked.
  if (const absl::Status valid = settings->options.Validate(); !valid.ok()) {
    return BadValue("--period", period, Error::Of(valid).fact, "choose a value in that range");
  }
  return *std::move(settings);
}

std::optional<Failure> CheckPlan(const sim::Plan& plan) {
  if (plan.members < sim::kPlanMembersMin || plan.members > sim::kPlanMembersMax) {
    return BadValue(
        "--members", std::to_string(plan.members),
        absl::StrCat("it must be from ", sim::kPlanMembersMin, " to ", sim::kPlanMembersMax),
        "choose a number in that range");
  }
  if (plan.duration < Duration::Seconds(1) || plan.duration > kDurationMax) {
    return BadValue("--duration", FormatSpan(plan.duration), "it must be from 1s to 24h",
                    "choose a duration in that range");
  }
  if (plan.latency < Duration::Micros(1) || plan.latency > kLatencyMax) {
    return BadValue("--latency", FormatSpan(plan.latency), "it must be from 1us to 10s",
                    "choose a duration in that range");
  }
  const int64_t work = (plan.members + plan.joiners()) * plan.duration.seconds();
  if (work > sim::kPlanWorkMax) {
    return Failure{
        errors::kSimulationTooLarge, "this simulation would take too long",
        absl::StrCat(plan.members + plan.joiners(), " members for ", FormatSpan(plan.duration),
                     " amount to ", work, " member-seconds; the limit is ", sim::kPlanWorkMax,
                     ", which takes about half an hour plus startup"),
        "use fewer --members or a shorter --duration"};
  }
  return std::nullopt;
}

std::string CommandOf(const SimOptions& options, const sim::Plan& plan, const std::string& loss) {
  std::string text = "muster sim --members " + std::to_string(plan.members);
  const auto add = [&text](const char* flag, const std::string& value) {
    if (!value.empty()) text += std::string(" ") + flag + " " + value;
  };
  add("--loss", loss);
  if (options.slow) add("--slow", std::to_string(*options.slow));
  if (options.crash) add("--crash", std::to_string(*options.crash));
  add("--profile", options.profile);
  add("--tolerance", options.tolerance);
  add("--period", options.period);
  if (options.latency) add("--latency", agent::FlagText(*options.latency));
  add("--duration", agent::FlagText(plan.duration));
  add("--seed", std::to_string(plan.seed));
  add("--scenario", options.scenario);
  return text;
}

Result<Asked> PlanOf(const SimOptions& options) {
  Result<ScenarioFile> file = ReadScenario(options);
  if (!file.ok()) return file.failure();
  const Result<agent::Settings> protocol = ProtocolOf(*file);
  if (!protocol.ok()) return protocol.failure();
  Asked asked;
  sim::Plan& plan = asked.plan;
  plan.options = protocol->options;
  plan.members =
      static_cast<int>(std::clamp<int64_t>(file->members.value_or(plan.members), 0, INT32_MAX / 2));
  plan.duration = file->duration.value_or(plan.duration);
  plan.seed = static_cast<uint64_t>(file->seed.value_or(1));
  plan.latency = file->latency.value_or(LatencyOf(protocol->profile));
  asked.loss = file->loss;
  const Result<uint32_t> loss = LossOf(asked.loss);
  if (!loss.ok()) return loss.failure();
  plan.loss_ppm = *loss;
  plan.actions = std::move(file->actions);
  if (std::optional<Failure> failure = CheckPlan(plan)) return *failure;
  const int64_t slow = options.slow.value_or(0);
  const int64_t crash = options.crash.value_or(0);
  if (slow > plan.members || crash > plan.members ||
      !sim::AddRandomFaults(static_cast<int>(slow), static_cast<int>(crash), &plan)) {
    return Failure{
        errors::kBadUsage,
        absl::StrCat("cannot choose ", slow, " slow members and ", crash, " that crash"),
        absl::StrCat("there are ", plan.members,
                     " members; the first three and those in the scenario cannot be chosen"),
        "use lower --slow and --crash, or more --members"};
  }
  asked.command = CommandOf(options, plan, asked.loss);
  return asked;
}

// How long it took until crashes were detected.
struct Detection {
  sim::Samples times;
  size_t missed = 0;  // crashes that were not detected

  size_t crashes() const { return times.size() + missed; }
};

// `knew`: by the first member, or by all.
Detection DetectionOf(const sim::RunResult& result, double sim::Spread::*knew) {
  std::vector<double> times;
  for (const sim::Spread& spread : result.spreads) {
    if (spread.is_death()) times.push_back(spread.*knew);
  }
  const size_t missed = std::erase_if(times, [](double time) { return time < 0; });
  return {sim::Samples(std::move(times)), missed};
}

std::string Quantiles(const Detection& detection) {
  const auto& [samples, missed] = detection;
  if (samples.size() == 0) return "not within the run";
  const std::string text = "p50 " + sim::TimeText(samples.Quantile(0.5)) + ", p99 " +
                           sim::TimeText(samples.Quantile(0.99)) + ", max " +
                           sim::TimeText(samples.Max());
  return missed == 0 ? text : text + "; " + std::to_string(missed) + " not within the run";
}

std::string Sizes(const std::vector<size_t>& sizes) {
  if (sizes.empty()) return "-";
  std::string text = std::to_string(sizes.front());
  if (sizes.size() > 1) text += " to " + std::to_string(sizes.back());
  return text + " (" + std::to_string(sizes.size()) + " distinct)";
}

std::string EventRows(const sim::RunResult& result, const Output& output) {
  Table table({"AT", "MEMBER", "EVENT", "FIRST DETECTED", "DETECTED BY ALL"});
  const size_t shown = output.is_wide() ? result.spreads.size() : kEventsShown;
  for (size_t i = 0; i < result.spreads.size() && i < shown; ++i) {
    const sim::Spread& spread = result.spreads[i];
    table.AddRow({absl::StrFormat("%.2fs", spread.at), "n" + std::to_string(spread.member),
                  sim::DeedName(spread.deed), sim::TimeText(spread.first),
                  sim::TimeText(spread.all)});
  }
  std::string text = "\n" + table.Render(output);
  if (result.spreads.size() > shown) {
    text += "... and " + std::to_string(result.spreads.size() - shown) +
            " more; use -o wide to see all\n";
  }
  return text;
}

std::string RenderRun(const Asked& asked, const sim::RunResult& result, const Output& output) {
  Table table;
  const auto verdict = [](uint64_t count) { return count == 0 ? Paint::kGood : Paint::kBad; };
  const sim::Plan& plan = asked.plan;
  table.AddField("Run", std::to_string(plan.members) + " members for " + FormatSpan(plan.duration) +
                            ", seed " + std::to_string(plan.seed));
  table.AddField("Settings", "tolerance " + FormatSpan(plan.options.tolerance) + ", period " +
                                 FormatSpan(plan.options.period) + ", latency " +
                                 FormatSpan(plan.latency) + ", loss " +
                                 (asked.loss.empty() ? "0%" : asked.loss));
  table.AddField("All joined",
                 result.met ? "after " + sim::TimeText(result.meeting) : "not within 2 minutes",
                 result.met ? Paint::kNone : Paint::kBad);
  const Detection first = DetectionOf(result, &sim::Spread::first);
  table.AddField("Crashes", std::to_string(first.crashes()));
  if (first.crashes() > 0) {
    table.AddField("First detected", Quantiles(first));
    table.AddField("Detected by all", Quantiles(DetectionOf(result, &sim::Spread::all)));
  }
  table.AddField("False failures",
                 std::to_string(result.false_failures) + " (" +
                     std::to_string(result.false_failures_at_healthy) +
                     " reported by healthy members)",
                 verdict(result.false_failures));
  table.AddField("Other failures",
                 std::to_string(result.disturbed_failures) +
                     " reports about members that were slow, isolated or restarted");
  table.AddField("Suspicions", std::to_string(result.suspicions));
  table.AddField("Bytes", absl::StrFormat("%.1f/s per member; p99 of 1-s windows: %.0f",
                                          result.bytes_mean, result.bytes_p99));
  table.AddField("Packets", absl::StrFormat("%.2f/s per member", result.packets_mean));
  table.AddField(
      "Converged",
      result.converged < 0
          ? "not within the run"
          : "all member lists agreed " + sim::TimeText(result.converged) + " after the last event",
      result.converged < 0 ? Paint::kWarning : Paint::kGood);
  table.AddField("At the end", Counted(static_cast<int64_t>(result.up_at_end), "member") +
                                   " shown as up, " + std::to_string(result.running_at_end) +
                                   " running");
  table.AddField("List sizes", Sizes(result.sizes));
  std::string text = table.Render(output);
  if (!result.spreads.empty()) text += EventRows(result, output);
  return text;
}

// Rounded to microseconds, the resolution of the simulation.
Json Rounded(double value) {
  return std::isfinite(value) && value >= 0 ? Json(std::round(value * 1e6) / 1e6) : Json(nullptr);
}

Json QuantilesJson(const Detection& detection) {
  const auto& [samples, missed] = detection;
  return {{"p50", Rounded(samples.Quantile(0.5))},
          {"p99", Rounded(samples.Quantile(0.99))},
          {"max", Rounded(samples.Max())},
          {"missed", missed}};
}

Json RunToJson(const Asked& asked, const sim::RunResult& result) {
  const sim::Plan& plan = asked.plan;
  const Detection first = DetectionOf(result, &sim::Spread::first);
  Json json = {{"command", asked.command},
               {"members", plan.members},
               {"duration_s", Rounded(sim::InSeconds(plan.duration))},
               {"seed", std::to_string(plan.seed)},
               {"tolerance_ms", plan.options.tolerance.millis()},
               {"period_ms", plan.options.period.millis()},
               {"latency_us", plan.latency.micros()},
               {"loss", Rounded(plan.loss_ppm / 1e6)},
               {"met", result.met},
               {"met_after_s", Rounded(result.meeting)},
               {"crashes", first.crashes()},
               {"first_knew_s", QuantilesJson(first)}};
  json["all_knew_s"] = QuantilesJson(DetectionOf(result, &sim::Spread::all));
  json["false_failures"] = result.false_failures;
  json["false_failures_at_undisturbed"] = result.false_failures_at_healthy;
  json["disturbed_failures"] = result.disturbed_failures;
  json["suspicions"] = result.suspicions;
  json["bytes_per_second"] = {{"mean", Rounded(result.bytes_mean)},
                              {"p99", Rounded(result.bytes_p99)}};
  json["packets_per_second"] = Rounded(result.packets_mean);
  json["converged_s"] = Rounded(result.converged);
  json["up_at_end"] = result.up_at_end;
  json["running_at_end"] = result.running_at_end;
  json["sizes"] = result.sizes;
  json["events"] = Json::array();
  for (const sim::Spread& spread : result.spreads) {
    json["events"].push_back({{"at_s", Rounded(spread.at)},
                              {"member", "n" + std::to_string(spread.member)},
                              {"event", sim::DeedName(spread.deed)},
                              {"first_knew_s", Rounded(spread.first)},
                              {"all_knew_s", Rounded(spread.all)}});
  }
  json["without_effect"] = result.void_actions;
  json["broken_rules"] = result.broken_rules;
  json["digest"] = std::to_string(result.digest);
  return json;
}

// The failure, if the report could not be written.
std::optional<Failure> WriteReport(const Asked& asked, const sim::RunResult& result,
                                   const std::string& report) {
  const std::string path = member::FromUserFolder(report);
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << sim::PageOf(asked.plan, result, asked.command);
  file.close();
  if (file) return std::nullopt;
  return Failure(ExitCode::kError,
                 FileError(errno, path).During("cannot write the report " + path));
}

}  // namespace

ExitCode RunSim(Output& output, const SimOptions& options, const ProgressLine& progress,
                const MemoryRoom& room) {
  if (output.format() == Format::kName) return output.Fail(HasNoNames("sim"));
  const Result<Asked> asked = PlanOf(options);
  if (!asked.ok()) return output.Fail(asked.failure());
  if (std::optional<Failure> failure = CheckMemory(asked->plan, room)) return output.Fail(*failure);
  output.Talk("this simulation takes " + SimCost::Of(asked->plan).ToText());
  const OutOfMemoryExit without_memory(
      {errors::kFailed, "the simulation ran out of memory",
       "it needs more than estimated, or other processes are using the memory",
       "use fewer --members, or a shorter --duration"});
  int64_t percent_before = -1;
  const sim::Progress tell = [&](Duration done, Duration duration) {
    const int64_t percent = 100 * done.micros() / duration.micros();
    if (!progress || percent == percent_before) return;
    percent_before = percent;
    progress("simulating: " + FormatSpan(Duration::Seconds(done.seconds())) + " of " +
             FormatSpan(duration) + " (" + std::to_string(percent) + " %)");
  };
  if (progress) progress(absl::StrCat("simulating: ", asked->plan.members, " members are joining"));
  const sim::RunResult result = sim::Run(asked->plan, tell);
  if (progress) progress("");
  if (output.is_table()) {
    output.Data(RenderRun(*asked, result, output));
  } else {
    output.DataLine(DumpJson(RunToJson(*asked, result)));
  }
  for (const std::string& action : result.void_actions)
    output.Talk("event had no effect: " + action);
  if (result.broken_rules > 0) {
    output.Talk("this is a bug in Muster: protocol invariants were violated " +
                std::to_string(result.broken_rules) +
                " times; the first violation was: " + result.first_broken_rule);
  }
  if (options.report.empty()) return ExitCode::kOk;
  if (std::optional<Failure> failure = WriteReport(*asked, result, options.report)) {
    return output.Fail(*failure);
  }
  output.Talk("report: " + options.report);
  return ExitCode::kOk;
}

Failure HasNoNames(const std::string& command) {
  return {errors::kBadUsage, "'muster " + command + "' has no names to print with -o name", "",
          "use -o table, wide, json or jsonl"};
}

Duration LatencyOf(core::Profile profile) {
  if (profile == core::Profile::kWan) return Duration::Millis(20);
  return Duration::Micros(profile == core::Profile::kLocal ? 50 : 250);
}

Result<uint32_t> LossOf(const std::string& loss) {
  uint32_t ppm = 0;
  if (loss.empty() || ParsePercent(loss, &ppm)) return ppm;
  return BadValue("--loss", loss, "it is not a percentage",
                  "write a value from 0% to 100%, for example 2.5%");
}

const CommandText kSimText = {
    "sim", "", "simulate a cluster with your settings, packet loss and faults",
    R"(  muster sim --members 500 --loss 5% --slow 3 --crash 2 --tolerance 4s --duration 5m
  muster sim --members 200 --crash 20 --report crashes.html     also write an HTML report
  muster sim --scenario rack-fails.toml -o json
)",
    R"(The simulation runs the agent's own protocol in virtual time. It shows how quickly crashes
are detected, which members are wrongly reported as failed, and how much traffic there is. The same
flags always give the same output. 'First detected' is the time until one member has reported an
event, and 'Detected by all' is the time until every member has.

The members are named n0, n1, n2 and so on, and all join through the first three. The clock starts
5 s after all members have discovered each other.
  --crash   makes members crash at random times
  --slow    makes members block repeatedly, as on a hung disk: their input and output stall for
            0.25 to 1.5 times the tolerance, while their timers keep running. Failure reports
            about slow members are counted separately.

A scenario is a TOML file. It can set members, duration, loss, seed, latency, profile, tolerance and
period; flags override these settings. The rest of the file lists events:
  [[event]]
  at = "10s"
  do = "crash"
  members = ["n3", "n5-n7"]

  do          other keys                       effect
  crash       members                          the process is killed
  power-off   members                          the host loses power
  restart     members, lost-disk = true        the process starts again
  pause       members                          the process is frozen until 'resume'
  block       members                          input and output stall until 'unblock'
  cpu         members, share = "2%"            the process gets less CPU time
  loss        loss = "5%", members, direction  packets are lost; direction is in, out or both
  cut         from, to, transport = "udp"      'from' cannot reach 'to'
  partition   groups = [["n0-n9"], ["n10"]]    the groups cannot reach each other
  heal                                         ends all cuts and partitions
  leave       members                          the members leave the cluster
  join        count = 5                        new members join

100 members for 10 minutes take about a second. Memory and startup time grow with the square of the
number of members: 1,000 need about 180 MiB, and 10,000 about 7 GiB. The command first prints an
estimate of both to standard error. It exits with code 1 if the simulation would exceed the free
memory, a cgroup limit or a 'ulimit'. The number of members multiplied by the duration in seconds
must not exceed 60,000,000.
)"};

CommandDef SimCommand() {
  const auto values = std::make_shared<SimOptions>();
  return {
      kSimText,
      values,
      {
          {"--members", "N", "number of members, from 2 to 20000; default: 100",
           CountSetter(&values->members)},
          {"--loss", "PERCENT", kLossHelp, &values->loss},
          {"--slow", "N", "number of members that block repeatedly; default: 0",
           CountSetter(&values->slow)},
          {"--crash", "N", "number of members that crash; default: 0", CountSetter(&values->crash)},
          {"--profile", "PROFILE", agent::kProfileHelp, &values->profile},
          {"--tolerance", "DURATION", agent::kToleranceHelp, &values->tolerance},
          {"--period", "DURATION", "probe interval for each member; default: set by the profile",
           &values->period},
          {"--latency", "DURATION", kLatencyHelp, SpanSetter(&values->latency)},
          {"--duration", "DURATION", "virtual time to simulate; default: 5m",
           SpanSetter(&values->duration)},
          {"--seed", "N", "random seed; each seed gives a different run; default: 1",
           CountSetter(&values->seed)},
          {"--scenario", "FILE", "read settings and events from this TOML file", &values->scenario},
          {"--report", "FILE", "also write an HTML report with the results and plots",
           &values->report},
      },
      [](Outside& outside, const SimOptions& options) {
        return RunSim(outside.output, options, outside.progress, FindMemoryRoom());
      }};
}

}  // namespace muster::cli
