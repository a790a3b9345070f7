#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/agent/dns/dns_doctor.h"
#include "src/agent/dns/dns_keeper.h"
#include "src/agent/dns/name_table.h"
#include "src/api/offer/driver_backend.h"
#include "src/base/error_codes.h"
#include "src/dns/server.h"
#include "src/member/common/folder_writer.h"
#include "src/member/services/service_keeper.h"
#include "src/runtime/driver.h"
#include "src/runtime/sockaddr.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/member/test_host.h"
#include "tests/unit/runtime/loop.h"

namespace muster::agent {
namespace {

// Member N is "nN" at 10.0.0.N.
class NameTableTest : public testing::Test {
 protected:
  using Presence = NameTable::Presence;
  using Family = dns::Reach::Family;
  static constexpr api::ServiceStatus kUp = api::ServiceStatus::kUp;
  static constexpr api::ServiceStatus kDraining = api::ServiceStatus::kDraining;
  static constexpr api::ServiceStatus kDown = api::ServiceStatus::kDown;

  NameTableTest() {
    for (const uint32_t n : {1, 2, 3}) Member(n, absl::StrCat("n", n));
    Stand(true, "");
  }
  static HostId Id(uint32_t n) { return {uint64_t{n} << 48, n}; }
  static Address Ip(uint32_t n) { return Address::V4(0x0a000000 + n, 7946); }
  static api::ServiceInstance Of(const std::string& name, api::ServiceStatus status = kUp,
                                 wire::Tags tags = {}, uint16_t port = 80) {
    return {name, port, status, "", {}, std::move(tags)};
  }
  void Member(uint32_t n, const std::string& name, Presence presence = Presence::kLive) {
    table_.SetMember(Id(n), name, Ip(n), presence, "");
  }
  void Place(uint32_t n, const std::string& zone) {
    table_.SetMember(Id(n), absl::StrCat("n", n), Ip(n), Presence::kLive, zone);
  }
  static api::ServiceInstance WebAt(const char* ip) {
    api::ServiceInstance service = Of("web");
    service.ip = Address::Parse(ip)->WithPort(0);
    return service;
  }
  void Set(uint32_t n, api::ServiceSet services) {
    for (api::ServiceInstance& service : services) service.member = Id(n);
    table_.ChangeServices(sets_[n], services);
    sets_[n] = std::move(services);
  }
  void Keep(uint32_t n, bool is_listed, api::ServiceInstance service = Of("web"),
            const std::string& zone = "") {
    service.member = Id(n);
    table_.SetKept({std::move(service), "any", Ip(n), true, zone}, is_listed);
  }
  void Stand(bool is_complete, const std::string& warning) {
    table_.SetListFreshness({is_complete, warning});
    table_.Settle();
  }
  // "stale n1=10.0.0.1:80 =10.0.0.2:80".
  static std::string Text(const dns::Names::Found& found) {
    std::vector<std::string> words;
    if (found.state == dns::Names::State::kStale) words.emplace_back("stale");
    if (found.state == dns::Names::State::kStarting) words.emplace_back("starting");
    EXPECT_EQ(found.why.empty(), words.empty());
    for (const dns::Instance& each : found.instances) {
      words.push_back(absl::StrCat(std::string(each.member), "=", each.address.ToString()));
    }
    return absl::StrJoin(words, " ");
  }
  std::string Web(const std::string& tag = "") { return Text(table_.FindService("web", tag, {})); }
  std::string Near(size_t minimum = 1, const std::string& tag = "", Family family = Family::kAny) {
    return Text(table_.FindService("web", tag, {minimum, family}));
  }
  std::string Node(const std::string& name) { return Text(table_.FindMember(name)); }

