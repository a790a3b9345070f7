// Agents that are killed, restarted or stopped while others send events: each gets every event
// once, in the order of its sender.

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/client/client.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/running_command.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

// Sends numbered events through an agent, in a thread of its own, until it is stopped.
class Source {
 public:
  explicit Source(const std::string& url) : thread_([this, url] { Run(url); }) {}
  ~Source() { Stop(); }
  // Returns the number of events that the agent has accepted.
  int Stop() {
    is_stopping_ = true;
    if (thread_.joinable()) thread_.join();
    return sent_;
  }

 private:
  void Run(const std::string& url) {
    api::Client client = *api::Client::Create(url);
    while (!is_stopping_) {
      const std::string body = absl::StrCat(R"({"name":"n","payload":")", sent_ + 1, "\"}");
      const auto answer = client.Call("POST", "/v1/user-events", body, kTestDeadline);
      ASSERT_TRUE(answer.ok()) << answer.status();
      ASSERT_EQ(answer->status, 200) << answer->body;
      ++sent_;
      HoldsFor(Duration::Millis(2), [] { return true; });
    }
  }

  std::atomic<bool> is_stopping_ = false;
  std::atomic<int> sent_ = 0;
  std::thread thread_;
};

struct Line {
  std::string id, type, from;
  int number = 0;
};

std::vector<Line> Parse(const std::string& output) {
  std::vector<Line> lines;
  std::istringstream stream(output);
  for (std::string text; std::getline(stream, text);) {
    const nlohmann::json event = nlohmann::json::parse(text, nullptr, false);
    if (!event.is_object() || event.value("type", "") == "hello") continue;  // a reader was killed
    Line line = {event.value("id", ""), event.value("type", ""), event["from"].value("name", "")};
    if (line.type == "user") line.number = std::stoi(event.value("payload", "0"));
    lines.push_back(line);
  }
  return lines;
}

class EventRecovery : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(cluster_.StartChain(4));
    ASSERT_TRUE(cluster_[kVictim].WaitRemembers());
    Read();
    // The first event shows that the reader is there.
    ASSERT_TRUE(WaitUntil(kTestDeadline, [&] {
      return cluster_[kVictim].Call("PUT", "/v1/cursors/c", R"({"after":"0-0"})").ok();
    }));
  }
  std::string Path(const std::string& name) { return cluster_.folder().path() + "/" + name; }
  // A reader that goes on where the last one has ended.
  void Read() {
    reader_.reset();
    reader_ = std::make_unique<RunningCommand>(
        Path(absl::StrCat("reader", ++readers_)),
        std::vector<std::string>{"events", "--type=user", "--cursor=c", "-o", "jsonl"},
        cluster_[kVictim].socket());
  }
  // All that the readers have printed so far. What they did not confirm comes again with its id.
  std::vector<Line> Seen() {
    std::vector<Line> seen;
    std::set<std::string> ids;
    for (int i = 1; i <= readers_; ++i) {
      for (const Line& line : Parse(ReadFile(Path(absl::StrCat("reader", i))))) {
        if (ids.insert(line.id).second) seen.push_back(line);
      }
    }
    return seen;
  }
  static std::map<std::string, int> Newest(const std::vector<Line>& lines) {
    std::map<std::string, int> newest;
    for (const Line& line : lines) newest[line.from] = line.number;
    return newest;
  }
  // If the disk stalls, an agent delivers events from memory. If it is killed then, its readers can
  // get them again, or get a gap. That is the only failure here that a stall can explain.
  void ExpectEachOnceInOrder(const std::function<std::vector<Line>()>& read,
                             const std::map<std::string, int>& sent, bool was_killed) {
    WaitUntil(kTestDeadline, [&] { return Newest(read()) == sent; });
    std::map<std::string, int> last;
    for (const Line& line : read()) {
      const char* const unless_killed = was_killed ? "" : kNeverRetried;
      ASSERT_EQ(line.type, "user") << unless_killed << line.id;
      ASSERT_GT(line.number, last[line.from]) << unless_killed << line.from << " " << line.id;
      ASSERT_EQ(line.number, ++last[line.from]) << kNeverRetried << line.from << " " << line.id;
    }
    EXPECT_EQ(last, sent) << kNeverRetried << cluster_.Describe();
  }

  // Ends the victim's run several times while the others send.
  void Recover(bool kills, const std::function<void(Agent& victim)>& end_run) {
    Source first(cluster_[0].url());
    Source second(cluster_[1].url());
    for (int round = 1; round <= 10; ++round) {
      const int before = static_cast<int>(Seen().size());
      ASSERT_TRUE(WaitUntil(kTestDeadline, [&] {
        return static_cast<int>(Seen().size()) > before + 20;
      })) << cluster_.Describe();
      ASSERT_NO_FATAL_FAILURE(end_run(cluster_[kVictim]));
      Read();
    }
    const std::map<std::string, int> sent = {{"n1", first.Stop()}, {"n2", second.Stop()}};
    ASSERT_FALSE(HasFailure()) << "the agent may have accepted an event that was not counted";
    ASSERT_NO_FATAL_FAILURE(ExpectEachOnceInOrder([&] { return Seen(); }, sent, kills));
    // The same for a reader that gets everything from disk.
    reader_.reset();
    reader_ = std::make_unique<RunningCommand>(
        Path("all"),
        std::vector<std::string>{"events", "--type=user", "--from-start", "-o", "jsonl"},
        cluster_[kVictim].socket());
    ExpectEachOnceInOrder([&] { return Parse(ReadFile(Path("all"))); }, sent, kills);
  }

  static constexpr size_t kVictim = 2;
  Cluster cluster_{"local", kNeverFail};
  int readers_ = 0;
  std::unique_ptr<RunningCommand> reader_;
};

TIMING_TEST_F(EventRecovery, AfterAKill, kJournalStall) {
  Recover(/*kills=*/true, [&](Agent& victim) {
    victim.Kill();
    reader_.reset();
    ASSERT_OK(cluster_.StartAgent(kVictim, false));
  });
}

TIMING_TEST_F(EventRecovery, AfterARestartOfTheProgram, kDiskStall) {
  Recover(/*kills=*/false, [&](Agent& victim) {
    const CommandResult restarted = victim.Run({"restart"});
    ASSERT_EQ(restarted.exit_code, 0) << restarted.err;
    reader_.reset();
  });
}

TIMING_TEST_F(EventRecovery, AfterAStop, kDiskStall) {
  Recover(/*kills=*/false, [&](Agent& victim) {
    victim.Terminate();
    ASSERT_EQ(victim.WaitExit(), 0);
    reader_.reset();
    ASSERT_OK(cluster_.StartAgent(kVictim, false));
  });
}

// The sender itself is killed: what it has confirmed reaches the others.
TIMING_TEST_F(EventRecovery, AKilledSenderLosesNoAcceptedEvent, kJournalStall) {
  int accepted = 0;
  for (int round = 1; round <= 5; ++round) {
    for (int i = 0; i < 20; ++i) {
      const std::string body = absl::StrCat(R"({"name":"n","payload":")", ++accepted, "\"}");
      const auto answer = cluster_[3].Call("POST", "/v1/user-events", body);
      ASSERT_OK(answer.status());
      ASSERT_FALSE(answer->contains("unsaved")) << "the write was late";
    }
    cluster_[3].Kill();
    ASSERT_OK(cluster_.StartAgent(3, false));
  }
  ExpectEachOnceInOrder([&] { return Seen(); }, {{"n4", accepted}}, /*was_killed=*/false);
}

}  // namespace
}  // namespace muster::e2e
