// The API over TCP for other hosts: tokens, rights and TLS. The agent has one address of this
// network, its clients have another.

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/stat.h>

#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/raw_socket.h"
#include "tests/testing/certificates.h"

namespace muster::e2e {
namespace {

constexpr char kAgentIp[] = "10.9.0.1";
constexpr char kOtherIp[] = "10.9.0.2";
constexpr uint16_t kPort = 8500;
constexpr int kNotPermitted = 6;
constexpr int kUnreachable = 5;

class HttpAccess : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    for (const char* ip : {kAgentIp, kOtherIp}) {
      ProcessOptions options;
      options.argv = {"/sbin/ip", "address", "add", ip, "dev", "lo"};
      const CommandResult added = RunCommand(std::move(options));
      ASSERT_EQ(added.exit_code, 0) << added.err;
    }
  }
  void SetUp() override {
    WriteTokens("read " + Token("read") + "\nuse " + Token("use") + "\noperate " +
                Token("operate"));
    for (const char* right : {"read", "use", "operate"}) Write(right, Token(right) + "\n");
  }
  void Start(const std::vector<std::string>& more = {}) {
    std::vector<std::string> flags = {absl::StrCat("--http=", kAgentIp, ":", kPort),
                                      "--http-tokens=" + Path("tokens")};
    flags.insert(flags.end(), more.begin(), more.end());
    cluster_.Add({}, flags);
    ASSERT_OK(cluster_.StartAgent(0));
  }

  std::string Path(const std::string& name) { return cluster_.folder().path() + "/" + name; }
  void Write(const std::string& name, const std::string& text) {
    std::ofstream(Path(name)) << text;
    ASSERT_EQ(chmod(Path(name).c_str(), 0600), 0);
  }
  void WriteTokens(const std::string& text) { Write("tokens", text); }
  static std::string Token(const std::string& right) { return right + "-0123456789abcdef"; }

  // Sends SIGHUP, and waits for this text in the log.
  void Reload(const std::string& expected) {
    const size_t before = CountOf(cluster_[0].Log(), expected);
    kill(cluster_[0].pid(), SIGHUP);
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
      return CountOf(cluster_[0].Log(), expected) > before;
    })) << cluster_[0].Log();
  }
  // The answer to a request such as "GET /metrics".
  static std::string Ask(const std::string& request, const std::string& from_ip,
                         const std::string& token, const std::string& host = kAgentIp) {
    absl::StatusOr<RawTcp> connection = RawTcp::Open(from_ip, kAgentIp, kPort);
    if (!connection.ok()) return std::string(connection.status().message());
    const std::string authorization =
        token.empty() ? "" : "Authorization: Bearer " + token + "\r\n";
    const std::string body = request.starts_with("PUT ") ? "{}" : "";
    connection->Send(absl::StrCat(request, " HTTP/1.1\r\nHost: ", host, "\r\n", authorization,
                                  "Connection: close\r\nContent-Length: ", body.size(), "\r\n\r\n",
                                  body));
    return connection->ReadToEnd(kTestDeadline).value_or("no answer");
  }
  static std::string Scrape(const std::string& from_ip, const std::string& token,
                            const std::string& host = kAgentIp) {
    return Ask("GET /metrics", from_ip, token, host);
  }
  static bool IsStatus(const std::string& answer, int status) {
    return answer.starts_with(absl::StrCat("HTTP/1.1 ", status, " "));
  }
  // A command over TCP. `trusted` is the name of a certificate; empty: no TLS.
  CommandResult Run(std::vector<std::string> arguments, const std::string& token = "",
                    const std::string& trusted = "") {
    ProcessOptions options;
    options.argv = {MusterBinary()};
    options.argv.insert(options.argv.end(), arguments.begin(), arguments.end());
    const std::string scheme = trusted.empty() ? "http://" : "https://";
    options.environment = {{"MUSTER_AGENT", absl::StrCat(scheme, kAgentIp, ":", kPort)}};
    if (!token.empty()) options.environment.emplace_back("MUSTER_TOKEN_FILE", Path(token));
    if (!trusted.empty()) options.environment.emplace_back("SSL_CERT_FILE", Path(trusted + ".crt"));
    return RunCommand(std::move(options));
  }

  Cluster cluster_{"local"};
};

