#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/stats.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/joining/address_book.h"
#include "src/core/joining/joiner.h"
#include "src/core/members/view.h"
#include "src/core/probing/prober.h"
#include "src/wire/message.h"

namespace muster::core {

// Joins a cluster: dials seeds, hints, and addresses that a user names, until one admits us.
class Joining : public Part {
 public:
  // A door may advertise another address than the one that we have dialled. Its welcome waits here
  // while that address is probed.
  struct Welcome {
    StreamId stream = 0;
    wire::StreamMessage answer;
    Error if_silent;
  };

  Joining(Turn* turn, const View& view, const AddressBook& book, Streams* streams, Prober* prober)
      : Part(turn),
        view_(view),
        book_(book),
        streams_(*streams),
        prober_(*prober),
        joiner_(turn->identity.attributes.address, turn->options.join_retry_max),
        remembers_until_(turn->now + turn->options.recall_patience()) {}

  // The members of the last run are added to `remembered`, and dialled by their ids.
  void SetSeeds(std::vector<Address> configured, std::vector<Address> remembered);
  void SetHints(std::vector<Address> addresses);
  absl::StatusOr<uint64_t> Join(absl::Span<const Address> addresses);
  // Tries one address, for a user's command (`request`) or by ourselves (0).
  void Try(const Address& address, uint64_t request);
  // An unknown member pings us. It must know us from an earlier run. If we know nobody, we join
  // through it.
  void OnStranger(const Address& address);
  // An unknown member pings us by our id. If it goes on, we join through it, whoever else we know.
  void OnPingById(const HostId& id, const Address& address);
  // Joins again through this member, so that it tests our address.
  void KnockSoon(const HostId& member);
  void CancelKnock() { knock_at_ = TimePoint::Never(); }
  // Our address is new. Members believe that only if we join again.
  void OnMove();
  // We have joined without an attempt (Node::AdoptTable).
  void SetJoined() { joiner_.Joined(); }

  void OnStreamOpened(StreamId stream);
  // True: the answer waits for a probe of the kind kJoiner, whose request is `stream`.
  bool HoldWelcome(StreamId stream, const wire::StreamMessage& answer);
  // Call it when that probe ends.
  std::optional<Welcome> TakeWelcome(StreamId stream);
  // False: we were refused, and the attempt is over. Otherwise call Finish when the answer is read.
  bool OnAnswer(StreamId stream, const wire::StreamMessage& answer);
  // Tells users if the answer shows a group of members that is new to ours.
  void NoteMerge(StreamId stream, const wire::StreamMessage& answer);
  void OnWrongCluster(StreamId stream, const wire::StreamMessage& answer);
  void OnStreamEnded(StreamId stream, StreamEnd end, const Error& why = {});
  void Finish(StreamId stream) { EndAttempt(stream, {}); }

  JoinState state() const;
  // When the oldest running attempt was first deferred. Never, if none was.
  TimePoint deferred_at() const;
  bool has_joined() const { return joiner_.joined(); }
  const Error& last_error() const { return joiner_.last_error(); }
  bool HasAddresses() const {
    return joiner_.has_seeds() || !hints_.addresses().empty() || book_.has_forgotten();
  }
  bool is_dialling() const { return !joiner_.attempts().empty(); }
  // Known addresses that no member has and that are not being tried.
  std::vector<Address> LostAddresses() const;

  TimePoint next() const {
    return std::min({joiner_.next_round(), hints_.next_wave(), rejoin_at_, knock_at_});
  }
  void Run();
  void Check() const;

 private:
  void Start(Joiner::Attempt attempt, Duration budget);
  bool Defer(StreamId stream, const Error& reason);
  void Rejoin();
  void Dial(const MemberView& member, bool is_knock);
  void EndAttempt(StreamId stream, const Error& error, const HostId& holder = HostId(),
                  bool is_final = false);

  const View& view_;
  const AddressBook& book_;
  Streams& streams_;
  Prober& prober_;
  Joiner joiner_;
  Hints hints_;
  std::vector<Welcome> welcomes_;
  LookupMap<HostId, TimePoint> strangers_;  // when each first pinged us by our id
  const TimePoint remembers_until_;         // later, the healer pings former members as failed ones
  TimePoint rejoin_at_ = TimePoint::Never();
  TimePoint knock_at_ = TimePoint::Never();
  HostId knock_door_;
  TimePoint next_stranger_;  // anybody can send such a ping, so we seldom believe it
};

}  // namespace muster::core
