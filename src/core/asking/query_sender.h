#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/asking/fragmented_payload.h"
#include "src/core/asking/query_messages.h"
#include "src/core/guests/fields.h"
#include "src/core/guests/guests.h"

namespace muster::core::asking {

// Sends query messages to members by id. Messages addressed to the local member go into a loopback
// queue, so that the local member can be queried like any other. The owner must drain that queue
// with TakeLoopbackMessages(), and handle each message as if it had come from the network.
class QuerySender {
 public:
  static constexpr size_t kBatchMax = 16;  // fragments per batch

  explicit QuerySender(const GuestTools& tools)
      : tools_(tools), mailer_(&tools.turn, tools.view, tools.part) {}

  template <typename Message>
  void Send(const HostId& to, const Message& message) {
    if (to == tools_.turn.identity.id) {
      Encode(tools_.turn.now, message, &to_self_.emplace_back());
    } else if (const MemberView* member = tools_.view.Find(to); member != nullptr) {
      mailer_.Send(member->attributes().address, message);
    }
  }

  // Sends up to kBatchMax of the `wanted` fragments. Only the last one carries the timestamp
  // `ref.stamp`, which tells the receiver that the batch has ended.
  template <typename Message>
  void SendBatch(const HostId& to, const QueryRef& ref, const FragmentedPayload& parcel,
                 const FragmentedPayload::Pieces& wanted) {
    size_t left = 0;
    for (size_t index = 0; index < parcel.count(); ++index) left += wanted.contains(index) ? 1 : 0;
    left = std::min(left, kBatchMax);
    for (size_t index = 0; left > 0; ++index) {
      if (!wanted.contains(index)) continue;
      const uint64_t stamp = --left == 0 ? ref.stamp : 0;
      Send(to, Message{{ref.lane, ref.number, stamp}, index, parcel.piece(index)});
    }
  }

  bool has_loopback_messages() const { return !to_self_.empty(); }
  std::vector<std::string> TakeLoopbackMessages() { return std::exchange(to_self_, {}); }

  void AddRoundTrip(const HostId& to, Duration round_trip) {
    if (to != tools_.turn.identity.id) mailer_.AddRoundTrip(round_trip);
  }
  Duration hop_time() { return mailer_.hop_time(); }

 private:
  GuestTools tools_;
  GuestMailer mailer_;
  std::vector<std::string> to_self_;
};

}  // namespace muster::core::asking
