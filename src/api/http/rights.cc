#include "src/api/http/rights.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/api/access/host_name.h"
#include "src/api/schema/error_codes.h"
#include "src/base/address.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

std::string Quoted(Right right) { return absl::StrCat("'", ToAbsl(RightName(right)), "'"); }

// True if a browser sends this for a page of another site.
bool IsForForeignPage(const Request& request) {
  if (request.fetch_site == "cross-site") return true;
  if (request.origin.empty()) return false;
  const size_t scheme_end = request.origin.find("://");
  return scheme_end == std::string::npos ||
         !absl::EqualsIgnoreCase(request.origin.substr(scheme_end + 3), request.host);
}

// The right of the token that was sent, or an error. kNone: there is none.
absl::StatusOr<Right> RightOfToken(const Request& request, const Tokens& tokens) {
  absl::string_view token = request.authorization;
  if (token.empty()) return Right::kNone;
  constexpr absl::string_view kScheme = "Bearer ";
  if (!absl::StartsWithIgnoreCase(token, kScheme)) {
    return Error(errors::kBadToken, "the Authorization header must be 'Bearer TOKEN'");
  }
  token.remove_prefix(kScheme.size());
  const Right right = tokens.RightOf(ToStd(token));
  if (right != Right::kNone) return right;
  return Error(errors::kBadToken, "the token is not valid for this agent",
               "check the token against the agent's --http-tokens file; if you changed that file, "
               "run 'muster reload' on the agent's host");
}

bool ReadsFreely(Caller caller, FreeReads free_reads) {
  if (free_reads == FreeReads::kHost) return caller == Caller::kLoopback;
  return free_reads == FreeReads::kAnyone;
}

Reply Lacks(Right needed, std::string_view has, std::string remedy,
            const ErrorCode& code = errors::kNeedsRight) {
  return MakeError(
      {code, absl::StrCat("this request needs the ", Quoted(needed), " permission; ", ToAbsl(has)),
       std::move(remedy)});
}

Reply LacksToken(const Request& request, Right needed, const HttpAccess& access) {
  const bool has_tokens = !access.tokens.empty();
  std::string remedy =
      has_tokens
          ? "send a token with --token-file FILE, or in the header 'Authorization: Bearer TOKEN'"
          : "use the agent's unix socket, or start the agent with --http-tokens FILE";
  if (request.dialect == Dialect::kConsul) {
    remedy = "send a token from the agent's --http-tokens file in the header X-Consul-Token";
  }
  if (needed == Right::kRead && request.caller == Caller::kRemote) {
    remedy +=
        "; or set http-read = \"anyone\", which lets every host read all data without a token";
  }
  // The web UI asks for a token if the message ends with "must send a token".
  return Lacks(needed,
               has_tokens ? "TCP clients must send a token"
                          : "TCP clients require a token, but the agent has no tokens configured",
               std::move(remedy));
}

Reply ForeignPage() {
  return MakeError({errors::kForeignOrigin,
                    "cross-origin requests from other websites are not allowed",
                    "open the web UI at the agent's own address"});
}

bool IsAllowedHost(std::string_view host, const HttpAccess& access) {
  if (IsTrustedHost(host)) return true;
  const std::optional<std::string> name = NameInHostHeader(host);
  return name && std::ranges::binary_search(access.hosts, *name);
}

Reply ForeignHost(const Request& request, const HttpAccess& access) {
  std::string remedy = "use an IP address or localhost in the URL";
  if (const std::optional<std::string> name = NameInHostHeader(request.host)) {
    // A config file must not have the key twice.
    remedy +=
        access.hosts.empty()
            ? absl::StrCat("; or, if you control this name, add http-hosts = [\"", *name,
                           "\"] at the top of the agent's config file and run 'muster restart'")
            : absl::StrCat("; or, if you control this name, add \"", *name,
                           "\" to the agent's http-hosts setting and run 'muster restart'");
  }
  return MakeError(
      {errors::kBadHostHeader,
       absl::StrCat("the Host header '", request.host.substr(0, 200),
                    "' is not an IP address, localhost, or a name listed in http-hosts"),
       std::move(remedy)});
}

// Programs may send any name without a dot as the host. A browser can get here through `ssh -L`, so
// the name of a web site is refused, unless it is listed.
std::optional<Reply> CheckUser(const Request& request, Right needed, const HttpAccess& access) {
  if (needed == Right::kNone) return std::nullopt;
  if (IsForForeignPage(request)) return ForeignPage();
  if (absl::StrContains(request.host, '.') && !IsAllowedHost(request.host, access)) {
    return ForeignHost(request, access);
  }
  if (request.caller == Caller::kReader && !Includes(Right::kRead, needed)) {
    return Lacks(needed, "this socket is read-only", "run a muster command on the agent's host");
  }
  if (request.caller == Caller::kOwner || Includes(Right::kUse, needed)) return std::nullopt;
  // Commands of 0.9.0 look for the first words of this remedy.
  return Lacks(needed, "only the agent's user and root have it",
               "run this with sudo, or as the agent's user", errors::kNeedsSudo);
}

}  // namespace

bool IsTrustedHost(std::string_view host) {
  constexpr std::string_view kLocal = "localhost";
  if (host.empty() || host == kLocal) return true;
  if (!host.starts_with("localhost:")) return Address::Parse(host, 80).ok();
  // Only a port may follow: in "localhost:80@evil.com", the host is evil.com.
  return Address::Parse(absl::StrCat("127.0.0.1", ToAbsl(host.substr(kLocal.size())))).ok();
}

std::optional<Reply> CheckPermission(const Request& request, Right needed,
                                     const HttpAccess& access) {
  const bool is_tcp = request.caller == Caller::kLoopback || request.caller == Caller::kRemote;
  if (!is_tcp) return CheckUser(request, needed, access);
  const absl::StatusOr<Right> sent = RightOfToken(request, access.tokens);
  // A foreign page has no token, and with TLS the certificate proves the name.
  const bool is_safe = request.is_encrypted || (sent.ok() && *sent != Right::kNone);
  if (!is_safe && !IsAllowedHost(request.host, access)) return ForeignHost(request, access);
  if (needed == Right::kNone) return std::nullopt;
  if (IsForForeignPage(request)) return ForeignPage();
  if (!sent.ok()) return MakeError(sent.status());
  const Right free = ReadsFreely(request.caller, access.free_reads) ? Right::kRead : Right::kNone;
  if (Includes(std::min(*sent, free), needed)) return std::nullopt;
  if (*sent != Right::kNone) {
    return Lacks(needed, absl::StrCat("the token grants only ", Quoted(*sent)),
                 "use a token with that permission");
  }
  return LacksToken(request, needed, access);
}

}  // namespace muster::api