  NameTable table_{false};
  std::map<uint32_t, api::ServiceSet> sets_;
};

TEST_F(NameTableTest, NamesThatShareADnsNameAreListed) {
  Set(1, {Of("api"), Of("web")});
  Set(2, {Of("api")});
  Member(3, "N1", Presence::kFailed);
  EXPECT_EQ(absl::StrJoin(table_.CollidingDnsNames(), ", "), "");
  Set(2, {Of("Web")});
  Member(3, "N1");
  EXPECT_EQ(absl::StrJoin(table_.CollidingDnsNames(), ", "),
            "members N1~0003 and n1~0001, services Web and web");
}

TEST_F(NameTableTest, SrvWeightsAreScaledIfAnyInstanceHasOne) {
  const auto weights_with = [this](uint16_t first, uint16_t second) {
    api::ServiceSet set = {Of("web", kUp, {}, 80), Of("web", kUp, {}, 81)};
    set[0].weight = first;
    set[1].weight = second;
    Set(1, set);
    std::vector<int> weights;
    for (const dns::Instance& each : table_.FindService("web", "", {}).instances)
      weights.push_back(each.weight);
    return weights;
  };
  EXPECT_EQ(weights_with(6, 0), (std::vector{1536, 256}));
  EXPECT_EQ(weights_with(256, 255), (std::vector{65535, 65280}));
  EXPECT_EQ(weights_with(0, 0), (std::vector{1, 1}));
}

TEST_F(NameTableTest, UpInstancesArePreferredToDrainingOnesAndDownOnesAreOmitted) {
  Set(1, {Of("web", kDraining)});
  Set(2, {Of("web"), Of("web", kUp, {}, 81)});
  Set(3, {Of("db"), Of("web", api::ServiceStatus::kUnknown)});
  EXPECT_EQ(Web(), "n2=10.0.0.2:80 n2=10.0.0.2:81");
  Set(2, {Of("web", kDown)});
  EXPECT_EQ(Web(), "n1=10.0.0.1:80");
  Set(1, {});
  EXPECT_EQ(Web(), "");
  EXPECT_TRUE(table_.FindService("web", "", {}).is_known);
  for (const uint32_t n : {2, 3}) Set(n, {});
  table_.Settle();
  EXPECT_FALSE(table_.FindService("web", "", {}).is_known);
}

TEST_F(NameTableTest, TagsSelectByValueAndCaseIsIgnored) {
  Set(1, {Of("Web", kUp, {{"role", "Primary"}}), Of("web", kUp, {{"role", "primary"}})});
  Set(2, {Of("WEB", kDraining, {{"role", "replica"}})});
  EXPECT_EQ(Web("primary"), "n1=10.0.0.1:80");
  EXPECT_EQ(Web("replica"), "n2=10.0.0.2:80");
  EXPECT_EQ(Web("role"), "");
  Set(1, {Of("web", kUp, {{"role", "replica"}})});
  EXPECT_EQ(Web("primary"), "");
  EXPECT_EQ(Web("replica"), "n1=10.0.0.1:80");
}

TEST_F(NameTableTest, InstancesOfUnreachableMembersCountAsUpAndMakeTheAnswerStale) {
  Set(1, {Of("web")});
  Set(2, {Of("web", kDown, {{"role", "old"}})});
  Keep(2, true, Of("web", kUp, {{"role", "old"}}));
  EXPECT_EQ(Web(), "stale n1=10.0.0.1:80 n2=10.0.0.2:80");
  Set(2, {Of("web", kUp, {{"role", "new"}})});
  Keep(2, false, Of("web", kUp, {{"role", "old"}}));
  EXPECT_EQ(Web("new"), "n2=10.0.0.2:80");
}

TEST_F(NameTableTest, TheLastNonEmptyListIsServedAsStaleWhileTheAgentWarns) {
  Set(1, {Of("db"), Of("web", kUp, {{"zone", "a"}})});
  Set(2, {Of("web")});
  Set(3, {Of("web")});
  Set(1, {Of("db", kDown), Of("web", kUp, {{"zone", "a"}})});
  Stand(true, "");
  Stand(true, "cut off");
  Set(1, {});
  table_.Settle();
  EXPECT_EQ(Web(), "stale n2=10.0.0.2:80 n3=10.0.0.3:80");
  for (const uint32_t n : {2, 3}) Set(n, {Of("web", kDown)});
  table_.Settle();
  EXPECT_EQ(Web(), "stale n2=10.0.0.2:80 n3=10.0.0.3:80");
  EXPECT_EQ(Web("a"), "stale n1=10.0.0.1:80");
  EXPECT_EQ(Text(table_.FindService("db", "", {})), "stale") << "it was down before the doubt";
  Stand(true, "");
  EXPECT_EQ(Web(), "");
  Stand(true, "cut off");
  EXPECT_EQ(Web(), "stale");
}

TEST_F(NameTableTest, OnlyARestartedMemberAnswersBeforeItsServicesAreSynchronized) {
  for (const bool was_member : {false, true}) {
    table_ = NameTable(was_member);
    sets_.clear();
    Member(1, "n1");
    Member(2, "n2", Presence::kAwaited);
    Set(1, {Of("web")});
    Keep(2, true);
    Stand(false, "just started");
    EXPECT_EQ(Web(), was_member ? "stale n1=10.0.0.1:80 n2=10.0.0.2:80" : "starting");
    EXPECT_EQ(Text(table_.FindService("db", "", {})), "starting");
    EXPECT_EQ(Node("n2"), "stale n2=10.0.0.2:7946");
    EXPECT_EQ(Node("n3"), "starting");
  }
}

TEST_F(NameTableTest, AnswersFollowTheAddressAndTheNameOfAMember) {
  Set(1, {Of("web")});
  Set(2, {Of("web", kDown)});
  Keep(2, true);
  table_.SetMember(Id(1), "New", Ip(11), Presence::kLive, "");
  table_.SetMember(Id(2), "n2", Ip(12), Presence::kFailed, "");
  EXPECT_EQ(Web(), "stale new=10.0.0.11:80 =10.0.0.2:80") << "n2.node has another address";
  EXPECT_EQ(Node("n1"), "");
  EXPECT_EQ(Node("new"), "new=10.0.0.11:7946");
}

TEST_F(NameTableTest, ASharedNameResolvesToItsLiveMembersAndAnIdSuffixSelectsOne) {
  Set(1, {Of("web")});
  Member(2, "N1");
  EXPECT_EQ(Node("n1"), "=10.0.0.1:7946 =10.0.0.2:7946");
  EXPECT_EQ(Node("n1~0002"), "=10.0.0.2:7946");
  EXPECT_EQ(Node("n1~0003"), "");
  EXPECT_EQ(Web(), "=10.0.0.1:80");
  Member(2, "N1", Presence::kFailed);
  EXPECT_EQ(Node("n1"), "n1=10.0.0.1:7946");
  EXPECT_EQ(Web(), "n1=10.0.0.1:80");
  table_.RemoveMember(Id(1));
  EXPECT_EQ(Node("n1"), "n1=10.0.0.2:7946") << "a failed member keeps its name";
  EXPECT_EQ(table_.failed_members(), 1u);
  table_.RemoveMember(Id(2));
  EXPECT_EQ(Node("n1"), "");
  EXPECT_EQ(table_.failed_members(), 0u);
}

TEST_F(NameTableTest, SuffixesOfDottedNamesExistAndInvalidNamesAreListed) {
  Set(1, {Of("a..b"), Of("api.eu.web")});
  Member(2, "n2.example.org");
  Member(3, std::string(64, 'x'));
  EXPECT_TRUE(table_.FindService("eu.web", "", {}).is_suffix);
  EXPECT_FALSE(table_.FindService("api", "", {}).is_suffix);
  EXPECT_TRUE(table_.FindMember("org").is_suffix);
  EXPECT_TRUE(table_.FindMember("org~0002").is_suffix);
  Set(3, {Of("eu.web")});
  EXPECT_TRUE(table_.FindService("eu.web", "", {}).is_suffix) << "also if it has instances";
  Set(3, {});
  EXPECT_EQ(absl::StrJoin(table_.InvalidDnsNames("consul"), ","),
            "member " + std::string(64, 'x') + ",service a..b");
  Set(1, {});
  table_.Settle();
  EXPECT_FALSE(table_.FindService("web", "", {}).is_suffix);
}

TEST_F(NameTableTest, ASuffixOfADottedTagIsAnEmptyNonTerminal) {
  Set(1, {Of("web", kUp, {{"version", "V1.12.3"}})});
  Set(2, {Of("web", kDown, {{"version", "v1.4"}})});
  for (const char* tag : {"3", "12.3"}) EXPECT_TRUE(table_.FindService("web", tag, {}).is_suffix);
  for (const char* tag : {"2.3", "v1", "4", "v1.12.3"}) {
    EXPECT_FALSE(table_.FindService("web", tag, {}).is_suffix) << tag;
  }
}

TEST_F(NameTableTest, AServiceWithItsOwnAddressNeverGetsThatOfItsMember) {
  Set(1, {Of("web"), WebAt("10.9.0.1"), WebAt("10.9.0.2")});
  EXPECT_EQ(Web(), "n1=10.0.0.1:80 =10.9.0.1:80 =10.9.0.2:80");
  EXPECT_EQ(Node("n1"), "n1=10.0.0.1:7946");
  Set(1, {WebAt("10.9.0.2")});
  table_.SetMember(Id(1), "n1", Ip(11), Presence::kLive, "");
  EXPECT_EQ(Web(), "=10.9.0.2:80");
  for (const uint32_t n : {2, 9}) Keep(n, true, WebAt(n == 2 ? "10.9.0.3" : "10.9.0.4"));
  EXPECT_EQ(Web(), "stale =10.9.0.2:80 =10.9.0.3:80 =10.9.0.4:80");
  Stand(true, "cut off");
  Set(1, {});
  for (const uint32_t n : {2, 9}) Keep(n, false, WebAt(n == 2 ? "10.9.0.3" : "10.9.0.4"));
  EXPECT_EQ(Web(), "stale =10.9.0.2:80 =10.9.0.3:80 =10.9.0.4:80") << "the last list";
}

// This host and n1 are in fra, n2 is in ams, and n3 has no zone.
class NearNamesTest : public NameTableTest {
 protected:
  NearNamesTest() {
    table_.SetSelf(Ip(7), "fra");
    Place(1, "fra");
    Place(2, "ams");
  }
};

TEST_F(NearNamesTest, AllZonesAreUsedIfTheLocalZoneHasTooFewInstances) {
  Set(1, {Of("web"), Of("web", kUp, {}, 81)});
  Set(2, {Of("web")});
  const std::string all = "n1=10.0.0.1:80 n1=10.0.0.1:81 n2=10.0.0.2:80";
  EXPECT_EQ(Near(2), "n1=10.0.0.1:80 n1=10.0.0.1:81");
  EXPECT_EQ(Near(3), all);
  EXPECT_EQ(Web(), all);
}

TEST_F(NearNamesTest, ARemoteInstanceThatIsUpIsPreferredToALocalOneThatIsDraining) {
  Set(1, {Of("web", kDraining)});
  Set(2, {Of("web")});
  EXPECT_EQ(Near(), "n2=10.0.0.2:80");
  Set(2, {Of("web", kDraining)});
  EXPECT_EQ(Near(), "n1=10.0.0.1:80 n2=10.0.0.2:80");
}

TEST_F(NearNamesTest, TheTagFilterAppliesFirstAndAnInstancesZoneTagIsIgnored) {
  Set(1, {Of("web", kUp, {{"role", "replica"}})});
  Set(2, {Of("web", kUp, {{"role", "primary"}, {"zone", "fra"}})});
  EXPECT_EQ(Near(), "n1=10.0.0.1:80");
  EXPECT_EQ(Near(1, "primary"), "n2=10.0.0.2:80");
}

TEST_F(NearNamesTest, FollowsTheZonesOfMembersAndOfThisHost) {
  for (const uint32_t n : {1, 2, 3}) Set(n, {Of("web")});
  Place(2, "fra");
  EXPECT_EQ(Near(), "n1=10.0.0.1:80 n2=10.0.0.2:80");
  table_.SetSelf(Ip(7), "");
  EXPECT_EQ(Near(), "n3=10.0.0.3:80");
}

TEST_F(NearNamesTest, InstancesOfUnreachableMembersMakeOnlyAnswersWithThemStale) {
  Set(1, {Of("web")});
  Keep(2, true, Of("web"), "fra");
  EXPECT_EQ(Near(), "n1=10.0.0.1:80") << "the zone of a known member counts";
  Keep(9, true, Of("web"), "fra");
  EXPECT_EQ(Near(2), "stale n1=10.0.0.1:80 =10.0.0.9:80");
}

TEST_F(NearNamesTest, TheStaleFallbackListStillPrefersTheLocalZone) {
  for (const uint32_t n : {1, 2}) Set(n, {Of("web")});
  Stand(true, "cut off");
  for (const uint32_t n : {1, 2}) Set(n, {});
  table_.RemoveMember(Id(1));
  EXPECT_EQ(Near(), "stale =10.0.0.1:80");
}

TEST_F(NearNamesTest, AnAddressThatTwoZonesOfferIsNear) {
  Place(3, "fra");
  for (const uint32_t n : {2, 3}) Set(n, {WebAt("10.9.0.1")});
  EXPECT_EQ(Near(), "=10.9.0.1:80");
}

TEST_F(NearNamesTest, OnlyTheHostsOwnIpVersionFallsBackToOtherZonesSeparately) {
  Set(1, {Of("web")});
  Set(2, {WebAt("fd00::2")});
  for (const Family family : {Family::kAny, Family::kV4, Family::kV6}) {
    EXPECT_EQ(Near(1, "", family), "n1=10.0.0.1:80");
  }
  table_.SetSelf(*Address::Parse("fd00::7"), "fra");
  EXPECT_EQ(Near(1, "", Family::kV6), "n1=10.0.0.1:80 =[fd00::2]:80");
  EXPECT_EQ(Near(1, "", Family::kV4), "n1=10.0.0.1:80");
  EXPECT_EQ(Near(1, "", Family::kAny), "n1=10.0.0.1:80");
}

TEST_F(NameTableTest, ALookupDoesNotReallocateTheAnswerBuffer) {
  api::ServiceSet many = {Of("db")};
  for (uint16_t port = 1; port < 64; ++port) many.push_back(Of("web", kUp, {}, port));
  Set(1, many);
  const dns::Instance* const room = table_.FindService("db", "", {}).instances.data();
  EXPECT_EQ(table_.FindService("web", "", {}).instances.data(), room);
}

// ---- The keeper, with real members on loopback ----

class DnsKeeperTest : public testing::Test {
 protected:
  struct Agent {
    const TempFolder folder;
    std::unique_ptr<member::FolderWriter> writer;
    std::unique_ptr<member::ServiceKeeper> services;
    std::unique_ptr<runtime::Driver> driver;
    std::unique_ptr<api::DriverBackend> backend;
    std::unique_ptr<DnsKeeper> dns;
  };
  ~DnsKeeperTest() override {
    while (!agents_.empty()) Kill(agents_.begin()->first);
  }

