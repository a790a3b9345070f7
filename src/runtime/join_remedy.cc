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
  if (own.is_loopback() && !peer.is_loopback()) {
    return "this agent uses " + own.IpToString() +
           ", which cannot reach other hosts: start it without --bind and --advertise";
  }
  if (own.is_v4() != peer.is_v4() && !SourceTowards(peer).is_set()) {
    return absl::StrCat("this host has no route for IPv", peer.is_v4() ? 4 : 6,
                        ": add one, or join a peer that has an IPv", peer.is_v4() ? 6 : 4,
                        " address");
  }
  return absl::StrCat(
      "check that the address is correct, that its host is up, that no firewall rejects port ",
      peer.port(), ", and that this host has a route: ip route get ", peer.IpToString());
}

}  // namespace

Error WithJoinRemedy(const Error& error, const Address& peer, const Address& own) {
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
