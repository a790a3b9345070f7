#include <gtest/gtest.h>

#include <string>

#include "src/api/requests/doctor.h"
#include "src/base/error_codes.h"
#include "tests/unit/api/fakes.h"

// `muster doctor`: each check, when all is well and when something is wrong.

namespace muster::api {
namespace {

class DiagnosisTest : public testing::Test {
 protected:
  // Three members, and nothing is wrong.
  DiagnosisTest() {
    backend_.AddMember("n2");
    backend_.AddMember("n3");
    backend_.status_view.address = backend_.members[0].address;
    backend_.status_view.join = core::JoinState::kJoined;
    backend_.folder_state.path = "/var/lib/muster";
    for (const size_t n : {1, 2}) {
      checkup_.peers.push_back({backend_.members[n].id, true, true, true, true, true, {}});
    }
    checkup_.own_addresses = {backend_.members[0].address.WithPort(0)};
    checkup_.descriptors = 40;
    checkup_.descriptors_max = 1024;
    checkup_.disk_free = uint64_t{1} << 30;
    checkup_.is_disk_known = true;
  }
  CheckAnswer Of(const std::string& name) {
    const DoctorAnswer answer = Diagnose(backend_, checkup_, certificate_);
    bool is_ok = true;
    CheckAnswer found;
    for (const CheckAnswer& check : answer.checks) {
      is_ok = is_ok && check.result != "wrong";
      EXPECT_FALSE(check.finding.empty()) << check.name;
      EXPECT_EQ(check.remedy.empty(), check.result != "wrong") << check.name;
      if (check.name == name) found = check;
    }
    EXPECT_EQ(answer.ok, is_ok);
    return found;
  }
  void ExpectWrong(const std::string& name, const std::string& finding, const std::string& remedy) {
    const CheckAnswer check = Of(name);
    EXPECT_EQ(check.result, "wrong") << check.finding;
    EXPECT_NE(check.finding.find(finding), std::string::npos) << check.finding;
    EXPECT_NE(check.remedy.find(remedy), std::string::npos) << check.remedy;
  }

