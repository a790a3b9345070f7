#include "src/runtime/peer_target.h"

#include <gtest/gtest.h>

#include <string>

namespace muster::runtime {
namespace {

TEST(TargetTest, AcceptsAddressesAndNames) {
  struct Row {
    const char* text;
    const char* host;  // "" for an address
    int port;
    const char* address;
  };
  const std::string longest = std::string(253, 'a');
  const Row rows[] = {
      {"10.0.0.1", "", 7946, "10.0.0.1:7946"},
      {"10.0.0.1:80", "", 80, "10.0.0.1:80"},
      {"::1", "", 7946, "[::1]:7946"},
      {"[fd00::1]:9", "", 9, "[fd00::1]:9"},
      {"web-1", "web-1", 7946, nullptr},
      {"db.example.org:65535", "db.example.org", 65535, nullptr},
      {"_svc._tcp.example.", "_svc._tcp.example.", 7946, nullptr},
      {"1.host", "1.host", 7946, nullptr},
      {"fe", "fe", 7946, nullptr},
      {longest.c_str(), longest.c_str(), 7946, nullptr},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.text);
    const absl::StatusOr<PeerTarget> target = PeerTarget::Parse(row.text);
    ASSERT_TRUE(target.ok()) << target.status();
    EXPECT_EQ(target->text, row.text);
    EXPECT_EQ(target->host, row.host);
    EXPECT_EQ(target->port, row.port);
    EXPECT_EQ(target->is_name(), row.address == nullptr);
    if (row.address != nullptr) {
      EXPECT_EQ(target->address.ToString(), row.address);
    }
  }
}

TEST(TargetTest, RefusesEverythingElseWithTheText) {
  const std::string too_long(254, 'a');
  for (const std::string text :
       {"",         ":",         ":80",        "web:",          "web:0",      "web:65536",
        "web:http", "web:80:90", "10.0.0.300", "10.0.0",        "10.0.0.1:0", "[::1",
        "[::1]:0",  "::1::2",    "a b",        "web/1",         "-web",       ".web",
        "w\n",      "0.0.0.0",   "[::]:7946",  too_long.c_str()}) {
    const absl::StatusOr<PeerTarget> target = PeerTarget::Parse(text);
    EXPECT_EQ(target.status().code(), absl::StatusCode::kInvalidArgument) << text;
    EXPECT_NE(std::string(target.status().message()).find("'" + text + "'"), std::string::npos)
        << target.status();
  }
}

TEST(TargetTest, OnlyASettingNamesACommandAndOnlyItsProgramIsShown) {
  EXPECT_EQ(PeerTarget::ParseSetting("exec: /bin/list -k secret")->command, "/bin/list -k secret");
  EXPECT_EQ(PeerTarget::ParseSetting("exec:/bin/list -k secret")->text, "exec:/bin/list ...");
  EXPECT_EQ(PeerTarget::ParseSetting("exec:KEY=secret list")->text, "exec:...");
  EXPECT_EQ(PeerTarget::ParseSetting("exec:7946")->host, "exec");
  EXPECT_EQ(PeerTarget::ParseSetting("exec")->host, "exec");
  for (const char* text : {"exec:", "exec: ", "exec:99999"}) {
    EXPECT_FALSE(PeerTarget::ParseSetting(text).ok()) << text;
  }
  EXPECT_EQ(
      PeerTarget::Parse("exec:list secret").status().message(),
      "'exec:list ...' is not HOST or HOST:PORT: only --join and 'muster join' can run a command");
}

TEST(TargetTest, ReadsWhatToolsPrint) {
  const PrintedPeers printed = PrintedPeers::Read(
      "\xef\xbb\xbf 10.0.0.1\r\n\r\n10.0.0.2:80\tNone\t10.0.0.1,db.example\n<none>\nnull\n# all\n"
      "please log in\xff\nplease log in\nexec:reboot\nfd00::1 [fd00::2]:81 # new\ndb-1");
  std::string texts;
  for (const PeerTarget& peer : printed.peers) texts += peer.text + " ";
  EXPECT_EQ(texts, "10.0.0.1 10.0.0.2:80 db.example fd00::1 [fd00::2]:81 db-1 ");
  EXPECT_EQ(printed.problem.fact, "line 7 of its output is not HOST[:PORT]: 'please log in?'");
  EXPECT_EQ(PrintedPeers::Read("None\n").problem.fact, "it printed no address");

  std::string names, addresses;
  for (int i = 1; i <= 2000; ++i) {
    names += "db-" + std::to_string(i) + "\n";
    addresses += "10.0.0.1:" + std::to_string(i) + " ";
  }
  EXPECT_EQ(PrintedPeers::Read(names).peers.size(), PrintedPeers::kNamesMax);
  EXPECT_EQ(PrintedPeers::Read(addresses).peers.size(), PrintedPeers::kPeersMax);
}

}  // namespace
}  // namespace muster::runtime
