// The commands that change a service of this host.

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/client/client.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/services.h"
#include "src/base/error_codes.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

Failure WithServiceRemedy(Context& context, const std::string& service, Failure failure) {
  if (failure.Is(errors::kNoSuchService)) {
    failure.remedy = "'muster services' lists the services";
    return WithServiceSuggestion(context, service, failure);
  }
  if (failure.Is(errors::kAmbiguousService)) failure.remedy = "name one of them with --address IP";
  return failure;
}

OptionDef ServiceAddressOption(std::string* address) {
  return {"--address", "IP",
          "the instance's own IP address, if several local instances have the same name and port",
          address};
}

struct DeregisterOptions {
  std::string service;  // NAME:PORT; with `retire`, also NAME
  std::string address;
  bool retire = false;
};

std::string RetiredLine(const std::string& name) {
  return TerminalSafe(name) + " is retired, so its absence raises no alert";
}

Outcome RetireService(Context& context, const DeregisterOptions& options) {
  const std::string name = options.service.substr(0, options.service.find(':'));
  if (name != options.service) {
    const auto removed = Ask<api::ServiceAnswer>(
        context, "DELETE", WithQuery(ServicePath(options.service), {{"address", options.address}}));
    // Ignore an unknown instance, because an ended one is listed for only ten minutes.
    if (!removed.ok() && !removed.failure().Is(errors::kNoSuchService)) {
      return WithServiceRemedy(context, options.service, removed.failure());
    }
    if (removed.ok()) context.output.Talk(TerminalSafe(options.service) + " removed");
  }
  const auto answer = Ask<api::RetireAnswer>(context, "POST", ServicePath(name) + "/retire");
  if (!answer.ok()) return answer.failure();
  PrintAnswer(context.output, answer->body, answer->service,
              [&] { context.output.DataLine(RetiredLine(name)); });
  return ExitCode::kOk;
}

Outcome RunDeregister(Context& context, const DeregisterOptions& options) {
  if (options.retire) return RetireService(context, options);
  const std::string& service = options.service;
  const std::string path = ServicePath(service);
  const auto answer =
      Ask<api::ServiceAnswer>(context, "DELETE", WithQuery(path, {{"address", options.address}}));
  if (!answer.ok()) return WithServiceRemedy(context, options.service, answer.failure());
  PrintAnswer(context.output, answer->body, answer->service,
              [&] { context.output.DataLine(TerminalSafe(service) + " removed"); });
  if (answer->retired) context.output.Talk(RetiredLine(answer->service));
  return ExitCode::kOk;
}

const CommandText kDeregisterText = {
    "deregister", "NAME:PORT", "remove a local service that was registered through the API",
    R"(  muster deregister web:8080
  muster deregister web --retire            the service is gone for good
)",
    R"(If this host has no such service, the exit code is 3. You cannot remove a service that is
defined in the config file, or one whose program is still running; the exit code is then 1.

The absence of a retired service raises no alert, until one of its instances comes up. Removing the
last instance retires its service if that instance was stopped or has never been up. Otherwise, add
--retire, which needs the 'operate' permission and fails if another instance is up.
)"};

struct MaintenanceOptions {
  std::string service;  // NAME or NAME:PORT
  std::string address;
  std::string reason;
  bool all = false;
  bool end = false;
};

std::optional<Failure> CheckMaintenance(const MaintenanceOptions& options) {
  if (options.all && !(options.service.empty() && options.address.empty())) {
    return Failure{errors::kBadUsage, "--all cannot be used with a service or an address", "",
                   "omit --all, or omit the service and --address"};
  }
  if (!options.all && options.service.empty()) {
    return Failure{errors::kBadUsage, "no service was given", "",
                   "name a local service, such as web or web:8080, or use --all"};
  }
  if (!options.end || options.reason.empty()) return std::nullopt;
  return Failure{errors::kBadUsage, "--end and --reason cannot be used together", "",
                 "omit --reason"};
}

// Returns a warning if no other instance can take over the traffic of `drained`, or else "". Most
// load balancers keep using a draining instance if it is the last one.
std::string WarningOfLastInstance(const api::ServiceAnswer& drained,
                                  const std::vector<api::ServiceAnswer>& others) {
  if (others.empty()) {
    return absl::StrCat("warning: no other instance of ", drained.service,
                        " is up, so DNS and load balancers either keep sending requests to ",
                        drained.address,
                        " or have no backend; start another instance before you stop this one");
  }
  std::vector<std::string> tags;
  for (const auto& tag : drained.tags) {
    const auto has_tag = [&tag](const auto& other) { return std::ranges::count(other.tags, tag); };
    if (std::ranges::none_of(others, has_tag)) tags.push_back(tag.first + "=" + tag.second);
  }
  if (tags.empty()) return "";
  return absl::StrCat(
      "note: no other instance of ", drained.service, " with the tag ", absl::StrJoin(tags, " or "),
      " is up, so load balancers that select by that tag can keep sending requests to ",
      drained.address);
}

