// A minute of everything at once: kills, leaves, restarts, freezes, packet loss and outages of the
// datastore. `tools/soak` does the same for hours.

#include "bench/soak/soak.h"

#include <gtest/gtest.h>

#include "tests/e2e/cluster_test.h"

namespace muster::e2e {
namespace {

TIMING_TEST(SoakTest, AgentsRecoverAndLoseNoEvent, kJournalStall) {
  bench::SoakOptions options;
  options.agents = 8;
  options.span = Duration::Seconds(40);
  options.trouble = Duration::Seconds(20);
  options.freeze_max = Duration::Seconds(3);
  ASSERT_OK(bench::RunSoak(options));
}

}  // namespace
}  // namespace muster::e2e
