#include "src/agent/events/waiting_senders.h"

#include <algorithm>

namespace muster::agent {

void WaitingSenders::Add(const core::events::SendResult& result, Done done) {
  Sender sender{{result, 0, {}}, std::move(done)};
  if (result.request != 0) {
    for_receipts_.Insert(result.request, std::move(sender));
  } else {
    for_disk_.push_back(std::move(sender));
  }
}

void WaitingSenders::TakeReceipts(const core::EventReport& report) {
  Sender* const found = for_receipts_.Find(report.request);
  if (found == nullptr) return;
  Sender sender = std::move(*found);
  for_receipts_.Erase(report.request);
  sender.sent.expected = report.expected;
  sender.sent.missing = report.missing;
  const Sequence sequence = sender.sent.result.sequence;
  if (sequence <= released_) return Respond(std::move(sender));
  const auto later = std::ranges::upper_bound(
      for_disk_, sequence, {}, [](const Sender& each) { return each.sent.result.sequence; });
  for_disk_.insert(later, std::move(sender));
}

void WaitingSenders::Release(const Sequence& last) {
  released_ = last;
  while (!for_disk_.empty() && for_disk_.front().sent.result.sequence <= released_) {
    Sender sender = std::move(for_disk_.front());
    for_disk_.pop_front();
    Respond(std::move(sender));
  }
}

void WaitingSenders::Respond(Sender sender) const {
  if (sender.sent.result.sequence > stored_) sender.sent.unsaved = why_unsaved_();
  sender.done(sender.sent);
}

}  // namespace muster::agent
