#include "src/cli/feed/last_list.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace muster::cli {
namespace {

// Each digit of a string stands for the instance of `web` at 10.0.0.DIGIT:80.
class LastListTest : public testing::Test {
 protected:
  using Phase = model::Phase;

  static Instance Of(char digit, const std::string& service = "web") {
    return {service, "n1", *Address::Parse(std::string("10.0.0.") + digit + ":80")};
  }
  static std::vector<Instance> All(const std::string& digits) {
    std::vector<Instance> instances;
    for (const char digit : digits) instances.push_back(Of(digit));
    return instances;
  }
  static TimePoint Second(int64_t second) { return TimePoint() + Duration::Seconds(1000 + second); }

  void Up(int64_t second, const std::string& up, const std::string& draining = "") {
    list_.Note(Second(second), All(up), All(up), All(draining));
  }
  // Returns the instances that the feed keeps if those in `failing` fail their health checks.
  std::string Listed(const std::string& failing, std::vector<ListedInstance> others = {}) {
    for (const Instance& each : All(failing)) others.push_back({each, Phase::kBroken, {}, true});
    list_.Review(others);
    std::string digits;
    for (const Instance& each : list_.Kept()) digits += each.address.IpToString().back();
    return digits;
  }
  static ListedInstance Other(char digit, Phase phase, int64_t since) {
    return {Of(digit, "billing"), phase, Second(since)};
  }

