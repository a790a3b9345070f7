#include "src/sim/world/host_inbox.h"

#include <utility>

#include "src/base/check.h"

namespace muster::sim {

bool HostInbox::AddDatagram(const Address& from, std::string_view bytes) {
  const size_t charge = bytes.size() + kUdpOverheadBytes;
  if (udp_bytes_ + charge > kUdpBufferBytes) return false;
  udp_bytes_ += charge;
  inputs_.push_back({.from = from, .bytes = std::string(bytes)});
  return true;
}

void HostInbox::Add(Input input) {
  if (input.kind == Input::Kind::kOpened) ++opened_;
  inputs_.push_back(std::move(input));
}

HostInbox::Input HostInbox::TakeFirst() {
  MUSTER_CHECK(!inputs_.empty());
  Input input = std::move(inputs_.front());
  inputs_.pop_front();
  if (input.kind == Input::Kind::kDatagram) {
    udp_bytes_ -= input.bytes.size() + kUdpOverheadBytes;
  } else if (input.kind == Input::Kind::kOpened) {
    --opened_;
  }
  return input;
}

}  // namespace muster::sim
