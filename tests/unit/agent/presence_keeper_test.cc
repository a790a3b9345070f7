#include "src/agent/datastore/presence_keeper.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/runtime/loop/clock.h"
#include "tests/unit/member/test_host.h"
#include "tests/unit/runtime/loop.h"
#include "tests/unit/store/memory_store.h"

namespace muster::agent {
namespace {

using State = store::PresenceStatus::State;

constexpr uint32_t kLoopback = 0x7f000001;

// Agents on loopback. Their keepers share one table in memory.
struct TestHost {
  std::unique_ptr<runtime::Driver> driver;
  std::unique_ptr<PresenceKeeper> keeper;
  std::vector<std::pair<api::StoreEvent, std::string>> events;
  std::vector<core::EventType> stops;

  HostId id() const { return driver->node().id(); }
  size_t up() const { return driver->node().members().up_count(); }
};

class PresenceKeeperTest : public testing::Test {
 protected:
  ~PresenceKeeperTest() override {
    for (const auto& host : hosts_) {
      if (host->driver != nullptr) Stop(*host, false);
    }
  }

  TestHost& Start(uint64_t number, std::optional<uint64_t> id = std::nullopt) {
    hosts_.push_back(std::make_unique<TestHost>());
    TestHost* const host = hosts_.back().get();
    runtime::Driver::Config config = member::LoopbackMember(id.value_or(number), number);
    config.start.former = former_;
    auto driver = runtime::Driver::Start(loop_.get(), std::move(config));
    EXPECT_TRUE(driver.ok()) << driver.status();
    host->driver = *std::move(driver);
    PresenceKeeper::Options options;
    options.driver = host->driver.get();
    options.kind = "memory";
    options.url = "memory:";
    options.seed = number;
    options.open = [this](store::PresenceOptions wanted) {
      return std::make_unique<store::fixtures::MemoryStore>(std::move(wanted), &table_);
    };
    options.on_event = [host](api::StoreEvent event, const std::string& detail) {
      host->events.emplace_back(event, detail);
    };
    host->keeper = std::make_unique<PresenceKeeper>(std::move(options));
    host->driver->AddListener([host](TimePoint, const core::Event& event) {
      if (event.type == core::EventType::kStopRefused) host->stops.push_back(event.type);
      if (host->keeper != nullptr) host->keeper->OnEvent(event);
    });
    return *host;
  }

  void Stop(TestHost& host, bool goodbye) {
    bool clean = false;
    bool closed = false;
    host.keeper->Close(goodbye, [&](bool was_clean) {
      clean = was_clean;
      closed = true;
    });
    ASSERT_TRUE(loop_.RunUntil([&] { return closed; }));
    EXPECT_TRUE(clean);
    host.keeper.reset();
    loop_.Close(*host.driver);
    host.driver.reset();
  }

  // The rows in the store, as another program reads them.
  std::vector<store::PresenceRow> Rows(TestHost& host) {
    std::vector<store::PresenceRow> rows;
    bool done = false;
    host.keeper->List([&](absl::StatusOr<std::vector<store::PresenceRow>> listed) {
      EXPECT_TRUE(listed.ok()) << listed.status();
      if (listed.ok()) rows = *std::move(listed);
      done = true;
    });
    EXPECT_TRUE(loop_.RunUntil([&] { return done; }));
    return rows;
  }

  bool Meet(size_t count) {
    return loop_.RunUntil([&] {
      return std::all_of(hosts_.begin(), hosts_.end(), [&](const auto& host) {
        return host->driver == nullptr || host->up() == count;
      });
    });
  }

  // A row of a host that does not exist.
  void Plant(uint64_t id, const Address& address, Incarnation incarnation, Duration age = {}) {
    store::PresenceRecord record;
    record.cluster = "default";
    record.id = {id, 1};
    record.name = "n" + std::to_string(id);
    record.address = address;
    record.incarnation = incarnation;
    record.agent = "test";
    table_.rows[record.id] = {record, runtime::MonotonicNow() - age, Duration::Seconds(3600)};
  }

  // A member of the last run, for the next Start(). Returns its address, at which nobody listens.
  Address Remember(uint64_t id, Incarnation incarnation, wire::State state) {
    wire::Update& member = former_.emplace_back();
    member.id = {id, 1};
    member.incarnation = incarnation;
    member.state = state;
    if (state == wire::State::kLeft) member.reason = wire::Reason::kForced;
    member.attributes = member::LoopbackMember(id, 1).identity.attributes;
    member.attributes->address = Address::V4(kLoopback + static_cast<uint32_t>(id), 1);
    return member.attributes->address;
  }

