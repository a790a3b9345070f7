#include <gtest/gtest.h>
#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <functional>
#include <sstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "src/api/schema/services.h"
#include "src/cli/common/near_options.h"
#include "src/cli/feed/feed_template.h"
#include "src/cli/feed/flap_filter.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/haproxy.h"
#include "src/cli/feed/host_names.h"
#include "src/cli/feed/near_filter.h"
#include "src/cli/feed/target_file.h"
#include "tests/testing/temp_folder.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;
using State = HaproxyServer::State;

Instance At(const std::string& address, const std::string& member = "n1",
            bool is_draining = false) {
  return {"web", member, *Address::Parse(address), is_draining};
}

const std::vector<Instance> kTwo = {At("10.0.0.1:80"), At("[fd00::2]:81", "n2~1a2b")};

bool AnyName(const std::string&, const Instance&) { return true; }

// ---- Instances ----

TEST(InstanceTest, StrangeOnesAreLeftOut) {
  api::ServicesAnswer answer;
  for (const auto& [service, member, address, status] :
       std::vector<std::array<std::string, 4>>{{"web", "n1", "10.0.0.1:80", "up"},
                                               {"web", "n2", "10.0.0.2:80", "draining"},
                                               {"web", "n3", "10.0.0.3:80", "down"},
                                               {"web", "n4", "host:80", "up"},
                                               {"we;b", "n5", "10.0.0.5:80", "up"},
                                               {"web", "n\n6", "10.0.0.6:80", "up"}}) {
    api::ServiceAnswer each;
    each.service = service;
    each.member.name = member;
    each.address = address;
    each.status = status;
    answer.services.push_back(each);
  }
  const std::vector<Instance> instances = ReadInstances(answer);
  ASSERT_EQ(instances.size(), 2u);
  EXPECT_EQ(instances[0].member, "n1");
  EXPECT_TRUE(instances[1].is_draining);
}

// ---- Formats ----

TEST(FormatsTest, Nginx) {
  EXPECT_TRUE(NginxServers(kTwo).ends_with("\nserver 10.0.0.1:80;\nserver [fd00::2]:81;\n"));
}

TEST(FormatsTest, HaproxyNamesServersAfterMembersUnlessTheyAreSlots) {
  EXPECT_TRUE(HaproxyBackend("web", kTwo, false)
                  .ends_with("\nbackend web\n"
                             "  server n1:80 10.0.0.1:80\n"
                             "  server n2_1a2b:81 [fd00::2]:81\n"));
  EXPECT_TRUE(HaproxyBackend("web", kTwo, true)
                  .ends_with("\nbackend web\n"
                             "  server web1 10.0.0.1:80\n"
                             "  server web2 [fd00::2]:81\n"
                             "  server-template web 3-10 0.0.0.0:80 disabled\n"));
  EXPECT_TRUE(HaproxyBackend("web", {}, false).ends_with("\nbackend web\n"));
}

TEST(FormatsTest, HaproxyGetsNoNameTwice) {
  Instance lookalike = At("10.0.0.3:81", "n2_1a2b");
  lookalike.member_id = "0f";
  EXPECT_TRUE(HaproxyBackend("web", {kTwo[1], lookalike}, false)
                  .ends_with(" n2_1a2b:81 [fd00::2]:81\n  server n2_1a2b:81:0f 10.0.0.3:81\n"));
}

TEST(FormatsTest, HostsHaveALineForEachAddress) {
  EXPECT_TRUE(HostsLines({At("10.0.0.2:80", "n2"), At("10.0.0.1:80"), At("10.0.0.1:81")}, AnyName)
                  .ends_with("overwrites changes.\n10.0.0.1 n1 web\n10.0.0.2 n2 web\n"));
}

// ---- Templates ----

std::string Rendered(const std::string& text, const std::vector<Instance>& instances = kTwo) {
  const auto own = FeedTemplate::Parse("t", text);
  return own.ok() ? own->Render(instances)->text : FormatFailure(own.failure());
}

