#include "src/cli/run/plan.h"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/agent/common/config.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/service_key.h"
#include "src/base/strings.h"
#include "src/cli/common/command.h"
#include "src/cli/common/error_codes.h"
#include "src/member/common/host_facts.h"
#include "src/member/filters/syntax.h"
#include "src/member/services/service_set.h"

namespace muster::cli {
namespace {

constexpr Duration kDrain = Duration::Seconds(1);
constexpr Duration kStopTimeout = Duration::Seconds(60);
// A supervisor cannot restart the service until `muster run` has exited.
constexpr Duration kCrashTimeout = Duration::Seconds(5);
constexpr Duration kStopTimeoutMin = Duration::Seconds(1);
constexpr Duration kStopTimeoutMax = Duration::Seconds(86'400);
constexpr char kExample[] = "muster run --service web:8080 --tag role=web -- ./server";

// The port in "web:8080"; 0: there is none.
uint16_t PortOf(const std::string& service) {
  const size_t colon = service.rfind(':');
  if (colon == 0 || colon == std::string::npos) return 0;
  const char* const end = service.data() + service.size();
  uint16_t port = 0;
  const auto [last, error] = std::from_chars(service.data() + colon + 1, end, port);
  return error == std::errc() && last == end ? port : 0;
}

// "QUIT", "SIGQUIT" or "3". 0: there is no such signal, or a program cannot end by it in order.
int SignalNamed(const std::string& text) {
  const std::string upper = absl::AsciiStrToUpper(text);
  for (const int number : {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2, SIGWINCH, SIGKILL}) {
    const std::string name = sigabbrev_np(number);
    if (upper == name || upper == "SIG" + name || upper == std::to_string(number)) return number;
  }
  return 0;
}

// An IP, or the first lasting one of an interface, IPv4 before IPv6.
absl::StatusOr<Address> ReadOwnAddress(const std::string& text) {
  if (text.empty()) return Address();
  const member::HostFacts host = member::ReadHostFacts();
  if (std::ranges::count(host.interfaces, text) == 0) {
    absl::StatusOr<Address> ip = api::ParseServiceIp(text);
    if (ip.ok() || Address::Parse(text).ok()) return ip;
    return Error(
        errors::kBadService,
        absl::StrCat("'", text.substr(0, 100), "' is neither an IP address nor an interface"),
        "specify an IP address, or one of these interfaces: " +
            absl::StrJoin(host.interfaces, ", "));
  }
  for (const bool is_v4 : {true, false}) {
    for (const member::InterfaceAddress& each : host.addresses) {
      const bool fits = each.interface == text && each.address.is_v4() == is_v4;
      if (fits && !each.is_passing() && !each.address.is_link_local()) return each.address;
    }
  }
  return Error(errors::kBadService,
               absl::StrCat("the interface ", text,
                            " is down, or has no address that other hosts can reach"),
               "start the program when the network is up, or specify the IP address");
}

// How the program is taken down.
std::optional<Failure> ReadEnds(const RunOptions& options, Plan* plan) {
  const int64_t failures = options.failures.value_or(runtime::CheckTarget::kFailures);
  if (failures < 1 || failures > model::kFailuresMax) {
    return Failure{errors::kBadUsage, "bad value for --failures: " + std::to_string(failures), "",
                   "use a number from 1 to " + std::to_string(model::kFailuresMax)};
  }
  plan->check.failures = static_cast<int>(failures);
  plan->stop_signal = SignalNamed(options.stop_signal);
  if (!options.stop_signal.empty() && plan->stop_signal == 0) {
    return BadValue("--stop-signal", options.stop_signal, "",
                    "use TERM, INT, QUIT, HUP, USR1, USR2, WINCH or KILL");
  }
  plan->stop_timeout = options.stop_timeout.value_or(kStopTimeout);
  plan->crash_timeout = options.stop_timeout.value_or(kCrashTimeout);
  if (plan->stop_timeout < kStopTimeoutMin || plan->stop_timeout > kStopTimeoutMax) {
    return BadValue("--stop-timeout", FormatDuration(plan->stop_timeout), "",
                    "use a duration from 1s to 24h");
  }
  plan->ends_with_host = options.on_isolation == "exit";
  if (!plan->ends_with_host && !options.on_isolation.empty() && options.on_isolation != "report") {
    return BadValue("--on-isolation", options.on_isolation, "", "use report or exit");
  }
  return std::nullopt;
}

}  // namespace

Result<Plan> ReadPlan(const RunOptions& options) {
  Plan plan;
  plan.service = options.service;
  plan.port = PortOf(options.service);
  if (plan.port == 0) {
    return BadValue("--service", options.service,
                    "it must consist of a name and the port that the program listens on; for a "
                    "worker without a port, use --service NAME:1 --check none",
                    kExample);
  }
  plan.tags = filters::ReadServiceTags(options.tags);
  const std::string name = plan.service.substr(0, plan.service.rfind(':'));
  if (const absl::Status valid = member::CheckService(name, plan.port, plan.tags); !valid.ok()) {
    return Failure(ExitCode::kUsage,
                   Error::Of(valid).During("'" + plan.service + "' is not a valid service"));
  }
  const absl::StatusOr<Address> ip = ReadOwnAddress(options.address);
  if (!ip.ok())
    return Failure(ExitCode::kUsage, Error::Of(ip.status()).During("bad value for --address"));
  plan.ip = *ip;
  api::Json values = options.texts;
  values.update(options.switches);
  const absl::Status read =
      model::ReadServiceFields(values, model::CheckSource::kCommandLine, &plan.attributes);
  if (!read.ok()) return Failure(ExitCode::kUsage, Error::Of(read));
  // This command runs the check itself, so the agent must not get its options.
  runtime::CheckOptions check_options = std::exchange(plan.attributes.check_options, {});
  plan.start_period = std::exchange(plan.attributes.start_period, plan.start_period);
  check_options.ca = member::FromUserFolder(check_options.ca);
  plan.has_default_check = options.check.empty();
  plan.check_text = plan.has_default_check ? "tcp" : options.check;
  absl::StatusOr<runtime::CheckTarget> check =
      runtime::ParseCheck(plan.check_text, check_options, runtime::CheckSource::kCommandLine);
  if (const absl::Status valid = check.ok() ? runtime::CheckCaFile(*check) : check.status();
      !valid.ok()) {
    return Failure(ExitCode::kUsage, Error::Of(valid).During("bad value for --check"));
  }
  plan.check = *std::move(check);
  plan.check.SetService(name, plan.ip.is_set());
  plan.every = options.every.value_or(plan.attributes.every);
  if (plan.every < model::kEveryMin) {
    return Failure{errors::kBadUsage, "bad value for --every: " + FormatDuration(plan.every), "",
                   "use 100ms or more"};
  }
  plan.drain = options.drain.value_or(kDrain);
  if (std::optional<Failure> failure = ReadEnds(options, &plan)) return *std::move(failure);
  plan.command = options.command;
  return plan;
}

}  // namespace muster::cli
