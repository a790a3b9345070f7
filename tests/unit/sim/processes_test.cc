#include "src/sim/processes.h"

#include <memory>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"
#include "tests/unit/sim/echo_process.h"

namespace muster::sim {
namespace {

class CheckedProcess final : public EchoProcess {
 public:
  CheckedProcess(const ProcessStart& start, std::vector<Note>* notes, size_t* checks)
      : EchoProcess(start, notes), checks_(*checks) {}
  void Check() const override { ++checks_; }

 private:
  size_t& checks_;
};

// How often two hosts that ping each other for a second are checked; `*inputs` is how many inputs
// they got.
size_t Checks(bool check_processes, size_t* inputs) {
  ClusterConfig config;
  config.check_processes = check_processes;
  size_t checks = 0;
  std::vector<EchoProcess::Note> notes;
  Cluster cluster(config);
  for (int host = 0; host < 2; ++host) {
    HostConfig of_host;
    of_host.seeds = {DefaultAddress(1 - host)};
    of_host.factory = [&](const ProcessStart& start) {
      return std::make_unique<CheckedProcess>(start, &notes, &checks);
    };
    cluster.AddHost(std::move(of_host));
    cluster.Start(host);
  }
  cluster.RunFor(Duration::Millis(1050));
  EXPECT_TRUE(cluster.Leave(0).ok());
  *inputs = notes.size();
  return checks;
}

TEST(ProcessesTest, AProcessIsCheckedAfterEveryEighthInputWhereTheConfigWantsIt) {
  size_t inputs = 0;
  const size_t checks = Checks(true, &inputs);
  EXPECT_EQ(checks, inputs / 8);
  EXPECT_GT(inputs, 60u);  // starts, deadlines, datagrams, streams and a command
  EXPECT_EQ(Checks(false, &inputs), 0u);
}

}  // namespace
}  // namespace muster::sim
