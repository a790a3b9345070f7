#include "src/store/datastore/network_errors.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/store/datastore/error_codes.h"

namespace muster::store {
namespace {

// One error lists at most this many hosts.
constexpr size_t kFailuresShown = 16;

Error ConnectCause(int number, std::string_view ip, std::string_view listen_setting) {
  const std::string fact = std::strerror(number);
  const bool is_ipv6 = ip.contains(':');
  if (is_ipv6 && (number == ENETUNREACH || number == EAFNOSUPPORT || number == EADDRNOTAVAIL)) {
    return {
        errors::kNoIpv6, fact,
        "give this host an IPv6 address and route, or use the server's IPv4 address in the URL"};
  }
  switch (number) {
    case ECONNREFUSED:
      return {errors::kDatastoreRefuses, fact,
              absl::StrCat("start the server, configure it to listen on this address (",
                           ToAbsl(listen_setting), "), or correct the host and port in the URL",
                           ip.starts_with("127.") || ip == "::1"
                               ? "; in a container, this address is the container itself"
                               : "")};
    case ENETUNREACH:
      return {errors::kDatastoreUnreachable, fact,
              "correct the host in the URL, or give this host a route to it"};
    case EHOSTUNREACH:
    case ETIMEDOUT:
      return {number == ETIMEDOUT ? errors::kDatastoreSilent : errors::kDatastoreUnreachable,
              number == ETIMEDOUT ? "the server does not respond" : fact,
              "check the address, that the server's host is up, and that firewalls allow TCP "
              "traffic to its port"};
    case EACCES:
    case EPERM:
      return {errors::kDatastoreUnreachable, fact,
              "allow the connection in the firewall or security policy of this host"};
    case ECONNRESET:
      return HungUpError(fact);
    default:
      return SystemError(number);
  }
}

// Ranks errors by how likely they are the cause. A standby is expected to be read-only, so that
// error ranks below those of the host that should be the primary.
int WeightOf(const Error& error) {
  if (error.Is(errors::kDatastoreReadOnly)) return 0;
  for (const ErrorCode& on_the_way :
       {errors::kDatastoreRefuses, errors::kDatastoreUnreachable, errors::kDatastoreSilent,
        errors::kNoIpv6, errors::kNameUnknown, errors::kNameServerSilent}) {
    if (error.Is(on_the_way)) return 1;
  }
  return 2;
}

}  // namespace

Error ConnectError(int number, std::string_view ip, std::string_view listen_setting) {
  Error error = ConnectCause(number, ip, listen_setting);
  absl::AsciiStrToLower(&error.fact);
  return error.WithKind(absl::StatusCode::kUnavailable);
}

int ConnectErrnoIn(std::string_view text) {
  // ENFILE must come before EMFILE, whose message is a prefix of ENFILE's.
  for (const int number :
       {ECONNREFUSED, ENETUNREACH, EHOSTUNREACH, ETIMEDOUT, EAFNOSUPPORT, EADDRNOTAVAIL, EACCES,
        EPERM, ECONNRESET, ENFILE, EMFILE, ENOMEM, ENOBUFS}) {
    if (text.contains(std::strerror(number))) return number;
  }
  return 0;
}

Error HungUpError(std::string fact) {
  return {errors::kDatastoreHungUp, std::move(fact),
          "see the log of the server, and of any proxy in front of it"};
}

Error WrongServerError(std::string fact) {
  return {errors::kWrongServer, std::move(fact), "check the host and port in the URL"};
}

// The fix needs a restart, because a process tries to load a library only once (src/on_demand).
Error LibraryMissingError(std::string_view library, std::string_view package) {
  return {errors::kLibraryMissing, absl::StrCat("cannot load ", ToAbsl(library)),
          absl::StrCat("install the package that provides it (", ToAbsl(package),
                       " on Debian and Ubuntu); then run `muster restart`")};
}

void HostFailures::Add(std::string host, const Error& error) {
  failures_.push_back({std::move(host), error});
}

Error HostFailures::Sum() const {
  const auto main = std::ranges::max_element(
      failures_, {}, [](const Failure& each) { return WeightOf(each.error); });
  Error sum = main->error.WithKind(failures_.back().error.kind);
  sum.what = sum.fact = "";
  bool has_other_causes = false;
  size_t left_out = 0;
  for (size_t i = 0; i < failures_.size(); ++i) {
    const Failure& each = failures_[i];
    has_other_causes |= each.error.code != sum.code;
    if (i >= kFailuresShown && &each != &*main) {
      ++left_out;
    } else {
      absl::StrAppend(&sum.fact, i == 0 ? "" : "; ", each.error.At(each.host).Summary());
    }
  }
  if (left_out > 0) absl::StrAppend(&sum.fact, "; and ", left_out, " more");
  if (has_other_causes && !sum.remedy.empty() && !main->host.empty()) {
    sum.remedy = absl::StrCat("for ", main->host, ": ", sum.remedy);
  }
  return sum;
}

}  // namespace muster::store