  LastList list_;
};

TEST_F(LastListTest, InstancesThatFailTogetherAreRestored) {
  Up(0, "1234");
  Up(1, "234");
  Up(2, "4");
  EXPECT_EQ(Listed("123"), "") << "one is still up";
  Up(3, "");
  EXPECT_EQ(Listed("1234"), "1234");
  Up(3600, "");
  EXPECT_EQ(Listed("1234"), "1234");
  Up(3601, "2");
  EXPECT_EQ(Listed("134"), "");
}

TEST_F(LastListTest, AnEarlierInstanceIsRestoredOnlyWhileItFailsItsCheck) {
  Up(0, "123");
  Up(1, "3");
  Up(2, "");
  EXPECT_EQ(Listed("1"), "13");
  EXPECT_EQ(Listed(""), "3");
  EXPECT_EQ(Listed("123"), "3") << "they were registered again";
}

TEST_F(LastListTest, AnInstanceThatFailedLongAgoIsNotRestored) {
  Up(0, "123");
  Up(10, "23");
  Up(11, "3");
  Up(41, "");
  EXPECT_EQ(Listed("123"), "23");
}

TEST_F(LastListTest, InstancesMustHaveBeenUpTogetherForAMinute) {
  Up(0, "1");
  Up(10, "12");
  Up(11, "123");
  Up(70, "2");
  Up(71, "");
  EXPECT_EQ(Listed("123"), "12");
}

TEST_F(LastListTest, ADemotedPrimaryIsNotRestored) {
  Up(0, "1");
  Up(100, "12");
  Up(102, "2");
  Up(105, "");
  EXPECT_EQ(Listed("12"), "2");
  Up(110, "1");
  Up(112, "");
  EXPECT_EQ(Listed("12"), "1");
}

TEST_F(LastListTest, ABriefRecoveryOfOneInstanceDoesNotShrinkTheList) {
  Up(0, "123");
  Up(1, "3");
  Up(2, "");
  EXPECT_EQ(Listed("123"), "123");
  Up(100, "1");
  Up(102, "");
  EXPECT_EQ(Listed("123"), "123");
}

TEST_F(LastListTest, NothingIsRestoredWhileAnInstanceIsDraining) {
  Up(0, "123");
  Up(1, "3", "2");
  Up(2, "", "2");
  EXPECT_EQ(Listed("13"), "3");
  Up(3, "");
  EXPECT_EQ(Listed("123"), "13") << "the drained one had not failed";
}

TEST_F(LastListTest, AFlappingInstanceThatWasExcludedIsNotKept) {
  list_.Note(Second(0), All("12"), All("2"), {});
  Up(1, "");
  EXPECT_EQ(Listed("12"), "2");
}

TEST_F(LastListTest, AnInstanceStaysUnlistedOnceAnotherServiceHasTakenOverItsAddress) {
  Up(0, "12");
  Up(100, "12");
  Up(101, "");
  EXPECT_EQ(Listed("12", {Other('1', Phase::kHealthy, 99)}), "2") << "before the check failed";
  EXPECT_EQ(Listed("12", {Other('2', Phase::kStarting, 102)}), "");
  EXPECT_EQ(Listed("12"), "");
  EXPECT_TRUE(list_.has_lost_address());
  Up(200, "3");
  EXPECT_FALSE(list_.has_lost_address());
}

TEST_F(LastListTest, ATakeoverWhileTheAgentDidNotRespondIsNoticed) {
  Up(0, "1");
  Up(500, "");
  EXPECT_EQ(Listed("", {Other('1', Phase::kHealthy, 100)}), "");
}

TEST_F(LastListTest, ASecondServiceNameOfTheSameApplicationIsNotATakeover) {
  Up(0, "12");
  Up(10, "");
  EXPECT_EQ(Listed("12", {Other('1', Phase::kHealthy, -5), Other('2', Phase::kBroken, 9)}), "12");
  EXPECT_EQ(Listed("12", {Other('1', Phase::kHealthy, 20), Other('2', Phase::kHealthy, 20)}), "12");
}

TEST_F(LastListTest, TwoServicesThatStartTogetherOnOneAddressAreNotATakeover) {
  Up(0, "1");
  Up(10, "");
  const ListedInstance own = {Of('1'), Phase::kStarting, Second(11)};
  EXPECT_EQ(Listed("", {own, Other('1', Phase::kStarting, 11)}), "1");
  EXPECT_EQ(Listed("1", {Other('1', Phase::kHealthy, 20)}), "1");
}

TEST_F(LastListTest, AnEarlierServiceAtTheAddressTakesOverOnlyWhenItRecovers) {
  Up(0, "1");
  Up(10, "");
  EXPECT_EQ(Listed("", {Other('1', Phase::kBroken, -5)}), "1");
  EXPECT_EQ(Listed("", {Other('1', Phase::kHealthy, 20)}), "");
}

TEST_F(LastListTest, ARestartedFeedKeepsTheSavedListDuringAnOutage) {
  Up(0, "123");
  Up(1, "23");
  Up(2, "");
  const std::vector<KeptInstance> saved = list_.Snapshot();
  list_ = LastList();
  list_.Inherit(saved);
  Up(50, "");
  EXPECT_EQ(Listed("1"), "123");
  EXPECT_EQ(Listed("", {Other('2', Phase::kHealthy, 20)}), "3");
}

TEST(ListedInstanceTest, OnlyARegisteredInstanceThatHasNotCrashedFailsItsCheck) {
  const auto fails_check = [](const std::string& fields) {
    const auto answer = api::ReadAnswer<api::ServicesAnswer>(
        R"({"services":[{"service":"web","address":"10.0.0.1:80","status":"down",)" + fields +
        "}]}");
    return ReadListedInstances(*answer, TimePoint(), 0).at(0).fails_check;
  };
  EXPECT_TRUE(fails_check(R"("phase":"broken","failing":true)"));
  EXPECT_TRUE(
      fails_check(R"("phase":"broken","failing":true,"crashes":2,"crashes_inferred":true)"));
  EXPECT_FALSE(fails_check(R"("phase":"broken","failing":true,"crashes":1)"));
  EXPECT_FALSE(fails_check(R"("phase":"broken")"));
  EXPECT_FALSE(fails_check(R"("phase":"stopped","failing":true)"));
  EXPECT_FALSE(fails_check(R"("phase":"starting","failing":true)"));
  EXPECT_FALSE(fails_check(R"("phase":"lost")"));
  // Agents before 1.1.0 send no phase.
  EXPECT_TRUE(fails_check(R"("reason":"HTTP 503","failing":true)"));
  EXPECT_FALSE(fails_check(R"("reason":"the application failed with 1","failing":true)"));
  EXPECT_FALSE(fails_check(R"("reason":"the member failed")"));
}

}  // namespace
}  // namespace muster::cli
