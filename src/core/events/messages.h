#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"

// The messages between the events guests of two members. Each travels in the body of one datagram
// (wire::PacketType::kPart). The first byte is `kKind`; then come the fields, in the order of
// Visit(). ../guests/fields.h turns them into bytes and back, and refuses values out of bounds.

namespace muster::core::events {

// Bytes of an event in one datagram. With the longest header and the largest
// Options::reserved_bytes, a datagram stays below 1,200 bytes.
inline constexpr size_t kFragmentBytes = 850;
// Name, key and payload with their lengths and the version.
inline constexpr size_t kContentBytesMax =
    UserEvent::kNameBytesMax + UserEvent::kKeyBytesMax + UserEvent::kPayloadBytesMax + 20;
// The same with a large value. Only members of level 3 read it.
inline constexpr size_t kLargeContentBytesMax =
    kContentBytesMax - UserEvent::kPayloadBytesMax + UserEvent::kValueBytesMax;
inline constexpr size_t kBundleFragments = 8;
inline constexpr size_t kBundleBytesMax = kBundleFragments * kFragmentBytes;
inline constexpr size_t kMarksMax = 24;  // in one datagram
inline constexpr size_t kSums = 64;
// Silent senders are forgotten after a week, and older events are not taken from other members any
// more. VALUES.md says how long removed keys are remembered.
inline constexpr Duration kMemory = UserEvent::kRemovalKeptFor;

// The members whose ids begin with a number from `first` to `last` (HostId::hi).
struct Range {
  uint64_t first = 0;
  uint64_t last = std::numeric_limits<uint64_t>::max();
  // Only those of this zone (ZoneKey); 0: of all zones. It travels as `is_for_zone` of a message.
  uint64_t zone = 0;

  friend constexpr bool operator==(const Range&, const Range&) = default;
  constexpr bool Covers(const Range& other) const {
    return first <= other.first && other.last <= last && (zone == 0 || zone == other.zone);
  }
  constexpr bool is_direct() const { return first == last; }  // for a pull or a receipt
  constexpr bool Has(const HostId& id) const { return first <= id.hi && id.hi <= last; }
  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(first);
    f.Fixed(last);
    f.Check(first <= last);
  }
};

// Which parts of a sequence a member lacks: `next`, and those after it whose bit is not set. Bit i
// stands for next + 1 + i.
struct Window {
  static constexpr uint64_t kSize = 32;
  uint64_t next = 0;
  uint32_t held = 0;

  constexpr bool Lacks(uint64_t index) const {
    if (index <= next) return index == next;
    return index - next <= kSize && (held >> (index - next - 1) & 1) == 0;
  }
  template <typename Fields>
  void Visit(Fields& f) {
    f.Number(next);
    f.Fixed(held);
  }
};

// The newest thing that a member has of a subject.
//   a sender           `latest`: its last event that was delivered here, or given up
//   a retained key     `latest`: the rank of its value; the subject is a hash of name and key
//                      (Retained::SubjectOf, UserEvent::rank)
struct Mark {
  HostId subject;
  bool is_value = false;  // a retained key
  Sequence latest;
  TimePoint sent_at;

  template <typename Fields>
  void Visit(Fields& f) {
    f.Id(subject);
    f.Flag(is_value);
    f.Place(latest);
    f.Since(sent_at);
  }
};

// The content of an event, as it is cut into fragments. `Event` is a UserEvent, const or not. Its
// sender is set already.
template <typename Fields, typename Event>
void VisitContent(Fields& f, Event& event) {
  if constexpr (std::is_const_v<Event>) {
    if (!event.is_readable()) return f.Rest(event.unread);
  }
  f.Number(event.version);
  f.Text(event.name, UserEvent::kNameBytesMax);
  // The key of what a member says of itself is its id. That saves a seventh of the bytes.
  const std::string id = event.sender.ToHex();
  bool is_id = event.key == id;
  f.Flag(is_id);
  if (!is_id) {
    f.Text(event.key, UserEvent::kKeyBytesMax);
  } else if constexpr (!std::is_const_v<Event>) {
    event.key = id;
  }
  f.Text(event.payload, UserEvent::PayloadBytesMax(event.is_retained()));
  f.Rest(event.unread);
  // The version is also the epoch of a mark.
  f.Check(IsEventName(event.name) && !(event.is_retained() && event.key.empty()) &&
          event.version <= Incarnation::kEpochMax);
}

// A fragment of an event; most events have only one. `flight` 0: it answers a Pull. Otherwise the
// receiver answers, and passes the event on to the other members of `range`.
struct Fragment {
  static constexpr uint8_t kKind = 1;
  HostId sender = HostId();
  Sequence sequence = Sequence();
  Sequence previous = Sequence();
  TimePoint sent_at = TimePoint();
  uint32_t flight = 0;
  Range range = Range();
  bool is_last = true;  // of the fragments sent together
  uint32_t size = 0;    // of the whole content
  uint16_t index = 0;
  std::string_view bytes = {};  // points into the datagram
  bool is_for_zone = false;     // of `range`, only the receiver's zone is meant
  bool is_of_bundle = false;    // it travels as the kind of the message

