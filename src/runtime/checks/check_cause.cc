#include "src/runtime/checks/check_cause.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/runtime/checks/check_command.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/programs/program_check.h"

namespace muster::runtime {
namespace {

const char* WildcardFor(const Address& where) { return where.is_v4() ? "0.0.0.0" : "[::]"; }

Error ListensElsewhere(const Address& listener, const Address& where, bool is_local) {
  std::string fact = absl::StrCat("the program listens on ", listener.ToString());
  if (listener.is_loopback()) {
    absl::StrAppend(&fact, ", where other hosts cannot reach it");
  } else {
    const char* const version = listener.is_v4() ? " (IPv4 only)" : " (IPv6 only)";
    absl::StrAppend(&fact, listener.is_v4() != where.is_v4() ? version : "",
                    ", but this host advertises ", where.IpToString());
  }
  return {errors::kListensElsewhere, fact,
          absl::StrCat("let it listen on ", is_local ? where.IpToString() + " or on " : "",
                       WildcardFor(where))};
}

Error ForeignAddress(const Address& where) {
  return {errors::kAddressNotLocal,
          absl::StrCat("the check connects to the advertised address ", where.IpToString(),
                       ", which no interface here has"),
          absl::StrCat("in a container, publish port ", where.port(),
                       " or use the host's network; behind a NAT, forward that port, also for "
                       "connections from inside")};
}

Error ExplainHttpStatus(int status) {
  if (status == 404) {
    return {errors::kCheckFailed, "the program does not know the path of the check",
            "correct the path after 'http:'"};
  }
  if (status != 401 && status != 403) return {};
  return {errors::kCheckFailed, "the check sends no credentials",
          "check a path that is open to this host without a login"};
}

Error ExplainExitCode(const std::string& command, int exit_code) {
  if (const std::string program(ProgramOfCommand(command)); !program.empty()) {
    if (const std::optional<Error> fault = FindCommandFault(program)) return *fault;
  }
  if (exit_code == kProgramNotFound) {
    return {errors::kNoSuchFile, "a program or library that the check needs was not found",
            "install it, or correct its path"};
  }
  if (exit_code != kProgramNotRunnable) return {};
  return {errors::kFileForbidden, "a program that the check calls cannot be run",
          "make it executable for the user that runs the check, or use a build for this processor"};
}

Error ExplainSystemError(const CheckTarget& target, const Address& where, int number) {
  const bool is_command = target.kind == CheckTarget::Kind::kExec;
  if (is_command && number == ENOENT) {
    return {errors::kNoSuchFile, "an exec: check needs /bin/sh, which is missing",
            "use a tcp or http: check, or an image that has a shell"};
  }
  Error error = SpawnError(number);
  if (is_command || error.Is(errors::kNoDescriptors) || error.Is(errors::kNoMemory)) {
    error.fact = "the check could not start, so the program may be healthy";
    return error;
  }
  return IsLocalIp(where) ? Error() : ForeignAddress(where);
}

}  // namespace

Error FindListenerFault(const Listeners& listeners, const Address& where, bool is_local) {
  const std::vector<Address> found = listeners.On(where.port());
  if (!listeners.is_complete || AnyTakes(found, where)) return {};
  const auto outward = std::ranges::find(found, false, &Address::is_loopback);
  // A NAT can lead to another namespace, or to any address of this one but the loopback.
  if (!is_local && (found.empty() || outward != found.end())) return {};
  if (found.empty()) {
    return {errors::kNoListener, absl::StrCat("no program listens on port ", where.port()),
            "start the program, or correct the port of the service; a container must publish it"};
  }
  return ListensElsewhere(outward != found.end() ? *outward : found[0], where, is_local);
}

Error ExplainRefusal(const Listeners& listeners, const Address& where, bool is_local) {
  if (Error fault = FindListenerFault(listeners, where, is_local); !fault.ok()) return fault;
  if (!listeners.is_complete) return is_local ? Error() : ForeignAddress(where);
  std::vector<Address> found = listeners.On(where.port());
  if (!is_local && found.empty()) {
    return {errors::kNoListener,
            absl::StrCat("no program listens on port ", where.port(), " in this network namespace"),
            "start the program; if it runs elsewhere, forward " + where.ToString() + " to it"};
  }
  if (!is_local) return ForeignAddress(where);
  std::erase_if(found, [&](const Address& each) { return each.is_v4() != where.is_v4(); });
  // The table does not show IPV6_V6ONLY.
  if (!AnyTakes(found, where))
    return ListensElsewhere(Address().WithPort(where.port()), where, true);
  return {errors::kCheckFailed,
          absl::StrCat("port ", where.port(), " has a listener, but the check did not reach it"),
          absl::StrCat("unless the program has just started, look for a firewall rule that rejects "
                       "the port; in a container, let the program listen on ",
                       WildcardFor(where))};
}

Error FindCause(const CheckTarget& target, const Address& where, const CheckResult& result,
                const std::function<Listeners()>& listeners) {
  switch (result.kind) {
    case CheckResult::Kind::kRefused:
      return ExplainRefusal(listeners(), where, IsLocalIp(where));
    case CheckResult::Kind::kTimedOut:
      // With other checks, the connection may have worked.
      if (target.kind != CheckTarget::Kind::kTcp || IsLocalIp(where)) return {};
      return ForeignAddress(where);
    case CheckResult::Kind::kNotHttp:
      return {errors::kCheckFailed, "the program speaks TLS or another protocol on this port",
              "use the check tcp, or correct the port of the service"};
    case CheckResult::Kind::kHttpStatus:
      return ExplainHttpStatus(result.number);
    case CheckResult::Kind::kExitCode:
      return ExplainExitCode(target.text, result.number);
    case CheckResult::Kind::kSystemError:
      return ExplainSystemError(target, where, result.number);
    case CheckResult::Kind::kWell:
    case CheckResult::Kind::kOther:
      break;
  }
  return {};
}

}  // namespace muster::runtime
