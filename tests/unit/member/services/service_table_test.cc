#include "src/member/services/service_table.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace muster::member {
namespace {

using model::ServiceStatus;
using wire::State;

constexpr HostId kWeb1 = {1, 1};
constexpr HostId kWeb2 = {2, 1};

class ServiceTableTest : public testing::Test {
 protected:
  ServiceTableTest() {
    standings_[kWeb1] = standings_[kWeb2] = {true, State::kAlive, TimePoint::FromMicros(1)};
  }

  Service At(uint16_t port, ServiceStatus status = ServiceStatus::kUp, std::string reason = "") {
    return {"web", port, status, std::move(reason), now_, {}};
  }
  void Become(const HostId& member, State state) {
    standings_[member] = {true, state, now_};
    table_.Look(now_, member);
  }
  // "1 web:80 up", and the reason of one that is down.
  std::vector<std::string> All() const {
    std::vector<std::string> all;
    for (const model::SharedServices& set : table_.all()) {
      for (const Service& each : set->Unpack()) all.push_back(TextOf(each));
    }
    return all;
  }
  std::vector<std::string> Changes() { return std::exchange(changes_, {}); }
  void Pass(Duration span) {
    now_ += span;
    table_.Run(now_);
  }

  TimePoint now_ = TimePoint::FromMicros(1'000'000'000'000);
  std::map<HostId, ServiceTable::Standing> standings_;
  std::vector<std::string> changes_;  // those that are service.* events
  std::vector<model::Phase> phases_;  // after each of the others
  std::vector<HostId> dead_;
  ServiceTable table_{
      {[this](const HostId& id) { return standings_[id]; },
       [this](const model::ServiceChange& change) {
         if (change.is_only_condition) return phases_.push_back(*change.instance.condition.phase);
         const std::string before =
             change.before ? kStatusNames[static_cast<size_t>(*change.before)] : "-";
         changes_.push_back(absl::StrCat(TextOf(change.instance), " from ", before));
       },
       [this](const HostId& id) { dead_.push_back(id); }}};