  // It joins member 1.
  Agent& Start(uint64_t number) {
    Agent& agent = agents_[number];
    runtime::Driver::Config config = member::LoopbackMember(number, 1);
    if (number != 1) config.seeds = {agents_.at(1).driver->bound().ToString()};
    agent.writer = std::make_unique<member::FolderWriter>(loop_.get(), agent.folder.path());
    agent.services = std::make_unique<member::ServiceKeeper>(member::ServiceKeeper::Options{
        agent.writer.get(), config.identity.id, config.bind, [](const api::ServiceChange&) {}});
    core::events::Port* user_events = nullptr;
    config.start.guests = {core::events::MakeGuest({}, &user_events), agent.services->MakeGuest()};
    config.on_event_reports = [&agent](const auto& reports) { agent.services->OnReports(reports); };
    agent.driver = runtime::Driver::Start(loop_.get(), std::move(config)).value();
    agent.services->Start(agent.driver.get(), {}, false);
    agent.backend = std::make_unique<api::DriverBackend>(
        agent.driver.get(), api::Parts{.services = agent.services.get()});
    agent.dns = std::make_unique<DnsKeeper>(
        dns::Settings{Address::V4(0x7f000001, 0)},
        DnsKeeper::Sources{agent.driver.get(), agent.backend.get(), agent.services.get()});
    EXPECT_TRUE(agent.dns->Start({}).ok());
    agent.driver->AddListener([&agent](TimePoint, const core::Event& event) {
      agent.services->OnEvent(event);
      agent.dns->OnEvent(event);
    });
    return agent;
  }
  void Kill(uint64_t number) {
    Agent& agent = agents_.at(number);
    agent.dns->Close();
    agent.services->Close(false);
    loop_.Close(*agent.driver);
    EXPECT_TRUE(member::Flush(loop_, *agent.writer));
    agents_.erase(number);
  }
  // Asks for the A records of the name, and returns the counter that rose: "found", "stale", ...
  std::string Ask(const Agent& agent, const std::string& name) {
    std::string query = {0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0};
    const std::vector<std::string> labels = absl::StrSplit(name + ".muster.internal.", '.');
    for (const std::string& label : labels) query += static_cast<char>(label.size()) + label;
    query.append({0, 1, 0, 1});
    const api::Dns::State before = agent.dns->state();
    const sockaddr_storage to = runtime::ToSockaddr(before.address, false);
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    sendto(fd, query.data(), query.size(), 0, reinterpret_cast<const sockaddr*>(&to), sizeof to);
    EXPECT_TRUE(loop_.RunUntil([&] { return agent.dns->state().queries != before.queries; }));
    close(fd);
    const auto after = agent.dns->state().queries;
    const auto risen = std::ranges::mismatch(after, before.queries).in1;
    return risen == after.end() ? "" : risen->first;
  }
  bool Until(const Agent& agent, const std::string& name, const std::string& result) {
    // Each question turns the loop.
    const uint64_t end_ms = uv_now(loop_.get()) + runtime::Loop::kLimitMs;
    while (Ask(agent, name) != result && uv_now(loop_.get()) < end_ms) {
      loop_.RunUntil([] { return false; }, 20);
    }
    return Ask(agent, name) == result;
  }
  static member::ServiceKeeper::Order Web(uint16_t port) {
    member::ServiceKeeper::Order order;
    order.name = "web";
    order.port = port;
    return order;
  }

