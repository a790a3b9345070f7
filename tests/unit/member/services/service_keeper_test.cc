#include "src/member/services/service_keeper.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/offer/shapes.h"
#include "src/core/node.h"
#include "src/member/services/service_set.h"
#include "src/runtime/loop/clock.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/member/test_host.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {
namespace {

using model::ServiceStatus;

constexpr uint32_t kLoopback = 0x7f000001;

// A member on loopback, with its keeper.
struct TestHost {
  explicit TestHost(HostId number) : id(number) {}

  const HostId id;
  const TempFolder folder;
  uint64_t epoch = 0;
  std::unique_ptr<FolderWriter> writer;
  std::unique_ptr<ServiceKeeper> keeper;
  std::unique_ptr<runtime::Driver> driver;
  std::vector<std::string> changes;  // as others see them: "web:80 up"

  // "web:80 up"; each service of the cluster.
  std::vector<std::string> All() const {
    std::vector<std::string> all;
    for (const model::SharedServices& set : keeper->all()) {
      for (const model::ServiceInstance& service : set->Unpack()) all.push_back(TextOf(service));
    }
    return all;
  }
  static std::string TextOf(const model::ServiceInstance& service) {
    return absl::StrCat(service.name, ":", service.port, " ",
                        api::ServiceStatusName(service.status), service.reason.empty() ? "" : ": ",
                        service.reason);
  }
  absl::Status Put(const std::string& name, uint16_t port, ServiceKeeper::Holder holder = 0) {
    ServiceKeeper::Order order;
    order.name = name;
    order.port = port;
    return keeper->Put(order, holder);
  }
};

using Texts = std::vector<std::string>;

class ServiceKeeperTest : public testing::Test {
 protected:
  ServiceKeeperTest() {
    for (TestHost* const host : hosts()) Start(*host);
    EXPECT_TRUE(loop_.RunUntil([&] { return first_.driver->node().members().up_count() == 2; }));
  }
  ~ServiceKeeperTest() override {
    for (TestHost* const host : hosts()) Stop(*host, true);
  }

  std::vector<TestHost*> hosts() { return {&first_, &second_}; }

  // Also for the next run of a host.
  void Start(TestHost& host) {
    host.writer = std::make_unique<FolderWriter>(loop_.get(), host.folder.path());
    host.keeper = std::make_unique<ServiceKeeper>(
        ServiceKeeper::Options{host.writer.get(), host.id, Address::V4(kLoopback, 1),
                               [&host](const model::ServiceChange& change) {
                                 host.changes.push_back(TestHost::TextOf(change.instance));
                               }});
    runtime::Driver::Config config = LoopbackMember(host.id.hi, ++host.epoch);
    config.identity.epoch = host.epoch;
    config.options.tolerance = Duration::Seconds(60);  // a restart waits for the disk
    for (const TestHost* const other : hosts()) {
      if (other->driver != nullptr) config.seeds.push_back(other->driver->bound().ToString());
    }
    // The asking guest is not there. The numbers of the others count.
    core::events::Port* user_events = nullptr;
    config.start.guests = {core::events::MakeGuest({}, &user_events), host.keeper->MakeGuest()};
    config.on_event_reports = [&host](const auto& reports) { host.keeper->OnReports(reports); };
    auto driver = runtime::Driver::Start(loop_.get(), std::move(config));
    ASSERT_TRUE(driver.ok()) << driver.status();
    host.driver = *std::move(driver);
    host.keeper->Start(host.driver.get(), {}, false);
    host.driver->AddListener(
        [&host](TimePoint, const core::Event& event) { host.keeper->OnEvent(event); });
  }
  void Stop(TestHost& host, bool is_goodbye) {
    host.keeper->Close(is_goodbye);
    loop_.Close(*host.driver);
    EXPECT_TRUE(Flush(loop_, *host.writer));
    host.driver.reset();
    host.keeper.reset();
  }
  static bool Has(const Texts& texts, const std::string& text) {
    return std::find(texts.begin(), texts.end(), text) != texts.end();
  }
  bool UntilSecondHas(const std::string& text) {
    const bool came = loop_.RunUntil([&] { return Has(second_.All(), text); });
    EXPECT_TRUE(came) << text << " is not among " << testing::PrintToString(second_.All());
    return came;
  }
  // What the node of the second host reports of a value with this key.
  void ReportToSecond(const HostId& sender, const HostId& key, const std::string& payload) {
    auto event = std::make_shared<UserEvent>();
    event->sender = sender;
    event->version = 99;
    event->name = "services";
    event->key = key.ToHex();
    event->payload = payload;
    event->sent_at = runtime::MonotonicNow();
    core::EventReport report;
    report.kind = core::EventReport::Kind::kValue;
    report.part = core::kServicesPart;
    report.event = std::move(event);
    second_.keeper->OnReports({report});
  }

