#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/strings.h"
#include "src/store/datastore/redis_store.h"
#include "src/store/datastore/url_text.h"
#include "tests/store/contract/contract.h"
#include "tests/store/servers/redis_server.h"
#include "tests/testing/certificates.h"
#include "tests/testing/temp_folder.h"

namespace muster::store {
namespace {

using contract::PresenceContract;
using contract::PresenceFaults;
using contract::ServerFaults;
using fixtures::RedisServer;

class RedisPlace final : public contract::Place {
 public:
  explicit RedisPlace(bool has_tls) {
    if (has_tls) {
      EXPECT_TRUE(MakeTestCertificate(folder_.path(), "own", "127.0.0.1"));
      certificate_ = folder_ / "own";
    }
    server_ = RedisServer::Start({.password = password_, .certificate = certificate_}).value();
  }

  std::string Url() override {
    const std::string start = absl::StrCat("://:", PercentEncode(password_), "@127.0.0.1:");
    if (certificate_.empty()) return absl::StrCat("redis", start, server_->port(), "/0");
    return absl::StrCat("rediss", start, server_->tls_port(), "/0?sslrootcert=", certificate_,
                        ".crt&sslcert=", certificate_, ".crt&sslkey=", certificate_, ".key");
  }
  bool UsesInjectedClocks() const override { return false; }

  void Damage(const std::string& cluster, const HostId& id) override {
    Run({"HSET", RedisRowKey(cluster, id.ToHex()), "record", "\x0a\xff not a record"});
  }
  void Wipe() override { Run({"FLUSHALL"}); }
  size_t StoredRows(const std::string& cluster) override {
    std::set<std::string> ids;
    const std::string prefix = RedisRowKey(cluster, "");
    for (absl::string_view key : absl::StrSplit(Run({"KEYS", "*"}), '\n', absl::SkipEmpty())) {
      if (absl::StartsWith(key, prefix)) ids.emplace(key.substr(prefix.size()));
    }
    const std::string index = Run({"ZRANGE", RedisIndexKey(cluster), "0", "-1"});
    for (absl::string_view id : absl::StrSplit(index, '\n', absl::SkipEmpty())) {
      if (id != ToAbsl(kRedisIndexMark)) ids.emplace(id);
    }
    return ids.size();
  }

  void TakeAway() override { server_->Kill(); }
  void BringBack() override { EXPECT_TRUE(server_->Restart().ok()); }
  void Freeze() override { server_->Pause(); }
  void Thaw() override { server_->Resume(); }
  void Fill() override { Run({"CONFIG", "SET", "maxmemory", "1"}); }
  void Free() override { Run({"CONFIG", "SET", "maxmemory", "0"}); }
  void ChangePassword(const std::string& password) override {
    password_ = password + kOddEnd;
    Run({"CONFIG", "SET", "requirepass", password_});
    server_->set_password(password_);
    Run({"CLIENT", "KILL", "TYPE", "normal"});
  }

 private:
  // Each password ends with characters that a URL must escape.
  static constexpr char kOddEnd[] = " a:b@/";

  std::string Run(const std::vector<std::string>& command) {
    const auto reply = server_->Command(command);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply.value_or("");
  }

  std::string password_ = std::string(contract::kPassword) + kOddEnd;
  TempFolder folder_;
  std::string certificate_;
  std::unique_ptr<RedisServer> server_;
};

contract::PlaceKind RedisKind(bool has_tls) {
  return {.name = has_tls ? "RedisTls" : "Redis",
          .make = [has_tls] { return std::make_unique<RedisPlace>(has_tls); },
          .says_gone = "connection refused",
          .says_full = "OOM",
          .keeps_rows = false,
          .swallowed = absl::StatusCode::kUnavailable};
}
const auto kRedisKinds = testing::Values(RedisKind(false), RedisKind(true));
INSTANTIATE_TEST_SUITE_P(Redis, PresenceContract, kRedisKinds, contract::PlaceName);
INSTANTIATE_TEST_SUITE_P(Redis, PresenceFaults, kRedisKinds, contract::PlaceName);
INSTANTIATE_TEST_SUITE_P(Redis, ServerFaults, kRedisKinds, contract::PlaceName);

}  // namespace
}  // namespace muster::store
