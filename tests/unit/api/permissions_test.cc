#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "src/api/http/rights.h"
#include "src/api/requests/routes.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

constexpr char kReadToken[] = "r-0123456789abcdef";
constexpr char kUseToken[] = "u-0123456789abcdef";
constexpr char kOperateToken[] = "o-0123456789abcdef";

HttpAccess AccessWith(FreeReads free_reads) {
  HttpAccess access;
  access.free_reads = free_reads;
  access.tokens = *Tokens::Parse(std::string("read ") + kReadToken + "\nuse " + kUseToken +
                                 "\noperate " + kOperateToken);
  return access;
}

Request RequestFrom(Caller caller, const std::string& token = "") {
  Request request;
  request.caller = caller;
  request.host = "10.0.0.5:8500";
  if (!token.empty()) request.authorization = "Bearer " + token;
  return request;
}

// A new route needs a line here.
const std::map<std::string, Right> kNeeded = {
    {"GET /", Right::kNone},
    {"GET /page/{name}", Right::kNone},
    {"GET /v1", Right::kRead},
    {"GET /v1/openapi.json", Right::kRead},
    {"GET /v1/members", Right::kRead},
    {"GET /v1/members/{name}", Right::kRead},
    {"DELETE /v1/members/{name}", Right::kOperate},
    {"GET /v1/members/{name}/why", Right::kRead},
    {"POST /v1/members/{name}/ping", Right::kOperate},
    {"GET /v1/status", Right::kRead},
    {"GET /v1/status/all", Right::kRead},
    {"PUT /v1/self/tags", Right::kOperate},
    {"PUT /v1/self/away", Right::kOperate},
    {"POST /v1/join", Right::kOperate},
    {"POST /v1/leave", Right::kOperate},
    {"POST /v1/reload", Right::kOperate},
    {"POST /v1/restart", Right::kOperate},
    {"POST /v1/reachability", Right::kOperate},
    {"POST /v1/doctor", Right::kUse},
    {"GET /v1/presence", Right::kRead},
    {"DELETE /v1/presence/{name}", Right::kOperate},
    {"GET /v1/events", Right::kRead},
    {"GET /v1/history", Right::kRead},
    {"GET /v1/incidents", Right::kRead},
    {"POST /v1/user-events", Right::kUse},
    {"POST /v1/user-events/batch", Right::kUse},
    {"GET /v1/retained", Right::kRead},
    {"GET /v1/cursors", Right::kRead},
    {"DELETE /v1/cursors/{name}", Right::kUse},
    {"PUT /v1/cursors/{name}", Right::kUse},
    {"POST /v1/queries", Right::kUse},
    {"GET /v1/queries", Right::kUse},
    {"POST /v1/queries/{name}/answer", Right::kUse},
    {"GET /v1/services", Right::kRead},
    {"PUT /v1/services/{name}", Right::kUse},
    {"DELETE /v1/services/{name}", Right::kUse},
    {"PUT /v1/services/{name}/maintenance", Right::kUse},
    {"DELETE /v1/services/{name}/maintenance", Right::kUse},
    {"GET /v1/services/{name}/why", Right::kRead},
    {"PUT /v1/services/{name}/check", Right::kUse},
    {"POST /v1/services/{name}/retire", Right::kOperate},
    {"PUT /v1/maintenance", Right::kOperate},
    {"DELETE /v1/maintenance", Right::kOperate},
    {"GET /v1/owners/{name}", Right::kRead},
    {"GET /v1/sd/prometheus", Right::kRead},
    {"GET /v1/owner/{name}", Right::kRead},
    {"GET /v1/keys", Right::kRead},
    {"POST /v1/keys", Right::kOperate},
    {"GET /v1/health/live", Right::kNone},
    {"GET /v1/health/ready", Right::kNone},
    {"GET /metrics", Right::kRead},
};