  runtime::Loop loop_;
  std::map<uint64_t, Agent> agents_;
};

TEST_F(DnsKeeperTest, FollowsServicesAndMembers) {
  const Agent& first = Start(1);
  EXPECT_EQ(Ask(first, "n1.node"), "found");
  EXPECT_EQ(Ask(first, "web.service"), "missing");
  ASSERT_TRUE(first.services->Put(Web(80), 0).ok());
  EXPECT_EQ(Ask(first, "web.service"), "found");
  const Agent& second = Start(2);
  EXPECT_TRUE(Until(second, "web.service", "found"));
  ASSERT_TRUE(first.services->Remove({"web", 80}).ok());
  ASSERT_TRUE(loop_.RunUntil([&] { return second.services->all().empty(); }));
  EXPECT_EQ(Ask(second, "web.service"), "missing");
  EXPECT_TRUE(Until(first, "n2.node", "found"));
  ASSERT_TRUE(second.driver->Leave().ok());
  EXPECT_TRUE(Until(first, "n2.node", "missing"));
}

TEST_F(DnsKeeperTest, AFailedMemberAndItsInstanceThatAcceptsConnectionsStillResolve) {
  const Agent& first = Start(1);
  NameTable none(false);
  dns::Server program(loop_.get(), {Address::V4(0x7f000001, 0)}, &none);  // any TCP port
  ASSERT_TRUE(program.Open({}).ok());
  ASSERT_TRUE(Start(2).services->Put(Web(program.address().port()), 0).ok());
  ASSERT_TRUE(Until(first, "web.service", "found"));
  Kill(2);
  ASSERT_TRUE(loop_.RunUntil([&] {
    const std::vector<api::KeptServer> kept = first.services->kept();
    return !kept.empty() && kept[0].has_accepted;
  }));
  EXPECT_EQ(Ask(first, "web.service"), "stale");
  EXPECT_EQ(Ask(first, "n2.node"), "found");
  EXPECT_TRUE(Until(Start(3), "n2.node", "found")) << "it has no event of this member";
  ASSERT_TRUE(first.driver->ForceLeave({2, 1}, false, false).ok());
  EXPECT_TRUE(Until(first, "web.service", "missing"));
  EXPECT_EQ(Ask(first, "n2.node"), "missing");
}

TEST_F(DnsKeeperTest, ANewAddressIsTriedBeforeARestart) {
  const Address busy = Start(1).dns->state().address;
  EXPECT_TRUE(TryDnsAddress(loop_.get(), {busy}, busy).ok());
  EXPECT_TRUE(TryDnsAddress(loop_.get(), {}, busy).ok());
  EXPECT_EQ(TryDnsAddress(loop_.get(), {busy}, {}).code(), absl::StatusCode::kAlreadyExists);
}

// ---- The doctor. It gets the files of a made-up host, and never asks this host's resolver ----

class DnsDoctorTest : public testing::Test {
 protected:
  DnsDoctorTest() {
    table_.SetMember({1, 1}, "n1", patient_.own_address, NameTable::Presence::kLive, "");
    table_.SetListFreshness({true});
    EXPECT_TRUE(server_.Open({}).ok());
    patient_.settings.address = server_.address();
    port_ = std::to_string(server_.address().port());
  }
  void Write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ / path).parent_path());
    root_.Write(path, text);
  }
  // "FINDING | REMEDY"
  std::string Check(const std::string& name, uint64_t patience_ms = 10'000) {
    const auto look_up = [this](const std::string& asked, const DnsDoctor::Host::Resolved& done) {
      if (is_silent_) return;
      known_.contains(asked) ? done({known_[asked]}, {})
                             : done({}, {errors::kNameUnknown, "not known"});
    };
    DnsDoctor doctor(loop_.get(), {root_.path(), look_up, patience_ms});
    std::optional<std::string> text;
    doctor.Examine(patient_, [&](const std::vector<api::Dns::Check>& checks) {
      const auto check = std::ranges::find(checks, name, &api::Dns::Check::name);
      text = check == checks.end() ? "none" : check->finding + " | " + check->remedy;
    });
    EXPECT_TRUE(loop_.RunUntil([&] { return text.has_value(); }));
    return text.value_or("");
  }
  void ExpectIn(const std::string& name, const std::string& part) {
    const std::string text = Check(name);
    EXPECT_NE(text.find(part), std::string::npos) << text;
  }

  runtime::Loop loop_;
  const TempFolder root_;
  DnsCheckInput patient_{{Address::V4(0x7f000001, 0), {"muster.internal", "consul"}},
                         "n1",
                         Address::V4(0x0a000001, 7946)};
  NameTable table_{false};
  dns::Server server_{loop_.get(), patient_.settings, &table_};
  std::string port_;
  std::map<std::string, Address> known_;
  bool is_silent_ = false;
};

