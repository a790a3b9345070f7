#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/common/event.h"
#include "src/core/common/event_report.h"
#include "src/core/common/query_report.h"

namespace muster::core {

// Identifies a stream between a node and its host. The node opens streams with odd ids. Streams
// that the host accepted have even ids, chosen by the host. No id is used twice.
using StreamId = uint64_t;

// Why a stream ended, as the host saw it.
enum class StreamEnd : uint8_t {
  kClosed,       // the other side closed it in good order
  kRefused,      // connection refused: the host is up, the agent is not
  kUnreachable,  // connect failed in another way
  kTimedOut,     // its budget ran out
  kBroken,       // reset
  kJunk,         // not valid frames: a bad length, or an end within a frame
  kSilent,       // accepted, but closed by the host, because no message came
  kWrongKey,     // the two hosts have no key in common, or one of them has none
  kNewer,        // the other side speaks a later version of the protocol
};

// The output buffer of one call. The host owns, clears and reuses it. The node appends to it in a
// deterministic order. Payload bytes are in one arena, so a warm buffer allocates nothing.
class Effects {
 public:
  struct Datagram {
    Address to;
    uint32_t offset;
    uint32_t size;
    // Not 0: the ping of a probe. If the host could not send it at once, it must call
    // Node::HandleLateSend(sent_at, sequence) when the ping leaves.
    uint32_t probe_sequence;
    // First half of the id of the member that this is meant for. 0: the node names nobody.
    uint64_t receiver;
  };
  enum class StreamVerb : uint8_t { kOpen, kSend, kClose };
  // kOpen: connect to `to`; end the stream after `budget` in any case. kSend: whole frames (length
  // included), in order; the host keeps them until the connection is open. kClose: close after
  // everything is sent. The host does not call HandleStreamClosed for it.
  struct StreamAction {
    StreamVerb verb;
    StreamId stream;
    Address to;
    Duration budget;
    uint32_t offset;
    uint32_t size;
  };

  void Clear() {
    arena_.clear();
    datagrams_.clear();
    stream_actions_.clear();
    drains_.clear();
    events_.clear();
    event_reports_.clear();
    ask_reports_.clear();
    query_reports_.clear();
  }
  bool empty() const {
    return datagrams_.empty() && stream_actions_.empty() && events_.empty() &&
           event_reports_.empty() && ask_reports_.empty() && query_reports_.empty();
  }

  // For hosts. Views are valid until the next append or Clear.
  const std::vector<Datagram>& datagrams() const { return datagrams_; }
  const std::vector<StreamAction>& stream_actions() const { return stream_actions_; }
  // After the actions. The host calls Node::HandleStreamDrained when all that it has of such a
  // stream has left.
  const std::vector<StreamId>& drains() const { return drains_; }
  const std::vector<Event>& events() const { return events_; }
  std::vector<Event> TakeEvents() { return std::exchange(events_, {}); }
  const std::vector<EventReport>& event_reports() const { return event_reports_; }
  const std::vector<AskReport>& ask_reports() const { return ask_reports_; }
  const std::vector<QueryReport>& query_reports() const { return query_reports_; }
  std::string_view bytes(const Datagram& d) const {
    return std::string_view(arena_).substr(d.offset, d.size);
  }
  std::string_view bytes(const StreamAction& a) const {
    return std::string_view(arena_).substr(a.offset, a.size);
  }

  // For the node: first write the payload to the end of arena(), then pass its size.
  std::string& arena() { return arena_; }
  void AddDatagram(const Address& to, size_t size, uint32_t probe_sequence = 0,
                   uint64_t receiver = 0) {
    datagrams_.push_back({to, static_cast<uint32_t>(arena_.size() - size),
                          static_cast<uint32_t>(size), probe_sequence, receiver});
  }
  void OpenStream(StreamId stream, const Address& to, Duration budget) {
    stream_actions_.push_back({StreamVerb::kOpen, stream, to, budget, 0, 0});
  }
  void SendOnStream(StreamId stream, size_t size) {
    stream_actions_.push_back({StreamVerb::kSend, stream, Address(), Duration(),
                               static_cast<uint32_t>(arena_.size() - size),
                               static_cast<uint32_t>(size)});
  }
  void CloseStream(StreamId stream) {
    stream_actions_.push_back({StreamVerb::kClose, stream, Address(), Duration(), 0, 0});
  }
  void AwaitDrain(StreamId stream) { drains_.push_back(stream); }
  void ExpectEvents(size_t count) { events_.reserve(events_.size() + count); }
  Event& AddEvent(EventType type) {
    events_.emplace_back();
    events_.back().type = type;
    return events_.back();
  }

  void Report(EventReport report) { event_reports_.push_back(std::move(report)); }
  void Report(AskReport report) { ask_reports_.push_back(std::move(report)); }
  void Report(QueryReport report) { query_reports_.push_back(std::move(report)); }

 private:
  std::string arena_;
  std::vector<Datagram> datagrams_;
  std::vector<StreamAction> stream_actions_;
  std::vector<StreamId> drains_;
  std::vector<Event> events_;
  std::vector<EventReport> event_reports_;
  std::vector<AskReport> ask_reports_;
  std::vector<QueryReport> query_reports_;
};

}  // namespace muster::core