TEST(Permissions, EachRouteAnswersExactlyTheCallersWithItsRight) {
  const std::vector<std::pair<Request, Right>> callers = {
      {RequestFrom(Caller::kOwner), Right::kOperate},
      {RequestFrom(Caller::kOtherUser), Right::kUse},
      {RequestFrom(Caller::kOtherUser, kOperateToken), Right::kUse},
      {RequestFrom(Caller::kLoopback), Right::kRead},
      {RequestFrom(Caller::kLoopback, kUseToken), Right::kUse},
      {RequestFrom(Caller::kRemote), Right::kNone},
      {RequestFrom(Caller::kRemote, kReadToken), Right::kRead},
      {RequestFrom(Caller::kRemote, kUseToken), Right::kUse},
      {RequestFrom(Caller::kRemote, kOperateToken), Right::kOperate},
      {RequestFrom(Caller::kRemote, "x-0123456789abcdef"), Right::kNone},
  };
  for (const Route& route : Routes()) {
    const std::string name = std::string(route.method) + " " + std::string(route.pattern);
    const auto needed = kNeeded.find(name);
    ASSERT_NE(needed, kNeeded.end()) << name << ": which right should it need?";
    EXPECT_EQ(RightName(route.right), RightName(needed->second)) << name;
    for (const auto& [request, right] : callers) {
      ServiceHarness harness;
      harness.service.context().access = AccessWith(FreeReads::kHost);
      harness.service.context().on_reload = [](const Reloaded&) {};
      harness.service.context().on_restart = [](const RestartOrder&, const ProgramTried&) {};
      harness.backend.AddMember("n2");
      const auto exchange = std::make_shared<FakeExchange>("", "");
      exchange->sent = request;
      exchange->sent.method = route.method;
      exchange->sent.target = absl::StrReplaceAll(std::string(route.pattern), {{"{name}", "n2"}});
      harness.Send(exchange);
      const bool is_refused = exchange->status() == 403;
      EXPECT_EQ(is_refused, !Includes(right, needed->second))
          << name << " with the right " << RightName(right) << " " << request.authorization;
      if (!is_refused || right == Right::kNone) continue;
      EXPECT_NE(exchange->message().find("needs the '" + std::string(RightName(route.right)) +
                                         "' permission"),
                std::string::npos)
          << exchange->message();
    }
  }
  EXPECT_EQ(Routes().size(), kNeeded.size()) << "a route is gone";
}

TEST(Permissions, ARouteThatNamesNoRightNeedsTheHighest) {
  EXPECT_EQ(Route().right, Right::kOperate);
  for (const Right right : {Right::kUse, Right::kRead, Right::kNone}) {
    EXPECT_FALSE(Includes(right, Route().right));
  }
}

TEST(Permissions, WhoMayReadWithoutAToken) {
  const auto may_read = [](Caller caller, FreeReads free_reads) {
    return !CheckPermission(RequestFrom(caller), Right::kRead, AccessWith(free_reads));
  };
  EXPECT_TRUE(may_read(Caller::kLoopback, FreeReads::kHost));
  EXPECT_FALSE(may_read(Caller::kRemote, FreeReads::kHost));
  EXPECT_FALSE(may_read(Caller::kLoopback, FreeReads::kNobody));
  EXPECT_FALSE(may_read(Caller::kRemote, FreeReads::kNobody));
  EXPECT_TRUE(may_read(Caller::kLoopback, FreeReads::kAnyone));
  EXPECT_TRUE(may_read(Caller::kRemote, FreeReads::kAnyone));
  for (const FreeReads free_reads : {FreeReads::kHost, FreeReads::kNobody, FreeReads::kAnyone}) {
    const HttpAccess access = AccessWith(free_reads);
    EXPECT_TRUE(CheckPermission(RequestFrom(Caller::kLoopback), Right::kUse, access));
    EXPECT_FALSE(CheckPermission(RequestFrom(Caller::kRemote, kReadToken), Right::kRead, access));
    EXPECT_FALSE(CheckPermission(RequestFrom(Caller::kRemote), Right::kNone, access));
    EXPECT_TRUE(may_read(Caller::kOtherUser, free_reads)) << "on the unix socket";
  }
}

std::string Refusal(const Request& request, Right needed, const HttpAccess& access) {
  const std::optional<Reply> reply = CheckPermission(request, needed, access);
  return reply ? std::string(reply->body) : "";
}

TEST(Permissions, ARefusalSaysWhatIsMissing) {
  const HttpAccess access = AccessWith(FreeReads::kHost);
  const Request reader = RequestFrom(Caller::kRemote, kReadToken);
  const std::string weak = Refusal(reader, Right::kOperate, access);
  EXPECT_NE(weak.find("needs the 'operate' permission; the token grants only 'read'"),
            std::string::npos)
      << weak;
  EXPECT_EQ(weak.find(kReadToken), std::string::npos) << weak;
  const std::string none = Refusal(RequestFrom(Caller::kRemote), Right::kRead, access);
  EXPECT_NE(none.find("--token-file FILE"), std::string::npos) << none;
  const std::string off = Refusal(RequestFrom(Caller::kLoopback), Right::kUse, HttpAccess());
  EXPECT_NE(off.find("--http-tokens FILE"), std::string::npos) << off;
  const std::string group = Refusal(RequestFrom(Caller::kOtherUser), Right::kOperate, access);
  EXPECT_NE(group.find("only the agent's user and root"), std::string::npos) << group;
}

TEST(Permissions, ARejectedRemoteReadNamesTheSettingThatAllowsIt) {
  for (const HttpAccess& access : {HttpAccess(), AccessWith(FreeReads::kHost)}) {
    const Request remote = RequestFrom(Caller::kRemote);
    EXPECT_NE(Refusal(remote, Right::kRead, access).find("http-read"), std::string::npos);
    EXPECT_EQ(Refusal(remote, Right::kUse, access).find("http-read"), std::string::npos);
  }
}