void WarnIfLastInstance(Context& context, const api::ServiceAnswer& drained) {
  if (drained.status != "draining") return;
  const auto up = Ask<api::ServicesAnswer>(
      context, "GET", WithQuery(kServicesPath, {{"name", drained.service}, {"status", "up"}}));
  std::string warning;
  if (!up.ok()) {
    warning = absl::StrCat("warning: cannot tell whether another instance of ", drained.service,
                           " is up: ", up.failure().Summary());
  } else if (up->kept && !up->kept->empty()) {
    const api::ServiceAnswer& kept = up->kept->front();
    warning = absl::StrCat("warning: requests for ", drained.service, " can now go to ",
                           kept.address, " without a health check, because its member ",
                           kept.member.name, " is unreachable");
  } else {
    warning = WarningOfLastInstance(drained, up->services);
  }
  if (!warning.empty()) context.output.Talk(TerminalSafe(warning));
}

template <typename T>
Result<Answer<T>> SendMaintenance(Context& context, const MaintenanceOptions& options,
                                  const std::string& path) {
  if (options.end) return Ask<T>(context, "DELETE", path);
  return Ask<T>(context, "PUT", path, BodyOf(api::MaintenanceRequest{options.reason}));
}

Outcome RunMaintenanceOfAll(Context& context, const MaintenanceOptions& options) {
  const auto answer = SendMaintenance<api::OwnServicesAnswer>(context, options, "/v1/maintenance");
  if (!answer.ok()) return answer.failure();
  PrintList(context.output, answer->body, answer->services, &api::ServiceAnswer::service, [&] {
    context.output.DataLine(options.end ? "host-wide maintenance has ended"
                                        : "all services on this host are in maintenance");
    for (const api::ServiceAnswer& each : answer->services) {
      context.output.DataLine(TerminalSafe(absl::StrCat(
          NameAndPort(each), " is ", each.status, each.reason.empty() ? "" : ", ", each.reason)));
    }
  });
  for (const api::ServiceAnswer& each : answer->services) {
    if (!options.end) WarnIfLastInstance(context, each);
  }
  return ExitCode::kOk;
}

Outcome RunMaintenance(Context& context, const MaintenanceOptions& options) {
  if (options.all) return RunMaintenanceOfAll(context, options);
  const std::string path =
      WithQuery(ServicePath(options.service) + "/maintenance", {{"address", options.address}});
  const auto answer = SendMaintenance<api::ServiceAnswer>(context, options, path);
  if (!answer.ok()) {
    Failure failure = WithServiceRemedy(context, options.service, answer.failure());
    const bool has_port = options.service.contains(':');
    if (failure.Is(errors::kAmbiguousService) && !has_port) {
      failure.exit = ExitCode::kUsage;
      failure.remedy = "name one of them as NAME:PORT, with --address IP if it has its own address";
    } else if (failure.Is(errors::kBadParameter) && !has_port && failure.remedy.empty()) {
      failure.remedy = "add the port; agents older than Muster 0.12.0 do not accept the name alone";
    }
    return failure;
  }
  PrintAnswer(context.output, answer->body, answer->service, [&] {
    context.output.DataLine(TerminalSafe(
        NameAndPort(*answer) + (options.end ? " is not in maintenance" : " is in maintenance") +
        "; it is " + answer->status));
  });
  if (!options.end) {
    WarnIfLastInstance(context, *answer);
  } else if (model::KindOfReason(answer->reason) == model::ReasonKind::kHostMaintenance) {
    context.output.Talk(
        "warning: all services on this host are still in maintenance; to end that, run: muster "
        "maintenance --all --end");
  } else if (model::KindOfReason(answer->reason) == model::ReasonKind::kMaintenance) {
    context.output.Talk("it receives new clients as soon as its health check has passed");
  }
  return ExitCode::kOk;
}

const CommandText kMaintenanceText = {
    "maintenance", "NAME[:PORT] | --all",
    "drain local services for maintenance, or return them to service",
    R"(  muster maintenance web:8080 --reason 'new disk'
  muster maintenance web --end              the name is enough if it is unambiguous
  muster maintenance --all --reason reboot
)",
    R"(A service in maintenance has the status 'draining' instead of 'up', so it receives no new
clients. Maintenance lasts until you run the command with --end, even if the service, the agent or
the host restarts. If no other instance is up, DNS and load balancers keep using this one, and the
command prints a warning. After --end, a service that the agent checks keeps draining until a new
health check has ended.

--all also applies to services that are registered later. The member itself stays alive and ready.
After --all --end, services that were put into maintenance individually remain in maintenance.

You need the 'operate' permission for --all, and for a [[service]] that is defined in a config file.
)"};

}  // namespace

CommandDef DeregisterCommand() {
  const auto values = std::make_shared<DeregisterOptions>();
  return {kDeregisterText,
          values,
          {Required("NAME:PORT", &values->service),
           ServiceAddressOption(&values->address),
           {"--retire", "", "also retire the service; without a port, only retire it",
            &values->retire}},
          RunDeregister};
}

CommandDef MaintenanceCommand() {
  const auto values = std::make_shared<MaintenanceOptions>();
  return {
      kMaintenanceText,
      values,
      {{"NAME:PORT", "", "", &values->service},
       {"--all", "", "drain all services on this host, until you run --all --end", &values->all},
       {"--reason", "TEXT", "the reason, which all members display; at most 80 bytes",
        &values->reason},
       {"--end", "", "end the maintenance", &values->end},
       ServiceAddressOption(&values->address)},
      RunMaintenance,
      CheckMaintenance};
}

}  // namespace muster::cli
