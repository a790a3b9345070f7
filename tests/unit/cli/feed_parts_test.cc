#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <fstream>

#include "src/cli/feed/feed_template.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/haproxy.h"
#include "src/cli/feed/target_file.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;
using State = HaproxyServer::State;

Instance At(const std::string& address, const std::string& member = "n1",
            bool is_draining = false) {
  return {"web", member, *Address::Parse(address), is_draining};
}

const std::vector<Instance> kTwo = {At("10.0.0.1:80"), At("[fd00::2]:81", "n2~1a2b")};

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

TEST(FormatsTest, HostsHaveALineForEachAddress) {
  EXPECT_TRUE(HostsLines({At("10.0.0.2:80", "n2"), At("10.0.0.1:80"), At("10.0.0.1:81")})
                  .ends_with("overwrites changes.\n10.0.0.1 n1 web\n10.0.0.2 n2 web\n"));
}

// ---- Templates ----

std::string Rendered(const std::string& text, const std::vector<Instance>& instances = kTwo) {
  const auto own = FeedTemplate::Parse("t", text);
  return own.ok() ? own->Render(instances).text : FormatFailure(own.failure());
}

TEST(FeedTemplateTest, RepeatsAPartForEachInstance) {
  EXPECT_EQ(Rendered("upstream {\n  {{each}}\n  server {{ip}} {{port}};\n  {{ end }}  \n}\n"),
            "upstream {\n  server 10.0.0.1 80;\n  server fd00::2 81;\n}\n");
  EXPECT_EQ(Rendered("[{{each ,}}\"{{address}}\"{{end}}]"), "[\"10.0.0.1:80\",\"[fd00::2]:81\"]");
  EXPECT_EQ(Rendered("{{each}}{{member}}@{{service}} {{end}}\n{{each}}\n{{port}}\n{{end}}"),
            "n1@web n2~1a2b@web \n80\n81\n");
  EXPECT_EQ(Rendered("a\n{{each}}\nb\n{{end}}\nc", {}), "a\nc");
  EXPECT_EQ(Rendered(""), "");
}

TEST(FeedTemplateTest, ATagCannotChangeTheMeaningOfTheFile) {
  Instance instance = At("10.0.0.1:80");
  instance.tags = {{"weight", "5"}, {"zone", "a;}"}};
  const auto own =
      FeedTemplate::Parse("t", "{{each}}{{tag.weight|1}} {{tag.zone|-}} {{tag.none | 7}}{{end}}");
  ASSERT_TRUE(own.ok());
  const FeedTemplate::Rendering rendering = own->Render({instance});
  EXPECT_EQ(rendering.text, "5 - 7");
  EXPECT_TRUE(rendering.warning.starts_with("the tag zone of web at n1 is not used"))
      << rendering.warning;
  EXPECT_EQ(own->Render({At("10.0.0.1:80")}).warning, "");
}

TEST(FeedTemplateTest, ErrorsNameTheLine) {
  for (const auto& [text, error] : std::vector<std::pair<std::string, std::string>>{
           {"{{each}}\n\n{{ip}\n{{end}}", "line 3\n  '{{' has no '}}' on the same line"},
           {"{{each}}\n{{ip", "line 2\n  '{{' has no '}}' on the same line"},
           {"\n{{ip}}", "line 2\n  '{{ip}}' belongs to no instance"},
           {"{{each}}{{tag.}}{{end}}", "line 1\n  '{{tag.}}' is unknown"},
           {"\n{{each}}\n{{ip}}\n", "line 2\n  '{{each}}' has no '{{end}}'"},
           {"{{each}}\n{{each}}", "line 2\n  this part begins inside another"},
           {"{{end}}", "line 1\n  no part begins before it"}}) {
    const std::string all = Rendered(text);
    EXPECT_NE(all.find("the template t is wrong in " + error), std::string::npos) << all;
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
      "3 web1 10.0.0.1 4 80\n3 web2 ::1 8 81\n3 web3 10.0.0.3 33 80\n3 sorry 10.0.0.9 0 80\n"
      "3 website 10.0.0.9 0 80\n\n";
  const std::vector<HaproxyServer> slots = ReadSlots("web", table);
  ASSERT_EQ(slots.size(), 3u);
  EXPECT_EQ(slots[0].address.ToString(), "10.0.0.1:80");
  EXPECT_EQ(slots[1].address.ToString(), "[::1]:81");
  EXPECT_EQ(slots[0].state, State::kReady) << "it was disabled in the configuration";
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
                     "set server web/web3 state ready", "set server web/web1 state maint"}));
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

// ---- The file ----

TEST(TargetFileTest, KeepsModeAndLink) {
  char path[] = "/tmp/muster-file-XXXXXX";
  const std::string folder = mkdtemp(path);
  std::ofstream(folder + "/real") << "old";
  ASSERT_EQ(chmod((folder + "/real").c_str(), 0640), 0);
  std::filesystem::create_symlink("real", folder + "/link");

  const Result<bool> changed = UpdateFile(folder + "/link", "new");
  ASSERT_TRUE(changed.ok()) << FormatFailure(changed.failure());
  EXPECT_TRUE(*changed);
  EXPECT_FALSE(*UpdateFile(folder + "/link", "new"));
  EXPECT_TRUE(std::filesystem::is_symlink(folder + "/link"));
  EXPECT_EQ(ReadText(folder + "/real"), "new");
  struct stat info {};
  ASSERT_EQ(stat((folder + "/real").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0640u);

  std::filesystem::create_symlink("later", folder + "/early");
  EXPECT_TRUE(*UpdateFile(folder + "/early", "new"));
  EXPECT_TRUE(std::filesystem::is_symlink(folder + "/early"));
  EXPECT_EQ(ReadText(folder + "/later"), "new");

  ASSERT_EQ(mkfifo((folder + "/pipe").c_str(), 0600), 0);
  for (const std::string& other : {folder, folder + "/pipe", std::string("/dev/null")}) {
    const Result<bool> refused = UpdateFile(other, "new");
    ASSERT_FALSE(refused.ok()) << other;
    EXPECT_EQ(refused.failure().fact, "it is not a regular file");
  }
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder), {}), 5) << "nothing is left";
  std::filesystem::remove_all(folder);
}

TEST(HostsLinesTest, AMemberCannotTakeTheNameOfAForeignHost) {
  std::set<std::string> left_out;
  EXPECT_TRUE(HostsLines({At("10.0.0.2:80", "mirror.example.org")}, &left_out)
                  .ends_with("\n10.0.0.2 web\n"));
  EXPECT_EQ(left_out, std::set<std::string>{"mirror.example.org"});
}

}  // namespace
}  // namespace muster::cli