TEST(Permissions, TheWebUiCanTellWhetherATokenWouldHelp) {
  const Request remote = RequestFrom(Caller::kRemote);
  const std::string ending = "must send a token\"";
  EXPECT_NE(Refusal(remote, Right::kRead, AccessWith(FreeReads::kHost)).find(ending),
            std::string::npos);
  EXPECT_EQ(Refusal(remote, Right::kRead, HttpAccess()).find(ending), std::string::npos);
}

// Otherwise a wrong token would seem to work, as long as it is only used for reads.
TEST(Permissions, AWrongTokenIsRefusedWhereNoneIsNeeded) {
  const HttpAccess access = AccessWith(FreeReads::kAnyone);
  const Request wrong = RequestFrom(Caller::kLoopback, "secret-secret-secret");
  const std::string refusal = Refusal(wrong, Right::kRead, access);
  EXPECT_NE(refusal.find("the token is not valid"), std::string::npos) << refusal;
  EXPECT_EQ(refusal.find("secret"), std::string::npos) << refusal;
  EXPECT_EQ(Refusal(wrong, Right::kNone, access), "") << "a health check";
  for (const char* odd : {"Basic dXNlcjpwYXNz", "Bearer", kReadToken}) {
    Request request = RequestFrom(Caller::kRemote);
    request.authorization = odd;
    EXPECT_NE(Refusal(request, Right::kRead, access).find("'Bearer TOKEN'"), std::string::npos)
        << odd;
  }
  Request lower = RequestFrom(Caller::kRemote);
  lower.authorization = std::string("bearer ") + kReadToken;
  EXPECT_EQ(Refusal(lower, Right::kRead, access), "");
}

TEST(Permissions, PagesOfOtherSitesAreRefused) {
  const HttpAccess access = AccessWith(FreeReads::kAnyone);
  for (const char* origin : {"http://evil.example", "https://10.0.0.5.evil.example:8500", "null",
                             "http://10.0.0.5", "http://10.0.0.6:8500", "10.0.0.5:8500"}) {
    Request request = RequestFrom(Caller::kLoopback, kOperateToken);
    request.origin = origin;
    EXPECT_NE(Refusal(request, Right::kRead, access), "") << origin;
    EXPECT_NE(Refusal(request, Right::kOperate, access), "") << origin;
    EXPECT_EQ(Refusal(request, Right::kNone, access), "") << origin;
  }
  Request request = RequestFrom(Caller::kLoopback);
  request.fetch_site = "cross-site";
  EXPECT_NE(Refusal(request, Right::kRead, access), "") << "an image or a script";
  for (const char* site : {"same-origin", "none"}) {
    request.fetch_site = site;
    request.origin = "http://10.0.0.5:8500";
    EXPECT_EQ(Refusal(request, Right::kRead, access), "") << "the agent's own page";
  }
}

// With `ssh -L 8080:agent.sock`, a browser reaches the unix socket.
TEST(Permissions, ABrowserAtTheUnixSocketMustShowTheAgentsOwnPage) {
  const HttpAccess access;
  Request request;
  request.host = "localhost:8080";
  request.fetch_site = "same-origin";
  EXPECT_EQ(Refusal(request, Right::kRead, access), "");
  request.origin = "http://localhost:8080";
  EXPECT_EQ(Refusal(request, Right::kOperate, access), "");
  request.origin = "http://evil.example";
  EXPECT_NE(Refusal(request, Right::kOperate, access), "") << "a form of another page";
  request.origin.clear();
  request.fetch_site = "cross-site";
  EXPECT_NE(Refusal(request, Right::kRead, access), "");
  request.fetch_site.clear();
  request.host = "evil.example:8080";
  EXPECT_NE(Refusal(request, Right::kRead, access), "") << "its name now leads to localhost";
  for (const char* host : {"", "muster", "localhost", "127.0.0.1:8080"}) {
    request.host = host;
    EXPECT_EQ(Refusal(request, Right::kOperate, access), "") << host;
  }
}