TEST(FeedTemplateTest, RepeatsAPartForEachInstance) {
  EXPECT_EQ(Rendered("upstream {\n  {{each}}\n  server {{ip}} {{port}};\n  {{ end }}  \n}\n"),
            "upstream {\n  server 10.0.0.1 80;\n  server fd00::2 81;\n}\n");
  EXPECT_EQ(Rendered("[{{each ,}}\"{{address}}\"{{end}}]"), "[\"10.0.0.1:80\",\"[fd00::2]:81\"]");
  EXPECT_EQ(Rendered("{{each}}{{member}}@{{service}} {{end}}\n{{each}}\n{{port}}\n{{end}}"),
            "n1@web n2~1a2b@web \n80\n81\n");
  EXPECT_EQ(Rendered("a\n{{each}}\nb\n{{end}}\nc", {}), "a\nc");
  EXPECT_EQ(Rendered("{{each}}\r\n{{port}}\r\n{{end}}\r\n"), "80\r\n81\r\n");
}

TEST(FeedTemplateTest, ATemplateWithoutAPartIsRefused) {
  EXPECT_TRUE(Rendered(" \n").starts_with(
      "error: the template t does not list any instances\n  it is empty"));
  EXPECT_NE(Rendered("server 10.0.0.1;\n").find("it has no '{{each}}'"), std::string::npos);
}

TEST(FeedTemplateTest, KnowsItsOwnResults) {
  const auto own = FeedTemplate::Parse(
      "t", "a [{{each ,}}{{ip}}:{{port}} {{address}} w={{tag.w|a b}}{{end}}]\n");
  ASSERT_TRUE(own.ok());
  EXPECT_TRUE(own->CouldHaveMade(own->Render({})->text));
  EXPECT_TRUE(own->CouldHaveMade(own->Render(kTwo)->text));
  EXPECT_FALSE(own->CouldHaveMade(own->Render(kTwo)->text + "# mine\n"));
  EXPECT_FALSE(own->CouldHaveMade("a [mine]\n"));
}

