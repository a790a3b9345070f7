#include "src/sim/world/core_process.h"

#include <utility>

#include "src/base/check.h"
#include "src/wire/limits.h"

namespace muster::sim {

CoreProcess::CoreProcess(const core::Options& options, core::Identity identity, uint64_t seed,
                         TimePoint now, core::RecordPool* pool, const core::NodeStart& start,
                         std::vector<Address> seeds)
    : node_(options, std::move(identity), seed, now, pool, start), seeds_(std::move(seeds)) {}

void CoreProcess::OnStart(TimePoint now, Outputs& out) {
  node_.SetSeeds(now, std::move(seeds_), {}, out.effects());
  if (first_command_) node_.Command(now, first_command_, out.effects());
}

void CoreProcess::OnDatagram(TimePoint now, const Address& from, std::string_view bytes,
                             Outputs& out) {
  node_.HandlePacket(now, from, bytes, out.effects());
}

void CoreProcess::OnStreamOpened(TimePoint now, core::StreamId stream, const StreamPeer& peer,
                                 Outputs& out) {
  node_.HandleStreamOpened(now, stream, peer.address, out.effects(), peer.opener);
}

void CoreProcess::OnStreamMessage(TimePoint now, core::StreamId stream, std::string_view message,
                                  Outputs& out) {
  node_.HandleStreamMessage(now, stream, message.substr(wire::limits::kFrameHeaderBytes),
                            out.effects());
}

void CoreProcess::OnStreamEnded(TimePoint now, core::StreamId stream, core::StreamEnd end,
                                Outputs& out) {
  node_.HandleStreamClosed(now, stream, end, out.effects());
}

void CoreProcess::OnDeadline(TimePoint now, core::Backlog backlog, Outputs& out) {
  node_.HandleDeadline(now, backlog, out.effects());
}

void CoreProcess::OnLeave(TimePoint now, Outputs& out) { (void)node_.Leave(now, out.effects()); }

void CoreProcess::OnLateSend(TimePoint sent_at, uint32_t tag) {
  node_.HandleLateSend(sent_at, tag);
}

Standing CoreProcess::StandingOf(int /*member*/, const HostId& id) const {
  const int64_t index = node_.members().IndexOf(id);
  const core::MemberView* view = index < 0 ? nullptr : node_.shown(static_cast<size_t>(index));
  if (view == nullptr) return Standing::kUnknown;
  switch (view->state) {
    case wire::State::kAlive:
    case wire::State::kLeaving:
      return Standing::kAlive;
    case wire::State::kSuspect:
      return Standing::kSuspect;
    case wire::State::kFailed:
      return Standing::kFailed;
    default:
      return Standing::kLeft;
  }
}

size_t CoreProcess::UpCount() const {
  return node_.shown_count(wire::State::kAlive) + node_.shown_count(wire::State::kSuspect);
}

size_t CoreProcess::DatagramBytesMax() const { return wire::limits::kDatagramBytesMax; }

size_t CoreProcess::MessageSize(std::string_view bytes) const {
  MUSTER_CHECK(bytes.size() > wire::limits::kFrameHeaderBytes);
  size_t length = 0;
  for (size_t i = 0; i < wire::limits::kFrameHeaderBytes; ++i) {
    length = length << 8 | static_cast<uint8_t>(bytes[i]);
  }
  // The simulated stream always delivers whole frames.
  MUSTER_CHECK(length > 0 && length <= wire::limits::kFrameBytesMax);
  MUSTER_CHECK(bytes.size() >= wire::limits::kFrameHeaderBytes + length);
  return wire::limits::kFrameHeaderBytes + length;
}

}  // namespace muster::sim
