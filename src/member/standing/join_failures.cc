#include "src/member/standing/join_failures.h"

#include <algorithm>
#include <vector>

#include "src/base/error_codes.h"

namespace muster::standing {
namespace {

constexpr size_t kFailuresMax = 1024;

// Returns the addresses of failed members, and of those still awaited since our restart.
std::vector<Address> ExpectedPeers(const core::Node& node) {
  std::vector<Address> peers;
  for (const wire::Update* member : node.awaited().members) {
    peers.push_back(member->attributes->address);
  }
  for (const core::MemberView& member : node.members().all()) {
    if (member.state == wire::State::kFailed) peers.push_back(member.attributes().address);
  }
  return peers;
}

// The address of a member that has left, or of a stale record, may belong to another cluster now.
// So may that of a seed, if this member knows that it is the last of its cluster.
bool IsExpected(const Address& address, bool is_seed, const Facts& facts, const core::Node& node) {
  std::vector<Address> expected = ExpectedPeers(node);
  const Sightings& rows = facts.rows;
  if (rows.were_at_start) {
    expected.insert(expected.end(), rows.addresses.begin(), rows.addresses.end());
  }
  return std::ranges::count(expected, address) > 0 ||
         (is_seed && (!facts.was_member || !expected.empty()));
}

// Returns a key mismatch with a peer that is awaited since our restart. Being joined is not enough,
// because hosts with the same outdated key can join each other. A member of a cluster that kept
// running awaits no peers, so one such host does not raise an alarm on the others.
Error RefusalOfAwaitedPeer(const std::map<Address, Error>& failures, const core::Node& node) {
  if (failures.empty()) return {};
  for (const wire::Update* member : node.awaited().members) {
    const auto found = failures.find(member->attributes->address);
    if (found != failures.end() && IsKeyMismatch(found->second)) return found->second;
  }
  return {};
}

bool IsAnswer(const Error& error) {
  constexpr ErrorCode kWithoutAnswer[] = {
      errors::kPeerRefuses,  errors::kPeerUnreachable, errors::kPeerSilent, errors::kOwnAddress,
      errors::kAgentLeaving, errors::kOtherIpVersion,  errors::kNoIpv6};
  return std::ranges::count(kWithoutAnswer, error.code, &ErrorCode::name) == 0;
}

}  // namespace

bool IsKeyMismatch(const Error& error) {
  return error.Is(errors::kKeyDiffers) || error.Is(errors::kKeyMissing) ||
         error.Is(errors::kPeerNotSealed) || error.Is(errors::kEncryptionOff);
}

void JoinFailures::OnEvent(const core::Event& event, const HostId& self) {
  if (event.type != core::EventType::kJoinTried) {
    if (event.batch != 0 && event.member != self) of_command_ = {};
  } else if (event.error == nullptr) {
    of_command_ = {};
    failures_.erase(event.address);
    std::erase_if(failures_, [](const auto& failure) { return !IsKeyMismatch(failure.second); });
  } else if (event.request == 0) {
    if (failures_.size() == kFailuresMax) failures_.erase(failures_.begin());
    failures_[event.address] = *event.error;
  } else if (IsAnswer(*event.error)) {
    of_command_ = *event.error;
  }
}

void JoinFailures::AddTo(Facts* facts, const core::Node& node,
                         const std::function<bool(const Address&)>& is_seed) const {
  facts->command_refusal = of_command_;
  Sightings& rows = facts->rows;
  for (const Address& address : rows.addresses) {
    const auto found = failures_.find(address);
    if (found == failures_.end()) continue;
    ++(found->second.Is(errors::kPeerRefuses) ? rows.refusing : rows.failing);
  }
  if (facts->has_met()) {
    if (facts->has_company) facts->key_refusal = RefusalOfAwaitedPeer(failures_, node);
    return;
  }
  for (const auto& [address, error] : failures_) {
    if (!IsKeyMismatch(error) || !IsExpected(address, is_seed(address), *facts, node)) continue;
    facts->key_refusal = error;
    // Prefer a peer with a different key over one without encryption, as the stronger evidence.
    if (!error.Is(errors::kPeerNotSealed)) return;
  }
}

}  // namespace muster::standing
