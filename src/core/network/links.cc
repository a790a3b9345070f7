#include "src/core/network/links.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"
#include "src/core/common/lists.h"

namespace muster::core {
namespace {

// So many answers in a row over TCP alone are a reason to ask many members by datagram. If none of
// them answers until the next one over TCP, no datagram gets through.
constexpr int kTcpAlone = 3;
// A link may be broken after so many answers in a row on other paths. Then the member is asked by
// datagram again and again: packet loss alone must not look like that.
constexpr int kBroken = 2;
// One broken link alone can be the other side's fault. Its note would come before this many.
constexpr int kBrokenAlone = 20;
// This node may have further broken links, to members that it seldom probes. So after so many
// answers it twice probes others.
constexpr int kLookAround = 8;
constexpr int kLookAroundAgain = 10;
// A link is broken if so many further datagrams get no answer.
constexpr int kUnanswered = 6;
constexpr Duration kAskEvery = Duration::Millis(250);
// While only some members can reach this host.
constexpr Duration kAskAgainEvery = Duration::Seconds(5);
constexpr size_t kMax = 64;

bool Lacks(const MemberView& member, uint32_t note) {
  return (member.attributes().notes & note) == 0;
}

}  // namespace

uint32_t Links::notes() const {
  if (lacks_udp_) return wire::kNoUdp;
  return is_partly_reachable_ ? uint32_t{wire::kPartlyReachable} : 0;
}

void Links::OnAnswer(const Flight& flight, AnswerPath path) {
  const MemberView* member = view_.Find(flight.target);
  // A late answer can come from a member that has a tombstone already.
  if (member == nullptr || member->is_tombstone() || IsForDoor(flight.kind)) return;
  if (path == AnswerPath::kDatagram || path == AnswerPath::kRepeated)
    return OnDatagram(flight.target);
  // Only in a sample the ping came first, and got no answer.
  if (!IsSample(flight.kind) || flight.done) return;
  if (path == AnswerPath::kStream) OnTcpAlone(*member);
  Broken* link = FindBy(broken_, &Broken::id, flight.target);
  if (link == nullptr) {
    if (broken_.size() >= kMax) return;
    link = &broken_.emplace_back(Broken{flight.target});
  }
  ++link->answers;
  if (notes() != 0) return;
  if (link->answers == kLookAround || link->answers == kLookAroundAgain) LookAround();
  if (ask_at_.is_never() && HasBrokenLinks(0)) ask_at_ = turn_.now;
}

void Links::OnDatagram(const HostId& id) {
  std::erase_if(broken_, [&id](const Broken& broken) { return broken.id == id; });
  if (broken_.empty()) is_partly_reachable_ = false;
  if (!lacks_udp_) {
    tcp_alone_ = 0;
  } else if (--tcp_alone_ == 0) {
    lacks_udp_ = false;
    if (!broken_.empty()) ask_at_ = turn_.now;
  }
}

void Links::OnTcpAlone(const MemberView& member) {
  // That member lacks UDP itself. It tells about us only if no other member can.
  if (!Lacks(member, wire::kNoUdp) && HasPeerWithUdp()) return;
  if (tcp_alone_ == kTcpAlone) {
    lacks_udp_ |= turn_.now - asked_at_ >= turn_.options.ack_timeout_max;
    return;
  }
  if (++tcp_alone_ < kTcpAlone || lacks_udp_) return;
  asked_at_ = turn_.now;
  for (const MemberView* peer : view_.Draw(kAskedAtOnce, HostId())) Ask(*peer);
}

bool Links::HasPeerWithUdp() const {
  const auto& all = view_.table().all();
  return std::any_of(all.begin() + 1, all.end(), [](const MemberView& member) {
    return member.is_up() && Lacks(member, wire::kNoUdp);
  });
}

bool Links::HasBrokenLinks(int asked) const {
  size_t count = 0;
  for (const Broken& link : broken_) {
    const MemberView* member = view_.Find(link.id);
    // A member that already has a note explains the broken link.
    if (link.answers < kBroken || link.asked < asked || member == nullptr) continue;
    if (!Lacks(*member, wire::kAllNotes)) continue;
    if (link.answers >= kBrokenAlone && link.id < turn_.identity.id) return true;
    ++count;
  }
  return count >= 2;
}

void Links::Ask(const MemberView& member) {
  probes_.Ask(member, ProbeKind::kOwnPath, ProbePaths::kDirect);
}

// Asks again after `every`, as long as links are broken.
void Links::AskBroken(Duration every) {
  ask_at_ = turn_.now + every;
  for (Broken& link : broken_) {
    ++link.asked;
    if (const MemberView* member = view_.Find(link.id)) Ask(*member);
  }
}

// Some links are broken. Without a good one, the host loses packets to everybody.
void Links::Run() {
  if (!std::exchange(look_at_, TimePoint::Never()).is_never() && turn_.MayAccuse()) {
    for (const MemberView* member : view_.Draw(kAskedAtOnce, HostId()))
      probes_.Ask(*member, ProbeKind::kExtra, ProbePaths::kDirectFirst);
  }
  if (ask_at_ > turn_.now) return;
  ask_at_ = TimePoint::Never();
  if (lacks_udp_ || turn_.is_leaving() || broken_.empty()) return;
  if (is_partly_reachable_) return AskBroken(kAskAgainEvery);
  if (!HasBrokenLinks(0)) return;
  best_.Doubt();
  is_partly_reachable_ =
      best_.good_peer() != nullptr && !best_.uses_tcp() && HasBrokenLinks(kUnanswered);
  AskBroken(is_partly_reachable_ ? kAskAgainEvery : kAskEvery);
}

void Links::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  if (!member.is_tombstone()) return;
  std::erase_if(broken_, [&](const Broken& broken) { return broken.id == member.id(); });
  if (broken_.empty()) is_partly_reachable_ = false;
}

void Links::Check() const {
  MUSTER_CHECK(broken_.size() <= kMax);
  MUSTER_CHECK(!is_partly_reachable_ || !broken_.empty());
  MUSTER_CHECK(view_.HasAll(broken_, &Broken::id));
}

}  // namespace muster::core