// It gives up after a number of steps, so these fail if the steps grow with the square of the text.
TEST(FeedTemplateTest, KnowsItsResultsForALargeCluster) {
  const std::vector<Instance> many(20'000, At("10.0.0.1:80"));
  for (const char* text : {"{{each ,}}{{address}}{{end}}", "{{each}}{{member}}{{ip}}{{end}}",
                           "{{each}}server {{address}} w={{tag.w|1}}; # {{member}}\n{{end}}"}) {
    const auto own = FeedTemplate::Parse("t", text);
    ASSERT_TRUE(own.ok());
    EXPECT_TRUE(own->CouldHaveMade(own->Render(many)->text)) << text;
  }
}

TEST(FeedTemplateTest, ATagCannotChangeTheMeaningOfTheFile) {
  Instance instance = At("10.0.0.1:80");
  instance.tags = {{"weight", "5"}, {"zone", "a;}"}};
  const auto own =
      FeedTemplate::Parse("t", "{{each}}{{tag.weight|1}} {{tag.zone|-}} {{tag.none | 7}}{{end}}");
  ASSERT_TRUE(own.ok());
  const FeedTemplate::Rendering rendering = *own->Render({instance});
  EXPECT_EQ(rendering.text, "5 - 7");
  EXPECT_TRUE(rendering.warning.starts_with("the tag zone of web at n1 is ignored"))
      << rendering.warning;
  EXPECT_EQ(own->Render({At("10.0.0.1:80")})->warning, "");
}

TEST(FeedTemplateTest, ErrorsNameTheLine) {
  for (const auto& [text, error] : std::vector<std::pair<std::string, std::string>>{
           {"{{each}}\n\n{{ip}\n{{end}}", "line 3\n  '{{' has no '}}' on the same line"},
           {"{{each}}\n{{ip", "line 2\n  '{{' has no '}}' on the same line"},
           {"\n{{ip}}", "line 2\n  '{{ip}}' is outside an '{{each}}' section"},
           {"{{each}}{{tag.}}{{end}}", "line 1\n  '{{tag.}}' is unknown"},
           {"\n{{each}}\n{{ip}}\n", "line 2\n  '{{each}}' has no '{{end}}'"},
           {"{{each}}\n{{each}}", "line 2\n  this section cannot be nested inside another"},
           {"{{end}}", "line 1\n  '{{end}}' has no section to close"}}) {
    const std::string all = Rendered(text);
    EXPECT_NE(all.find("the template t has an error on " + error), std::string::npos) << all;
    EXPECT_NE(all.find("\n  try: "), std::string::npos) << all;
  }
}

// ---- HAProxy's slots ----

HaproxyServer Slot(const std::string& name, const std::string& address, State state) {
  return {name, *Address::Parse(address), state};
}

TEST(HaproxySlotsTest, ReadsWhatHaproxySays) {
  const std::string table =
      "1\n# be_id srv_name srv_addr srv_admin_state srv_port\n"
      "3 web1 10.0.0.1 68 80\n3 web2 ::1 8 81\n3 web3 10.0.0.3 33 80\n3 sorry 10.0.0.9 0 80\n"
      "3 website 10.0.0.9 0 80\n\n";
  const std::vector<HaproxyServer> slots = ReadSlots("web", table);
  ASSERT_EQ(slots.size(), 3u);
  EXPECT_EQ(slots[0].address.ToString(), "10.0.0.1:80");
  EXPECT_EQ(slots[1].address.ToString(), "[::1]:81");
  EXPECT_EQ(slots[0].state, State::kReady) << "it was disabled in the configuration, and renamed";
  EXPECT_EQ(slots[1].state, State::kDrain);
  EXPECT_EQ(slots[2].state, State::kMaintenance);
  EXPECT_TRUE(ReadSlots("web", "Can't find backend.\n\n").empty());
}

TEST(HaproxySlotsTest, NewInstancesComeBeforeOldOnesGo) {
  const HaproxyPlan plan = PlanSlots(
      "web",
      {Slot("web1", "10.0.0.1:80", State::kReady), Slot("web2", "10.0.0.2:80", State::kReady),
       Slot("web3", "10.0.0.3:80", State::kMaintenance)},
      {At("10.0.0.2:80", "n2", true), At("10.0.0.4:80")});
  EXPECT_EQ(plan.commands,
            (Strings{"set server web/web2 state drain", "set server web/web3 addr 10.0.0.4 port 80",
                     "set server web/web3 state ready", "set server web/web1 state maint",
                     "set server web/web1 addr 0.0.0.0 port 80"}));
  EXPECT_EQ(plan.homeless, 0u);
}

TEST(HaproxySlotsTest, TakesTheServerOfAnOldInstanceIfNoOtherIsFree) {
  const std::vector<HaproxyServer> one = {Slot("web1", "10.0.0.1:80", State::kReady)};
  const HaproxyPlan plan = PlanSlots("web", one, {At("10.0.0.2:80"), At("10.0.0.3:80")});
  EXPECT_EQ(plan.commands, Strings{"set server web/web1 addr 10.0.0.2 port 80"});
  EXPECT_EQ(plan.homeless, 1u);
  EXPECT_TRUE(
      PlanSlots("web", one, {At("10.0.0.1:80"), At("10.0.0.2:80", "n2", true)}).commands.empty());
}

TEST(HaproxySlotsTest, AnInstanceThatReturnsGetsItsSlotAgain) {
  const Instance a = At("10.0.0.1:80"), b = At("10.0.0.2:80"), c = At("10.0.0.3:80");
  ServerNumbers former;
  former.Assign({c.address, b.address});
  const std::vector<HaproxyServer> slots = {{"web1", {}}, {"web2", {}}, {"web3", {}}};
  EXPECT_EQ(PlanSlots("web", slots, {a, b}, false, former).numbers,
            (std::map<Address, size_t>{{a.address, 3}, {b.address, 2}}));
}

TEST(HaproxySlotsTest, NumbersSurviveInTheFileAndDoNotGrowForever) {
  for (const bool has_slots : {false, true}) {
    ServerNumbers numbers;
    numbers.Assign({kTwo[1].address});
    for (int port = 1; port < 30; ++port) {
      const Instance other = At("10.0.0.1:" + std::to_string(port));
      const std::string file = HaproxyBackend("web", {other, kTwo[1]}, has_slots, &numbers);
      const ServerNumbers read = ReadHaproxyBackends(file)["web"].numbers;
      EXPECT_EQ(read.Of(kTwo[1].address), 1u) << file;
      EXPECT_EQ(read.Of(other.address), numbers.Of(other.address)) << file;
    }
    EXPECT_EQ(numbers.highest(), 10u);
  }
}

// One slot, as a feed sees it again and again.
class OperatorHoldsTest : public testing::Test {
 protected:
  Strings Look(State state, const std::vector<Instance>& instances) {
    std::vector<HaproxyServer> slots = {Slot("web1", "10.0.0.1:80", state)};
    holds_.Mark(&slots, instances);
    return PlanSlots("web", slots, instances).commands;
  }
  const std::vector<Instance> up_ = {At("10.0.0.1:80")};
  const std::vector<Instance> draining_ = {At("10.0.0.1:80", "n1", true)};
  const Strings ready_ = {"set server web/web1 state ready"};
  OperatorHolds holds_;
};

TEST_F(OperatorHoldsTest, WhatAnOperatorSetsOutlivesARestartOfTheInstance) {
  for (const State state : {State::kMaintenance, State::kDrain}) {
    EXPECT_EQ(Look(state, up_), Strings());
    EXPECT_EQ(Look(state, draining_), Strings());
    EXPECT_EQ(Look(state, {At("10.0.0.2:80")}), Strings()) << "no other instance gets the slot";
    EXPECT_EQ(Look(state, up_), Strings());
    EXPECT_EQ(Look(State::kReady, up_), Strings());
  }
}

TEST_F(OperatorHoldsTest, TheFeedUndoesOnlyItsOwnWork) {
  EXPECT_EQ(Look(State::kMaintenance, {}), Strings{"set server web/web1 addr 0.0.0.0 port 80"})
      << "an earlier feed has left it";
  EXPECT_EQ(Look(State::kReady, draining_), Strings{"set server web/web1 state drain"});
  EXPECT_EQ(Look(State::kDrain, up_), ready_);
  holds_.Disown("web1");
  EXPECT_EQ(Look(State::kMaintenance, up_), ready_);
  Look(State::kReady, draining_);
  EXPECT_EQ(Look(State::kMaintenance, up_), Strings()) << "the operator went further";
}

TEST_F(OperatorHoldsTest, TheFileTellsANewFeedWhatTheLastOneHasSet) {
  std::vector<Instance> written = draining_;
  written[0].weight = 3;
  const WrittenBackend backend = ReadHaproxyBackends(HaproxyBackend("web", written, true))["web"];
  EXPECT_TRUE(backend.has_weights);
  holds_.Inherit(backend.draining);
  EXPECT_EQ(Look(State::kDrain, up_), ready_);
  EXPECT_EQ(Look(State::kDrain, up_), Strings()) << "now an operator has done it";
  EXPECT_FALSE(ReadHaproxyBackends(HaproxyBackend("web", up_, true))["web"].has_weights);
}

// ---- Flapping ----

// Counts the changes of the list, a look each second.
class FlapFilterTest : public testing::Test {
 protected:
  void Pass(int seconds, const std::vector<Instance>& up) {
    for (int i = 0; i < seconds; ++i, now_ = now_ + Duration::Seconds(1)) {
      const size_t size = filter_.Choose(now_, up).listed.size();
      changes_ += std::exchange(listed_, size) != size;
    }
  }
  void Flap(int times, const std::vector<Instance>& few, const std::vector<Instance>& all) {
    for (int i = 0; i < times; ++i) {
      Pass(1, all);
      Pass(1, few);
    }
  }
  FlapFilter filter_;
  TimePoint now_;
  size_t listed_ = 0;
  int changes_ = 0;
};

TEST_F(FlapFilterTest, AnInstanceThatFlapsStaysOutUntilItIsSteady) {
  Flap(1, {kTwo[0]}, kTwo);
  EXPECT_EQ(listed_, 1u) << "the first change counts at once";
  Flap(300, {kTwo[0]}, kTwo);
  EXPECT_EQ(changes_, 6);
  Pass(30, kTwo);
  EXPECT_EQ(listed_, 1u);
  EXPECT_EQ(filter_.next(), now_);
  Pass(1, kTwo);
  EXPECT_EQ(listed_, 2u);
}

TEST_F(FlapFilterTest, IfAllFlapAllStayUntilTheyAreGone) {
  Flap(300, {}, kTwo);
  EXPECT_EQ(changes_, 5);
  EXPECT_EQ(listed_, 2u);
  Pass(10, {});
  EXPECT_EQ(listed_, 0u);
}

TEST_F(FlapFilterTest, DrainsDoNotCount) {
  for (int i = 0; i < 10; ++i) {
    Pass(1, kTwo);
    EXPECT_EQ(listed_, 2u);
    Pass(1, {At("10.0.0.1:80", "n1", true), kTwo[1]});
    EXPECT_EQ(listed_, 1u);
    Pass(1, {kTwo[1]});
  }
}

TEST_F(FlapFilterTest, NoStoppedInstanceIsListedWhileAnotherIsUp) {
  Flap(5, {}, kTwo);
  for (const Instance& each : kTwo) {
    EXPECT_EQ(NginxServers(filter_.Choose(now_, {each}).listed), NginxServers({each}));
    EXPECT_EQ(NginxServers(filter_.Choose(now_, {}).listed), NginxServers({each}));
  }
}

TEST_F(FlapFilterTest, RestartsNowAndThenAreNoFlapping) {
  for (int i = 0; i < 10; ++i) {
    Pass(1, kTwo);
    EXPECT_EQ(listed_, 2u);
    Pass(29, kTwo);
    Pass(2, {kTwo[0]});
  }
}

// ---- The file ----

TEST(HostsBlockTest, OtherLinesStay) {
  const std::string lines = HostsLines({At("10.0.0.1:80")}, AnyName);
  const std::string block = "# BEGIN muster feed web\n10.0.0.1 n1 web\n# END muster feed web\n";
  const std::string other = "# BEGIN muster feed web2\n10.0.0.7 n7\n# END muster feed web2\n";
  EXPECT_EQ(WithHostsBlock("", "web", lines), block);
  EXPECT_EQ(WithHostsBlock(other + "::1 localhost", "web", lines),
            other + "::1 localhost\n" + block);
  EXPECT_EQ(WithHostsBlock("a\r\n# BEGIN muster feed web\r\nold\r\n# END muster feed web\r\nb\r\n",
                           "web", lines),
            "a\r\n" + block + "b\r\n");
  EXPECT_EQ(WithHostsBlock(HostsLines(kTwo, AnyName), "web", lines), lines)
      << "it is wholly the feed's";
  for (const std::string& damaged :
       {block + block, std::string("# BEGIN muster feed web\nmine\n"),
        std::string("# END muster feed web\n# BEGIN muster feed web\n")}) {
    EXPECT_EQ(WithHostsBlock(damaged, "web", lines), std::nullopt);
  }
}

TEST(TargetFileTest, ACopyNeverReplacesTheFirstOne) {
  const TempFolder folder;
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(KeepCopy(folder / "a", std::to_string(i)).ok());
  EXPECT_EQ(*KeepCopy(folder / "a", "0"), folder / ".a.before-feed");
  EXPECT_EQ(*ReadTarget(folder / ".a.before-feed-9"), "19");
}

TEST(TargetFileTest, KeepsModeAndLink) {
  const TempFolder folder;
  folder.Write("real", "old", 0640);
  std::filesystem::create_symlink("real", folder / "link");

  EXPECT_FALSE(ReplaceFile(folder / "link", {"new"}));
  EXPECT_TRUE(std::filesystem::is_symlink(folder / "link"));
  EXPECT_EQ(*ReadTarget(folder / "real"), "new");
  struct stat info {};
  ASSERT_EQ(stat((folder / "real").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0640u);

  std::filesystem::create_symlink("later", folder / "early");
  EXPECT_FALSE(ReplaceFile(folder / "early", {"new"}));
  EXPECT_TRUE(std::filesystem::is_symlink(folder / "early"));
  EXPECT_EQ(*ReadTarget(folder / "later"), "new");

  ASSERT_EQ(mkfifo((folder / "pipe").c_str(), 0600), 0);
  for (const std::string& other : {folder.path(), folder / "pipe", std::string("/dev/null")}) {
    const auto refused = ReadTarget(other);
    ASSERT_FALSE(refused.ok()) << other;
    EXPECT_EQ(refused.failure().fact, "it is not a regular file");
  }
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder.path()), {}), 5)
      << "nothing is left";
}

