#include "src/core/events/mailer.h"

#include <algorithm>
#include <string_view>

#include "src/core/events/bundles.h"
#include "src/core/events/roster.h"
#include "src/core/guests/fields.h"
#include "src/core/members/rtt.h"
#include "src/wire/level.h"

namespace muster::core::events {
namespace {

// If responses take a steady time, the estimate alone leaves no room for a queue.
Duration HopTimeOf(const MemberView& times) {
  return AckTimeout(times, Duration(), Mailer::kPatienceMax) + Mailer::kPatienceMin;
}

// Writes the content of an event without the bytes of its payload, and notes where they belong.
class FrameWriter : public Writer {
 public:
  FrameWriter(TimePoint now, const UserEvent& event, std::string* frame)
      : Writer(now, frame), payload_(event.payload), frame_(*frame) {
    frame->clear();
    VisitContent(*this, event);
  }
  void Text(const std::string& text, size_t max) {
    if (&text != &payload_) return Writer::Text(text, max);
    Number(text.size());
    cut_ = frame_.size();
  }

  size_t size() const { return frame_.size() + payload_.size(); }
  void CopyFragment(size_t index, std::string* bytes) const {
    bytes->clear();
    size_t skip = index * kFragmentBytes;
    for (const std::string_view piece :
         {std::string_view(frame_).substr(0, cut_), std::string_view(payload_),
          std::string_view(frame_).substr(cut_)}) {
      const size_t begin = std::min(skip, piece.size());
      skip -= begin;
      bytes->append(piece.substr(begin, kFragmentBytes - bytes->size()));
    }
  }

 private:
  const std::string& payload_;
  const std::string& frame_;
  size_t cut_ = 0;
};

}  // namespace

uint64_t Mailer::FarZoneOf(const HostId& member) const {
  const MemberView* const other = view_.Find(member);
  const uint64_t zone = other == nullptr ? 0 : ZoneKey(*other);
  return zone == ZoneKey(view_.table().self()) ? 0 : zone;
}

Mailer::Link& Mailer::LinkTo(uint64_t zone) {
  const auto known = std::ranges::find(links_, zone, &Link::zone);
  if (known != links_.end()) return *known;
  // Beyond the zones that a tree can have, all share one entry.
  if (links_.size() == Roster::kZonesMax) return links_.back();
  Link& link = links_.emplace_back(Link{zone});
  for (const MemberView& member : view_.table().all()) {
    if (SmoothedRtt(member) != Duration() && ZoneKey(member) == zone)
      AddRttSample(SmoothedRtt(member), &link.times);
  }
  return link;
}

Duration Mailer::HopTimeTo(const HostId& member) {
  const uint64_t zone = FarZoneOf(member);
  return zone == 0 ? hop_time() : HopTimeOf(LinkTo(zone).times);
}

void Mailer::AddRoundTripTo(const HostId& member, Duration round_trip) {
  const uint64_t zone = FarZoneOf(member);
  if (zone == 0) {
    AddRoundTrip(round_trip);
    if (SmoothedRttOf(member) <= kNearMax) AddRttSample(round_trip, &near_times_);
  } else {
    Link& link = LinkTo(zone);
    AddRttSample(round_trip, &link.times);
    link.answered = turn_.now;
  }
}

bool Mailer::IsFarZoneSilentSince(const HostId& member, TimePoint since) {
  const uint64_t zone = FarZoneOf(member);
  return zone != 0 && LinkTo(zone).answered < since;
}

Duration Mailer::TimeoutTo(const HostId& member) {
  const Duration hop_time = HopTimeTo(member);
  const Duration probed = SmoothedRttOf(member);
  const bool is_near = probed != Duration() && probed <= kNearMax && !IsFar(member);
  return is_near ? std::min(hop_time, HopTimeOf(near_times_)) : hop_time;
}

Duration Mailer::SmoothedRttOf(const HostId& member) const {
  const MemberView* const found = view_.Find(member);
  return found == nullptr ? Duration() : SmoothedRtt(*found);
}

Duration Mailer::LongestHopTime() {
  Duration longest = hop_time();
  for (const Link& link : links_) {
    if (SmoothedRtt(link.times) != Duration()) longest = std::max(longest, HopTimeOf(link.times));
  }
  return longest;
}

void Mailer::SendHave(const Address& to, const UserEvent& event, uint32_t flight,
                      const Range& range) {
  const Have have{event.sender, event.sequence, flight, range, range.zone != 0};
  IsBundle(event) ? Send(to, BundleHave{have}) : Send(to, have);
}

bool Mailer::CanRead(const HostId& member, const UserEvent& event) const {
  if (!event.is_large() && !IsBundle(event)) return true;
  const MemberView* reader = view_.Find(member);
  return reader != nullptr &&
         reader->level() >= (IsBundle(event) ? wire::Level::kFourth : wire::Level::kThird);
}

void Mailer::SendEvent(const Address& to, const UserEventRef& event, Fragment header,
                       const Window& missing, size_t max) {
  const FrameWriter content(turn_.now, *event, &frame_);
  const size_t count = Fragment::CountOf(content.size());
  if (missing.next == count) return SendHave(to, *event, header.flight, header.range);
  size_t last = 0;
  for (size_t i = 0; i < count && max > 0; ++i) {
    if (!missing.Lacks(i)) continue;
    last = i;
    --max;
  }
  const bool ends = header.is_last;
  header.sender = event->sender;
  header.sequence = event->sequence;
  header.previous = event->previous;
  header.sent_at = event->sent_at;
  header.is_for_zone = header.range.zone != 0;
  header.size = static_cast<uint32_t>(content.size());
  for (size_t i = 0; i <= last; ++i) {
    if (!missing.Lacks(i)) continue;
    header.is_last = ends && i == last;
    header.index = static_cast<uint16_t>(i);
    content.CopyFragment(i, &fragment_);
    header.bytes = fragment_;
    IsBundle(*event) ? Send(to, BundleFragment{header}) : Send(to, header);
  }
}

bool Lanes::Admit(TimePoint now, const Flight& flight, Duration hop_time) {
  Lane* lane = std::ranges::find_if(lanes_, [&flight](const Lane& each) {
    return each.flight.sender == flight.sender && each.flight.sequence == flight.sequence;
  });
  if (lane == lanes_.end()) lane = std::ranges::min_element(lanes_, {}, &Lane::until);
  const bool has_it = lane->flight.from == flight.from && lane->flight.number == flight.number;
  if (!has_it && now < lane->until) return false;
  *lane = {flight, now + std::max(hop_time * 4, kPatienceMin)};
  return true;
}

void Lanes::Free(const HostId& sender, const Sequence& sequence) {
  for (Lane& lane : lanes_) {
    if (lane.flight.sender == sender && lane.flight.sequence == sequence) lane = Lane();
  }
}

TimePoint Lanes::BusyUntil(const Mark& mark) const {
  TimePoint until = Lane().until;
  for (const Lane& lane : lanes_) {
    if (mark.is_value || lane.flight.sender == mark.subject) until = std::max(until, lane.until);
  }
  return until;
}

}  // namespace muster::core::events