  FakeBackend backend_;
  Validity certificate_;
  Inquiries::Checkup checkup_;
};

TEST_F(DiagnosisTest, NothingIsWrong) {
  const DoctorAnswer answer = Diagnose(backend_, checkup_, certificate_);
  EXPECT_TRUE(answer.ok);
  EXPECT_EQ(answer.checks.size(), 11u);
  for (const CheckAnswer& check : answer.checks) EXPECT_EQ(check.result, "ok") << check.finding;
  EXPECT_EQ(Of("udp").finding, "2 members responded, and 2 of them reached this agent");
}

TEST_F(DiagnosisTest, ALoneMemberHasNobodyToTestWith) {
  checkup_.peers.clear();
  for (const char* name : {"udp", "tcp", "clock"}) EXPECT_EQ(Of(name).result, "skipped") << name;
  EXPECT_EQ(Of("address").result, "ok");
  EXPECT_TRUE(Diagnose(backend_, checkup_, certificate_).ok);
}

TEST_F(DiagnosisTest, TheAnswerWaitsForTheChecksOfDns) {
  for (const bool is_dns_first : {false, true}) {
    FakeDns dns;
    ServiceHarness agent;
    agent.backend.set_dns(&dns);
    const auto call = agent.Call("POST", "/v1/doctor");
    const std::vector<Dns::Check> checks = {{"dns", "works"}, {"resolver", "fails", "write it"}};
    for (const bool is_dns : {is_dns_first, !is_dns_first}) {
      EXPECT_FALSE(call->answered());
      is_dns ? dns.examined(checks)
             : agent.backend.inquiry.examinations.at(0)(Inquiries::Checkup());
    }
    EXPECT_EQ(DumpJson(call->body()["checks"].back()),
              R"({"name":"resolver","result":"wrong","finding":"fails","remedy":"write it"})");
  }
  EXPECT_TRUE(Diagnose(backend_, checkup_, certificate_, {{"dns", "works"}}).ok);
  EXPECT_FALSE(Diagnose(backend_, checkup_, certificate_, {{"dns", "fails", "mend it"}}).ok);
}

TEST_F(DiagnosisTest, Cluster) {
  backend_.status_view.own.is_isolated = true;
  backend_.doubt_now = {"nobody answers", "check the network",
                        backend_.now() - Duration::Seconds(4)};
  ExpectWrong("cluster", "nobody answers; no contact for 4s", "network");
  backend_.status_view.own.is_isolated = false;
  backend_.status_view.join = core::JoinState::kJoining;
  backend_.status_view.last_join_error = {errors::kPeerSilent, "10.0.0.9:7946 does not answer",
                                          "start it"};
  ExpectWrong("cluster", "has not joined: 10.0.0.9:7946 does not answer", "start it");
}

TEST_F(DiagnosisTest, APartitionExplainsTheFailedProbes) {
  for (Inquiries::Peer& peer : checkup_.peers) peer = {peer.id};
  backend_.status_view.notes = wire::kNoUdp;
  EXPECT_TRUE(!Of("udp").symptom && Of("tcp").symptom) << "the same links fail over both";
  ExpectWrong("udp", "no response from n2, n3", "open UDP and TCP port 7946");
  backend_.status_view.own.is_isolated = true;
  backend_.doubt_now = {"nobody answers", "check the network", backend_.now()};
  EXPECT_TRUE(Of("udp").symptom && Of("tcp").symptom && !Of("cluster").symptom);
  checkup_.is_link_down = true;
  EXPECT_TRUE(Of("cluster").symptom && !Of("address").symptom);
}

TEST_F(DiagnosisTest, ProbationIsReportedBesideBlockedUdp) {
  checkup_.peers[0].gets_udp = false;
  backend_.status_view.own.is_on_probation = true;
  ExpectWrong("evidence", "on probation", "check the load");
  EXPECT_LT(Of("evidence").rank.value_or(99), Of("udp").rank.value_or(0));
}

TEST_F(DiagnosisTest, UdpAndTcpBothWays) {
  checkup_.peers[0].gets_udp = false;
  ExpectWrong("udp", "no response from n2", "open UDP port 7946 in both directions");
  EXPECT_EQ(Of("tcp").result, "ok");
  checkup_.peers[1].reaches_tcp = false;
  ExpectWrong("tcp", "n3 cannot reach this agent", "open TCP port 7946");
  EXPECT_FALSE(Of("udp").symptom || Of("tcp").symptom) << "different links fail";
}

TEST_F(DiagnosisTest, APeerThatAnswersOnlyProbesIsNamed) {
  for (Inquiries::Peer& peer : checkup_.peers) peer = {peer.id, true, true};
  for (const char* name : {"udp", "tcp", "address"}) EXPECT_EQ(Of(name).result, "skipped") << name;
  EXPECT_NE(
      Of("udp").finding.find("n2, n3 responded to probes, but not to the connectivity test; the "
                             "cause may be overload, an old version or NAT; before 0.11.0,"),
      std::string::npos);
  EXPECT_TRUE(Diagnose(backend_, checkup_, certificate_).ok) << "they run an older version";
  backend_.members[1].agent = "0.9.0";
  ExpectWrong("udp", "the source of packets between n1 and n2, n3", "upgrade n2, n3");
  backend_.members[1].agent = "0.11.0";
  backend_.members[2].agent = "0.10.0";
  ExpectWrong("udp", "between n1 and n3", "upgrade n3");
  backend_.members[2].agent = "0.11.0";
  ExpectWrong("udp",
              "n2, n3 responded to probes, but not to the connectivity test; the cause may be "
              "overload, or a proxy",
              "run 'muster doctor' again");
}

TEST_F(DiagnosisTest, MixedIpVersionsAreNotBlamedOnANat) {
  backend_.members[1].address = *Address::Parse("fd00::2");
  checkup_.peers[0].has_answered = false;
  ExpectWrong("udp", "the other IP version: n2", "--advertise");
}

TEST_F(DiagnosisTest, BrokenLinksToMembersThatWereNotAsked) {
  backend_.status_view.notes = wire::kPartlyReachable;
  ExpectWrong("udp", "other members cannot reach it directly", "'muster reachability'");
}

TEST_F(DiagnosisTest, Address) {
  for (Inquiries::Peer& peer : checkup_.peers) peer.reaches_udp = peer.reaches_tcp = false;
  ExpectWrong("address", "no member can reach this agent at 10.0.0.1:7946",
              "open UDP and TCP port 7946 on this host");
  checkup_.own_addresses = {*Address::Parse("fe80::1"), Address::V4(0x0a000109, 0)};
  ExpectWrong("address", "10.0.0.1:7946, which is not an address of this host",
              "--advertise=10.0.1.9");
  checkup_.peers[0].reaches_tcp = true;
  EXPECT_EQ(Of("address").result, "ok") << "address translation";
  checkup_.peers.clear();
  EXPECT_EQ(Of("address").result, "skipped") << "there is no witness";
}

TEST_F(DiagnosisTest, Clock) {
  checkup_.peers[0].clock_lead = checkup_.peers[1].clock_lead = Duration::Millis(3500);
  ExpectWrong("clock", "this host's clock is 3.500s behind the clocks of 2 members", "chrony");
  checkup_.peers[0].clock_lead = checkup_.peers[1].clock_lead = -Duration::Seconds(60);
  ExpectWrong("clock", "ahead of", "chrony");
}

TEST_F(DiagnosisTest, ADelayedResponseIsNoClockOffset) {
  for (auto& peer : checkup_.peers) {
    peer.clock_lead = -Duration::Seconds(3);
    peer.clock_error = Duration::Seconds(3);
  }
  EXPECT_EQ(Of("clock").result, "skipped");
  checkup_.peers[0].clock_lead = Duration::Zero();
  EXPECT_EQ(Of("clock").finding, "this host's clock is within 500ms of the clocks of 1 member");
  checkup_.peers[0].clock_lead = -Duration::Seconds(4);
  ExpectWrong("clock", "4.000s ahead of the clocks of 1 member", "chrony");
}

TEST_F(DiagnosisTest, OneMemberWithAWrongClockIsANote) {
  for (const int seconds : {5, -5}) {
    checkup_.peers[1].clock_lead = Duration::Seconds(seconds);
    EXPECT_EQ(Of("clock").result, "ok");
    EXPECT_EQ(Of("clock").finding,
              std::string("this host's clock is within 500ms of the clocks of 1 member; note: ") +
                  "it is 5.000s " + (seconds > 0 ? "behind" : "ahead of") +
                  " the clocks of 1 member (n3)");
  }
}

TEST_F(DiagnosisTest, DifferentClockOffsetsAreNotReportedAsOne) {
  checkup_.peers[0].clock_lead = Duration::Seconds(3);
  checkup_.peers[1].clock_lead = Duration::Seconds(5);
  ExpectWrong("clock", "3.000s to 5.000s behind the clocks of 2 members", "chrony");
  checkup_.peers[0].clock_lead = -Duration::Seconds(3);
  ExpectWrong("clock", "5.000s behind the clocks of 1 member (n3), and 3.000s ahead of", "chrony");
}

TEST_F(DiagnosisTest, DescriptorsAndDisk) {
  checkup_.descriptors = 1000;
  ExpectWrong("descriptors", "1000 of 1024", "LimitNOFILE");
  checkup_.disk_free = uint64_t{3} << 20;
  ExpectWrong("disk", "3 MiB of disk space are free in /var/lib/muster", "free at least 16 MiB");
  backend_.folder_state.error = {errors::kDiskReadOnly, "identity: Read-only file system",
                                 "mount it"};
  ExpectWrong("disk", "identity: Read-only file system; the agent keeps running, but loses",
              "mount it");
}

TEST_F(DiagnosisTest, Datastore) {
  FakePresence presence;
  backend_.set_presence(&presence);
  EXPECT_EQ(Of("datastore").finding, "redis ok");
  presence.state.state = store::PresenceStatus::State::kFailing;
  presence.state.error = {errors::kUnavailable, "connection refused", "start the server"};
  ExpectWrong("datastore", "is failing: connection refused", "start the server");
  presence.state.error = {errors::kFailed, "odd"};
  const DoctorAnswer answer = Diagnose(backend_, checkup_, {});
  const auto check = std::ranges::find(answer.checks, "datastore", &CheckAnswer::name);
  EXPECT_EQ(check->result, "wrong");
  EXPECT_EQ(check->remedy, "") << "none is known";
}

TEST_F(DiagnosisTest, Versions) {
  EXPECT_EQ(Of("versions").finding, "all members run 0.1.0");
  backend_.AddMember("n4").agent = "0.10.0";
  backend_.AddMember("n5").agent = "0.0.9 and what a later version adds";
  backend_.members[2].agent = "0.0.9";
  EXPECT_EQ(Of("versions").result, "ok") << "hosts are upgraded one by one";
  EXPECT_EQ(Of("versions").finding,
            "this agent runs 0.1.0; 2 members run 0.0.9 (n3, n5); 1 member runs 0.10.0 (n4)");
}

TEST_F(DiagnosisTest, Encryption) {
  EncryptionState& state = backend_.keys.now;
  EXPECT_EQ(Of("encryption").finding,
            "warning: encryption is off, so anyone on the network can control this agent");
  state.mode = "accept";
  state.plain_members = 2;
  ExpectWrong("encryption", "2 members do not use encryption", "muster keys list");
  state.plain_members = 1;
  ExpectWrong("encryption", "1 member does not use encryption", "muster keys list");
  state.strangers.push_back(
      {"10.0.0.9", "", "", {}, 1, {errors::kKeyDiffers, "other key", "give it the key"}});
  ExpectWrong("encryption", "10.0.0.9 has no encryption key in common", "give it the key");
  state.error = {errors::kBadKey, "the key file is empty"};
  ExpectWrong("encryption", "the key file is empty", "muster reload");
}

TEST_F(DiagnosisTest, Certificate) {
  constexpr int64_t kDay = 86'400;
  const int64_t now = backend_.ToUnixMicros(backend_.now()) / 1'000'000;
  certificate_ = {now - 60 * kDay, now + 30 * kDay};
  EXPECT_EQ(Of("certificate").finding, "the API's TLS certificate is valid for 30d");
  certificate_.expires = now + 3 * kDay;
  ExpectWrong("certificate", "expires in 3d", "replace the --tls-cert and --tls-key files");
  certificate_.expires = now - 1;
  ExpectWrong("certificate", "has expired", "muster reload");
}

TEST_F(DiagnosisTest, TheNeighbourTableMustHoldTheMembersOnTheLink) {
  checkup_.neighbours = 3000;
  EXPECT_EQ(Of("neighbours").result, "skipped");
  checkup_.neighbours_max = 1024;
  ExpectWrong("neighbours", "holds 1024 entries",
              "sysctl -w net.ipv4.neigh.default.gc_thresh3=6000");
  checkup_.neighbours_max = 6000;
  EXPECT_EQ(Of("neighbours").result, "ok");
}

}  // namespace
}  // namespace muster::api
