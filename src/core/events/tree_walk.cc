#include "src/core/events/tree_walk.h"

#include <algorithm>

namespace muster::core::events {

void TreeWalk::Begin(const HostId& peer, const Address& address, const ReportRequest& report) {
  peer_ = peer;
  address_ = address;
  open_.assign(1, Prefix());
  SendAsk(report);
  // The first request is not retried: no progress is lost, and a host without responses starts a
  // new comparison in each probe period.
  tries_ = kTriesMax;
  late_at_ = turn_.now + Mailer::kPatienceMax;
}

bool TreeWalk::Awaits(const HostId& peer, const TreeAnswer& answer) const {
  return is_active() && peer == peer_ && answer.prefix == open_.back();
}

void TreeWalk::Descend(const TreeAnswer& answer) {
  open_.pop_back();
  for (size_t i = 0; i < kSums; ++i) {
    if ((answer.deeper >> i & 1) != 0) open_.push_back(answer.prefix.Child(i));
  }
  tries_ = 0;
  if (is_active()) SendAsk();
}

void TreeWalk::SendAsk(const ReportRequest& report) {
  const Duration patience = mailer_.HopTimeTo(peer_) * (int64_t{1} << tries_++);
  late_at_ = turn_.now + std::min(patience, Mailer::kPatienceMax);
  TreeAsk ask = marks_.SumsOf(open_.back());
  ask.report = report;
  mailer_.Send(address_, ask);
}

void TreeWalk::Run() {
  if (turn_.now >= next()) tries_ < kTriesMax ? SendAsk() : Stop();
}

}  // namespace muster::core::events
