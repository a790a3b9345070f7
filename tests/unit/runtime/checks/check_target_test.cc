#include "src/runtime/checks/check_target.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <string>
#include <utility>
#include <vector>

#include "src/model/error_codes.h"
#include "src/runtime/checks/ca_certificates.h"
#include "tests/testing/certificates.h"
#include "tests/testing/temp_folder.h"

namespace muster::runtime {
namespace {

Error FaultOfCheck(const std::string& text, const CheckOptions& options = {},
                   CheckSource source = CheckSource::kConfigFile) {
  const absl::Status status = ParseCheck(text, options, source).status();
  EXPECT_TRUE(HasCause(status, errors::kBadCheck)) << text << ": " << status;
  return Error::Of(status);
}

TEST(ParseCheckTest, ParsesCommonUrlForms) {
  // The name, the port, the Host header and the path.
  for (const auto& [url, parts] : std::vector<std::pair<std::string, std::string>>{
           {"http://localhost:8080/health", "localhost 8080 localhost:8080 /health"},
           {"http://10.0.1.11", "10.0.1.11 80 10.0.1.11 /"},
           {"HTTPS://Web.Example.com/A", "web.example.com 443 web.example.com /A"},
           {"https://my_app.:443?a=b@c/d", "my_app. 443 my_app. /?a=b@c/d"},
           {"http://[::1]/#top", "::1 80 [::1] /"},
           {"https://[fd00::1]:8443/a//b?c#d", "fd00::1 8443 [fd00::1]:8443 /a//b?c"},
           {"http://web#a/b", "web 80 web /"},
           {"https:/health?a", " 0  /health?a"}}) {
    const absl::StatusOr<CheckTarget> target = ParseCheck(url);
    ASSERT_TRUE(target.ok()) << target.status();
    const WebHost& server = target->server;
    EXPECT_EQ(server.name + " " + std::to_string(server.address.port()) + " " + server.text + " " +
                  target->text,
              parts);
    EXPECT_EQ(target->has_tls, url[4] != ':') << url;
  }
  EXPECT_EQ(ParseCheck("http://10.0.1.11")->server.address, *Address::Parse("10.0.1.11:80"));
  EXPECT_EQ(ParseCheck("exec:curl -f http://x | grep ok")->kind, CheckTarget::Kind::kExec);
}

TEST(ParseCheckTest, EachInvalidCheckGetsASpecificError) {
  for (const std::string text : {"",
                                 "udp",
                                 "http:",
                                 "http:health",
                                 "exec:",
                                 "tcp:0",
                                 "http://",
                                 "http:///health",
                                 "http://:80",
                                 "http://web:",
                                 "http://web:0",
                                 "http://web:65536",
                                 "http://web:+80",
                                 "http://::1/",
                                 "http://[::1/",
                                 "http://[web]/",
                                 "http://[10.0.0.1]/",
                                 "http://127.1",
                                 "http://0x7f000001",
                                 "http://10.0.0.256",
                                 "http://1",
                                 "http://a..b",
                                 "http://a\\b"}) {
    EXPECT_EQ(FaultOfCheck(text).fact, "'" + text + "' is not a valid health check");
  }
  for (const char* const text : {"http://host/health x", "http:/a b", "https:/a\r\nX: y"}) {
    EXPECT_TRUE(FaultOfCheck(text).remedy.ends_with("%20"));
  }
  EXPECT_TRUE(FaultOfCheck("udp").remedy.ends_with("exec:COMMAND"));
  EXPECT_TRUE(FaultOfCheck("udp", {}, CheckSource::kApi).remedy.ends_with("or a URL"));
  EXPECT_TRUE(FaultOfCheck("tcp:db:80").remedy.starts_with("write tcp, or add only a port"));
}

TEST(ParseCheckTest, NoErrorShowsAPasswordOrAQuery) {
  for (const char* const text :
       {"https://ann:hunter2@web/", "http://hunter2@web", "http://ann:hunter2/x@web",
        "ftp://a?hunter2", "http://web:x/?hunter2", "http://web:x/#hunter2", "http:/a?hunter2 b"}) {
    EXPECT_EQ(FaultOfCheck(text).Line().find("hunter2"), std::string::npos) << text;
  }
}

TEST(ParseCheckTest, AnIneffectiveOptionIsRejectedUnderTheNameThatTheUserWrote) {
  EXPECT_EQ(FaultOfCheck("http:/", {.ca = "/ca.pem"}).fact, "check-ca has no effect without HTTPS");
  EXPECT_EQ(FaultOfCheck("tcp", {.is_insecure = true}, CheckSource::kCommandLine).fact,
            "--check-insecure has no effect without HTTPS");
  EXPECT_EQ(FaultOfCheck("tcp", {.host = "web"}, CheckSource::kApi).fact,
            "check_host has no effect without HTTP");
  EXPECT_EQ(FaultOfCheck("exec:true", {.status = "200"}).fact,
            "check-status has no effect without HTTP");
  EXPECT_EQ(FaultOfCheck("https:/", {.ca = "/ca.pem", .is_insecure = true}).fact,
            "check-ca has no effect with check-insecure");
}

TEST(ParseCheckTest, ReadsTheHostAndTheStatuses) {
  const CheckTarget target = *ParseCheck("https:/", {.host = "Web:8443", .status = "200, 401"});
  EXPECT_EQ(target.host.name, "web");
  EXPECT_EQ(target.host.text, "web:8443");
  EXPECT_EQ(target.statuses, (std::vector<int>{200, 401}));
  for (const char* const host : {"a b", "a\r\nX: y", "http://web", "web/"}) {
    EXPECT_TRUE(FaultOfCheck("http:/", {.host = host}).fact.ends_with("is not a valid host name"))
        << host;
  }
  for (const char* const status :
       {"2xx", "199", "600", "200,", "200-299", "200,201,202,203,204,205,206,207,208"}) {
    EXPECT_TRUE(FaultOfCheck("http:/", {.status = status}).fact.ends_with("statuses")) << status;
  }
}

TEST(CheckCaTest, TheCaIsPemTextInTheApiAndAFilePathElsewhere) {
  const TempFolder folder;
  ASSERT_TRUE(MakeTestCertificate(folder / "", "ca", "127.0.0.1"));
  const std::string pem = *ReadCaFile(folder / "ca.crt");
  EXPECT_TRUE(ParseCheck("https:/", {.ca = pem}, CheckSource::kApi).ok());
  const auto from_api = [](const std::string& ca) {
    return FaultOfCheck("https:/", {.ca = ca}, CheckSource::kApi).fact;
  };
  EXPECT_EQ(from_api(folder / "ca.crt"), "check_ca is not a certificate in PEM format");
  EXPECT_EQ(from_api(pem + "-----BEGIN PRIVATE KEY-----"), "check_ca contains a private key");
  EXPECT_EQ(from_api(std::string(4097, 'a')), "check_ca has 4097 bytes, and the limit is 4096");
  EXPECT_EQ(FaultOfCheck("https:/", {.ca = pem}).fact, "check-ca takes a path, not PEM text");
  EXPECT_EQ(FaultOfCheck("https:/", {.ca = "a"}).fact, "check-ca 'a' is not an absolute path");
  EXPECT_TRUE(HasPemCertificates("# two\r\n" + pem + pem));
  EXPECT_FALSE(HasPemCertificates(pem + pem.substr(0, 100)));
  EXPECT_FALSE(HasPemCertificates(std::string(pem).erase(pem.find('\n') + 66, 65)));

  const auto cause = [](const std::string& path) {
    return Error::Of(CheckCaFile(*ParseCheck("https:/", {.ca = path}))).code;
  };
  ASSERT_EQ(mkfifo((folder / "pipe").c_str(), 0600), 0);
  EXPECT_EQ(cause(folder / "ca.crt"), "");
  EXPECT_EQ(cause(folder / "none"), "no_such_file");
  EXPECT_EQ(cause(folder / "ca.key"), "bad_check");
  EXPECT_EQ(cause(folder / "pipe"), "bad_path");
  EXPECT_EQ(cause(folder.Write("big", std::string(kCaFileBytesMax + 1, ' '))), "file_too_large");
}

TEST(CheckReachTest, AnApiCheckMayOnlyTargetThisHostOrTheService) {
  const auto reaches = [](const char* url, const Address& service = {}) {
    return CheckReach(*ParseCheck(url, {}, CheckSource::kApi), service).ok();
  };
  for (const char* const url : {"tcp", "https:/", "http://LOCALHOST", "http://127.0.0.2:81",
                                "http://[::1]", "http://0.0.0.0"}) {
    EXPECT_TRUE(reaches(url)) << url;
  }
  for (const char* const url : {"http://web", "http://localhost.example.com", "http://203.0.113.9",
                                "http://[::ffff:203.0.113.9]", "http://[2001:db8::9]"}) {
    EXPECT_FALSE(reaches(url)) << url;
  }
  EXPECT_TRUE(reaches("http://203.0.113.9:81", *Address::Parse("203.0.113.9:80")));
}

TEST(ParseCheckTest, IdentifiesChecksThatAnOlderAgentWouldMisread) {
  for (const char* const text : {"", "tcp", "http:/", "http:/a//b", "exec:true"}) {
    EXPECT_FALSE(IsNewKindOfCheck(text, {})) << text;
  }
  for (const char* const text : {"http://web", "https:/", "HTTP:/"}) {
    EXPECT_TRUE(IsNewKindOfCheck(text, {})) << text;
  }
  EXPECT_TRUE(IsNewKindOfCheck("http:/", {.status = "200"}));
}

}  // namespace
}  // namespace muster::runtime
