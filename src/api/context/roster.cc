#include "src/api/context/roster.h"

#include "src/wire/message.h"

namespace muster::api {
namespace {

constexpr uint64_t kUsualBlockSize = 64;
constexpr size_t kBlockSizeMax = 256;

// Hashes the fields that the member's record hash omits: state, reason, incarnation and times.
uint64_t StandingOf(const Backend& backend, const core::MemberView& member) {
  const auto state =
      static_cast<uint64_t>(member.state) << 4 | static_cast<uint64_t>(member.reason);
  const uint64_t standing =
      Mix64(Mix64(member.incarnation.raw()) ^ static_cast<uint64_t>(member.since_us)) ^ state;
  if (member.state != wire::State::kAway) return standing;
  return HashCombine(standing, static_cast<uint64_t>(backend.back_at(member.id()).micros()));
}

// Returns the wall clock's offset. Setting the clock changes it, and all timestamps in a list.
uint64_t ClockOf(const Backend& backend) {
  return static_cast<uint64_t>(backend.ToUnixMicros(TimePoint()));
}

}  // namespace

uint64_t NewsOf(const Backend& backend, const core::MemberView& member, std::string_view shown) {
  Digest news;
  news.Add(member.id().hi);
  news.Add(member.id().lo);
  news.Add(member.record->hash);
  news.Add(StandingOf(backend, member));
  news.Add(shown);
  return news.value();
}

uint64_t TagOf(uint64_t news, const core::MemberView& member) {
  return Mix64(Mix64(news) ^ (uint64_t{member.health} << 1 | uint64_t{member.srtt_us8 > 0}));
}

bool Roster::Step() {
  if (!walk_) return true;
  if (!walk_->Sort()) return false;
  const Listed* const next = walk_->Next();
  if (!blocks_.empty() && (next == nullptr || is_block_full_))
    blocks_.back().members.shrink_to_fit();
  if (next == nullptr) {
    walk_.reset();
    return true;
  }
  if (is_block_full_) blocks_.push_back({{}, ClockOf(backend_)});
  Block& block = blocks_.back();
  const auto& [member, shown] = block.members.emplace_back(*next);
  block.key =
      HashCombine(block.key + member.srtt_us8, TagOf(NewsOf(backend_, member, shown), member));
  is_block_full_ =
      Mix64(member.id().hi) % kUsualBlockSize == 0 || block.members.size() == kBlockSizeMax;
  return false;
}

const std::shared_ptr<Roster>& Rosters::Current(Need need) {
  const TimePoint now = backend_.now();
  const bool is_young = now < made_ + kRoundTripsFor;
  const bool is_of_version = roster_ != nullptr && version_ == backend_.version();
  if (is_of_version && is_young && need == Need::kVersion) return roster_;
  const uint64_t stamp = Stamp();
  const bool is_same = is_of_version && stamp == stamp_;
  if (is_same && (is_young || need == Need::kAllButRoundTrips)) return roster_;
  roster_ = std::make_shared<Roster>(backend_);
  ++number_;
  version_ = backend_.version();
  stamp_ = stamp;
  made_ = now;
  return roster_;
}

// A cheap hash of the member table, excluding round-trip times.
uint64_t Rosters::Stamp() const {
  uint64_t stamp = ClockOf(backend_);
  for (size_t i = 0, size = backend_.size(); i < size; ++i) {
    const core::MemberView member = backend_.view(i);
    if (member.state == wire::State::kPruned) continue;
    stamp +=
        TagOf(Mix64(member.id().hi + member.record->hash) ^ StandingOf(backend_, member), member);
  }
  return stamp;
}

}  // namespace muster::api