  runtime::Loop loop_;
  store::fixtures::MemoryTable table_;
  std::vector<wire::Update> former_;
  std::vector<std::unique_ptr<TestHost>> hosts_;
};

TEST_F(PresenceKeeperTest, HostsThatStartTogetherFindEachOtherThroughTheStoreAlone) {
  for (uint64_t i = 1; i <= 6; ++i) Start(i);
  EXPECT_TRUE(Meet(6));
  EXPECT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 6; }));
  for (const auto& host : hosts_) {
    EXPECT_TRUE(loop_.RunUntil([&] { return host->keeper->status().refreshes > 0; }));
    EXPECT_EQ(host->keeper->status().state, State::kOk);
    EXPECT_EQ(host->keeper->status().refreshes, 1u);
    EXPECT_GT(host->keeper->status().next_refresh, runtime::MonotonicNow());
    EXPECT_TRUE(host->events.empty());
  }
}

TEST_F(PresenceKeeperTest, AnAddressThatThisRunHadIsNoPeer) {
  TestHost& host = Start(1);
  const auto dialled = std::make_shared<size_t>(0);
  host.driver->WatchDialling(
      [dialled](const std::vector<Address>& peers) { *dialled += peers.size(); },
      [](const Address&) {});
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 1; }));
  table_.rows.at(host.id()).record.address = Address::V4(kLoopback + 9, 1);
  const uint64_t looks = host.keeper->status().looks;
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().looks >= looks + 2; }));
  EXPECT_EQ(*dialled, 0u);
}

TEST_F(PresenceKeeperTest, ItsRowSaysWhoItIs) {
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 1; }));
  const std::vector<store::PresenceRow> rows = Rows(host);
  ASSERT_EQ(rows.size(), 1u);
  const store::PresenceRecord& record = rows[0].record;
  EXPECT_EQ(record.cluster, "default");
  EXPECT_EQ(record.id, host.id());
  EXPECT_EQ(record.name, "n1");
  EXPECT_EQ(record.address, host.driver->bound());
  EXPECT_EQ(record.incarnation, host.driver->node().members().self().incarnation);
  EXPECT_EQ(record.agent, "test");
  EXPECT_EQ(record.created_us, record.refreshed_us);
  EXPECT_EQ(record.expires_us, record.refreshed_us + 3'600'000'000);
}

TEST_F(PresenceKeeperTest, ChangedTagsReachTheRow) {
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 1; }));
  ASSERT_TRUE(host.driver->SetTags({{"role", "web"}}).ok());
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().refreshes == 2; }));
  const std::vector<store::PresenceRow> rows = Rows(host);
  ASSERT_EQ(rows.size(), 1u);
  EXPECT_EQ(rows[0].record.tags, (wire::Tags{{"role", "web"}}));
  EXPECT_EQ(rows[0].record.incarnation, host.driver->node().members().self().incarnation);
  EXPECT_GT(rows[0].record.refreshed_us, rows[0].record.created_us);
}

TEST_F(PresenceKeeperTest, AGracefulEndTakesTheRowAndACrashLeavesIt) {
  TestHost& first = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 1; }));
  Stop(first, false);
  EXPECT_EQ(table_.rows.size(), 1u);
  TestHost& again = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return again.keeper->status().refreshes == 1; }));
  EXPECT_EQ(table_.rows.size(), 1u) << "the row of its own last run, at another address";
  Stop(again, true);
  EXPECT_EQ(table_.rows.size(), 0u);
}

TEST_F(PresenceKeeperTest, DeadRowsDelayNothing) {
  for (uint64_t i = 100; i < 300; ++i) {
    Plant(i, Address::V4(kLoopback, static_cast<uint16_t>(i)), Incarnation::Of(1, 0));
  }
  Start(1);
  Start(2);
  EXPECT_TRUE(Meet(2));
  EXPECT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 202; }));
}

TEST_F(PresenceKeeperTest, ACopyOfADataFolderIsRefusedAndTakesNobodysRow) {
  TestHost& original = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return original.keeper->status().refreshes == 1; }));
  TestHost& clone = Start(2, 1);
  ASSERT_TRUE(loop_.RunUntil([&] { return !clone.stops.empty(); }));
  const std::vector<store::PresenceRow> rows = Rows(original);
  ASSERT_EQ(rows.size(), 1u);
  EXPECT_EQ(rows[0].record.address, original.driver->bound());
}

