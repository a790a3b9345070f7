// T-1, T-3, T-31: forged, repeated and plain datagrams at a high rate, with and without encryption.
// They change nothing and get no answer, and the agents go on answering probes.
//
// The long form sends a million datagrams in 10 s, and repeats a minute of traffic:
//     bazel test //tests/hardening:forger_test --test_env=MUSTER_LONG=1 --test_output=all

#include "tests/hardening/forger.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/rng.h"
#include "src/wire/message.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/unchanged.h"
#include "tests/testing/forge.h"

namespace muster::hardening {
namespace {

constexpr size_t kMembers = 5;
constexpr uint64_t kSeed = 1;
constexpr size_t kLogBytesMax = 10'000;  // by which an agent's log may grow in one attack
// Agents cannot reach these addresses, but each packet to them is counted.
constexpr char kStrangers[] = "127.0.9.0/24";
constexpr uint32_t kFirstStranger = 0x7f000901;

struct Amounts {
  uint64_t datagrams;
  uint64_t per_second;
  Duration recorded;
  uint64_t repetitions;
};
Amounts HowMuch() {
  if (getenv("MUSTER_LONG") != nullptr) return {1'000'000, 100'000, Duration::Seconds(60), 10};
  return {100'000, 20'000, Duration::Seconds(3), 3};
}

enum class Network { kPlain, kSealed };

class Forged : public ::testing::TestWithParam<Network> {
 protected:
  void SetUp() override {
    std::vector<std::string> flags;
    if (GetParam() == Network::kSealed) {
      const std::string key_file = cluster_.folder().path() + "/key";
      ASSERT_OK(e2e::WriteKeyFile(key_file));
      flags.push_back("--key-file=" + key_file);
    }
    for (size_t i = 0; i < kMembers; ++i) {
      const std::vector<size_t> peers = i == 0 ? std::vector<size_t>() : std::vector<size_t>{0};
      cluster_.Add(peers, flags);
      ASSERT_OK(cluster_.StartAgent(i));
    }
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
    ASSERT_OK(cluster_.WatchAll());
    absl::StatusOr<Forger> forger = Forger::Open();
    ASSERT_OK(forger.status());
    forger_.emplace(*std::move(forger));
    TakeNote();
    ASSERT_OK(strangers_.Blackhole({kStrangers}));
  }

  // What must not change from now on.
  void TakeNote() {
    before_.emplace(&cluster_);
    log_bytes_.clear();
    for (size_t i = 0; i < kMembers; ++i) log_bytes_.push_back(cluster_[i].Log().size());
  }
  // What the members send each other in this time.
  std::vector<Datagram> Record(Duration span) {
    absl::StatusOr<std::unique_ptr<Recorder>> recorder = Recorder::Start();
    EXPECT_TRUE(recorder.ok()) << recorder.status();
    if (!recorder.ok()) return {};
    e2e::HoldsFor(span, [] { return true; });
    std::vector<Datagram> recorded = (*recorder)->Stop();
    EXPECT_GE(recorded.size(), 2 * kMembers);
    return recorded;
  }
  uint64_t Rejected() {
    uint64_t total = 0;
    for (size_t i = 0; i < kMembers; ++i) total += cluster_[i].RejectedTotal();
    return total;
  }

  // Sends the datagrams. Meanwhile members ping each other on a user's request, and all answer.
  void Attack(uint64_t count, const std::function<void(uint64_t, Datagram*)>& make) {
    const uint64_t rejected = Rejected();
    uint64_t sent = 0;
    std::atomic<bool> is_over = false;
    std::thread attacker([&] {
      sent = forger_->Send(count, HowMuch().per_second, make);
      is_over = true;
    });
    std::vector<double> round_trips;
    size_t pings = 0;
    while (!is_over) {
      const size_t from = pings++ % kMembers;
      const std::string to = cluster_[(from + 1) % kMembers].name();
      const auto answer = cluster_[from].Call("POST", absl::StrCat("/v1/members/", to, "/ping"));
      if (answer.ok() && answer->value("answered", false)) {
        round_trips.push_back(answer->value("rtt_ms", 0.0));
      }
      e2e::HoldsFor(Duration::Millis(10), [&] { return !is_over; });
    }
    attacker.join();
    EXPECT_EQ(sent, count);
    EXPECT_EQ(round_trips.size(), pings) << "a probe was not answered";
    std::sort(round_trips.begin(), round_trips.end());
    std::cout << sent << " datagrams sent, " << Rejected() - rejected << " counted as rejected; "
              << pings << " pings, 99 of 100 within "
              << (round_trips.empty() ? 0 : round_trips[round_trips.size() * 99 / 100]) << " ms\n";
  }
  void ExpectNoEffect() {
    before_->Expect();
    EXPECT_EQ(strangers_.dropped().value_or(e2e::Counter{1, 1}).packets, 0u) << "answers";
    for (size_t i = 0; i < kMembers; ++i) {
      EXPECT_LT(cluster_[i].Log().size(), log_bytes_[i] + kLogBytesMax) << cluster_[i].name();
    }
  }

  e2e::Cluster cluster_;
  e2e::PacketFilter strangers_;
  std::optional<Forger> forger_;
  std::optional<e2e::Unchanged> before_;
  std::vector<size_t> log_bytes_;
};

// Random bytes, random bytes behind a true header, and true datagrams with one bit flipped. Half of
// the last ones seem to come from their true sender.
TIMING_TEST_P(Forged, RandomAndAlteredDatagramsChangeNothing, e2e::kSuspicionStall) {
  const std::vector<Datagram> recorded = Record(Duration::Seconds(3));
  ASSERT_FALSE(recorded.empty());
  Rng rng(kSeed);
  const uint64_t rejected = Rejected();
  Attack(HowMuch().datagrams, [&](uint64_t number, Datagram* datagram) {
    *datagram = recorded[rng.Below(recorded.size())];
    std::string& bytes = datagram->payload;
    const uint64_t kind = number % 4;
    if (kind < 2) {
      const size_t kept = kind == 0 ? 0 : std::min<size_t>(bytes.size(), 10);
      bytes.resize(std::max<size_t>(kept, 1 + rng.Below(1300)));
      for (size_t i = kept; i < bytes.size(); ++i) bytes[i] = static_cast<char>(rng.Next());
    } else {
      bytes[rng.Below(bytes.size())] ^= static_cast<char>(1 << rng.Below(8));
    }
    if (kind == 3) return;
    datagram->from = Address::V4(kFirstStranger + static_cast<uint32_t>(number % 200), 7946);
  });
  EXPECT_GT(Rejected() - rejected, HowMuch().datagrams / 2) << "too few have arrived";
  ExpectNoEffect();
}

// Each datagram goes to every member, also to those that it was not for. One of them has restarted
// since, and has forgotten what it got before.
TIMING_TEST_P(Forged, RepeatedTrafficChangesNothing, e2e::kSuspicionStall) {
  const std::vector<Datagram> recorded = Record(HowMuch().recorded);
  ASSERT_FALSE(recorded.empty());
  cluster_[1].Kill();
  ASSERT_OK(cluster_.StartAgent(1));
  ASSERT_OK(cluster_.Watch(1));
  const auto is_known = [&] {  // by all others, with its new incarnation
    const Incarnation own = cluster_[1].Members()["n2"].incarnation;
    for (size_t i = 0; i < kMembers; ++i) {
      if (cluster_[i].Members()["n2"].incarnation != own) return false;
    }
    return true;
  };
  ASSERT_TRUE(e2e::WaitUntil(kTestDeadline, is_known)) << cluster_.Describe();
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  TakeNote();
  const uint64_t size = recorded.size();
  Attack(size * kMembers * HowMuch().repetitions, [&](uint64_t number, Datagram* datagram) {
    *datagram = recorded[number % size];
    datagram->to = Address::Parse(cluster_[number / size % kMembers].ip()).value();
  });
  ExpectNoEffect();
}

// Only who has the key can read what members tell each other.
TEST_P(Forged, ATagCanBeReadInAPlainClusterOnly) {
  const std::string tag = "who-can-read-this";
  absl::StatusOr<std::unique_ptr<Recorder>> recorder = Recorder::Start();
  ASSERT_OK(recorder.status());
  ASSERT_OK(
      cluster_[0].Call("PUT", "/v1/self/tags", R"({"tags":{"a":")" + tag + R"("}})").status());
  ASSERT_TRUE(e2e::WaitUntil(kTestDeadline, [&] {
    const auto member = cluster_[kMembers - 1].Get("/v1/members/n1");
    return member.ok() && member->dump().find(tag) != std::string::npos;
  }));
  const std::vector<Datagram> recorded = (*recorder)->Stop();
  const bool is_readable = std::any_of(recorded.begin(), recorded.end(), [&](const auto& datagram) {
    return datagram.payload.find(tag) != std::string::npos;
  });
  EXPECT_EQ(is_readable, GetParam() == Network::kPlain);
}

INSTANTIATE_TEST_SUITE_P(Networks, Forged, ::testing::Values(Network::kPlain, Network::kSealed),
                         [](const auto& parameter) {
                           return parameter.param == Network::kPlain ? "Plain" : "Sealed";
                         });

// In a plain cluster, each of these claims would make the others ask or refute.
class SealedOnly : public Forged {};

TIMING_TEST_P(SealedOnly, PlainClaimsAreNotHeard, e2e::kSuspicionStall) {
  std::vector<Datagram> claims;
  ::muster::testing::Forge forge("default");
  for (const auto& [name, row] : cluster_[0].Members()) {
    const HostId id = *HostId::FromHex(row.id);
    for (const wire::State state :
         {wire::State::kSuspect, wire::State::kFailed, wire::State::kLeaving, wire::State::kLeft}) {
      wire::Update claim;
      claim.id = id;
      claim.incarnation = row.incarnation;
      claim.state = state;
      const Address from = Address::Parse(row.address).value();
      claims.push_back({from, from, forge.Gossip(id, claim.incarnation.epoch(), claim)});
    }
  }
  ASSERT_EQ(claims.size(), 4 * kMembers);
  const uint64_t rejected = Rejected();
  Attack(HowMuch().datagrams, [&](uint64_t number, Datagram* datagram) {
    *datagram = claims[number % claims.size()];
    datagram->to = Address::Parse(cluster_[number / claims.size() % kMembers].ip()).value();
  });
  EXPECT_GT(Rejected() - rejected, HowMuch().datagrams / 2) << "too few have arrived";
  ExpectNoEffect();
}

INSTANTIATE_TEST_SUITE_P(Networks, SealedOnly, ::testing::Values(Network::kSealed));

}  // namespace
}  // namespace muster::hardening
