#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "src/core/probing/prober.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

TEST(TriedPathsTest, NamesThePathsWithoutAnAnswer) {
  PartHarness h;
  h.Meet(3);
  const MemberTable& members = h.view.table();
  Flight flight;
  EXPECT_EQ(absl::StrJoin(TriedPaths(flight, nullptr, members), "; "), "udp: no answer")
      << "there was no other path";
  flight.indirect = true;
  EXPECT_EQ(absl::StrJoin(TriedPaths(flight, nullptr, members), "; "),
            "udp: no answer; tcp: no connection");
  flight.relays[0].id = IdOf(2);
  flight.relays[1].id = IdOf(3);
  flight.relay_count = 2;
  flight.stream_refused = true;
  const std::string relays = "udp: no answer; udp through " + members.DisplayName(2) + ", " +
                             members.DisplayName(3) + ": no answer";
  EXPECT_EQ(absl::StrJoin(TriedPaths(flight, nullptr, members), "; "), relays + "; tcp: refused");
  flight.stream_refused = false;
  flight.stream_accepted = true;
  EXPECT_EQ(absl::StrJoin(TriedPaths(flight, nullptr, members), "; "),
            relays + "; tcp: connected, but no answer");

  AnswerPath path = AnswerPath::kStream;
  EXPECT_EQ(absl::StrJoin(TriedPaths(flight, &path, members), "; "), relays);
  path = AnswerPath::kRelay;
  EXPECT_EQ(absl::StrJoin(TriedPaths(flight, &path, members), "; "), "udp: no answer");
  path = AnswerPath::kDatagram;
  EXPECT_EQ(absl::StrJoin(TriedPaths(flight, &path, members), "; "), "");
}

}  // namespace
}  // namespace muster::core
