#include "src/runtime/checks/http_probe.h"

#include <gnutls/gnutls.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "src/runtime/checks/ca_certificates.h"
#include "src/runtime/checks/http_answer.h"
#include "src/runtime/checks/tls_client.h"
#include "src/runtime/checks/tls_exchange.h"
#include "src/runtime/sockaddr.h"
#include "tests/testing/certificates.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/runtime/loop.h"

namespace muster::runtime {
namespace {

// An HTTP server on 127.0.0.1, which does not respond until Serve() is called.
class WebServer {
 public:
  WebServer() {
    sockaddr_storage own = ToSockaddr(Address::V4(0x7f000001, 0), false);
    auto* const name = reinterpret_cast<sockaddr*>(&own);
    socklen_t size = sizeof own;
    EXPECT_EQ(bind(fd_, name, size) + listen(fd_, 128) + getsockname(fd_, name, &size), 0);
    address = FromSockaddr(name);
  }
  ~WebServer() {
    shutdown(fd_, SHUT_RDWR);
    if (thread_.joinable()) thread_.join();
    close(fd_);
  }

  // Responds with status 204. `certificate` is a path without ".crt", or empty for plain HTTP.
  void Serve(const std::string& certificate) {
    thread_ = std::thread([this, certificate] {
      for (int client; (client = accept(fd_, nullptr, nullptr)) >= 0; close(client)) {
        char request[4096];
        if (!certificate.empty()) {
          AnswerOverTls(client, certificate);
        } else if (read(client, request, sizeof request) > 0) {
          send(client, kAnswer, sizeof kAnswer - 1, MSG_NOSIGNAL);
        }
      }
    });
  }

  Address address;

 private:
  static constexpr char kAnswer[] = "HTTP/1.1 204 No Content\r\n\r\n";

  static void AnswerOverTls(int client, const std::string& certificate) {
    gnutls_certificate_credentials_t credentials = nullptr;
    gnutls_certificate_allocate_credentials(&credentials);
    gnutls_certificate_set_x509_key_file2(credentials, (certificate + ".crt").c_str(),
                                          (certificate + ".key").c_str(), GNUTLS_X509_FMT_PEM,
                                          nullptr, 0);
    gnutls_session_t session = nullptr;
    gnutls_init(&session, GNUTLS_SERVER | GNUTLS_NO_SIGNAL);
    gnutls_set_default_priority_append(session, "-VERS-TLS1.0", nullptr, 0);
    gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials);
    gnutls_transport_set_int2(session, client, client);
    char request[4096];
    if (gnutls_handshake(session) == 0 && gnutls_record_recv(session, request, 4096) > 0) {
      gnutls_record_send(session, kAnswer, sizeof kAnswer - 1);
    }
    gnutls_deinit(session);
    gnutls_certificate_free_credentials(credentials);
  }

  const int fd_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::thread thread_;
};

class HttpProbeTest : public testing::Test {
 protected:
  // Returns the path without ".crt".
  std::string Certificate(const std::string& name, int days = 1) {
    EXPECT_TRUE(MakeTestCertificate(folder_ / "", name, "127.0.0.1,DNS:web.test", days));
    return folder_ / name;
  }
  std::string Try(HttpProbe* probe, Duration timeout = Duration::Millis(Loop::kLimitMs)) {
    std::optional<std::string> reason;
    probe->Start(server_.address, timeout, [&](const CheckResult& end) { reason = end.reason; });
    EXPECT_TRUE(loop_.RunUntil([&] { return reason.has_value(); }));
    return reason.value_or("no result");
  }
  std::string Reason(const std::string& check, const CheckOptions& options = {},
                     CheckSource source = CheckSource::kConfigFile) {
    const CheckTarget target = *ParseCheck(check, options, source);
    HttpProbe probe(loop_.get(), &target);
    return Try(&probe);
  }
  std::string Port() const { return std::to_string(server_.address.port()); }