TEST_F(PresenceKeeperTest, RowsOfHostsThatLeftAreRemovedUnlessTheyStartedAgain) {
  TestHost& stays = Start(1);
  TestHost& goes = Start(2);
  ASSERT_TRUE(Meet(2));
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 2; }));
  const HostId gone = goes.id();
  const Address address = goes.driver->bound();
  const Incarnation last = goes.driver->node().members().self().incarnation;
  ASSERT_TRUE(goes.driver->Leave().ok());
  ASSERT_TRUE(loop_.RunUntil([&] {
    const core::MemberView* member = stays.driver->node().member(gone);
    return member != nullptr && member->state == wire::State::kLeft;
  }));
  Stop(goes, false);  // it could not remove its own row
  ASSERT_EQ(table_.rows.size(), 2u);
  stays.keeper->Forget(gone);
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 1; }));

  Plant(2, address, Incarnation::Of(last.epoch() + 1, 0));
  stays.keeper->Forget(gone);
  EXPECT_EQ(Rows(stays).size(), 2u) << "a later start is another matter";
  EXPECT_EQ(stays.keeper->status().erases, 1u) << "what was not removed is not counted";
  bool removed = false;
  stays.keeper->Purge(gone, Incarnation::FromRaw(~uint64_t{0}),
                      [&](const absl::StatusOr<bool>& there) { removed = there.ok() && *there; });
  EXPECT_TRUE(loop_.RunUntil([&] { return removed; }));
}

TEST_F(PresenceKeeperTest, AForcedLeaveTakesEachRowThatWasWrittenBeforeIt) {
  const Duration minute = Duration::Seconds(60);
  const Incarnation known = Incarnation::Of(3, 0);
  Plant(2, Remember(2, known, wire::State::kAlive), known, minute);
  Plant(3, Remember(3, known, wire::State::kAlive), Incarnation::Of(4, 7), minute);
  const Address returns = Remember(4, known, wire::State::kAlive);
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().refreshes > 0; }));
  for (const uint64_t id : {2u, 3u, 4u}) {
    ASSERT_TRUE(host.driver->ForceLeave({id, 1}, /*prune=*/id == 2, /*evict=*/false).ok());
    host.keeper->Forget({id, 1});
  }
  Plant(4, returns, Incarnation::Of(4, 0));
  EXPECT_TRUE(loop_.RunUntil([&] { return host.keeper->status().erases == 2; }));
  EXPECT_EQ(Rows(host).size(), 2u);
  EXPECT_EQ(table_.rows.count({4, 1}), 1u) << "it has started after the command";
}

TEST_F(PresenceKeeperTest, RowsOfHostsThatLeftInTheLastRunAreRemovedUnlessTheyStartedAgain) {
  const Incarnation known = Incarnation::Of(3, 0);
  Plant(2, Remember(2, known, wire::State::kLeft), known);
  Plant(3, Remember(3, known, wire::State::kLeft), Incarnation::Of(4, 0));
  Plant(4, Remember(4, known, wire::State::kFailed), known);
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().refreshes > 0; }));
  EXPECT_EQ(Rows(host).size(), 3u);
  EXPECT_EQ(table_.rows.count({2, 1}), 0u);
}

TEST_F(PresenceKeeperTest, ThePrunedHaveLeftToo) {
  TestHost& stays = Start(1);
  TestHost& goes = Start(2);
  ASSERT_TRUE(Meet(2));
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 2; }));
  const HostId gone = goes.id();
  Stop(goes, false);
  ASSERT_TRUE(stays.driver->ForceLeave(gone, /*prune=*/true, /*evict=*/true).ok());
  // When an agent writes its record, it learns that there are more rows than members.
  ASSERT_TRUE(stays.driver->SetTags({{"a", "1"}}).ok());
  EXPECT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 1; }));
  EXPECT_TRUE(loop_.RunUntil([&] { return stays.keeper->status().erases == 1; }));
  EXPECT_EQ(stays.keeper->status().rows, 1u);
}

TEST_F(PresenceKeeperTest, AFailingStoreIsToldOnceAndRecoversByItself) {
  TestHost& host = Start(1);
  TestHost& other = Start(2);
  ASSERT_TRUE(Meet(2));
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 2; }));
  table_.read_error = table_.write_error = absl::UnavailableError("the disk is gone");
  ASSERT_TRUE(host.driver->SetTags({{"a", "1"}}).ok());
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().refresh_errors >= 2; }));
  EXPECT_EQ(host.keeper->status().state, State::kFailing);
  EXPECT_EQ(host.keeper->status().error.fact, "the disk is gone");
  ASSERT_EQ(host.events.size(), 1u);
  EXPECT_EQ(host.events[0].first, api::StoreEvent::kFailed);
  EXPECT_EQ(host.events[0].second, "memory:: the disk is gone") << "with the URL";
  EXPECT_EQ(host.up(), 2u);
  EXPECT_EQ(other.up(), 2u);

  table_.read_error = table_.write_error = absl::OkStatus();
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().state == State::kOk; }));
  EXPECT_TRUE(host.keeper->status().error.ok());
  ASSERT_EQ(host.events.size(), 2u);
  EXPECT_EQ(host.events[1].first, api::StoreEvent::kRecovered);
}