TEST_F(HttpAccess, AnotherHostReadsWithAToken) {
  Start();
  EXPECT_TRUE(cluster_[0].WaitLog("tokens are sent unencrypted"));
  EXPECT_TRUE(IsStatus(Scrape(kOtherIp, ""), 403));
  EXPECT_TRUE(IsStatus(Scrape(kOtherIp, "wrong-0123456789abcdef"), 403));
  const std::string answer = Scrape(kOtherIp, Token("read"), "web-1.example:8500");
  EXPECT_TRUE(IsStatus(answer, 200)) << answer;
  EXPECT_NE(answer.find("muster_members{status=\"alive\"} 1"), std::string::npos) << answer;
  EXPECT_TRUE(IsStatus(Scrape(kAgentIp, ""), 200)) << "this host needs none";
}

TEST_F(HttpAccess, CommandsSayWhichRightIsMissing) {
  Start({"--http-read=token"});
  const CommandResult none = Run({"members"});
  EXPECT_EQ(none.exit_code, kNotPermitted) << none.out;
  EXPECT_NE(none.err.find("needs the 'read' permission"), std::string::npos) << none.err;
  EXPECT_NE(none.err.find("--token-file FILE"), std::string::npos) << none.err;
  EXPECT_EQ(Run({"members"}, "read").exit_code, 0);
  const CommandResult weak = Run({"send", "cache.drop"}, "read");
  EXPECT_EQ(weak.exit_code, kNotPermitted) << weak.out;
  EXPECT_NE(weak.err.find("needs the 'use' permission; the token grants only 'read'"),
            std::string::npos)
      << weak.err;
  EXPECT_EQ(Run({"send", "cache.drop"}, "use").exit_code, 0);
  EXPECT_EQ(Run({"leave"}, "use").exit_code, kNotPermitted);
  EXPECT_TRUE(cluster_[0].running());
  EXPECT_EQ(Run({"leave"}, "operate").exit_code, 0);
  EXPECT_EQ(cluster_[0].WaitExit(), 0);
}

TEST_F(HttpAccess, AStrangerCannotChangeServices) {
  Start();
  const std::string put = "PUT /v1/services/web:8080", remove = "DELETE /v1/services/web:8080";
  const std::string list = "GET /v1/services";
  for (const std::string& token : {std::string(), Token("read"), Token("wrong")}) {
    EXPECT_TRUE(IsStatus(Ask(put, kOtherIp, token), 403)) << token;
  }
  EXPECT_TRUE(IsStatus(Ask(put, kAgentIp, ""), 403)) << "this host may only read";
  EXPECT_EQ(CountOf(Ask(list, kOtherIp, Token("read")), ":8080"), 0u);
  EXPECT_TRUE(IsStatus(Ask(put, kOtherIp, Token("use")), 200));
  EXPECT_TRUE(IsStatus(Ask(remove, kOtherIp, Token("read")), 403));
  EXPECT_EQ(CountOf(Ask(list, kOtherIp, Token("read")), ":8080"), 1u);
  EXPECT_TRUE(IsStatus(Ask(remove, kOtherIp, Token("use")), 200));
  for (const char* path : {"/v1/services", "/v1/sd/prometheus?service=web", "/v1/owner/cron"}) {
    EXPECT_TRUE(IsStatus(Ask(absl::StrCat("GET ", path), kOtherIp, ""), 403)) << path;
  }
}

TEST_F(HttpAccess, TokensAreReadAgain) {
  Start();
  WriteTokens("read new-0123456789abcdef");
  Reload("taken=http-tokens");
  EXPECT_TRUE(IsStatus(Scrape(kOtherIp, "new-0123456789abcdef"), 200));
  EXPECT_TRUE(IsStatus(Scrape(kOtherIp, Token("read")), 403)) << "it was withdrawn";
  WriteTokens("read newer-0123456789abcdef\nhunter2");
  Reload("line 2 does not begin with a permission");
  EXPECT_EQ(cluster_[0].Log().find("hunter2"), std::string::npos);
  EXPECT_TRUE(IsStatus(Scrape(kOtherIp, "new-0123456789abcdef"), 200)) << "the old ones stay";
  WriteTokens("");
  Reload("contains no tokens");
  EXPECT_TRUE(IsStatus(Scrape(kOtherIp, "new-0123456789abcdef"), 403));
}