// ---- Names in a hosts file ----

// The line of another member with this name and service.
std::string LineOf(const std::string& member, const std::string& service, HostNames* names) {
  const Instance other{service, member, *Address::Parse("10.0.0.2:80"), false, {}, "other"};
  const std::string text = HostsLines({other}, std::bind_front(&HostNames::Admit, names));
  return text.substr(text.find('\n') + 1);
}

TEST(HostNamesTest, AMemberCannotTakeTheNameOfAForeignHost) {
  HostNames names("web-1", "own", false);
  EXPECT_EQ(LineOf("mirror.example.org", "web", &names), "10.0.0.2 web\n");
  EXPECT_TRUE(names.Warning().starts_with("names such as 'mirror.example.org' are omitted"));
}

TEST(HostNamesTest, NoOtherMemberGetsAReservedNameInAnySpelling) {
  std::istringstream all(
      "localhost x.localhost a.b.localhost localhost.localdomain x.localhost.localdomain "
      "localhost.example.com localhost4 localhost6 localhost4.localdomain4 localhost6.localdomain6 "
      "ip6-localhost ip6-loopback ip6-localnet ip6-mcastprefix ip6-allnodes ip6-allrouters "
      "ip6-allhosts ipv6-localhost ipv6-allnodes ip6-loopback.lan broadcasthost _gateway _outbound "
      "_localdnsstub _localdnsproxy host.docker.internal gateway.docker.internal "
      "host.containers.internal .localhost ... 127.0.0.1 127.1 2130706433 0x7f000001 0177.0.0.1 "
      "::1 web-1 web-1.localdomain web-1.local web-1.example.com");
  for (std::string name; all >> name;) {
    for (const std::string& spelling : {name, absl::AsciiStrToUpper(name), name + "."}) {
      for (const bool allows_dots : {false, true}) {
        HostNames names("Web-1", "own", allows_dots);
        EXPECT_EQ(LineOf(spelling, "web", &names), "10.0.0.2 web\n");
        EXPECT_EQ(LineOf("n2", spelling, &names), "10.0.0.2 n2\n");
        EXPECT_EQ(LineOf(spelling, spelling, &names), "");
        EXPECT_NE(names.Warning().find("look like IP addresses: '" + spelling + "';"),
                  std::string::npos)
            << names.Warning();
      }
    }
  }
}

