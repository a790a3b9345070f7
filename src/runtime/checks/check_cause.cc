#include "src/runtime/checks/check_cause.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/programs/program_check.h"
#include "src/runtime/programs/sandbox.h"

namespace muster::runtime {
namespace {

const char* WildcardFor(const Address& where) { return where.is_v4() ? "0.0.0.0" : "[::]"; }

Error ListensElsewhere(const Address& listener, const Address& where, bool is_local,
                       AddressOf owner) {
  std::string fact = "the service listens on " + listener.ToString();
  if (listener.is_loopback() && !where.is_loopback()) {
    absl::StrAppend(&fact, ", where other hosts cannot reach it");
  } else {
    const char* const version = listener.is_v4() ? " (IPv4 only)" : " (IPv6 only)";
    absl::StrAppend(&fact, listener.is_v4() != where.is_v4() ? version : "",
                    owner == AddressOf::kHost      ? ", but this host advertises "
                    : owner == AddressOf::kService ? ", but its registered address is "
                                                   : ", but the health check URL points to ",
                    where.IpToString());
  }
  return {errors::kListensElsewhere, fact,
          absl::StrCat("configure it to listen on ", is_local ? where.IpToString() + " or on " : "",
                       WildcardFor(where), owner == AddressOf::kUrl ? ", or correct the URL" : "")};
}

const char* PlaceOfPort(AddressOf owner) {
  return owner == AddressOf::kUrl ? "the URL" : "the service definition";
}

// Explains a failed connection to an address that is not assigned to this host.
Error ForeignAddress(const Address& where, AddressOf owner) {
  if (owner != AddressOf::kHost) {
    return {
        errors::kCheckFailed, "this host cannot connect to " + where.ToString(),
        absl::StrCat("start that container or host, or correct the address in ", PlaceOfPort(owner),
                     "; check firewalls, and the route: ip route get ", where.IpToString())};
  }
  return {errors::kAddressNotLocal,
          absl::StrCat("the health check connects to the advertised address ", where.IpToString(),
                       ", which is not assigned to a local interface"),
          absl::StrCat("in a container, publish port ", where.port(),
                       " or use the host's network; behind a NAT, forward that port, including for "
                       "connections from inside")};
}

// Prefixes `remedy` with a hint to use https, because servers reject plain HTTP on a TLS port in
// many different ways.
std::string TlsOr(const CheckTarget& target, const char* remedy) {
  return absl::StrCat(
      target.has_tls ? "" : "if the port needs TLS, change http to https; otherwise ", remedy);
}

constexpr char kOtherProtocols[] = "; for gRPC or the PROXY protocol, see checks.md in the manual";

Error ExplainHttpStatus(const CheckTarget& target, int status) {
  const std::string host = target.Option("host");
  if (status == 404) {
    return {errors::kCheckFailed, "the service does not serve the path of the health check",
            "correct the path; if the service hosts several sites, select one with " + host};
  }
  if (status == 400 || status == 421) {
    return {errors::kCheckFailed, "the service rejects the health check request",
            TlsOr(target, "set the Host header with ") + host};
  }
  if (status == 401 || status == 403) {
    const bool can_log_in = status == 401 && target.source != CheckSource::kApi;
    return {
        errors::kCheckFailed, "the health check does not send credentials",
        absl::StrCat("use a path that this host can access without authentication, or accept ",
                     status, " with ", target.Option("status"),
                     can_log_in ? "; to log in, use exec:curl -fsS --netrc-file FILE URL" : "")};
  }
  if (status < 300 || status > 399) return {};
  return {errors::kCheckFailed, "the health check does not follow redirects",
          absl::StrCat("use the target of the redirect, or accept ", status, " with ",
                       target.Option("status"))};
}

Error WithTimeLimit(const CheckTarget& target, const Error& cause) {
  const std::string remedy = "if the check needs more time, raise " + target.Option("timeout");
  if (cause.ok()) {
    return {errors::kCheckFailed, "the health check timed out",
            "check whether the application hangs or is overloaded; " + remedy};
  }
  return cause.WithRemedy(cause.remedy + "; " + remedy);
}

Error ExplainExitCode(int exit_code) {
  if (exit_code == kProgramNotFound) {
    return {errors::kNoSuchFile, "a program or library that the health check needs was not found",
            "install it, or correct its path"};
  }
  if (exit_code != kProgramNotRunnable) return {};
  return {errors::kFileForbidden, "a program that the health check calls cannot be executed",
          "make it executable for the user that runs the check, or use a build for this processor"};
}

Error ExplainSystemError(const CheckTarget& target, const Address& where, AddressOf owner,
                         int number) {
  const bool is_command = target.kind == CheckTarget::Kind::kExec;
  if (is_command && number == ENOENT) {
    return {errors::kNoSuchFile, "an exec: check needs /bin/sh, which is missing",
            "use a tcp or http: check, or an image that has a shell"};
  }
  Error error = SpawnError(number);
  if (is_command || error.Is(errors::kNoDescriptors) || error.Is(errors::kNoMemory)) {
    error.fact = "the health check could not start, so the service may be healthy";
    return error;
  }
  return IsLocalIp(where) ? Error() : ForeignAddress(where, owner);
}

}  // namespace

Error FindListenerFault(const Listeners& listeners, const Address& where, bool is_local,
                        AddressOf owner) {
  // The local socket table does not cover a service in a container or on another host.
  if (!is_local && owner != AddressOf::kHost) return {};
  const std::vector<Address> found = listeners.On(where.port());
  if (!listeners.is_complete || AnyTakes(found, where)) return {};
  const auto outward = std::ranges::find(found, false, &Address::is_loopback);
  // NAT may forward the port to another network namespace, or to any non-loopback address here.
  if (!is_local && (found.empty() || outward != found.end())) return {};
  if (found.empty()) {
    return {errors::kNoListener, absl::StrCat("no process is listening on TCP port ", where.port()),
            absl::StrCat("start the service, or correct the port in ", PlaceOfPort(owner),
                         "; a container must publish the port, and a UDP service needs an exec: "
                         "check or the check 'none'")};
  }
  return ListensElsewhere(outward != found.end() ? *outward : found[0], where, is_local, owner);
}

Error ExplainRefusal(const Listeners& listeners, const Address& where, bool is_local,
                     AddressOf owner) {
  if (!is_local && owner != AddressOf::kHost) {
    return {errors::kNoListener, "no process accepts TCP connections at " + where.ToString(),
            absl::StrCat("start the service there, and configure it to listen on ",
                         where.IpToString(), " or on ", WildcardFor(where),
                         "; or correct the address and port in ", PlaceOfPort(owner))};
  }
  if (Error fault = FindListenerFault(listeners, where, is_local, owner); !fault.ok()) return fault;
  if (!listeners.is_complete) return is_local ? Error() : ForeignAddress(where, owner);
  std::vector<Address> found = listeners.On(where.port());
  if (!is_local && found.empty()) {
    return {errors::kNoListener,
            absl::StrCat("no process is listening on TCP port ", where.port(),
                         " in this network namespace"),
            "start the service; if it runs elsewhere, forward " + where.ToString() + " to it"};
  }
  if (!is_local) return ForeignAddress(where, owner);
  std::erase_if(found, [&](const Address& each) { return each.is_v4() != where.is_v4(); });
  // The kernel's socket table does not show IPV6_V6ONLY, so assume that it is set if only an IPv6
  // listener could have accepted an IPv4 connection.
  if (!AnyTakes(found, where))
    return ListensElsewhere(Address().WithPort(where.port()), where, true, owner);
  return {
      errors::kCheckFailed,
      absl::StrCat("port ", where.port(), " has a listener, but the health check did not reach it"),
      absl::StrCat("unless the service has just started, look for a firewall rule that rejects the "
                   "port; in a container, configure the service to listen on ",
                   WildcardFor(where))};
}

Error FindCause(const CheckTarget& target, const Address& where, const CheckResult& result,
                const std::function<Listeners()>& listeners) {
  if (!target.list.empty()) return FindCause(target.list[result.part], where, result, listeners);
  if (!result.cause.ok() && result.kind != CheckResult::Kind::kTimedOut) return result.cause;
  const Address& dialed = result.dialed.is_set() ? result.dialed : where;
  const AddressOf owner = target.server.is_set()   ? AddressOf::kUrl
                          : target.has_own_address ? AddressOf::kService
                                                   : AddressOf::kHost;
  switch (result.kind) {
    case CheckResult::Kind::kRefused:
      return ExplainRefusal(listeners(), dialed, IsLocalIp(dialed), owner);
    case CheckResult::Kind::kTimedOut: {
      const bool lacks_connection =
          target.kind == CheckTarget::Kind::kTcp || result.dialed.is_set();
      const bool is_foreign = result.cause.ok() && lacks_connection && !IsLocalIp(dialed);
      return WithTimeLimit(target, is_foreign ? ForeignAddress(dialed, owner) : result.cause);
    }
    case CheckResult::Kind::kNotHttp:
      return {errors::kCheckFailed,
              target.has_tls ? "the service does not use HTTP/1.1 on this port"
                             : "the service uses TLS or a protocol other than HTTP on this port",
              TlsOr(target, "use a tcp check, or correct the port in ") + PlaceOfPort(owner) +
                  kOtherProtocols};
    case CheckResult::Kind::kHungUp:
      return {errors::kCheckFailed, "the port accepts the connection, but sends no response",
              TlsOr(target, "see the service's log") + kOtherProtocols};
    case CheckResult::Kind::kHttpStatus:
      return ExplainHttpStatus(target, result.number);
    case CheckResult::Kind::kExitCode:
      if (target.source == CheckSource::kConfigFile && IsInSandbox()) {
        if (Error limit = FindSandboxLimit(target.text + "\n" + result.output); !limit.ok())
          return limit;
      }
      return ExplainExitCode(result.number);
    case CheckResult::Kind::kSystemError:
      return ExplainSystemError(target, dialed, owner, result.number);
    case CheckResult::Kind::kWell:
    case CheckResult::Kind::kOther:
      break;
  }
  return {};
}

}  // namespace muster::runtime
