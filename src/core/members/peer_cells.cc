#include "src/core/members/peer_cells.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"
#include "src/core/common/seeded_bug.h"

namespace muster::core {
namespace {

constexpr int kRefusals = 2;
constexpr Duration kWholeFor = Duration::Seconds(60);

}  // namespace

// A peer that has got news may have agreed with us just before. But other peers may have had the
// same table for long: then we are the one that lacks something.
TimePoint PeerCells::DiffersSince(TimePoint now, const wire::ViewCell& theirs) const {
  TimePoint since = now;
  for (const Peer& peer : peers_) {
    if (!peer.agrees && peer.cell == theirs) since = std::min(since, peer.differs_since);
  }
  return since;
}

void PeerCells::Note(TimePoint now, const HostId& id, const wire::ViewCell& theirs,
                     const wire::ViewCell& ours) {
  const TimePoint differs_since = theirs == ours ? now : DiffersSince(now, theirs);
  Peer* peer = Find(id);
  if (peer == nullptr) {
    if (peers_.size() >= kMax) Forget(std::ranges::min(peers_, {}, &Peer::heard_at).id);
    peer = &peers_.emplace_back();
    peer->id = id;
  }
  peer->heard_at = now;
  if (!HasBug(SeededBug::kFirstCellStays) || peer->cell == wire::ViewCell()) peer->cell = theirs;
  peer->agrees = peer->cell == ours;
  if (!peer->agrees) peer->differs_since = differs_since;
}

void PeerCells::OwnCellChanged(TimePoint now, const wire::ViewCell& ours) {
  for (Peer& peer : peers_) {
    if (std::exchange(peer.agrees, peer.cell == ours)) peer.differs_since = now;
  }
}

bool PeerCells::WorthReconciling(const HostId& id, const wire::ViewCell& ours) const {
  const Peer* peer = Find(id);
  return peer != nullptr && !peer->agrees && peer->futile != std::pair(ours, peer->cell);
}

uint32_t PeerCells::CountOf(const HostId& id) const {
  const Peer* peer = Find(id);
  return peer == nullptr ? 0 : peer->cell.count;
}

uint32_t PeerCells::CountApart(const HostId& id, const wire::ViewCell& ours) const {
  const Peer* peer = Find(id);
  if (peer == nullptr) return 0;
  return std::max(peer->cell.count, ours.count) - std::min(peer->cell.count, ours.count);
}

void PeerCells::MarkFutile(const HostId& id, const wire::ViewCell& ours) {
  if (Peer* peer = Find(id)) peer->futile.emplace(ours, peer->cell);
}

void PeerCells::NoteRefusal(TimePoint now, const HostId& id) {
  Peer* peer = Find(id);
  if (peer == nullptr || ++peer->refused < kRefusals) return;
  peer->whole_until = now + kWholeFor;
}

void PeerCells::NoteComparison(const HostId& id) {
  if (Peer* peer = Find(id)) peer->refused = 0;
}

bool PeerCells::WantsWholeTables(TimePoint now, const HostId& id) const {
  const Peer* peer = Find(id);
  return peer != nullptr && now < peer->whole_until;
}

void PeerCells::Check() const { MUSTER_CHECK(peers_.size() <= kMax); }

size_t PeerCells::CountSince(TimePoint since, size_t* agreeing) const {
  size_t heard = 0;
  *agreeing = 0;
  for (const Peer& peer : peers_) {
    if (peer.heard_at < since) continue;
    ++heard;
    *agreeing += peer.agrees ? 1 : 0;
  }
  return heard;
}

bool PeerCells::DoesAnyDifferLastingly() const {
  return std::ranges::any_of(peers_, &Peer::differs_lastingly);
}

bool PeerCells::LastAgree(size_t count) const {
  TimePoint differed_at;
  for (const Peer& peer : peers_) {
    if (!peer.agrees) differed_at = std::max(differed_at, peer.heard_at);
  }
  const auto agreeing = std::count_if(peers_.begin(), peers_.end(), [&](const Peer& peer) {
    return peer.agrees && peer.heard_at > differed_at;
  });
  return static_cast<size_t>(agreeing) >= count;
}

}  // namespace muster::core