TEST(HostNamesTest, SimilarNamesStay) {
  HostNames names("web-1.us.example.com", "own", true);
  for (const std::string name : {"localhost-2", "mylocalhost", "gateway", "ip6-proxy", "1a", "1-2",
                                 "web-10", "db.localdomain", "web-1.eu.example.com"}) {
    EXPECT_EQ(LineOf(name, "web", &names), "10.0.0.2 " + name + " web\n");
  }
  EXPECT_EQ(names.Warning(), "");
  EXPECT_EQ(LineOf("web-1", "web-1.us.example.com", &names), "");
}

TEST(HostNamesTest, AWarningNamesFiveAndCountsTheRest) {
  HostNames names("web-1", "own", false);
  for (const char* name : {"1", "2", "3", "4", "5", "6", "a.b"}) LineOf(name, "web", &names);
  EXPECT_NE(names.Warning().find("'4', '5' and 1 more; rename these members or services. Also, "
                                 "names such as 'a.b'"),
            std::string::npos)
      << names.Warning();
}

TEST(NearFilterTest, TellsWhenTheListLeavesTheZoneAndWhenItReturns) {
  Instance near = At("10.0.0.1:80"), far = At("10.0.0.2:80", "n2");
  near.zone = "fra";
  NearFilter filter;
  const auto choose = [&filter](std::vector<Instance> up) {
    std::vector<Instance> all = up;
    Strings said = filter.Choose("fra", 1, &all, &up);
    for (const Instance& each : up) said.push_back(each.member);
    return said;
  };
  EXPECT_EQ(choose({near, far}), Strings{"n1"});
  EXPECT_EQ(choose({far}), (Strings{"warning: too few instances of web are up in zone fra, so the "
                                    "list includes all zones",
                                    "n2"}));
  EXPECT_EQ(choose({far}), Strings{"n2"});
  EXPECT_EQ(choose({near, far}),
            (Strings{"the list is again limited to the instances of web in zone fra", "n1"}));
}