TEST_F(DnsDoctorTest, QueriesTheAgentAndThenTheSystemResolver) {
  EXPECT_EQ(Check("dns"),
            "the agent resolves n1.node.muster.internal at 127.0.0.1:" + port_ + " | ");
  known_["n1.node.muster.internal."] = patient_.own_address;
  ExpectIn("resolver", "applications cannot resolve n1.node.consul: not known | install");
  known_["n1.node.consul."] = Address::V4(0x0a000009, 0);
  ExpectIn("resolver", "it resolves to 10.0.0.9 instead of 10.0.0.1");
  known_["n1.node.consul."] = patient_.own_address;
  EXPECT_EQ(Check("resolver"), "applications can resolve n1.node.muster.internal | ");
}

TEST_F(DnsDoctorTest, TimesOutIfTheAgentOrTheResolverDoesNotRespond) {
  is_silent_ = true;
  server_.SetPaused(true);
  EXPECT_NE(Check("dns", 20).find("no response within 20ms | allow UDP"), std::string::npos);
  EXPECT_EQ(Check("resolver", 20), "none");
}

TEST_F(DnsDoctorTest, SuggestsTheConfigForTheInstalledResolver) {
  Write("etc/resolv.conf", "# by hand\nnameserver 127.0.0.1\n");
  Write("etc/unbound/unbound.conf", "");
  ExpectIn("resolver", "stub-zone:\n  name: \"consul\"\n  stub-addr: 127.0.0.1@" + port_);
  Write("run/dnsmasq/dnsmasq.pid", "1");
  ExpectIn("resolver", "restart dnsmasq\nserver=/muster.internal/127.0.0.1#" + port_);
  Write("etc/resolv.conf", "nameserver 10.0.0.53\n");
  ExpectIn("resolver", "| install dnsmasq; write these lines");
  ExpectIn("resolver", "listen-address=127.0.0.1\nbind-interfaces\nserver=10.0.0.53");
  Write("etc/resolv.conf", "nameserver\t127.0.0.53\n");
  const std::string lines = "\nDNS=127.0.0.1:" + port_ + "\nDomains=~muster.internal ~consul";
  ExpectIn("resolver",
           "resolved.conf.d/muster.conf, then run: systemctl restart "
           "systemd-resolved\n[Resolve]" +
               lines);
  Write("usr/lib/x86_64-linux-gnu/systemd/libsystemd-shared-258.so", "");
  ExpectIn("resolver", "[Delegate]" + lines);
}

