// One member is much more distant than the others, and has no zone. The cluster is so large that
// most members never probe it, so they do not know its round trip.

#include <cstddef>
#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

using core::EventReport;

constexpr int kMembers = 30;
constexpr int kDistant = kMembers - 1;

// The parameter is the round trip in milliseconds.
class DistantMemberTest : public ::testing::TestWithParam<int64_t> {
 protected:
  DistantMemberTest() {
    for (int host = 0; host < kMembers; ++host) cluster_.AddHost("n" + std::to_string(host + 1));
    cluster_.network().SetHostDelay(kDistant, round_trip_ / 2, round_trip_ / 2);
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(20));
  }

  // Returns whether all members have confirmed the event within its timeout.
  bool SendToAll(int sender, size_t bytes) {
    bool has_ended = false, is_confirmed = false;
    cluster_.events().SetListener([&](int, const EventReport& report) {
      if (report.kind != EventReport::Kind::kReceipts) return;
      has_ended = true;
      is_confirmed = report.missing.empty();
    });
    core::events::Draft draft;
    draft.name = "deploy";
    draft.payload = std::string(bytes, 'a');
    draft.receipts = kMembers;
    draft.patience = Duration::Seconds(2) + round_trip_ * 10;
    EXPECT_TRUE(cluster_.events().Send(sender, draft).status.ok());
    cluster_.RunUntil([&] { return has_ended; }, draft.patience * 2);
    cluster_.events().SetListener(nullptr);
    return is_confirmed;
  }

  const Duration round_trip_ = Duration::Millis(GetParam());
  Cluster cluster_{ClusterConfig()};
};

INSTANTIATE_TEST_SUITE_P(RoundTrips, DistantMemberTest, ::testing::Values(40, 150, 300, 600));

TEST_P(DistantMemberTest, EverySenderGetsItsReceipt) {
  for (int sender = 0; sender < kMembers; ++sender) {
    for (const size_t bytes : {100, 20'000, 100})
      EXPECT_TRUE(SendToAll(sender, bytes)) << "sender " << sender << ", " << bytes << " bytes";
  }
}

}  // namespace
}  // namespace muster::sim
