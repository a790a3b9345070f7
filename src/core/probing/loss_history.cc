#include "src/core/probing/loss_history.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace muster::core {
namespace {

// After a loss, extra probes follow until this many in a row are answered. That is enough to tell a
// lossy member from one lost packet. With 5 % of loss it costs a third more probes.
constexpr int kCleanProbes = 3;

}  // namespace

void LossWindow::Add(bool lost) {
  bits_ = static_cast<uint16_t>((bits_ << 1 | (lost ? 1 : 0)) & ((1 << kProbes) - 1));
}

void LossWindow::Forgive() { bits_ &= static_cast<uint16_t>(bits_ - 1); }

int LossWindow::lost() const { return std::popcount(bits_); }

bool LossWindow::IsCleanFor(int n) const { return (bits_ & ((1 << n) - 1)) == 0; }

LossHistory::Peer& LossHistory::Get(TimePoint now, const HostId& id) {
  Peer* peer = Find(id);
  if (peer == nullptr) {
    if (peers_.size() >= kMax) peers_.erase(std::ranges::min_element(peers_, {}, &Peer::at));
    peer = &peers_.emplace_back(Peer{id, now, LossWindow()});
  }
  peer->at = now;
  return *peer;
}

void LossHistory::InTime(TimePoint now, const HostId& id) {
  own_.Add(false);
  Peer& peer = Get(now, id);
  if (peer.silent) peer.window.Add(true);
  peer.silent = false;
  peer.window.Add(false);
}

bool LossHistory::NotInTime() {
  own_.Add(true);
  return own_.is_lossy();
}

void LossHistory::ByRelay(TimePoint now, const HostId& id) {
  Peer& peer = Get(now, id);
  peer.silent = false;
  peer.window.Add(true);
}

void LossHistory::Silent(TimePoint now, const HostId& id) {
  Peer& peer = Get(now, id);
  if (!std::exchange(peer.silent, true)) peer.answers_tcp = false;
}

void LossHistory::OverTcp(TimePoint now, const HostId& id) {
  Peer& peer = Get(now, id);
  peer.silent = peer.answers_tcp = true;
}

void LossHistory::Refuted(const HostId& id) {
  if (const Peer* peer = Find(id); peer != nullptr && !peer->answers_tcp) Spoke(id);
}

void LossHistory::Spoke(const HostId& id) {
  Peer* peer = Find(id);
  if (peer != nullptr && std::exchange(peer->silent, false)) peer->window.Add(true);
}

void LossHistory::Late(const HostId& id) {
  if (Peer* peer = Find(id)) peer->silent = false;
}

void LossHistory::Forgive(const HostId& id) {
  own_.Forgive();
  if (Peer* peer = Find(id)) peer->window.Forgive();
}

bool LossHistory::IsLossy(const HostId& id) const {
  const Peer* subject = Find(id);
  if (subject == nullptr || !subject->window.is_lossy() ||
      subject->window.IsCleanFor(kCleanProbes)) {
    return false;
  }
  size_t others = 0;
  size_t clean = 0;
  for (const Peer& peer : peers_) {
    if (peer.id == id) continue;
    ++others;
    clean += peer.window.lost() == 0 && !peer.silent ? 1 : 0;
  }
  return clean * 2 > others;
}

bool LossHistory::IsDoubtful(const HostId& id) const {
  const Peer* peer = Find(id);
  return peer != nullptr && (peer->silent || !peer->window.IsCleanFor(kCleanProbes));
}

bool LossHistory::IsSilent(const HostId& id) const {
  const Peer* peer = Find(id);
  return peer != nullptr && peer->silent;
}

}  // namespace muster::core