TEST_F(PresenceKeeperTest, AListThatIsAnsweredIsASignOfLifeOfTheStore) {
  table_.read_error = table_.write_error = absl::UnavailableError("the disk is gone");
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().state == State::kFailing; }));
  table_.read_error = table_.write_error = absl::OkStatus();
  Rows(host);
  const store::PresenceStatus listed = host.keeper->status();
  EXPECT_TRUE(listed.state == State::kOk || listed.next_refresh <= runtime::MonotonicNow())
      << "the rest is tried at once";
  EXPECT_TRUE(loop_.RunUntil([&] { return host.keeper->status().state == State::kOk; }));
  EXPECT_TRUE(host.keeper->status().error.ok());
}

// A full disk or a read-only replica can be read, but it is still failing.
TEST_F(PresenceKeeperTest, AStoreThatIsOnlyReadIsFailingAllTheWhile) {
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().refreshes == 1; }));
  table_.write_error = absl::ResourceExhaustedError("the disk is full");
  ASSERT_TRUE(host.driver->SetTags({{"a", "1"}}).ok());
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().state == State::kFailing; }));
  const TimePoint since = host.keeper->status().since;
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(Rows(host).size(), 1u);
    EXPECT_EQ(host.keeper->status().state, State::kFailing);
    EXPECT_EQ(host.keeper->status().error.fact, "the disk is full");
  }
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().refresh_errors >= 2; }));
  EXPECT_EQ(host.keeper->status().since, since) << "since when must not move";
  EXPECT_EQ(host.events.size(), 1u) << "told once";
  table_.write_error = absl::OkStatus();
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().state == State::kOk; }));
  ASSERT_EQ(host.events.size(), 2u);
  EXPECT_EQ(host.events[1].first, api::StoreEvent::kRecovered);
}

// Another agent can remove the row first. Then there is nothing to try again.
TEST_F(PresenceKeeperTest, ARemovalThatFailedIsForgottenOnceThereIsNothingToRemove) {
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().refreshes == 1; }));
  Plant(2, Address::V4(kLoopback, 9), Incarnation::Of(1, 0));
  table_.write_error = absl::PermissionDeniedError("no DELETE");
  bool ended = false;
  host.keeper->Purge({2, 1}, Incarnation::Of(1, 0), [&](const absl::StatusOr<bool>& removed) {
    EXPECT_FALSE(removed.ok());
    ended = true;
  });
  ASSERT_TRUE(loop_.RunUntil([&] { return ended; }));
  EXPECT_EQ(host.keeper->status().state, State::kFailing);
  EXPECT_EQ(host.keeper->status().erase_errors, 1u);
  table_.write_error = absl::OkStatus();
  ASSERT_TRUE(host.driver->SetTags({{"a", "1"}})
                  .ok());  // there are more rows than members, so the agent scans
  EXPECT_TRUE(loop_.RunUntil([&] { return host.keeper->status().state == State::kOk; }));
}

TEST_F(PresenceKeeperTest, AHangingStoreDoesNotKeepAnybodyFromStopping) {
  table_.hangs = true;
  TestHost& host = Start(1);
  EXPECT_EQ(host.keeper->status().state, State::kStarting);
  Stop(host, true);
  EXPECT_LT(2 * PresenceKeeper::kCloseMs, 3000u) << "it waits for the removal, then for the close";
}

TEST_F(PresenceKeeperTest, AWipedStoreFillsAgain) {
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 1; }));
  table_.rows.clear();
  ASSERT_TRUE(host.driver->SetTags({{"a", "1"}}).ok());
  EXPECT_TRUE(loop_.RunUntil([&] { return table_.rows.size() == 1; }));
}

TEST_F(PresenceKeeperTest, RowsThatCannotBeReadAreCounted) {
  Plant(9, Address::V4(kLoopback, 9), Incarnation::Of(1, 0));
  table_.rows.at({9, 1}).is_damaged = true;
  TestHost& host = Start(1);
  ASSERT_TRUE(loop_.RunUntil([&] { return host.keeper->status().looks == 1; }));
  EXPECT_EQ(host.keeper->status().damaged_rows, 1u);
  EXPECT_EQ(host.keeper->status().state, State::kOk);
}

}  // namespace
}  // namespace muster::agent
