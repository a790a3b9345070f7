// Questions to all members, in virtual time, on a network that loses packets.

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/asking/port.h"
#include "src/core/node.h"
#include "src/sim/cluster.h"
#include "src/sim/world/core_process.h"

namespace muster::sim {
namespace {

using core::AskReport;

constexpr Duration kDiskTime = Duration::Millis(30);  // before a host answers

// What a host knows, and what it shall do. Survives its process.
struct Notes {
  core::asking::Port* port = nullptr;
  TimePoint ask_at = TimePoint::Never();
  std::vector<std::string> questions;  // that others have asked
  std::map<HostId, int> answers;       // to its own question
  std::vector<HostId> missing;
  bool has_ended = false;
};

// A node whose host writes for a moment before it answers.
class Answerer : public CoreProcess {
 public:
  Answerer(const ProcessStart& start, core::RecordPool* pool, Notes* notes)
      : CoreProcess(core::Options(), IdentityOf(start), start.seed, start.now, pool,
                    {{core::asking::MakeGuest(&notes->port)}}, *start.seeds),
        notes_(*notes) {}

  void OnDatagram(TimePoint now, const Address& from, std::string_view bytes,
                  Outputs& out) override {
    CoreProcess::OnDatagram(now, from, bytes, out);
    Read(now, out);
  }
  void OnDeadline(TimePoint now, core::Backlog backlog, Outputs& out) override {
    CoreProcess::OnDeadline(now, backlog, out);
    if (notes_.ask_at <= now) {
      notes_.ask_at = TimePoint::Never();
      node().Command(
          now, [&] { ASSERT_TRUE(notes_.port->Ask("ready?", Duration::Seconds(20)).ok()); },
          out.effects());
    }
    while (!open_.empty() && open_.front().at <= now) {
      const Open due = open_.front();
      open_.erase(open_.begin());
      node().Command(
          now, [&] { notes_.port->Answer(due.number, "yes"); }, out.effects());
    }
    Read(now, out);
  }
  TimePoint NextDeadline() const override {
    const TimePoint next = std::min(CoreProcess::NextDeadline(), notes_.ask_at);
    return open_.empty() ? next : std::min(next, open_.front().at);
  }

 private:
  struct Open {
    TimePoint at;
    uint64_t number;
  };

  static core::Identity IdentityOf(const ProcessStart& start) {
    core::Identity identity;
    identity.id = start.id;
    identity.epoch = start.epoch;
    identity.cluster = "default";
    identity.attributes.name = "n" + std::to_string(start.host);
    identity.attributes.address = start.address;
    identity.attributes.boot = static_cast<uint64_t>(start.now.micros());
    identity.attributes.agent = "sim";
    return identity;
  }

  void Read(TimePoint now, Outputs& out) {
    for (const AskReport& report : out.effects().ask_reports()) {
      switch (report.kind) {
        case AskReport::Kind::kQuestion:
          notes_.questions.push_back(report.body);
          open_.push_back({now + kDiskTime, report.number});
          break;
        case AskReport::Kind::kAnswer:
          EXPECT_EQ(report.body, "yes");
          ++notes_.answers[report.member];
          break;
        case AskReport::Kind::kEnd:
          notes_.missing = report.missing;
          notes_.has_ended = true;
          break;
      }
    }
  }

  Notes& notes_;
  std::vector<Open> open_;
};

class AskingTest : public ::testing::Test {
 protected:
  int Add(const std::string& name) {
    HostConfig config;
    config.name = name;
    config.factory = [this](const ProcessStart& start) {
      return std::make_unique<Answerer>(start, &pool_, &notes_[start.host]);
    };
    const int host = cluster_.AddHost(std::move(config));
    if (host > 0) cluster_.config(host).seeds = {DefaultAddress(0)};
    return host;
  }
  size_t UpAt(int host) const { return cluster_.host(host).process()->UpCount(); }
  HostId IdOf(int host) const { return cluster_.host(host).disk().id; }

  core::RecordPool pool_;
  std::map<int, Notes> notes_;
  Cluster cluster_{ClusterConfig()};
};

TEST_F(AskingTest, AllAnswerOnceAlthoughPacketsGetLost) {
  constexpr int kMembers = 40;
  constexpr int kCrashed = 7;
  for (int i = 0; i < kMembers; ++i) cluster_.Start(Add("n" + std::to_string(i)));
  ASSERT_TRUE(cluster_.RunUntil([&] { return UpAt(0) == kMembers && UpAt(3) == kMembers; },
                                Duration::Seconds(60)));
  cluster_.RunFor(Duration::Seconds(5));

  // At such a loss, the join itself could take longer than the question.
  const int late = Add("late");
  cluster_.Start(late);
  ASSERT_TRUE(cluster_.RunUntil([&] { return UpAt(0) > kMembers; }, Duration::Seconds(1),
                                Duration::Micros(10)));
  ASSERT_EQ(UpAt(3), kMembers);

  cluster_.network().SetLoss(300'000);
  cluster_.faults().Crash(kCrashed);
  Notes& asker = notes_[3];
  asker.ask_at = cluster_.LocalTime(3) + Duration::Micros(1);
  ASSERT_TRUE(cluster_.RunUntil([&] { return asker.has_ended; }, Duration::Seconds(30)));

  EXPECT_EQ(asker.missing, std::vector<HostId>{IdOf(kCrashed)});
  for (int host = 0; host <= late; ++host) {
    if (host == 3 || host == kCrashed) continue;
    EXPECT_EQ(asker.answers[IdOf(host)], 1) << host;
    EXPECT_EQ(notes_[host].questions, std::vector<std::string>{"ready?"}) << host;
  }
}

}  // namespace
}  // namespace muster::sim
