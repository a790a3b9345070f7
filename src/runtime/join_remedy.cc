#include "src/runtime/join_remedy.h"

#include <netdb.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

std::string RemedyIfRefused(const Address& peer) {
  if (peer.is_loopback()) {
    return "start an agent at that address, or use the peer's non-loopback address";
  }
  return absl::StrCat(
      "start the agent on that host, or correct the address; if the agent is running, check its "
      "firewall for port ",
      peer.port(), ", and its --bind",
      peer.is_v4() ? "" : ": IPv6 needs --bind '[::]', or an IPv6 peer");
}

std::string RemedyIfUnreachable(const Address& peer, const Address& own) {
  if (own.is_v4() != peer.is_v4() && !SourceTowards(peer).is_set()) {
    return absl::StrCat("this host has no route for IPv", peer.is_v4() ? 4 : 6,
                        ": add one, or join a peer that has an IPv", peer.is_v4() ? 6 : 4,
                        " address");
  }
  return absl::StrCat(
      "check that the address is correct, that its host is up, that no firewall rejects port ",
      peer.port(), ", and that this host has a route: ip route get ", peer.IpToString());
}

// Returns a fix if --bind or --advertise explains the error, and otherwise "".
std::string RemedyInSettings(const Error& error, const Address& peer, const OwnAddresses& own) {
  const bool is_rejected = error.Is(errors::kNotReachable);
  const bool cannot_leave_host =
      own.bound.is_loopback() && !peer.is_loopback() &&
      (error.Is(errors::kPeerUnreachable) || error.Is(errors::kOtherIpVersion) ||
       error.Is(errors::kPeerSilent));
  if (is_rejected && !own.advertised.is_loopback() && !HostHas(own.advertised)) {
    return absl::StrCat("this host does not have the address ", own.advertised.IpToString(),
                        ", so a NAT must forward ", own.advertised.ToString(), " to port ",
                        own.bound.port(), " of this host; ", error.remedy);
  }
  return is_rejected || cannot_leave_host ? RemedyForOwnAddresses(own, peer) : "";
}

}  // namespace

std::string RemedyForOwnAddresses(const OwnAddresses& own, const Address& peer) {
  if (own.advertised.is_loopback() && !peer.is_loopback()) {
    return "this agent uses " + own.advertised.IpToString() +
           ", which cannot reach other hosts: start it without --bind and --advertise";
  }
  Address bind = own.advertised;
  if (own.bound.is_unspecified()) {
    bind = own.bound.WithPort(bind.port());
  } else if (!bind.is_loopback() && !HostHas(bind)) {
    bind = bind.is_v4() ? Address::V4(0, own.bound.port()) : Address::V6({}, own.bound.port());
  }
  if (bind == own.bound) return "";
  return absl::StrCat("this agent advertises ", own.advertised.ToString(), ", but listens on ",
                      own.bound.ToString(), ": start it with ", BindFlag(bind));
}

std::string BindFlag(const Address& address) {
  const char* const quote = address.is_v4() ? "" : "'";
  return absl::StrCat("--bind ", quote, address.ToString(), quote);
}

[[gnu::cold]] Error WithSettingsRemedy(Error error, const Address& peer, const OwnAddresses& own) {
  if (const std::string remedy = RemedyInSettings(error, peer, own); !remedy.empty()) {
    return error.WithRemedy(remedy).WithSetting("--advertise");
  }
  const bool found_no_agent = error.Is(errors::kPeerRefuses) || error.Is(errors::kPeerSilent) ||
                              error.Is(errors::kPeerNotMuster) || error.Is(errors::kPeerHungUp);
  const Address likely = peer.WithPort(own.bound.port());
  // Agents on one host, or behind one NAT address, normally have different ports.
  const bool shares_ip = peer.WithPort(0) == own.advertised.WithPort(0);
  if (found_no_agent && likely != peer && !shares_ip && !peer.is_loopback() && !HostHas(peer)) {
    error.remedy = absl::StrCat("if the peer has the same gossip port as this agent, join ",
                                likely.ToString(), "; otherwise, ", error.remedy);
  }
  return error;
}

[[gnu::cold]] Error WithJoinRemedy(const Error& error, const Address& peer, const Address& own) {
  if (error.Is(errors::kPeerUnreachable)) {
    return ExplainLinkLocal(error.OrTry(RemedyIfUnreachable(peer, own)), peer);
  }
  const std::string port = absl::StrCat(peer.port());
  const std::pair<ErrorCode, std::string> remedies[] = {
      {errors::kPeerRefuses, RemedyIfRefused(peer)},
      {errors::kPeerSilent,
       "check that the host is up, that UDP and TCP traffic reaches its port " + port +
           ", and that its agent is not frozen"},
      {errors::kPeerHungUp,
       "check that an agent listens on port " + port +
           " of that host, and see its log; behind a proxy, also check that the host is up"},
      {errors::kPeerNotMuster,
       "specify the agent's port: another application uses port " + port + " on that host"},
      {errors::kPeerBusy, "try again in a few seconds"},
      {errors::kOwnAddress,
       "join a different host: the first host of a cluster does not need to join"},
      {errors::kOtherCluster,
       "correct the address, or set the same 'cluster' on both hosts. Change it only on the host "
       "that is in the wrong cluster, because that host leaves its current cluster, and run "
       "'muster restart' there (after a change of --cluster, stop and start the agent)"}};
  for (const auto& [cause, remedy] : remedies) {
    if (error.Is(cause)) return error.OrTry(remedy);
  }
  return error;
}

Error LookupError(int result) {
  const std::string fact = absl::StrCat("name does not resolve: ", gai_strerror(result));
  if (result == EAI_NONAME || result == EAI_NODATA || result == EAI_ADDRFAMILY) {
    return {errors::kNameUnknown, fact, "correct the name, add it to DNS, or use the IP address"};
  }
  if (result == EAI_AGAIN || result == EAI_FAIL) {
    return {errors::kNameServerSilent, fact,
            "check the network and the name servers in /etc/resolv.conf, or use the IP address"};
  }
  return {errors::kSystemError, fact};
}

}  // namespace muster::runtime
