#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/check.h"
#include "src/base/hash.h"
#include "src/base/time.h"

namespace muster::sim {

// Future events, earliest first; equal times in the order of the Push calls. Slots are reused
// together with the memory of their entries, so a warm queue allocates nothing. `Entry` must be
// default-constructible. A reused entry still has its old contents.
template <typename Entry>
class EventQueue {
 public:
  using Slot = uint32_t;

  bool empty() const { return heap_.empty(); }
  size_t size() const { return heap_.size(); }
  // Time of the earliest entry; Never() if there is none.
  TimePoint next() const { return heap_.empty() ? TimePoint::Never() : heap_.front().at; }

  // Adds an entry for `at` and returns it, to be filled in. The reference is valid until Release.
  Entry& Push(TimePoint at) {
    Slot slot;
    if (free_.empty()) {
      slot = static_cast<Slot>(entries_.size());
      entries_.emplace_back();
    } else {
      slot = free_.back();
      free_.pop_back();
    }
    heap_.push_back({at, next_sequence_++, slot});
    SiftUp(heap_.size() - 1);
    return entries_[slot];
  }

  // Removes the earliest entry from the order. The queue must not be empty. The entry keeps its
  // slot until Release.
  Slot Pop(TimePoint* at) {
    MUSTER_CHECK(!heap_.empty());
    const Node top = heap_.front();
    const Node last = heap_.back();
    heap_.pop_back();
    if (!heap_.empty()) SiftDown(last);
    *at = top.at;
    return top.slot;
  }
  Entry& operator[](Slot slot) { return entries_[slot]; }
  void Release(Slot slot) { free_.push_back(slot); }

  // Number of slots ever made.
  size_t slots() const { return entries_.size(); }

 private:
  struct Node {
    TimePoint at;
    uint64_t sequence;
    Slot slot;
  };
  // Four children per node: half as deep as a binary heap, and the children of a node are adjacent.
  static constexpr size_t kChildren = 4;
  static bool Before(const Node& a, const Node& b) {
    return a.at != b.at ? a.at < b.at : a.sequence < b.sequence;
  }
  void SiftUp(size_t i) {
    const Node node = heap_[i];
    for (; i > 0 && Before(node, heap_[(i - 1) / kChildren]); i = (i - 1) / kChildren) {
      heap_[i] = heap_[(i - 1) / kChildren];
    }
    heap_[i] = node;
  }
  // Puts `node` at the root, or as far below as it belongs.
  void SiftDown(const Node& node) {
    const size_t size = heap_.size();
    size_t i = 0;
    for (size_t first = 1; first < size; first = i * kChildren + 1) {
      const size_t end = std::min(first + kChildren, size);
      size_t least = first;
      for (size_t child = first + 1; child < end; ++child) {
        if (Before(heap_[child], heap_[least])) least = child;
      }
      if (!Before(heap_[least], node)) break;
      heap_[i] = heap_[least];
      i = least;
    }
    heap_[i] = node;
  }

  std::vector<Node> heap_;
  std::deque<Entry> entries_;  // a deque, because growing it moves no entry
  std::vector<Slot> free_;
  uint64_t next_sequence_ = 0;
};

// One future event of the simulation. Only the fields of its kind are meaningful.
struct SimEvent {
  enum class Kind : uint8_t {
    kDatagram,  // `bytes` reach `host`, sent by `from` to its address `to`
    kDeadline,  // a deadline of process `run` on `host`
    kStream,    // `step` of `connection`, at its end `end`
    kSlice,     // a CPU slice of the process on `host` begins or ends; `run` counts SetCpu
    kWrite,     // process `run` has written its reports on user events
    kRead,      // the process reads its next waiting input; `run` counts the backlogs
    kOffer,     // a user offers process `run` the next events of a burst
    kAnswer,    // process `run` answers a query; `connection` says which one
  };
  enum class Step : uint8_t {
    kSynRetry,   // the opener sends its first segment again
    kSyn,        // the first segment reaches `host`
    kSynAck,     // the answer reaches the opener
    kRefusal,    // a refusal reaches the opener
    kData,       // `bytes`, or the end of the stream, reach `end`
    kSendRetry,  // `end` sends its waiting bytes again
    kReset,      // a reset reaches `end`
    kBudget,     // the budget of `end` has run out
  };

  Kind kind = Kind::kDatagram;
  Step step = Step::kSyn;
  uint8_t end = 0;
  bool fin = false;  // kSlice: the slice ends
  int host = -1;
  uint32_t run = 0;  // which process of the host, or which use of a connection slot
  uint32_t connection = 0;
  Address from;
  Address to;
  std::string bytes;
};

// The true time of the simulation, its future events, and a digest of the past.
class Timeline {
 public:
  // Not zero, so that code that takes a default-constructed TimePoint for "now" fails.
  static constexpr TimePoint kStart = TimePoint::FromMicros(1'000'000'000);

  TimePoint now() const { return now_; }
  // Adds an event. Its other fields may still have the contents of its last use.
  SimEvent& Push(TimePoint at, SimEvent::Kind kind, int host, uint32_t run = 0) {
    SimEvent& event = queue_.Push(at);
    event.kind = kind;
    event.host = host;
    event.run = run;
    return event;
  }
  // A datagram reaches `host` at that time. Returns its bytes.
  std::string& PushDatagram(TimePoint at, int host, const Address& from, const Address& to,
                            std::string_view bytes) {
    SimEvent& event = Push(at, SimEvent::Kind::kDatagram, host);
    event.from = from;
    event.to = to;
    return event.bytes.assign(bytes);
  }

  // Moves time to the next event and calls `handle(event)`. False if there is no event until `end`.
  template <typename Handle>
  bool Step(TimePoint end, const Handle& handle) {
    if (queue_.empty() || queue_.next() > end) return false;
    MUSTER_CHECK(queue_.next() >= now_);
    const auto slot = queue_.Pop(&now_);
    ++steps_;
    SimEvent& event = queue_[slot];
    handle(event);
    if (event.bytes.capacity() > kKeptBytes) std::string().swap(event.bytes);
    queue_.Release(slot);
    return true;
  }
  // Moves time to `end`. There must be no event before it.
  void PassTo(TimePoint end) { now_ = end; }

  void Note(uint64_t value) { digest_.Add(value); }
  const Digest& digest() const { return digest_; }
  uint64_t steps() const { return steps_; }

 private:
  // A slot keeps room for a datagram. If it kept the room of frames too, in time all slots would
  // be as large as the largest frame.
  static constexpr size_t kKeptBytes = 2048;

  TimePoint now_ = kStart;
  EventQueue<SimEvent> queue_;
  Digest digest_;
  uint64_t steps_ = 0;
};

}  // namespace muster::sim
