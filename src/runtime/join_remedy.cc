#include "src/runtime/join_remedy.h"

#include <netdb.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"

namespace muster::runtime {

Error WithJoinRemedy(const Error& error, const Address& peer) {
  const std::string port = absl::StrCat("port ", peer.port());
  const std::pair<ErrorCode, std::string> remedies[] = {
      {errors::kPeerRefuses,
       peer.is_loopback()
           ? "start an agent at that address, or name the peer by an address that is not loopback"
           : "start the agent on that host, or correct the address, or let its firewall accept " +
                 port},
      {errors::kPeerUnreachable,
       "check that the address is right, that its host runs, and that this host has a route: ip "
       "route get " +
           peer.IpToString()},
      {errors::kPeerSilent, "check that the host runs, and that UDP and TCP reach its " + port},
      {errors::kPeerHungUp, "check that " + port + " there is that of an agent, and read its log"},
      {errors::kPeerNotMuster, "name the port of an agent: another program has " + port + " there"},
      {errors::kPeerBusy, "try again in a few seconds"},
      {errors::kOwnAddress, "name another host: the first host of a cluster joins nobody"},
      {errors::kOtherCluster,
       "set the same 'cluster' on both hosts and run 'muster restart', or correct the address"}};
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