TEST_F(DnsDoctorTest, ReportsAConflictingSystemdResolvedServerEvenIfTheLookupWorks) {
  Write("etc/resolv.conf", "nameserver 127.0.0.53\n");
  Write("etc/systemd/resolved.conf", "[Resolve]\n#DNS=10.0.0.1\nDNS = 10.0.0.53\n");
  ExpectIn("resolver", "the agent conflicts with DNS=10.0.0.53 in /etc/systemd/resolved.conf");
  known_ = {{"n1.node.muster.internal.", patient_.own_address},
            {"n1.node.consul.", patient_.own_address}};
  Write("etc/systemd/resolved.conf.d/muster.conf", "[Resolve]\nDNS=127.0.0.1:" + port_ + "\n");
  ExpectIn("resolver", "can resolve n1.node.muster.internal; systemd-resolved queries only one");
  ExpectIn("resolver", "| move 10.0.0.53 to the settings of a network link");
  Write("run/systemd/resolved.conf.d/a.conf", "[Resolve]\nDNS=\n");
  EXPECT_EQ(Check("resolver"), "applications can resolve n1.node.muster.internal | ");
}

TEST_F(DnsDoctorTest, ReportsHarmfulResolvConfOptionsEvenIfTheLookupWorks) {
  known_ = {{"n1.node.muster.internal.", patient_.own_address},
            {"n1.node.consul.", patient_.own_address}};
  const std::string local = "nameserver 127.0.0.1\n";
  for (const std::string& harmless :
       {local + "nameserver 10.0.0.53\n", local + "nameserver ::1\noptions rotate\n",
        std::string("nameserver 10.0.0.53\nnameserver 10.0.0.54\noptions rotate\n"),
        local + "search a.test\nsearch b.test service.consul\n",
        local + "search service.consul\nsearch b.test service.consul\n"}) {
    Write("etc/resolv.conf", harmless);
    EXPECT_EQ(Check("resolver"), "applications can resolve n1.node.muster.internal | ") << harmless;
  }
  Write("etc/resolv.conf", local + "nameserver 10.0.0.53\noptions edns0 rotate\n");
  ExpectIn("resolver", "| remove 'rotate'");
  Write("etc/resolv.conf", local + "search near.consul\ndomain ec2.internal\n");
  ExpectIn("resolver", "in /etc/resolv.conf\nsearch near.consul ec2.internal");
}

TEST_F(DnsDoctorTest, ListsNamesThatAreInvalidInDns) {
  EXPECT_TRUE(Check("names").ends_with("| "));
  patient_.own_name = "a..b";
  patient_.not_carried = {"member a..b", "service .web"};
  ExpectIn("names", "not valid in DNS: member a..b, service .web | rename them");
  ExpectIn("dns", "the agent resolves 0a000001.addr.muster.internal");
}

}  // namespace
}  // namespace muster::agent
