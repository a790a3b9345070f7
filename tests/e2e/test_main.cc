#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

#include "tests/e2e/harness/agent_process.h"
#include "tests/e2e/harness/child_process.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/testing/timing.h"

namespace {

void ExpectNoNewCrash() {
  static int seen = 0;
  const int count = muster::e2e::Process::CrashCount();
  if (count != seen) ADD_FAILURE() << muster::kNeverRetried << count - seen << " processes crashed";
  seen = count;
}

// Fails each test in which an agent or a command crashed, even if the test did not notice it.
class CrashListener : public testing::EmptyTestEventListener {
 public:
  void OnTestEnd(const testing::TestInfo&) override { ExpectNoNewCrash(); }
};

// Adds to the filter that the caller gave: it leaves out each case whose file ends differently.
void KeepCasesOf(std::string_view file) {
  std::string filter = GTEST_FLAG_GET(filter);
  if (filter.find('-') == std::string::npos) filter += '-';
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      if (std::string_view(test.file()).ends_with(file)) continue;
      filter += std::string(":") + suite.name() + "." + test.name();
    }
  }
  GTEST_FLAG_SET(filter, filter);
}

}  // namespace

// Each test program runs in its own network namespace. So all can use the same addresses and the
// default port, and do not disturb the machine.
int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  if (const char* file = std::getenv("CASES_OF")) KeepCasesOf(file);
  const absl::Status entered = muster::e2e::EnterOwnNetwork();
  if (!entered.ok()) {
    std::fprintf(stderr, "no network of our own: %s\n", entered.ToString().c_str());
    return 1;
  }
  if (muster::e2e::MusterBinary().empty()) {
    std::fprintf(stderr, "MUSTER_BINARY is not set: run this through bazel test\n");
    return 1;
  }
  testing::UnitTest::GetInstance()->listeners().Append(new CrashListener);
  muster::SetCheckAfterAttempt(ExpectNoNewCrash);
  return RUN_ALL_TESTS();
}