  template <typename Fields>
  void Visit(Fields& f) {
    f.Id(sender);
    f.Place(sequence);
    const Sequence before = {sequence.epoch, sequence.number - 1};
    bool is_next = previous == before;
    f.Flag(is_next);
    if (is_next) {
      previous = before;
    } else {
      f.Place(previous);
    }
    f.Since(sent_at);
    f.Number(flight);
    if (flight != 0) range.Visit(f);
    f.Flag(is_last);
    f.Number(size);
    f.Number(index);
    f.Rest(bytes);
    const size_t own = std::min(SizeOf(size, index), bytes.size());
    if (is_for_zone) f.Flag(is_for_zone);  // while it is written
    is_for_zone = is_for_zone || bytes.substr(own).starts_with('\1');
    bytes = bytes.substr(0, own);  // a later version can add fields
    f.Check(sequence.is_set() && previous < sequence &&
            size <= (is_of_bundle ? kBundleBytesMax : kLargeContentBytesMax) && !bytes.empty() &&
            bytes.size() == SizeOf(size, index));
  }
  bool is_of_large_value() const { return size > kContentBytesMax; }
  // The size of one fragment of a content. 0: there is no such fragment.
  static constexpr size_t SizeOf(size_t content, size_t index) {
    const size_t begin = index * kFragmentBytes;
    return begin >= content ? 0 : std::min(content - begin, kFragmentBytes);
  }
  static constexpr size_t CountOf(size_t content) {
    return (content + kFragmentBytes - 1) / kFragmentBytes;
  }
};

// "Have you got this event?" The receiver answers. If it has it, it also passes it on in `range`.
struct Have {
  static constexpr uint8_t kKind = 2;
  HostId sender;
  Sequence sequence;
  uint32_t flight = 0;
  Range range;
  bool is_for_zone = false;  // as in Fragment

  template <typename Fields>
  void Visit(Fields& f) {
    f.Id(sender);
    f.Place(sequence);
    f.Number(flight);
    range.Visit(f);
    std::string_view more = is_for_zone ? "\1" : "";
    f.Rest(more);
    is_for_zone = more.starts_with('\1');
  }
};

// The same two for a bundle (bundles.h). Only members of level 4 read them.
struct BundleFragment : Fragment {
  static constexpr uint8_t kKind = 8;

  template <typename Fields>
  void Visit(Fields& f) {
    is_of_bundle = true;
    Fragment::Visit(f);
    f.Check(flight != 0);
  }
};
struct BundleHave : Have {
  static constexpr uint8_t kKind = 9;
};

// The answer to a Have, and to the last fragment of a flight.
struct Answer {
  static constexpr uint8_t kKind = 3;
  // As `fragments.next`: "stop, I am busy with other flights". From the event's sender: "my tree is
  // still bringing it to another zone".
  static constexpr uint64_t kBusy = 0xffff;
  uint32_t flight = 0;
  bool has_it = false;
  Window fragments;  // unless it has it: what it lacks

  template <typename Fields>
  void Visit(Fields& f) {
    f.Number(flight);
    f.Flag(has_it);
    if (!has_it) fragments.Visit(f);
  }
};

// "Which members have you caught up with, of those whose ids begin at `first` (HostId::hi)?" It can
// follow a request for marks.
struct ReportRequest {
  bool is_set = false;
  uint64_t first = 0;

  template <typename Fields>
  void Visit(Fields& f) {
    uint8_t kind = is_set ? 1 : 0;
    if (f.Continues(is_set)) f.Fixed(kind);
    is_set = kind == 1;
    if (is_set) f.Fixed(first);
  }
};

// The response to it. match_report.h defines the encoding.
struct MatchReport {
  uint64_t checksum = 0;
  uint64_t members = 0;  // 0: there is no report
};

// A response that lists marks can end with the progress of its sender's initial synchronization
// (CATCH_UP.md): the byte 1 if it is complete, or the byte 2 and a report.
template <typename Fields>
void VisitProgress(Fields& f, bool& is_complete, MatchReport& report) {
  uint8_t kind = is_complete ? 1 : report.members != 0 ? 2 : 0;
  if (!f.Continues(kind != 0)) return;
  f.Fixed(kind);
  is_complete = kind == 1;
  if (kind != 2) return;
  f.Fixed(report.checksum);
  f.Fixed(report.members);
}

// What the sender has.
struct MarkList {
  static constexpr uint8_t kKind = 4;
  // As `digest`, with the sender's own mark: "how far have you had my events?" A member that was
  // just rolled back takes that for news, so it sees nothing wrong.
  static constexpr uint32_t kPoll = 0xffffffff;
  uint32_t digest = 0;      // of all its marks; 0: this answers an Ask
  std::vector<Mark> marks;  // those that are new here, or those that the Ask is about
  bool is_complete = false;
  MatchReport report = {};

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(digest);
    f.List(marks, kMarksMax);
    VisitProgress(f, is_complete, report);
  }
};

