#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// Handles members whose packets do not come from their advertised address, for example behind a NAT
// (README.md, "Sources"). Because a source address can be forged, it is first verified by a
// challenge: we send a random number over TCP to the advertised address, and the member must echo
// the number in a datagram. The node must call BeginCall() before it processes each input.
class Sources : public Part {
 public:
  // Verifying a source address (a "challenge") opens a TCP connection. To limit the cost of forged
  // datagrams, at most kChallengesMax are pending, one per member, each for up to kChallengeFor.
  static constexpr size_t kChallengesMax = 64;
  static constexpr Duration kChallengeFor = Duration::Seconds(2);

  Sources(Turn* turn, const View& view, Streams* streams)
      : Part(turn), view_(view), streams_(*streams) {}

  void BeginCall() { caller_ = {}; }
  // Determines whether a datagram from the address `from` really belongs to the member `sender`. If
  // `from` is that member's advertised address or verified source address, the result is `known`
  // and holds the advertised address. Until the next BeginCall(), responses are routed to `from`.
  Source Identify(const HostId& sender, const Address& from);
  // Handles a datagram from an unverified source address. Asks the alleged sender over TCP to echo
  // a random number, and buffers at most one datagram until the echo arrives. If `packet` is that
  // echo, returns the buffered datagram for the caller to process. Returns an empty string if there
  // is nothing to process.
  std::string OnUnknown(const Address& from, const wire::Packet& packet, std::string_view bytes);
  // If this request, received over TCP, is a peer's challenge to verify our source address, echoes
  // its sequence number in a datagram.
  void OnPull(const wire::Packet& pull);
  // If the stream is authenticated as coming from a member, sets the stream's peer address to that
  // member's advertised address.
  void OnFrame(StreamId stream, const wire::StreamMessage& frame);

  // Returns where to send datagrams for the member with this advertised address: either that
  // address, or the verified source address of the member's own datagrams (for example, its NAT).
  const Address& WayTo(const Address& advertised) const;
  // Switches the destination of our datagrams between the member's advertised address and its
  // verified source address, if it has one. Call it when the member has responded over TCP or
  // through a relay, but not to a direct UDP ping.
  void TryOtherWay(const HostId& member);

  void OnChange(const Change& change);
  void Forget(const HostId& id);
  void Check() const;

 private:
  struct Alias {
    Address advertised;
    Address source;
  };
  struct Challenge {
    HostId member;
    uint32_t secret = 0;
    StreamId stream = 0;
    TimePoint until;
    Address waiting_from = {};
    std::string waiting = {};
  };

  Challenge& Ask(const MemberView& member);

  const View& view_;
  Streams& streams_;
  Alias caller_;
  LookupMap<HostId, Alias> aliases_;
  LookupMap<Address, Address> ways_;  // advertised address -> source address to use instead
  std::vector<Challenge> challenges_;
};

}  // namespace muster::core
