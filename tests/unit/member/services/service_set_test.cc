#include "src/member/services/service_set.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/user_event.h"

namespace muster::member {
namespace {

using model::ServiceStatus;

constexpr TimePoint kNow = TimePoint::FromMicros(int64_t{1} << 50);

Service Web(uint16_t port) {
  return {"web", port, ServiceStatus::kUp, "", kNow - Duration::Seconds(60), {{"env", "prod"}}};
}

TEST(ServiceSetTest, ComesBackAsItWas) {
  ServiceSet set = {{"db", 5432, ServiceStatus::kDown, "exit code 1", kNow, {}}, Web(80), Web(81)};
  set[2].status = ServiceStatus::kDraining;
  const std::string bytes = EncodeServices(set, kNow);
  EXPECT_EQ(DecodeServices(bytes, kNow), set);
  EXPECT_LT(bytes.size(), 75u) << "it travels to every member";
  EXPECT_EQ(DecodeServices(EncodeServices({}, kNow), kNow), ServiceSet());
}

TEST(ServiceSetTest, TimesDoNotDependOnTheClockOfTheSender) {
  const TimePoint here = kNow + Duration::Seconds(12'345);
  const auto set = DecodeServices(EncodeServices({Web(80)}, kNow), here);
  ASSERT_TRUE(set);
  EXPECT_EQ((*set)[0].since, here - Duration::Seconds(60));
}

TEST(ServiceSetTest, TheLargestSetFitsAnEvent) {
  ServiceSet set;
  for (size_t i = 0; i < model::ServiceDirectory::kPerHostMax; ++i) {
    Service service = Web(static_cast<uint16_t>(i + 60'000));
    service.name = std::string(128, 'n');
    service.reason = std::string(kReasonBytesMax, 'r');
    service.since = TimePoint();
    service.tags.clear();
    for (int tag = 10; tag < 42; ++tag) {
      service.tags.emplace_back(std::to_string(tag), std::string(14, 'v'));
    }
    EXPECT_TRUE(CheckService(service.name, service.port, service.tags).ok());
    set.push_back(service);
  }
  const std::string bytes = EncodeServices(set, kNow);
  EXPECT_LE(bytes.size(), UserEvent::kPayloadBytesMax);
  EXPECT_TRUE(DecodeServices(bytes, kNow));
  set.push_back(Web(1));
  EXPECT_FALSE(DecodeServices(EncodeServices(set, kNow), kNow)) << "65 services";
}

Service Down(uint16_t port, model::Listing listing, model::Condition condition) {
  Service service = Web(port);
  service.status = ServiceStatus::kDown;
  service.listing = listing;
  service.condition = condition;
  return service;
}

// 1.0.0 preserves this byte, and takes a down instance for failing unless it is 0.
TEST(ServiceSetTest, TheListingByteHasThePhaseAndTheCrashes) {
  using enum model::Phase;
  constexpr auto kStays = model::Listing::kStays;
  Service recovered = Web(80);
  recovered.condition = {.crashes = 4, .has_inferred_crashes = true};
  const std::pair<Service, char> cases[] = {
      {Down(80, kStays, {}), 0x01},
      {Down(80, kStays, {.phase = kStarting}), 0x03},
      {Down(80, kStays, {.phase = kStopped}), 0x04},
      {Down(80, kStays, {.phase = kBroken, .crashes = 3}), 0x35},
      {Down(80, kStays, {.phase = kBroken, .is_overdue = true}), 0x06},
      {Down(80, kStays, {.phase = kStopped, .is_overdue = true}), 0x07},
      {recovered, 0x48}};
  for (const auto& [service, byte] : cases) {
    const std::string bytes = EncodeServices({service}, kNow);
    EXPECT_EQ(bytes.back(), byte);
    EXPECT_EQ(DecodeServices(bytes, kNow), ServiceSet{service});
    EXPECT_TRUE(CanBePatched({service}));
  }
}

TEST(ServiceSetTest, ThePhaseOfAnEndedInstanceFollowsWhatOlderAgentsRead) {
  ServiceSet set = {Down(80, model::Listing::kExpires, {.phase = model::Phase::kStopped}), Web(81)};
  const std::string bytes = EncodeServices(set, kNow);
  EXPECT_EQ(DecodeServices(bytes, kNow), set);
  EXPECT_FALSE(CanBePatched(set));
  EXPECT_TRUE(bytes.ends_with(std::string("\0\0\4\0", 4))) << "two listings, and two phases";
  set[0].condition = {};
  EXPECT_EQ(DecodeServices(bytes.substr(0, bytes.size() - 2), kNow), set);
}

TEST(ServiceSetTest, JunkIsRefused) {
  const std::string good = EncodeServices({Web(80)}, kNow);
  for (size_t size = 0; size < good.size(); ++size) {
    EXPECT_FALSE(DecodeServices(good.substr(0, size), kNow)) << size;
  }
  EXPECT_TRUE(DecodeServices(good + '\0' + "x", kNow)) << "a later version may add fields";
  Service control = Web(80);
  control.reason = "\x1b[2J";
  Service name = Web(80);
  name.name = "a b";
  Service tags = Web(80);
  tags.tags = {{"b", ""}, {"a", ""}};
  for (const ServiceSet& bad :
       {ServiceSet{Web(81), Web(80)}, ServiceSet{Web(80), Web(80)}, ServiceSet{Web(0)},
        ServiceSet{control}, ServiceSet{name}, ServiceSet{tags}}) {
    EXPECT_FALSE(DecodeServices(EncodeServices(bad, kNow), kNow)) << bad[0].name;
  }
}

TEST(ServiceSetTest, AChangeLeadsToTheBytesOfTheNewSet) {
  Service down = Web(81);
  down.status = ServiceStatus::kDown;
  down.since = kNow - Duration::Micros(1'700);
  Service ancient = Web(79);
  ancient.since = kNow - Duration::Seconds(400 * 24 * 3600);
  const ServiceSet sets[] = {
      {}, {Web(81)}, {Web(80), Web(81), Web(82)}, {Web(80), down, Web(82)}, {ancient, down}};
  for (const Duration passed : {Duration(), Duration::Millis(101), kNow - ancient.since}) {
    for (const ServiceSet& old : sets) {
      for (const ServiceSet& set : sets) {
        const std::string change = EncodeServiceChange(old, kNow, set, kNow + passed);
        EXPECT_EQ(ApplyServiceChange(EncodeServices(old, kNow), change),
                  EncodeServices(set, kNow + passed));
      }
    }
  }
}

TEST(ServiceSetTest, AChangeThatDoesNotFitIsRefused) {
  const std::string one = EncodeServices({Web(80)}, kNow);
  const std::string adds = EncodeServiceChange({}, kNow, {Web(81)}, kNow);
  EXPECT_NE(ApplyServiceChange(one, adds), "");
  for (size_t size = 0; size < adds.size(); ++size) {
    EXPECT_EQ(ApplyServiceChange(one, adds.substr(0, size)), "") << size;
  }
  EXPECT_EQ(ApplyServiceChange("", adds), "");
  EXPECT_EQ(ApplyServiceChange(EncodeServices({Web(81)}, kNow), adds), "") << "it is there";
  EXPECT_EQ(ApplyServiceChange(one, EncodeServiceChange({Web(80), Web(81)}, kNow, {}, kNow)), "");
  ServiceSet full;
  for (uint16_t port = 1; port <= 64; ++port) full.push_back(Web(port));
  EXPECT_EQ(ApplyServiceChange(EncodeServices(full, kNow), adds), "") << "65 services";
}

TEST(ServiceSetTest, MistakesAreNamed) {
  EXPECT_TRUE(CheckService("web", 80, {{"a", "b"}}).ok());
  struct Case {
    std::string name;
    uint16_t port;
    wire::Tags tags;
    std::string part;
  };
  for (const Case& c :
       {Case{"web", 0, {}, "port 0"}, Case{"we b", 80, {}, "'we b'"},
        Case{"", 80, {}, "choose another name"}, Case{"web", 80, {{"a b", ""}}, "tag key"},
        Case{"web", 80, {{"a", std::string(600, 'x')}}, "shorten its tags"}}) {
    const absl::Status status = CheckService(c.name, c.port, c.tags);
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_NE(status.ToString().find(c.part), std::string::npos) << status;
  }
}

TEST(ServiceSetTest, AStatusOfALaterVersionCostsNoOtherService) {
  ServiceSet set = {Web(80), Web(81)};
  set[0].status = static_cast<ServiceStatus>(9);
  const auto read = DecodeServices(EncodeServices(set, kNow), kNow);
  ASSERT_TRUE(read);
  EXPECT_EQ((*read)[0].status, ServiceStatus::kUnknown);
  EXPECT_EQ((*read)[1], Web(81));
}

Service WebAt(const char* ip) {
  Service service = Web(80);
  service.ip = Address::Parse(ip)->WithPort(0);
  return service;
}

TEST(ServiceSetTest, OwnAddressesTravelBehindWhatOlderVersionsRead) {
  const ServiceSet set = {Web(80), WebAt("10.1.0.2"), WebAt("10.1.0.3"), WebAt("fd00::2"), Web(81)};
  const std::string bytes = EncodeServices(set, kNow);
  EXPECT_EQ(DecodeServices(bytes, kNow), set);
  const std::string plain = EncodeServices({Web(80), Web(81)}, kNow);
  EXPECT_TRUE(bytes.starts_with(plain));
  for (size_t size = plain.size() + 1; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeServices(bytes.substr(0, size), kNow)) << size;
  }
  EXPECT_FALSE(DecodeServices(EncodeServices({WebAt("10.1.0.2"), WebAt("10.1.0.2")}, kNow), kNow));
  EXPECT_FALSE(DecodeServices(EncodeServices({WebAt("0.0.0.0")}, kNow), kNow));
  for (const ServiceSet& other :
       {ServiceSet(), ServiceSet{Web(80)}, ServiceSet{WebAt("10.1.0.3")}}) {
    EXPECT_EQ(ApplyServiceChange(EncodeServices(other, kNow),
                                 EncodeServiceChange(other, kNow, set, kNow)),
              bytes);
    EXPECT_EQ(ApplyServiceChange(bytes, EncodeServiceChange(set, kNow, other, kNow)),
              EncodeServices(other, kNow));
  }
}

}  // namespace
}  // namespace muster::member