TIMING_TEST_F(HttpAccess, TlsWithACertificateThatChanges, kDiskStall) {
  const std::string folder = cluster_.folder().path();
  ASSERT_TRUE(MakeTestCertificate(folder, "tls", kAgentIp));
  ASSERT_TRUE(MakeTestCertificate(folder, "next", kAgentIp));
  Start({"--tls-cert=" + Path("tls.crt"), "--tls-key=" + Path("tls.key")});
  EXPECT_TRUE(cluster_[0].WaitLog("api=unix:"));
  EXPECT_TRUE(cluster_[0].WaitLog("https://10.9.0.1:8500"));
  EXPECT_EQ(cluster_[0].Log().find("unencrypted"), std::string::npos);
  const CommandResult list = Run({"members", "-o", "name"}, "read", "tls");
  EXPECT_EQ(list.out, "n1\n") << list.err;
  const CommandResult untrusted = Run({"members"}, "read", "next");
  EXPECT_EQ(untrusted.exit_code, kUnreachable) << untrusted.out;
  EXPECT_NE(untrusted.err.find("certificate"), std::string::npos) << untrusted.err;
  EXPECT_NE(untrusted.err.find("SSL_CERT_FILE"), std::string::npos) << untrusted.err;
  EXPECT_NE(Run({"members"}, "read").exit_code, 0) << "plain HTTP";

  const std::string own_certificate = ReadFile(Path("tls.crt"));
  Write("tls.crt", ReadFile(Path("next.crt")));
  Reload("does not match the certificate");
  Write("old.crt", own_certificate);
  EXPECT_EQ(Run({"members"}, "read", "old").exit_code, 0) << "the old certificate stays";
  Write("tls.key", ReadFile(Path("next.key")));
  Reload("taken=http-tokens,tls-cert");
  EXPECT_EQ(Run({"members"}, "read", "next").exit_code, 0);

  const CommandResult restarted = Run({"restart"}, "operate", "next");
  EXPECT_EQ(restarted.exit_code, 0) << restarted.err;
  EXPECT_EQ(Run({"members"}, "read", "next").exit_code, 0);
}

TIMING_TEST_F(HttpAccess, AnExpiredCertificateIsNamedAndStopsNoAgent, kDiskStall) {
  const std::string folder = cluster_.folder().path();
  ASSERT_TRUE(MakeTestCertificate(folder, "tls", kAgentIp, -1));
  Start({"--tls-cert=" + Path("tls.crt"), "--tls-key=" + Path("tls.key")});
  EXPECT_TRUE(cluster_[0].WaitLog("tls.crt has expired")) << cluster_[0].Log();
  const CommandResult refused = Run({"members"}, "read", "tls");
  EXPECT_EQ(refused.exit_code, kUnreachable) << refused.out;
  EXPECT_NE(refused.err.find("expired"), std::string::npos) << refused.err;
  const CommandResult sick = cluster_[0].Run({"doctor"});
  EXPECT_EQ(sick.exit_code, 3) << sick.err;
  EXPECT_NE(sick.out.find("the API's TLS certificate has expired"), std::string::npos) << sick.out;

  ASSERT_TRUE(MakeTestCertificate(folder, "tls", kAgentIp, 90));
  Reload("taken=http-tokens,tls-cert");
  const CommandResult well = cluster_[0].Run({"doctor"});
  EXPECT_EQ(well.exit_code, 0) << well.err;
  EXPECT_NE(well.out.find("the API's TLS certificate is valid for "), std::string::npos)
      << well.out;
}

TEST_F(HttpAccess, AFileThatOthersCanReadStopsTheStart) {
  ASSERT_EQ(chmod(Path("tokens").c_str(), 0644), 0);
  const CommandResult refused =
      RunMuster({"agent", "--bind=127.0.7.1", "--data-dir=" + Path("data"), "--http=127.0.7.1:8500",
                 "--http-tokens=" + Path("tokens")});
  EXPECT_EQ(refused.exit_code, 2) << refused.err;
  EXPECT_NE(refused.err.find("chmod o= "), std::string::npos) << refused.err;
}

}  // namespace
}  // namespace muster::e2e