TEST(NearOptionsTest, TheMinimumImpliesNearAndHasALimit) {
  EXPECT_EQ(NearOptions().parameter(), "");
  EXPECT_EQ(NearOptions{true}.parameter(), "1");
  EXPECT_EQ((NearOptions{false, 3}).parameter(), "3");
  EXPECT_EQ((NearOptions{true, 0}).Check().value_or(Failure()).remedy,
            "use a number from 1 to 1000");
}

TEST(GroupedTemplateTest, TheFormForDnsLeavesOutNamesThatCannotBeHostNames) {
  std::vector<Instance> instances;
  for (const std::string& name :
       Strings{"API", "Db", "Web", "web", "web.", ".web", "a..b", "a.b", std::string(64, 'x')}) {
    instances.push_back({name, "n1", Address::V4(0x0a000001, 80)});
  }
  const auto own = FeedTemplate::Parse("t", "{{services|dns ,}}{{service}}{{end}}");
  const FeedTemplate::Rendering rendering = *own->Render(instances, {"db"});
  EXPECT_EQ(rendering.text, "API,a.b,web");
  EXPECT_TRUE(rendering.warning.starts_with("these services are omitted: '.web', 'Db', 'Web'"))
      << rendering.warning;

  const auto all = FeedTemplate::Parse("t", "{{services ,}}{{service}}{{end}}");
  EXPECT_TRUE(all->Render(instances, {"db"})->text.starts_with(".web,API,Db,Web,a..b,a.b,web"));
  EXPECT_EQ(all->Render(instances)->warning, "");
}

