#include "src/core/joining/join_errors.h"

#include <string>

#include "src/base/error_codes.h"
#include "src/base/older_errors.h"
#include "src/wire/attributes.h"

namespace muster::core {
namespace {

// Agents before 0.3.0 do not report their version, so `theirs` can be empty.
Error WithVersions(Error error, const Identity& self, const std::string& theirs = "") {
  const std::string ours(wire::VersionOf(self.attributes));
  const std::string versions = theirs == ours ? "both run muster " + ours
                                              : "this agent runs muster " + ours +
                                                    (theirs.empty() ? "" : ", the peer " + theirs);
  error.fact += " (" + versions + ")";
  return error;
}

Error VerdictError(const wire::StreamMessage& answer, const Identity& self) {
  if (!answer.text.empty()) {
    const bool is_full = answer.verdict == wire::JoinVerdict::kFull;
    return ReadOlderError(is_full ? errors::kClusterFull : errors::kPeerReplaced, answer.text);
  }
  const wire::Attributes& own = self.attributes;
  const std::string other = "'" + answer.other_name + "' (id " + answer.other_id.ToHex() + ") at " +
                            answer.other_address.ToString();
  const std::string both = other + "; this agent is '" + own.name + "' (id " + self.id.ToHex() +
                           ") at " + own.address.ToString();
  switch (answer.verdict) {
    case wire::JoinVerdict::kNameTaken:
      return {errors::kNameTaken, "the name '" + own.name + "' is held by a live member " + both,
              "choose another --name"};
    case wire::JoinVerdict::kAddressTaken:
      return {errors::kAddressTaken,
              "the address " + own.address.ToString() + " is held by a live member " + both,
              "choose another --advertise"};
    case wire::JoinVerdict::kCloned:
      return {errors::kIdTaken, "this host id is already in use by " + both,
              "a data directory was copied: start with an empty --data-dir, and keep only the key "
              "file if the cluster has one"};
    case wire::JoinVerdict::kFull:  // agents before 0.8.0 do not report their limit
      return {errors::kClusterFull, "the cluster is full: it has reached --max-members of " + other,
              "restart all agents with a higher --max-members, or run 'muster leave' on a member "
              "that is up"};
    case wire::JoinVerdict::kUnreachable: {
      const std::string ip = own.address.IpToString(), seen = answer.seen_as.IpToString();
      if (seen == ip) {
        return {errors::kNotReachable,
                "the peer gets no response at this agent's advertised address " +
                    own.address.ToString(),
                "allow UDP and TCP traffic to that port"};
      }
      return {errors::kNotReachable,
              "this agent advertises " + ip + ", but the peer sees it as " + seen +
                  " and gets no response at " + own.address.ToString(),
              "allow UDP and TCP traffic to that port; if others cannot use " + ip +
                  ", set --advertise " + seen};
    }
    case wire::JoinVerdict::kOther:
      return {errors::kPeerNewer,
              "the peer rejected the join for a reason that this version does not know",
              "upgrade this agent"};
    case wire::JoinVerdict::kRetry:
      if (answer.other_id.is_zero()) break;
      return {errors::kPeerBusy, "the name is held by " + other + ", which is not responding",
              "wait until that member is marked as failed, or choose another --name"};
    case wire::JoinVerdict::kAccepted:
      break;
  }
  return {errors::kPeerBusy, "the peer is busy, or cannot decide on the join yet"};
}

}  // namespace

Error RefusalError(const wire::StreamMessage& answer, const Identity& self) {
  return WithVersions(VerdictError(answer, self), self, answer.version);
}

Error OtherClusterError(const wire::StreamMessage& answer, const Identity& self) {
  return WithVersions(
      {errors::kOtherCluster, "the peer belongs to cluster '" + answer.cluster +
                                  "', but this agent belongs to '" + self.cluster + "'"},
      self, answer.version);
}

Error UnreachableDoorError(const wire::Attributes& door, const Address& dialled) {
  const std::string advertised = door.address.ToString();
  return {errors::kPeerNotReachable,
          "'" + door.name + "' advertises " + advertised + ", but does not respond there",
          "on '" + door.name + "', set --advertise " + dialled.ToString() +
              " if all members can reach it there; or allow UDP and TCP traffic to " + advertised};
}

Error StreamEndError(StreamEnd end, const Error& why, const Identity& self) {
  struct Words {
    ErrorCode code;
    const char* fact;
    const char* remedy = "";
  };
  constexpr Words kByEnd[] = {
      {errors::kPeerHungUp, "closed without an answer"},
      {errors::kPeerRefuses, "connection refused"},
      {errors::kPeerUnreachable, "unreachable"},
      {errors::kPeerSilent, "no answer in time"},
      {errors::kPeerHungUp, "connection broken"},
      {errors::kPeerNotMuster, "the response is not in the Muster protocol"},
      {errors::kPeerHungUp, "no message in time"},
      {errors::kKeyDiffers, "uses another key"},
      {errors::kPeerNewer, "speaks a newer protocol", "upgrade this agent"}};
  const Words& words = kByEnd[static_cast<size_t>(end)];
  const Error error = why.ok() ? Error(words.code, words.fact, words.remedy) : why;
  const bool has_met_peer =
      end != StreamEnd::kRefused && end != StreamEnd::kUnreachable && end != StreamEnd::kTimedOut;
  return has_met_peer ? WithVersions(error, self) : error;
}

}  // namespace muster::core
