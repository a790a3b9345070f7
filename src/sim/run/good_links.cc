#include "src/sim/run/good_links.h"

#include <algorithm>

namespace muster::sim {
namespace {

// Faults of one member that are further apart than this do not count as flapping.
constexpr Duration kRelapse = Duration::Seconds(150);

}  // namespace

GoodLinks::GoodLinks(size_t members, const core::Options& options)
    : in_flight_(options.tolerance * 2 + Duration::Seconds(2)),
      probation_(options.probation_min),
      members_(members) {}

void GoodLinks::Note(TimePoint now, const Action& action, int member) {
  switch (action.deed) {
    case Deed::kRestart:
      return Start(now, member);
    case Deed::kPause:
    case Deed::kResume:
      return Set(now, member, Fault::kPaused, action.deed == Deed::kPause);
    case Deed::kBlock:
    case Deed::kUnblock:
      return Set(now, member, Fault::kBlocked, action.deed == Deed::kBlock);
    case Deed::kCpu:
      return Set(now, member, Fault::kShortOfCpu, action.share_ppm < kPpm);
    case Deed::kLoss:
      return Set(now, member, Fault::kLossy, action.loss_ppm > 0);
    default:
      return Set(now, member, Fault::kStopped, true);
  }
}

void GoodLinks::NoteNetwork(TimePoint now, const Action& action) {
  if (action.deed == Deed::kHeal) HealAll(now);
  for (size_t i = 0; i < action.groups.size(); ++i) {
    for (size_t k = 0; k < i; ++k) Cut(now, action.groups[k], action.groups[i]);
  }
}

void GoodLinks::BeginFaultEpisode(TimePoint now, Member* member) {
  if (member->troubled_at == now && member->spells > 0) return;
  if (now - member->troubled_at > kRelapse) member->spells = 0;
  ++member->spells;
  member->troubled_at = now;
}

void GoodLinks::Set(TimePoint now, int index, Fault fault, bool is_on) {
  Member& member = members_[static_cast<size_t>(index)];
  const unsigned bit = 1U << static_cast<unsigned>(fault);
  if (((member.faults & bit) != 0) == is_on) return;
  member.faults ^= bit;
  if (!is_on) {
    member.good_since = member.troubled_at = now;
  } else if (fault != Fault::kStopped) {
    BeginFaultEpisode(now, &member);
    if (fault >= Fault::kShortOfCpu) member.spells = std::max(member.spells, 2);
  }
}

void GoodLinks::Start(TimePoint now, int member) {
  for (const Fault fault : {Fault::kStopped, Fault::kPaused, Fault::kBlocked}) {
    Set(now, member, fault, false);
  }
  members_[static_cast<size_t>(member)].good_since = now;
  members_[static_cast<size_t>(member)].spells = 0;
}

void GoodLinks::Cut(TimePoint now, const std::vector<int>& from, const std::vector<int>& to) {
  Break& cut = breaks_.emplace_back();
  cut.from.resize(members_.size());
  cut.to.resize(members_.size());
  cut.hits_from = to.size() * 2 >= members_.size() - 1;
  cut.hits_to = from.size() * 2 >= members_.size() - 1;
  for (const int member : from) cut.from[static_cast<size_t>(member)] = true;
  for (const int member : to) cut.to[static_cast<size_t>(member)] = true;
  for (size_t i = 0; i < members_.size(); ++i) {
    if (cut.Hits(i)) BeginFaultEpisode(now, &members_[i]);
  }
}

void GoodLinks::HealAll(TimePoint now) {
  for (Break& cut : breaks_) {
    if (!cut.healed_at.is_never()) continue;
    cut.healed_at = now;
    for (size_t i = 0; i < members_.size(); ++i) {
      if (cut.Hits(i)) members_[i].troubled_at = now;
    }
  }
}

bool GoodLinks::IsFalseFailure(TimePoint now, int observer, int subject) const {
  const auto a = static_cast<size_t>(observer);
  const auto b = static_cast<size_t>(subject);
  if (members_[a].faults != 0 || members_[b].faults != 0) return false;
  TimePoint good_since = std::max(members_[a].good_since, members_[b].good_since);
  for (const Break& cut : breaks_) {
    const bool is_between = (cut.from[a] && cut.to[b]) || (cut.from[b] && cut.to[a]);
    if (is_between) good_since = std::max(good_since, cut.healed_at);
  }
  if (good_since == TimePoint()) return true;
  if (good_since.is_never()) return false;
  // A flapping member may be kept on probation by the peers that observed its outages.
  const int spells = members_[b].spells;
  return now - good_since > in_flight_ + probation_ * std::clamp(spells - 1, 0, 2);
}

}  // namespace muster::sim