  runtime::Loop loop_;
  TestHost first_{{1, 1}};
  TestHost second_{{2, 1}};
};

TEST_F(ServiceKeeperTest, OtherMembersSeeEachChange) {
  const uint64_t version = second_.keeper->version();
  ASSERT_TRUE(first_.Put("web", 80, 7).ok());
  EXPECT_EQ(first_.All(), Texts{"web:80 up"}) << "the caller sees it at once";
  EXPECT_TRUE(UntilSecondHas("web:80 up"));
  EXPECT_GT(second_.keeper->version(), version);
  first_.keeper->Release({"web", 80}, 7);
  EXPECT_TRUE(UntilSecondHas("web:80 down: the process that registered it disconnected"));
  EXPECT_TRUE(loop_.RunUntil([&] { return second_.changes.size() == 2; }));
  EXPECT_EQ(second_.changes,
            (Texts{"web:80 up", "web:80 down: the process that registered it disconnected"}));
  EXPECT_EQ(first_.changes, second_.changes);
}

TEST_F(ServiceKeeperTest, AnAgentThatComesBackKeepsItsServices) {
  for (uint16_t port = 80; port < 84; ++port) {
    ASSERT_TRUE(first_.Put("web", port, port).ok());
    EXPECT_TRUE(UntilSecondHas(absl::StrCat("web:", port, " up")));
  }
  second_.changes.clear();
  Stop(first_, false);
  Start(first_);
  EXPECT_EQ(first_.All().size(), 4u);
  // The others hold a set that has changed four times. The new run begins to count again.
  ASSERT_TRUE(first_.Put("db", 5432).ok());
  EXPECT_TRUE(UntilSecondHas("db:5432 up"));
  EXPECT_EQ(second_.changes, Texts{"db:5432 up"}) << "nobody saw the others go";
  ASSERT_TRUE(first_.keeper->Remove({"db", 5432}).ok());
  EXPECT_TRUE(loop_.RunUntil([&] { return second_.All().size() == 4; }));
}

TEST_F(ServiceKeeperTest, AChangeTravelsWithoutTheOtherServicesAndAJoinerGetsAll) {
  const std::string name(100, 'n');
  for (uint16_t port = 1; port <= 64; ++port) ASSERT_TRUE(first_.Put(name, port, port).ok());
  ASSERT_TRUE(UntilSecondHas(name + ":64 up"));
  const core::Stats& stats = first_.driver->node().stats();
  uint64_t least = UINT64_MAX;  // probes and repeats come on top
  for (uint16_t port = 1; port <= 5; ++port) {
    const uint64_t before = stats.bytes_out;
    first_.keeper->Release({name, port}, port);
    ASSERT_TRUE(UntilSecondHas(
        absl::StrCat(name, ":", port, " down: the process that registered it disconnected")));
    least = std::min(least, stats.bytes_out - before);
  }
  EXPECT_LT(least, 10 * name.size());
  Stop(second_, false);
  Start(second_);
  EXPECT_TRUE(loop_.RunUntil([&] { return second_.All() == first_.All(); }));
}

TEST_F(ServiceKeeperTest, ServicesLeaveWithTheirMember) {
  ASSERT_TRUE(first_.Put("web", 80).ok());
  EXPECT_TRUE(UntilSecondHas("web:80 up"));
  ASSERT_TRUE(first_.driver->Leave().ok());
  EXPECT_TRUE(UntilSecondHas("web:80 down: the member left"));
}

TEST_F(ServiceKeeperTest, NobodySpeaksForAnotherMember) {
  ASSERT_TRUE(first_.Put("web", 80).ok());
  EXPECT_TRUE(UntilSecondHas("web:80 up"));
  const TimePoint now = runtime::MonotonicNow();
  const Service fake = {"fake", 1, ServiceStatus::kUp, "", now, {}};
  ReportToSecond(second_.id, first_.id, EncodeServices({fake}, now));
  ReportToSecond(second_.id, first_.id, "");  // "it is dead"
  EXPECT_EQ(second_.All(), Texts{"web:80 up"});
  ReportToSecond(first_.id, first_.id, EncodeServices({fake}, now));
  EXPECT_EQ(second_.All(), Texts{"fake:1 up"});
  ReportToSecond(first_.id, first_.id, "junk");
  EXPECT_EQ(second_.keeper->of(first_.id)->shape().at(0).status, ServiceStatus::kUnknown);
}

}  // namespace
}  // namespace muster::member