const std::vector<std::string> kHostileHosts = {"evil.example",
                                                "evil.example:8500",
                                                "127.0.0.1.evil.com",
                                                "127.0.0.1.evil.com:8500",
                                                "localhost.evil.com",
                                                "localhost.evil.com:80",
                                                "localhostx",
                                                "xlocalhost",
                                                "localhost.",
                                                "localhost.:8500",
                                                "127.0.0.1.",
                                                "127.0.0.1.:8500",
                                                "[::1].evil",
                                                "[::1].evil:8500",
                                                "[::1]x",
                                                "[::1",
                                                "::1]:80",
                                                "[::1]:80:80",
                                                "user@127.0.0.1",
                                                "user:pass@127.0.0.1:8500",
                                                "evil.com@127.0.0.1",
                                                "127.0.0.1@evil.com",
                                                "127.0.0.1:80@evil.com",
                                                "localhost:80@evil.com",
                                                "127.0.0.1/evil.com",
                                                "127.0.0.1#evil.com",
                                                "127.0.0.1?evil.com",
                                                "127.0.0.1\\evil.com",
                                                "127.0.0.1 evil.com",
                                                " 127.0.0.1",
                                                "127.0.0.1,evil.com",
                                                "127.0.0.1:x",
                                                "127.0.0.1:99999",
                                                "localhost:",
                                                "localhost:x",
                                                "localhost:80:80",
                                                "0x7f.0.0.1",
                                                "2130706433",
                                                "127.1",
                                                "127.0.0.1%00.evil.com",
                                                "[fe80::1%25eth0]",
                                                "agent:8500",
                                                "*",
                                                "."};

TEST(Permissions, HostileHostNamesAreRefused) {
  ASSERT_GE(kHostileHosts.size(), 30u);
  const HttpAccess access = AccessWith(FreeReads::kAnyone);
  for (const std::string& host : kHostileHosts) {
    EXPECT_FALSE(IsTrustedHost(host)) << host;
    for (const Caller caller : {Caller::kLoopback, Caller::kRemote}) {
      Request request = RequestFrom(caller);
      request.host = host;
      for (const Right needed : {Right::kOperate, Right::kUse, Right::kRead, Right::kNone}) {
        const std::optional<Reply> reply = CheckPermission(request, needed, access);
        ASSERT_TRUE(reply) << host;
        EXPECT_EQ(reply->status, 403) << host;
      }
    }
  }
  for (const char* host : {"", "localhost", "localhost:8500", "127.0.7.1", "127.0.7.1:8500",
                           "10.0.0.1:80", "[::1]:8500", "[::1]"}) {
    EXPECT_TRUE(IsTrustedHost(host)) << host;
  }
}

// A web page cannot have the token. With TLS, its browser would refuse the certificate.
TEST(Permissions, ANameIsFineWithATokenOrTls) {
  const HttpAccess access = AccessWith(FreeReads::kAnyone);
  Request request = RequestFrom(Caller::kRemote, kReadToken);
  request.host = "web-1.example:8500";
  EXPECT_EQ(Refusal(request, Right::kRead, access), "");
  request.authorization.clear();
  EXPECT_NE(Refusal(request, Right::kRead, access), "");
  request.is_encrypted = true;
  EXPECT_EQ(Refusal(request, Right::kRead, access), "");
}

TEST(Permissions, AListedNameNeedsNoToken) {
  HttpAccess access = AccessWith(FreeReads::kAnyone);
  access.hosts = {"web-1.example"};
  for (const Caller caller : {Caller::kRemote, Caller::kReader}) {
    Request request = RequestFrom(caller);
    for (const char* host : {"web-1.example", "WEB-1.Example:7980", "web-1.example.:80"}) {
      request.host = host;
      EXPECT_FALSE(CheckPermission(request, Right::kRead, access)) << host;
      EXPECT_FALSE(CheckPermission(request, Right::kNone, access)) << "the web UI at " << host;
      EXPECT_TRUE(CheckPermission(request, Right::kUse, access)) << host;
    }
    for (const char* host : {"a.web-1.example", "web-1.example.org", "web-1.example..",
                             "web-1.example:80@other.example"}) {
      request.host = host;
      EXPECT_TRUE(CheckPermission(request, Right::kRead, access)) << host;
    }
  }
}

TEST(Permissions, AListedNameIsNoOriginForOtherHosts) {
  HttpAccess access = AccessWith(FreeReads::kAnyone);
  access.hosts = {"web-1"};
  Request request = RequestFrom(Caller::kRemote);
  request.origin = "http://web-1:7980";
  EXPECT_TRUE(CheckPermission(request, Right::kRead, access));
  request.host = "web-1:7980";
  EXPECT_FALSE(CheckPermission(request, Right::kRead, access));
}

TEST(Permissions, TheRefusalOfANameSaysHowToListIt) {
  HttpAccess access = AccessWith(FreeReads::kAnyone);
  Request request = RequestFrom(Caller::kRemote);
  request.host = "Web-1.:7980";
  EXPECT_NE(Refusal(request, Right::kRead, access).find("add http-hosts = ["), std::string::npos);
  access.hosts = {"web-2"};
  EXPECT_NE(Refusal(request, Right::kRead, access).find("to the agent's http-hosts setting"),
            std::string::npos);
}

}  // namespace
}  // namespace muster::api
