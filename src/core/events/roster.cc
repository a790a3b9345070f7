#include "src/core/events/roster.h"

#include <algorithm>
#include <utility>

#include "src/base/hash.h"
#include "src/core/members/rtt.h"
#include "src/wire/level.h"
#include "src/wire/zone.h"

namespace muster::core::events {

uint64_t ZoneKey(const MemberView& member) {
  const std::string_view zone = wire::ZoneOf(member.attributes().tags);
  if (zone.empty()) return 1;
  Digest digest;
  digest.Add(zone);
  return digest.value() | 2;
}

Duration ShortestRtt(const View& view, uint64_t zone) {
  Duration shortest;
  for (const MemberView& member : view.table().all()) {
    const Duration rtt = SmoothedRtt(member);
    const bool is_shorter = rtt != Duration() && (shortest == Duration() || rtt < shortest);
    if (is_shorter && (zone == 0 || ZoneKey(member) == zone)) shortest = rtt;
  }
  return shortest;
}

void Roster::OnMember(const HostId& id) {
  if (updates_left_ == 0) return changed_.clear();
  --updates_left_;
  changed_.push_back(id);
}

void Roster::Refresh() {
  const MemberTable& table = view_.table();
  if (std::exchange(revision_, table.revision()) == table.revision()) return;
  const bool has_its_level = std::exchange(level_, table.level()) == table.level();
  const auto update = [this](const HostId& id) { return Update(id); };
  if (!has_its_level || changed_.empty() || !std::ranges::all_of(changed_, update)) Sort();
  changed_.clear();
}

bool Roster::Update(const HostId& id) {
  const MemberView* const member = view_.Find(id.Half());
  const uint64_t key = member != nullptr && member->is_up() ? ZoneKey(*member) : 0;
  const auto set = [&id](Order* order, bool is_in) {
    const auto at = std::ranges::lower_bound(*order, id.hi);
    if (is_in == (at != order->end() && *at == id.hi)) return;
    is_in ? order->insert(at, id.hi) : order->erase(at);
  };
  set(&all_, key != 0);
  bool fits = key == 0 || key == sole_zone_ || (sole_zone_ == 0 && zones_.empty());
  for (Zone& zone : zones_) {
    set(&zone.members, zone.key == key);
    if (zone.members.empty()) return false;
    fits = fits || zone.key == key;
  }
  return fits;
}

void Roster::Sort() {
  std::vector<std::pair<uint64_t, uint64_t>> up;  // id and zone
  sole_zone_ = own_zone();
  for (const MemberView& member : view_.table().all()) {
    if (!member.is_up()) continue;
    if (up.emplace_back(member.id().hi, ZoneKey(member)).second != sole_zone_) sole_zone_ = 0;
  }
  std::ranges::sort(up);
  updates_left_ = std::min<size_t>(up.size() / 16, 2048);
  all_.resize(up.size());
  for (size_t i = 0; i < up.size(); ++i) all_[i] = up[i].first;
  zones_.clear();
  if (sole_zone_ != 0 || level_ < wire::Level::kFourth) return;
  for (const auto& [id, key] : up) {
    auto zone = std::ranges::find(zones_, key, &Zone::key);
    if (zone == zones_.end()) {
      if (zones_.size() == kZonesMax) return zones_.clear();
      zone = zones_.insert(zone, {key});
    }
    zone->members.push_back(id);
  }
}

bool Roster::has_zones() {
  Refresh();
  return !zones_.empty();
}

// Without zones, a range of one zone is what is left of an earlier tree. Checks find what it
// misses.
void Roster::Select(uint64_t zone) {
  Refresh();
  const auto found = std::ranges::find(zones_, zone, &Zone::key);
  const bool is_all = zone == 0 || (zones_.empty() && zone == own_zone());
  order_ = is_all ? &all_ : found == zones_.end() ? &nobody_ : &found->members;
}

size_t Roster::Find(uint64_t id) const {
  return static_cast<size_t>(std::ranges::lower_bound(*order_, id) - order_->begin());
}

Roster::Span Roster::Find(const Range& range) const {
  const size_t end = range.last == UINT64_MAX ? order_->size() : Find(range.last + 1);
  return {Find(range.first), end};
}

bool Roster::IsSelf(size_t position) const {
  return position < order_->size() && (*order_)[position] == turn_.identity.id.hi;
}

void Roster::Cut(const Span& span, const Range& range, size_t parts,
                 std::vector<Range>* ranges) const {
  uint64_t first = range.first;
  for (size_t i = 1; i <= parts; ++i) {
    const bool is_end = i == parts;
    const uint64_t next = is_end ? 0 : At(span.begin + span.size() * i / parts).id().hi;
    ranges->push_back({first, is_end ? range.last : next - 1, range.zone});
    first = next;
  }
}

std::vector<Range> Roster::Split(const Range& range, size_t parts) {
  if (range.zone != 0 || !has_zones()) return SplitWithin(range, parts);
  // The far zones come first, because they take longest.
  std::vector<Range> ranges;
  const uint64_t own = own_zone();
  for (const Zone& zone : zones_) {
    order_ = &zone.members;
    if (zone.key != own && Find(range).size() > 0)
      ranges.push_back({range.first, range.last, zone.key});
  }
  for (const Range& part : SplitWithin({range.first, range.last, own}, parts))
    ranges.push_back(part);
  return ranges;
}

std::vector<Range> Roster::SplitWithin(const Range& range, size_t parts) {
  Select(range.zone);
  std::vector<Range> ranges;
  const uint64_t self = turn_.identity.id.hi;
  const size_t own = Find(self);
  const Span all = Find(range);
  if (!IsSelf(own) || own < all.begin || own >= all.end) {
    if (all.size() > 0) Cut(all, range, std::min(parts, all.size()), &ranges);
    return ranges;
  }
  const Span before = {all.begin, own};
  const Span behind = {own + 1, all.end};
  // Each side gets its share of the parts, and at least one if it has members.
  const size_t others = before.size() + behind.size();
  parts = std::min(parts, others);
  size_t parts_before = others == 0 ? 0 : (parts * before.size() + others / 2) / others;
  if (before.size() > 0 && behind.size() > 0) {
    parts_before = std::clamp<size_t>(parts_before, 1, parts - 1);
  }
  if (before.size() > 0) Cut(before, {range.first, self - 1, range.zone}, parts_before, &ranges);
  if (behind.size() > 0)
    Cut(behind, {self + 1, range.last, range.zone}, parts - parts_before, &ranges);
  return ranges;
}

const MemberView* Roster::Draw(const Range& range, const HostId& avoid) {
  Select(range.zone);
  const Span span = Find(range);
  if (span.size() == 0) return nullptr;
  const size_t start = turn_.rng.Below(span.size());
  const MemberView* last_choice = nullptr;
  for (size_t i = 0; i < span.size(); ++i) {
    const size_t position = span.begin + (start + i) % span.size();
    if (IsSelf(position)) continue;
    const MemberView& member = At(position);
    if (member.id() != avoid) return &member;
    last_choice = &member;
  }
  return last_choice;
}

bool Roster::IsWide(const Range& range) {
  Select(range.zone);
  const Span span = Find(range);
  const size_t own = Find(turn_.identity.id.hi);
  const bool has_self = IsSelf(own) && own >= span.begin && own < span.end;
  return span.size() > (has_self ? 2 : 1);
}

const MemberView* Roster::After(size_t steps) {
  Select(0);
  return AfterWithin(steps);
}

const MemberView* Roster::MateAfter(size_t steps) {
  if (!has_zones()) return After(steps);
  Select(own_zone());
  return order_->size() < 3 ? After(steps) : AfterWithin(steps);
}

const MemberView* Roster::AfterWithin(size_t steps) {
  const size_t own = Find(turn_.identity.id.hi);
  const size_t others = order_->size() - (IsSelf(own) ? 1 : 0);
  if (others == 0) return nullptr;
  const size_t first = IsSelf(own) ? own + 1 : own;
  return &At((first + (steps - 1) % others) % order_->size());
}

std::vector<HostId> Roster::Others() {
  Select(0);
  std::vector<HostId> others;
  for (size_t i = 0; i < order_->size(); ++i) {
    if (!IsSelf(i)) others.push_back(At(i).id());
  }
  return others;
}

}  // namespace muster::core::events
