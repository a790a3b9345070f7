#include "src/runtime/address_probe.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/wire/codec.h"
#include "src/wire/limits.h"
#include "src/wire/message.h"

namespace muster::runtime {
namespace {

std::string EncodeRequest(const core::Node& node) {
  const core::Identity& self = node.identity();
  wire::Update record;
  record.id = self.id;
  record.incarnation = node.members().self().incarnation;
  record.state = wire::State::kAlive;
  record.attributes = self.attributes;
  std::string updates;
  wire::EncodeUpdate(record, &updates);

  wire::StreamMessage join;
  join.type = wire::StreamType::kJoin;
  join.sender = self.id;
  join.target = self.id;
  join.epoch = record.incarnation.epoch();
  join.boot = self.attributes.boot;
  join.cluster = self.cluster;
  std::string frame;
  wire::Codec(self.cluster).EncodeFrame(join, updates, &frame);
  return frame;
}

}  // namespace

[[gnu::cold]] void AddressProbe::Start(const core::Node& node, const Address& bound) {
  if (std::exchange(is_running_, true)) return;
  const Address& advertised = node.identity().attributes.address;
  request_ = EncodeRequest(node);
  cluster_ = node.identity().cluster;
  if_found_ = {errors::kAddressTaken,
               absl::StrCat("the advertised address ", advertised.ToString(),
                            " leads to another agent; this one listens on ", bound.ToString()),
               "set --advertise to an address that leads to this agent, and restart it; behind "
               "NAT, check the port forwarding"};
  stream_ -= 2;
  streams_.Open(stream_, advertised, node.options().stream_budget);
}

void AddressProbe::Reset() {
  streams_.CloseAfterFlush(stream_);
  OnEnded(false);
}

void AddressProbe::OnMessage(std::string_view body) {
  wire::StreamMessage response;
  wire::Codec(cluster_).DecodeFrame(body, &response);
  streams_.CloseAfterFlush(stream_);
  OnEnded(response.type == wire::StreamType::kJoinAnswer ||
          response.type == wire::StreamType::kWrongCluster);
}

void AddressProbe::OnEnded(bool is_other_agent) {
  is_running_ = false;
  error_ = is_other_agent ? if_found_ : Error();
  if (is_other_agent) on_found_();
}

bool AddressProbe::IsRequest(std::string_view body) const {
  return request_.size() == wire::limits::kFrameHeaderBytes + body.size() &&
         request_.ends_with(body);
}

}  // namespace muster::runtime