  Loop loop_;
  TempFolder folder_;
  WebServer server_;
};

TEST_F(HttpProbeTest, ASpecificStatusCodeCanBeRequired) {
  server_.Serve("");
  EXPECT_EQ(Reason("http://localhost:" + Port(), {.status = "200,204"}), "");
  EXPECT_EQ(Reason("http:/", {.status = "200,401"}), "HTTP status 204, expected 200,401");
  EXPECT_EQ(Reason("https:/", {.is_insecure = true}), "the answer is not TLS");
}

TEST_F(HttpProbeTest, VerifiesTheCertificatesIssuerAndHostName) {
  const std::string ca = Certificate("web") + ".crt";
  server_.Serve(folder_ / "web");
  EXPECT_EQ(Reason("https:/", {.ca = ca}), "");
  EXPECT_EQ(Reason("https:/", {.ca = *ReadCaFile(ca)}, CheckSource::kApi), "");
  EXPECT_EQ(Reason("https://localhost:" + Port(), {.host = "web.test:8443", .ca = ca}), "");
  EXPECT_EQ(Reason("https://localhost:" + Port(), {.ca = ca}),
            "the certificate is for another name");
  EXPECT_EQ(Reason("https:/", {.ca = Certificate("other") + ".crt"}),
            "the certificate is from an unknown CA");
  EXPECT_EQ(Reason("https:/", {.host = "other.test", .is_insecure = true}), "");
}

TEST_F(HttpProbeTest, AnExpiredCertificateFails) {
  server_.Serve(Certificate("old", -1));
  EXPECT_EQ(Reason("https:/", {.ca = folder_ / "old.crt"}), "the certificate has expired");
}

TEST_F(HttpProbeTest, ReloadsTheCaFileWhenItChanges) {
  server_.Serve(Certificate("web"));
  const CheckTarget target = *ParseCheck("https:/", {.ca = Certificate("ca") + ".crt"});
  HttpProbe probe(loop_.get(), &target);
  EXPECT_EQ(Try(&probe), "the certificate is from an unknown CA");
  std::filesystem::remove(target.ca);
  EXPECT_EQ(Try(&probe), "the check has no CA certificate");
  std::filesystem::copy_file(folder_ / "web.crt", target.ca);
  EXPECT_EQ(Try(&probe), "");
}

TEST_F(HttpProbeTest, ChecksShareTheirParsedCertificates) {
  const CheckTarget target = *ParseCheck("https:/", {.ca = Certificate("ca") + ".crt"});
  TrustSource source, again;
  std::shared_ptr<const Trust> first, second;
  ASSERT_TRUE(FindTrustSource(target, nullptr, &source).is_well());
  ASSERT_TRUE(LoadTrust(target, source, &first).is_well());
  ASSERT_TRUE(LoadTrust(target, source, &second).is_well());
  EXPECT_EQ(first, second);
  ASSERT_TRUE(FindTrustSource(target, first.get(), &again).is_well());
  EXPECT_EQ(again.pem, "") << "the file is not read again";
}

TEST_F(HttpProbeTest, HungHandshakesDoNotBlockOtherChecks) {
  const WebServer silent;
  server_.Serve(Certificate("web"));
  const CheckTarget target = *ParseCheck("https:/", {.is_insecure = true});
  std::vector<std::unique_ptr<HttpProbe>> probes(64);
  std::vector<std::string> reasons;
  for (auto& probe : probes) {
    probe = std::make_unique<HttpProbe>(loop_.get(), &target);
    probe->Start(silent.address, Duration::Seconds(3600),
                 [&](const CheckResult& result) { reasons.push_back(result.reason); });
  }
  EXPECT_EQ(Reason("https:/", {.is_insecure = true}), "");
  EXPECT_TRUE(reasons.empty());
  for (const auto& probe : probes) probe->Stop();
  EXPECT_TRUE(loop_.RunUntil([&] { return reasons.size() == probes.size(); }));
  EXPECT_EQ(reasons, std::vector<std::string>(64, "it was stopped"));
}

TEST(HttpAnswerTest, ParsesIncrementallyAndRejectsInvalidOrEndlessHeaders) {
  HttpAnswer slow;
  for (const char byte : std::string("HTTP/1.1 100 Go\r\n\r\nHTTP/1.1 50")) {
    ASSERT_FALSE(slow.Add({&byte, 1}));
  }
  EXPECT_EQ(slow.Add("3")->number, 503);
  EXPECT_EQ(HttpAnswer().Add("\x15\x03\x03")->kind, CheckResult::Kind::kNotHttp);
  EXPECT_EQ(HttpAnswer().Add("HTTP/1.1 2\n\n")->kind, CheckResult::Kind::kNotHttp);
  HttpAnswer endless;
  const std::string interim = "HTTP/1.1 102 Processing\r\n\r\n";
  for (size_t i = 0; i < HttpAnswer::kBytesMax / interim.size(); ++i) {
    ASSERT_FALSE(endless.Add(interim));
  }
  EXPECT_EQ(endless.Add(interim)->kind, CheckResult::Kind::kNotHttp);
}

}  // namespace
}  // namespace muster::runtime
