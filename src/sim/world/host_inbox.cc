#include "src/sim/world/host_inbox.h"

#include <utility>

#include "src/base/check.h"

namespace muster::sim {

bool HostInbox::AddDatagram(const Address& from, std::string_view bytes) {
  const size_t charge = bytes.size() + kUdpOverheadBytes;
  if (udp_bytes_ + charge > kUdpBufferBytes) return false;
  udp_bytes_ += charge;
  Input input;
  input.from = from;
  input.bytes.assign(bytes);
  inputs_.push_back(std::move(input));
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

std::deque<HostInbox::Input> HostInbox::TakeAll() {
  std::deque<Input> inputs = std::exchange(inputs_, {});
  Clear();
  return inputs;
}

void HostInbox::PutBack(std::deque<Input> inputs, size_t first) {
  MUSTER_CHECK(inputs_.empty());
  inputs.erase(inputs.begin(), inputs.begin() + static_cast<ptrdiff_t>(first));
  for (const Input& input : inputs) {
    if (input.kind == Input::Kind::kDatagram) {
      udp_bytes_ += input.bytes.size() + kUdpOverheadBytes;
    } else if (input.kind == Input::Kind::kOpened) {
      ++opened_;
    }
  }
  inputs_ = std::move(inputs);
}

void HostInbox::Clear() {
  inputs_.clear();
  udp_bytes_ = 0;
  opened_ = 0;
}

}  // namespace muster::sim
