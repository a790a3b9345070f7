#include "src/core/guests/guests.h"

#include <algorithm>

#include "src/base/check.h"

namespace muster::core {

Duration GuestMailer::hop_time() {
  if (SmoothedRtt(all_members_) == Duration()) {
    // Nobody has answered here yet, but some members have answered probes.
    for (const MemberView& member : view_.table().all()) {
      if (SmoothedRtt(member) != Duration()) AddRoundTrip(SmoothedRtt(member));
    }
  }
  if (SmoothedRtt(all_members_) == Duration()) return kPatienceMin;
  return AckTimeout(all_members_, kPatienceMin, kPatienceMax);
}

void Guests::Add(const std::vector<GuestMaker>& makers) {
  for (const GuestMaker& make : makers) {
    const auto part = static_cast<uint8_t>(all_.size() + 1);
    all_.push_back(make({part, turn_, view_, streams_}));
  }
}

Guest* Guests::Find(uint8_t part) {
  return part == 0 || part > all_.size() ? nullptr : all_[part - 1u].get();
}

bool Guests::OnPacket(const Source& source, const wire::Packet& packet) {
  Guest* guest = Find(packet.part);
  if (guest != nullptr) guest->OnPacket(source, packet.body);
  return guest != nullptr;
}

bool Guests::OnFrame(StreamId stream, const wire::StreamMessage& frame) {
  Guest* guest = Find(frame.part);
  if (guest == nullptr) return false;
  if (!view_.Has(frame.sender) || !guest->OnFrame(stream, frame.body)) streams_.Close(stream);
  return true;
}

void Guests::OnMember(const HostId& id) {
  for (const std::unique_ptr<Guest>& guest : all_) guest->OnMember(id);
}

void Guests::OnDigests(const Source& source, const wire::Packet& packet) {
  const size_t count = std::min(all_.size(), packet.digests.size());
  for (size_t i = 0; i < count; ++i) all_[i]->OnDigest(source, packet.digests[i]);
}

void Guests::OnUnknownDigests(const Source& source) {
  for (const std::unique_ptr<Guest>& guest : all_) guest->OnDigest(source, Guest::kUnknownDigest);
}

TimePoint Guests::next() const {
  TimePoint next = TimePoint::Never();
  for (const std::unique_ptr<Guest>& guest : all_) next = std::min(next, guest->next());
  return next;
}

void Guests::Run() {
  for (const std::unique_ptr<Guest>& guest : all_) guest->Run();
}

void Guests::Check() const {
  for (const std::unique_ptr<Guest>& guest : all_) guest->Check();
}

}  // namespace muster::core
