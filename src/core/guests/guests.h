#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/guests/fields.h"
#include "src/core/guests/guest_maker.h"
#include "src/core/members/rtt.h"
#include "src/core/members/view.h"
#include "src/wire/message.h"

namespace muster::core {

// A part with its own datagrams. The node passes them on and reads nothing in them. A guest sends
// with Outbox::SendTo and SendOver, which take its number.
class Guest {
 public:
  // For OnDigest: the peer has answered over TCP, which shows none. No true digest is even.
  static constexpr uint32_t kUnknownDigest = 2;

  virtual ~Guest() = default;

  // A datagram from a known member.
  virtual void OnPacket(const Source& source, std::string_view body) = 0;
  // A frame from a known member. False: the stream ends.
  virtual bool OnFrame(StreamId /*stream*/, std::string_view /*body*/) { return false; }
  // The table has changed or removed the entry of this member.
  virtual void OnMember(const HostId& /*id*/) {}
  // What the same guest of a peer has shown in a ping or ack (GuestTools::ShowDigest). 0: nothing.
  virtual void OnDigest(const Source& /*source*/, uint32_t /*theirs*/) {}

  // Deadlines, as in all other parts.
  virtual TimePoint next() const = 0;
  virtual void Run() = 0;
  virtual void Check() const = 0;
};

// What a guest can use. All of it outlives the guest.
struct GuestTools {
  uint8_t part;  // the guest's number, in messages
  Turn& turn;
  const View& view;
  Streams& streams;

  // Tells the host something.
  void Report(EventReport report) const {
    report.part = part;
    turn.out.effects().Report(std::move(report));
  }
  // Our pings and acks carry it from now on. 0: this guest holds nothing. Only the first
  // wire::kDigests guests can do this.
  void ShowDigest(uint32_t digest) const { turn.out.set_digest(part, digest); }
};

// Sends messages to the same guest of other members, and knows how long to wait for an answer.
class GuestMailer {
 public:
  static constexpr Duration kPatienceMin = Duration::Millis(10);
  static constexpr Duration kPatienceMax = Duration::Millis(500);

  GuestMailer(Turn* turn, const View& view, uint8_t part)
      : turn_(*turn), view_(view), part_(part) {}

  template <typename Message>
  void Send(const Address& to, const Message& message) {
    Encode(turn_.now, message, &body_);
    turn_.out.SendTo(to, part_, body_);
  }

  // An answer took this long.
  void AddRoundTrip(Duration round_trip) { AddRttSample(round_trip, &all_members_); }
  // The *hop time*: after it, a message or its answer counts as lost. Guests derive their other
  // times from it, so that they fit long links too.
  Duration hop_time();

 private:
  Turn& turn_;
  const View& view_;
  uint8_t part_;
  MemberView all_members_;  // only its round-trip fields are used
  std::string body_;        // reused
};

// The guests of a node, by number. Passes each one its input.
class Guests {
 public:
  Guests(Turn* turn, const View& view, Streams* streams)
      : turn_(*turn), view_(view), streams_(*streams) {}
  Guests(const Guests&) = delete;
  Guests& operator=(const Guests&) = delete;

  // Numbers the guests 1, 2, 3 ... in this order.
  void Add(const std::vector<GuestMaker>& makers);

  // False: no guest has this number.
  bool OnPacket(const Source& source, const wire::Packet& packet);
  // The same.
  bool OnFrame(StreamId stream, const wire::StreamMessage& frame);
  void OnMember(const HostId& id);
  void OnDigests(const Source& source, const wire::Packet& packet);
  void OnUnknownDigests(const Source& source);

  TimePoint next() const;
  void Run();
  void Check() const;

 private:
  Guest* Find(uint8_t part);

  Turn& turn_;
  const View& view_;
  Streams& streams_;
  std::vector<std::unique_ptr<Guest>> all_;
};

}  // namespace muster::core