// "Which marks do you have where our sums differ?" MarkTable explains the sums. The answer begins
// behind the subject `after` (HostId::hi).
struct Ask {
  static constexpr uint8_t kKind = 5;
  uint64_t after = 0;
  uint32_t sums[kSums] = {};
  ReportRequest report = {};

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(after);
    for (uint32_t& sum : sums) f.Fixed(sum);
    report.Visit(f);
  }
};

// "Send me what comes after `after`." The answer is a run of events, or a None.
struct Pull {
  static constexpr uint8_t kKind = 6;
  HostId subject = HostId();
  bool is_value = false;
  Sequence after = Sequence();
  uint32_t held = 0;  // bit i: the asker has event after.number + 2 + i of the same epoch
  uint8_t run = 1;    // at most so many events
  TimePoint since = TimePoint();  // the asker wants no older events

  template <typename Fields>
  void Visit(Fields& f) {
    f.Id(subject);
    f.Flag(is_value);
    f.Place(after);
    f.Fixed(held);
    f.Number(run);
    f.Since(since);
  }
};

// The answer to a Pull if the next event cannot be sent.
struct None {
  static constexpr uint8_t kKind = 7;
  HostId subject = HostId();
  // All events up to this one were sent before `since`. They are too old for the asker, or the
  // sender of this message no longer has them. Unset: it never had the next event.
  Sequence lost = Sequence();
  TimePoint since = TimePoint();

  template <typename Fields>
  void Visit(Fields& f) {
    f.Id(subject);
    f.Place(lost);
    f.Since(since);
  }
};

// The answer to a poll (MarkList::kPoll).
struct Position {
  static constexpr uint8_t kKind = 10;
  Sequence latest;  // unset while the host is behind

  template <typename Fields>
  void Visit(Fields& f) {
    f.Place(latest);
  }
};

// ---- Only members of level 5 read the rest (SCALE.md) ----

// The subjects whose ids begin with the first `depth` times six bits of `first`.
struct Prefix {
  static constexpr int kBits = 6;
  static constexpr uint8_t kDepthMax = 9;
  static_assert(kSums == 1 << kBits);

  uint64_t first = 0;
  uint8_t depth = 0;

  friend constexpr bool operator==(const Prefix&, const Prefix&) = default;
  constexpr uint64_t last() const { return first | UINT64_MAX >> (depth * kBits); }
  // It has kSums children.
  constexpr size_t ChildOf(const HostId& subject) const { return (subject.hi >> shift()) % kSums; }
  constexpr Prefix Child(size_t index) const {
    return {first | uint64_t{index} << shift(), static_cast<uint8_t>(depth + 1)};
  }
  constexpr int shift() const { return 64 - (depth + 1) * kBits; }

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(first);
    f.Number(depth);
    f.Check(depth <= kDepthMax && first << (depth * kBits) == 0);
  }
};

// "Where do we differ within this prefix?" It has a sum for each child.
struct TreeAsk {
  static constexpr uint8_t kKind = 11;
  Prefix prefix;
  std::array<uint32_t, kSums> sums = {};
  ReportRequest report = {};

  template <typename Fields>
  void Visit(Fields& f) {
    prefix.Visit(f);
    for (uint32_t& sum : sums) f.Fixed(sum);
    report.Visit(f);
  }
};

struct TreeAnswer {
  static constexpr uint8_t kKind = 12;
  Prefix prefix;
  uint64_t total = 0;            // marks that the sender has, of all prefixes
  uint64_t deeper = 0;           // bit i: child i differs, and needs a TreeAsk of its own
  std::vector<Mark> marks = {};  // of the other children that differ
  bool is_complete = false;
  MatchReport report = {};

  template <typename Fields>
  void Visit(Fields& f) {
    prefix.Visit(f);
    f.Number(total);
    f.Fixed(deeper);
    f.List(marks, kMarksMax);
    VisitProgress(f, is_complete, report);
    f.Check(prefix.depth < Prefix::kDepthMax || deeper == 0);
  }
};

// On a stream: "send me some pages of the values behind this subject" (HostId::hi).
struct PageAsk {
  static constexpr uint8_t kKind = 13;
  uint64_t after = 0;

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(after);
  }
};

struct Page {
  static constexpr uint8_t kKind = 14;
  static constexpr size_t kValuesMax = 512;
  static constexpr size_t kBytesMax = 60'000;

  struct Value {
    static constexpr size_t kHeadBytesMax = 64;
    HostId sender;
    Sequence sequence, previous;
    TimePoint sent_at;
    std::string content;  // VisitContent

    template <typename Fields>
    void Visit(Fields& f) {
      f.Id(sender);
      f.Place(sequence);
      f.Place(previous);
      f.Since(sent_at);
      f.Text(content, kBytesMax);
      f.Check(sequence.is_set() && previous < sequence);
    }
  };

  uint64_t until = 0;    // for the next PageAsk; UINT64_MAX: there are no more values
  bool is_last = false;  // of the pages that answer one PageAsk
  std::vector<Value> values = {};

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(until);
    f.Flag(is_last);
    f.List(values, kValuesMax);
  }
};

}  // namespace muster::core::events
