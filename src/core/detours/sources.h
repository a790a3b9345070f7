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

// Knows members whose packets do not come from their advertised address, as behind a NAT
// (README.md, "Sources").
class Sources : public Part {
 public:
  // Forged datagrams cause at most so many connections in that time, and one for each member.
  static constexpr size_t kChallengesMax = 64;
  static constexpr Duration kChallengeFor = Duration::Seconds(2);

  Sources(Turn* turn, const View& view, Streams* streams)
      : Part(turn), view_(view), streams_(*streams) {}

  void BeginCall() { caller_ = {}; }
  // If the source is the sender's, Source::from is the advertised address. Answers in this call go
  // back to the source.
  Source Identify(const HostId& sender, const Address& from);
  // For a datagram from a source that is not known. Asks its alleged sender for a proof. If the
  // datagram is that proof, returns the datagram that has waited for it, if there is one.
  std::string OnUnknown(const Address& from, const wire::Packet& packet, std::string_view bytes);
  // For a pull that came on a stream. Answers it, if it is a challenge.
  void OnPull(const wire::Packet& pull);
  // A stream whose opener has proved to be a member counts as coming from that member's address.
  void OnFrame(StreamId stream, const wire::StreamMessage& frame);

  // Where to send datagrams for this advertised address.
  const Address& WayTo(const Address& advertised) const;
  // The member answers, but not to our datagrams. So its other address gets the next ones.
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
  LookupMap<Address, Address> ways_;  // of those whose datagrams go to their source
  std::vector<Challenge> challenges_;
};

}  // namespace muster::core