TEST(GroupedTemplateTest, EachServiceHasItsOwnInstances) {
  std::vector<Instance> all = {At("10.0.0.1:1"), At("10.0.0.1:2"), At("10.0.0.1:3")};
  all[1].service = "api";
  all[2].weight = 5;
  all[2].tags = {{"weight", "9"}};
  const auto own = FeedTemplate::Parse(
      "t",
      "<{{services ;}}{{service}}({{each ,}}{{port}}*{{weight}}*{{tag.weight|0}}{{end}}){{end}}>");
  ASSERT_TRUE(own.ok());
  EXPECT_EQ(own->Render(all)->text, "<api(2*1*0);web(1*1*0,3*5*9)>");
  EXPECT_EQ(own->Render({})->text, "<>");
  EXPECT_TRUE(own->CouldHaveMade(own->Render(all)->text));
  EXPECT_FALSE(own->CouldHaveMade("<api>"));
  for (const char* wrong :
       {"{{services}}", "{{services}}{{port}}{{end}}", "{{each}}{{services}}{{end}}{{end}}",
        "{{services}}{{services}}{{end}}{{end}}", "{{range services}}{{end}}"}) {
    EXPECT_FALSE(FeedTemplate::Parse("t", wrong).ok()) << wrong;
  }
}

TEST(WeightTest, HaproxyGetsThemLastAndASlotDoesNotKeepThatOfItsLastInstance) {
  std::vector<Instance> one = {At("10.0.0.1:80")};
  one[0].weight = 3;
  const std::vector<HaproxyServer> slots = {{"web1", one[0].address, State::kDrain},
                                            {"web2", {}, State::kMaintenance, false, 7}};
  EXPECT_EQ(PlanSlots("web", slots, one, true).commands,
            (Strings{"set server web/web1 state ready", "set server web/web1 weight 3",
                     "set server web/web2 weight 1"}));
  EXPECT_EQ(PlanSlots("web", slots, one, false).commands.size(), 1u);
  EXPECT_TRUE(HaproxyBackend("web", one, false).ends_with(":80 weight 3\n"));
}

}  // namespace
}  // namespace muster::cli
