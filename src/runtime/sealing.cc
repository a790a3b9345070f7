#include "src/runtime/sealing.h"

#include <sodium.h>

#include <algorithm>

#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/runtime/event_log.h"
#include "src/seal/cluster_key.h"

namespace muster::runtime {

using seal::Encryption;

const Stranger& Strangers::Note(TimePoint now, const Address& address, seal::KeyId key) {
  auto found = std::find_if(all_.begin(), all_.end(), [&](const Stranger& stranger) {
    return stranger.address == address && stranger.key == key;
  });
  if (found == all_.end()) {
    if (all_.size() == kMax) all_.erase(all_.begin());
    all_.push_back({.address = address, .key = key});
  } else {
    std::rotate(found, found + 1, all_.end());
  }
  Stranger& stranger = all_.back();
  if (now - stranger.last > kRetriesWithin) {
    stranger.shares_ip = false;
  } else if (stranger.is_refuted) {
    stranger.shares_ip = address.port() == 0;
  }
  stranger.is_refuted = false;
  stranger.last = now;
  ++stranger.count;
  return stranger;
}

void Strangers::Refute(const Address& from, Evidence evidence) {
  for (Stranger& stranger : all_) {
    if (stranger.is_refuted || (stranger.shares_ip && evidence == Evidence::kDatagram)) continue;
    stranger.is_refuted = stranger.address == from || stranger.address == from.WithPort(0);
  }
}

bool Strangers::IsLogDue(TimePoint now) {
  if (now < next_log_) return false;
  next_log_ = now + kLogEvery;
  return true;
}

absl::Status Sealing::Start(const seal::Credentials& credentials, const core::Identity& identity,
                            bool logs) {
  const bool has_key = credentials.keys != nullptr && !credentials.keys->empty();
  if (!has_key && credentials.encryption != Encryption::kOff) {
    return Error(
        errors::kBadSetting, "encryption requires a key",
        "copy the key file of a member; for a new cluster, 'muster keygen' generates a key");
  }
  MUSTER_CHECK(sodium_init() >= 0);
  uint64_t run = 0;
  randombytes_buf(&run, sizeof run);
  credentials_ = credentials;
  logs_ = logs;
  sealer_.emplace(
      credentials,
      seal::DatagramSealer::Identity{
          .cluster = identity.cluster, .id = identity.id, .epoch = identity.epoch, .run = run},
      &seal::StrongCipher());
  return absl::OkStatus();
}

void Sealing::Configure(core::Options* options) const {
  if (credentials_.encryption == Encryption::kOff) return;
  options->reserved_bytes = seal::DatagramSealer::kOverheadBytes;
  options->replays =
      credentials_.encryption == Encryption::kOn ? core::Replays::kRefuse : core::Replays::kLabel;
}

bool Sealing::NoteClocks(Duration wall_lead) {
  constexpr Duration kJump = Duration::Seconds(1);
  const Duration step = wall_lead - wall_lead_.value_or(wall_lead);
  wall_lead_ = wall_lead;
  if (step < kJump && -step < kJump) return false;
  uint64_t run = 0;
  randombytes_buf(&run, sizeof run);
  // The kernel's random numbers may have returned to the snapshot, too.
  sealer_->BeginRun(run ^ static_cast<uint64_t>(wall_lead.micros()));
  return true;
}

void Sealing::Send(const core::Effects::Datagram& datagram, std::string_view bytes,
                   UdpSocket* udp) {
  const seal::DatagramSealer::Outgoing outgoing =
      sealer_->Seal(datagram.to, datagram.receiver, bytes);
  if (!outgoing.copy.empty()) udp->Send(datagram.to, outgoing.copy, 0);
  udp->Send(datagram.to, outgoing.bytes, datagram.probe_sequence);
}

bool Sealing::Open(TimePoint now, const Address& from, std::string_view* bytes, core::Node* node) {
  const seal::DatagramSealer::Opened opened = sealer_->Open(from, *bytes);
  *bytes = opened.datagram;
  if (opened.reject == wire::Reject::kNone) {
    // With `accept`, a peer with another key also sends plain datagrams.
    if (opened.key != 0 || credentials_.encryption == Encryption::kOff) {
      strangers_.Refute(from, Strangers::Evidence::kDatagram);
    }
    return true;
  }
  node->NoteRejected(opened.reject);
  if (opened.reject == wire::Reject::kWrongKey) NoteStranger(now, from, opened.key, *node);
  return false;
}

void Sealing::NoteStranger(TimePoint now, const Address& peer, seal::KeyId theirs,
                           const core::Node& node) {
  const Stranger& stranger = strangers_.Note(now, peer, theirs);
  if (logs_ && strangers_.IsLogDue(now)) {
    const bool has_members = node.members().up_count() > 1;
    LogStranger(peer, stranger.count, seal::KeyMismatch(credentials_, theirs, has_members).Line());
  }
}

void Sealing::NoteFrame(const Address& peer, seal::KeyId theirs) {
  // A stream can use any common key, while the datagrams of the peer remain unreadable.
  if (credentials_.encryption == Encryption::kOff || theirs == 0 ||
      credentials_.keys->Find(theirs) != nullptr) {
    strangers_.Refute(peer, Strangers::Evidence::kStream);
  }
}

size_t Sealing::PlainMembers(const core::Node& node) const {
  if (credentials_.encryption == Encryption::kOn) return 0;
  const core::MemberTable& members = node.members();
  size_t plain = 0;
  for (size_t i = 1; i < members.size(); ++i) {
    const bool is_plain = !sealer_->IsSealed(members[i].attributes().address);
    plain += members[i].is_up() && is_plain ? 1 : 0;
  }
  return plain;
}

}  // namespace muster::runtime