 private:
  static std::string TextOf(const model::ServiceInstance& each) {
    return absl::StrCat(each.member.hi, " ", each.name, ":", each.port, " ",
                        kStatusNames[static_cast<size_t>(each.status)],
                        each.reason.empty() ? "" : ": ", each.reason);
  }
};

using Texts = std::vector<std::string>;

TEST_F(ServiceTableTest, ListsServicesByMemberAndTellsOfChanges) {
  table_.Set(now_, kWeb2, {{"db", 5432, ServiceStatus::kUp, "", now_, {}}, At(80)});
  table_.Set(now_, kWeb1, {At(80), At(81)});
  EXPECT_EQ(All(), (Texts{"1 web:80 up", "1 web:81 up", "2 db:5432 up", "2 web:80 up"}));
  EXPECT_EQ(table_.all()[0]->Unpack().front().since, now_);
  EXPECT_EQ(Changes().size(), 4u);
  const uint64_t version = table_.version();
  table_.Set(now_ + Duration::Seconds(1), kWeb1, {At(80), At(81)});
  EXPECT_EQ(table_.version(), version) << "nothing has changed";
  table_.Set(now_, kWeb1, {At(80, ServiceStatus::kDraining), At(82)});
  EXPECT_EQ(Changes(), (Texts{"1 web:80 draining from up", "1 web:81 down: it was removed from up",
                              "1 web:82 up from -"}));
  EXPECT_GT(table_.version(), version);
  Service tagged = At(82);
  tagged.tags = {{"a", "b"}};
  table_.Set(now_, kWeb1, {At(80, ServiceStatus::kDraining), tagged});
  EXPECT_EQ(Changes(), Texts{"1 web:82 up from up"});
}

// A cluster can have 64,000 services. To copy them would block the loop.
TEST_F(ServiceTableTest, ReadersShareTheServices) {
  table_.Set(now_, kWeb1, {At(80)});
  table_.Set(now_, kWeb2, {At(80)});
  const std::vector<model::SharedServices> before = table_.all();
  table_.Set(now_, kWeb2, {At(81)});
  const std::vector<model::SharedServices> after = table_.all();
  EXPECT_EQ(after[0], before[0]) << "the same object";
  EXPECT_EQ(after[0], table_.of(kWeb1));
  EXPECT_EQ(after[1]->shape().front().port, 81);
  EXPECT_EQ(before[1]->shape().front().port, 80) << "a reader keeps what it has begun to read";
  EXPECT_EQ(table_.of({9, 1}), nullptr);
}

TEST_F(ServiceTableTest, AMemberThatIsNotUpHasNoServiceThatIsUp) {
  table_.Set(now_, kWeb1, {At(80), At(81, ServiceStatus::kDown, "exit code 1")});
  Changes();
  Become(kWeb1, State::kSuspect);
  EXPECT_EQ(Changes(), Texts{}) << "it can still recover";
  Pass(Duration::Seconds(5));
  for (const auto& [state, reason] : std::map<State, std::string>{
           {State::kFailed, "failed"}, {State::kAway, "is away"}, {State::kLeaving, "left"}}) {
    Become(kWeb1, state);
    EXPECT_EQ(All(), (Texts{"1 web:80 down: the member " + reason, "1 web:81 down: exit code 1"}));
    EXPECT_EQ(Changes(), Texts{"1 web:80 down: the member " + reason + " from up"});
    Become(kWeb1, State::kAlive);
    EXPECT_EQ(Changes(), Texts{"1 web:80 up from down"});
    EXPECT_EQ(table_.all()[0]->Unpack().front().since, now_) << "since the member is back";
  }
}

TEST_F(ServiceTableTest, WhatIsDownIsListedForTenMinutes) {
  table_.Set(now_, kWeb1, {At(80), At(81, ServiceStatus::kDown, "exit code 1")});
  table_.Set(now_, kWeb2, {At(80, ServiceStatus::kDown, "exit code 1")});
  EXPECT_EQ(Changes(), Texts{"1 web:80 up from -"}) << "the others were never up here";
  Pass(ServiceTable::kDownFor - Duration::Millis(1));
  EXPECT_EQ(All().size(), 3u);
  const uint64_t version = table_.version();
  EXPECT_EQ(table_.next(), now_ + Duration::Millis(1));
  Pass(Duration::Millis(1));
  EXPECT_EQ(All(), Texts{"1 web:80 up"});
  EXPECT_GT(table_.version(), version);
  EXPECT_TRUE(table_.next().is_never()) << "nothing to do while all is well";
  EXPECT_EQ(Changes(), Texts{});
  table_.Set(now_, kWeb2, {At(80)});
  EXPECT_EQ(Changes(), Texts{"2 web:80 up from -"});
}

TEST_F(ServiceTableTest, AFailingInstanceStaysWhileItsMemberIsLive) {
  Service failing = At(80, ServiceStatus::kDown, "broken");
  failing.listing = model::Listing::kStays;
  table_.Set(now_, kWeb1, {failing});
  table_.Set(now_, kWeb2, {At(80, ServiceStatus::kDown, "broken")});
  Pass(ServiceTable::kDownFor);
  EXPECT_EQ(All(), Texts{"1 web:80 down: broken"});
  EXPECT_TRUE(table_.next().is_never());
  Become(kWeb1, State::kFailed);
  EXPECT_EQ(All(), Texts{});
  Become(kWeb1, State::kAlive);
  EXPECT_EQ(All(), Texts{"1 web:80 down: broken"});
  EXPECT_EQ(Changes(), Texts{});
  using enum model::Phase;
  EXPECT_EQ(phases_, (std::vector{kBroken, kBroken, kStopped, kLost, kBroken}));
}

// Times travel as ages, and messages need time. So each set has another `since`.
TEST_F(ServiceTableTest, ATimeThatMovesALittleDoesNotMoveTheEnd) {
  const Service down = At(80, ServiceStatus::kDown, "exit code 1");
  Service later = down;
  later.since += Duration::Millis(2);
  table_.Set(now_, kWeb1, {down});
  table_.Set(now_, kWeb1, {later, At(81)});
  Pass(ServiceTable::kDownFor);
  EXPECT_EQ(All(), Texts{"1 web:81 up"});
  EXPECT_TRUE(table_.next().is_never());
}

TEST_F(ServiceTableTest, ADeadMemberIsReportedUntilItIsForgotten) {
  table_.Set(now_, kWeb1, {At(80)});
  EXPECT_TRUE(table_.next().is_never());
  Become(kWeb1, State::kFailed);
  Pass(ServiceTable::kDownFor - Duration::Millis(1));
  EXPECT_TRUE(dead_.empty());
  Pass(Duration::Millis(1));
  EXPECT_EQ(dead_, std::vector<HostId>{kWeb1});
  Pass(ServiceTable::kDownFor);
  EXPECT_EQ(dead_.size(), 2u) << "nobody has removed its set";
  table_.Forget(kWeb1);
  EXPECT_TRUE(table_.next().is_never());
  Become(kWeb1, State::kAlive);
  EXPECT_EQ(All(), Texts{});
}

TEST_F(ServiceTableTest, AMemberThatIsNotKnownYetHasNoServices) {
  const HostId stranger = {9, 1};
  table_.Set(now_, stranger, {At(80)});
  EXPECT_EQ(All(), Texts{});
  Pass(Duration::Seconds(3));
  Become(stranger, State::kAlive);
  EXPECT_EQ(Changes(), Texts{"9 web:80 up from -"});
  EXPECT_EQ(table_.all()[0]->Unpack().front().since, now_ - Duration::Seconds(3))
      << "as the member says";
  EXPECT_TRUE(table_.next().is_never());
  standings_.erase(stranger);
  table_.Look(now_, stranger);
  EXPECT_EQ(All(), Texts{});
  Pass(ServiceTable::kDownFor);
  EXPECT_EQ(dead_, std::vector<HostId>{stranger});
}

TEST_F(ServiceTableTest, AHostThatReturnsHasNoServiceUpBeforeItsNewRunSaysSo) {
  constexpr uint64_t kBoot = 1'800'000'000'000'000;
  // The epoch of a set is a start count, or a time in steps of 10 ms.
  for (const auto& [first, second] :
       {std::pair<uint64_t, uint64_t>{1, 3}, {kBoot / 10'000, kBoot / 10'000 + 300}}) {
    const auto become = [this](State state, uint64_t run, uint64_t epoch) {
      standings_[kWeb1] = {true, state, now_, kBoot + run * 1'000'000, epoch};
      table_.Look(now_, kWeb1);
      return table_.of(kWeb1) != nullptr &&
             table_.of(kWeb1)->shape().at(0).status == ServiceStatus::kUp;
    };
    become(State::kAlive, 0, 1);
    table_.Set(now_, kWeb1, {At(80)}, first);
    EXPECT_FALSE(become(State::kFailed, 0, 1));
    EXPECT_TRUE(become(State::kAlive, 0, 2)) << "after a partition";
    EXPECT_TRUE(become(State::kAlive, 1, 2)) << "a restart in place";
    EXPECT_FALSE(become(State::kLeft, 1, 2));
    EXPECT_FALSE(become(State::kAlive, 2, 3));
    table_.Set(now_, kWeb1, {At(80)}, second);
    EXPECT_TRUE(become(State::kAlive, 2, 3));
  }
}

}  // namespace
}  // namespace muster::member
