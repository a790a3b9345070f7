#include "src/agent/start/foreign_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "src/agent/start/options.h"
#include "src/cli/settings/config_file.h"

namespace muster::agent {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct ForeignKeyCase {
  KeyScope scope;
  const char* page;
  const char* keys;        // separated by spaces
  const char* equivalent;  // empty: there is none
};

constexpr KeyScope kTop = KeyScope::kTop;
constexpr KeyScope kService = KeyScope::kService;
constexpr KeyScope kCheck = KeyScope::kCheck;
constexpr char kSerf[] = "from-serf.md";
constexpr char kConsul[] = "from-consul.md";

constexpr ForeignKeyCase kForeignKeyCases[] = {
    // Every key of Serf.
    {kTop, kSerf, "node_name", "name"},
    {kTop, kSerf, "role tags", "tags"},
    {kTop, kSerf, "bind interface", "bind"},
    {kTop, kSerf, "advertise", "advertise"},
    {kTop, kSerf, "encrypt_key keyring_file", "key-file"},
    {kTop, kSerf, "log_level", "log-level"},
    {kTop, kSerf, "rpc_addr", "http"},
    {kTop, kSerf, "rpc_auth", "http-tokens"},
    {kTop, kSerf, "start_join retry_join retry-join", "join"},
    {kTop, kSerf, "retry_max_attempts", "join-timeout"},
    {kTop, kSerf, "event_handlers", "handler"},
    {kTop, kSerf, "profile", "profile"},
    {kTop, kSerf, "snapshot_path tags_file", "data-dir"},
    {kTop, kSerf, "reconnect_timeout tombstone_timeout", "forget-after"},
    {kTop, kSerf,
     "disable_coordinates protocol replay_on_join query_response_size_limit query_size_limit "
     "user_event_size_limit leave_on_terminate skip_leave_on_interrupt discover mdns "
     "reconnect_interval disable_name_resolution enable_syslog syslog_facility retry_interval "
     "rejoin_after_leave enable_compression statsite_addr statsd_addr broadcast_timeout "
     "validate_node_names MsgpackUseNewTimeFormat",
     ""},
    // Consul's agent.
    {kTop, kConsul, "node_name", "name"},
    {kTop, kConsul, "datacenter", "cluster"},
    {kTop, kConsul, "locality", "zone"},
    {kTop, kConsul, "bind_addr serf_lan ports addresses", "bind"},
    {kTop, kConsul, "advertise_addr advertise_addr_ipv4 advertise_addr_ipv6", "advertise"},
    {kTop, kConsul, "start_join retry_join", "join"},
    {kTop, kConsul, "retry_max", "join-timeout"},
    {kTop, kConsul, "gossip_lan", "tolerance"},
    {kTop, kConsul, "reconnect_timeout", "forget-after"},
    {kTop, kConsul, "node_meta", "tags"},
    {kTop, kConsul, "data_dir", "data-dir"},
    {kTop, kConsul, "encrypt verify_outgoing verify_incoming_rpc auto_encrypt", "key-file"},
    {kTop, kConsul, "encrypt_verify_incoming encrypt_verify_outgoing", "encryption"},
    {kTop, kConsul, "client_addr ui ui_config", "http"},
    {kTop, kConsul, "unix_sockets", "socket-group"},
    {kTop, kConsul, "acl", "http-tokens"},
    {kTop, kConsul, "acl_default_policy verify_incoming verify_incoming_https http_config",
     "http-read"},
    {kTop, kConsul, "cert_file tls", "tls-cert"},
    {kTop, kConsul, "key_file", "tls-key"},  // not key-file, which is spelled almost the same
    {kTop, kConsul, "domain alt_domain", "dns-domain"},
    {kTop, kConsul, "dns_config", "dns-ttl"},
    {kTop, kConsul, "log_level", "log-level"},
    {kTop, kConsul, "log_json", "log-format"},
    {kTop, kConsul, "log_file", "log-file"},
    {kTop, kConsul, "watches", "handler"},
    {kTop, kConsul, "service services", "service"},
    {kTop, kConsul, "check checks", "check"},
    {kTop, kConsul, "server bootstrap_expect connect retry_join_wan telemetry recursors", ""},
    // Consul's services and health checks.
    {kService, kConsul, "name Name", "name"},
    {kService, kConsul, "tags meta", "tags"},
    {kService, kConsul, "weights", "weight"},
    {kService, kConsul, "checks http", "check"},
    {kService, kConsul, "interval", "every"},
    {kService, kConsul, "id token kind connect enable_tag_override", ""},
    {kCheck, kConsul, "http HTTP tcp args", "check"},
    {kCheck, kConsul, "interval Interval", "every"},
    {kCheck, kConsul, "timeout", "check-timeout"},
    {kCheck, kConsul, "failures_before_critical", "failures"},
    {kCheck, kConsul, "tls_skip_verify TLSSkipVerify", "check-insecure"},
    {kCheck, kConsul, "tls_server_name header", "check-host"},
    // Consul's `status` is the initial state, and has nothing to do with check-status.
    {kCheck, kConsul, "name status ttl grpc method DeregisterCriticalServiceAfter", ""},
};

TEST(ForeignKeysTest, AHintNamesTheEquivalentAndThePage) {
  for (const ForeignKeyCase& c : kForeignKeyCases) {
    for (const absl::string_view each : absl::StrSplit(c.keys, ' ')) {
      const std::string key(each);
      SCOPED_TRACE(key);
      const std::optional<KeyHint> hint = FindKeyHint(c.scope, key);
      ASSERT_TRUE(hint.has_value());
      const std::string equivalent = c.equivalent;
      EXPECT_EQ(hint->equivalent, equivalent);
      EXPECT_THAT(hint->fact,
                  HasSubstr(equivalent.empty() ? "has no equivalent" : "'" + equivalent + "'"));
      EXPECT_THAT(hint->remedy, HasSubstr(equivalent));
      EXPECT_THAT(hint->remedy, HasSubstr(c.page));
    }
  }
}

TEST(ForeignKeysTest, EachEquivalentOfATopLevelKeyExists) {
  std::set<std::string> known = {"", "tags", "handler", "service", "check"};
  for (const Option& option : AllOptions()) known.insert(std::string(option.flag).substr(2));
  for (const ForeignKeyCase& c : kForeignKeyCases) {
    EXPECT_TRUE(c.scope != kTop || known.contains(c.equivalent)) << c.equivalent;
  }
}

TEST(ForeignKeysTest, AHintPreservesTheRestrictionsOfTheOriginalSetting) {
  const auto remedy = [](KeyScope scope, const char* key) {
    return FindKeyHint(scope, key).value_or(KeyHint()).remedy;
  };
  for (const char* key : {"rpc_auth", "acl", "tls", "verify_incoming", "http_config"}) {
    EXPECT_THAT(remedy(kTop, key), HasSubstr(R"(http-read = "token")")) << key;
  }
  for (const char* key : {"bind", "bind_addr", "addresses"}) {
    EXPECT_THAT(remedy(kTop, key), HasSubstr("the same IP address")) << key;
  }
  EXPECT_THAT(remedy(kTop, "datacenter"), HasSubstr("one for each datacenter"));
  EXPECT_THAT(remedy(kTop, "encrypt_verify_incoming"), HasSubstr("only if both"));
  EXPECT_THAT(remedy(kCheck, "http"), HasSubstr("check-status"));
  EXPECT_THAT(remedy(kCheck, "tcp"), HasSubstr("tcp:PORT"));
}

TEST(ForeignKeysTest, OtherKeysGetNoHint) {
  for (const char* key : {"", "_", "advertize", "join", "node", "interval"}) {
    EXPECT_FALSE(FindKeyHint(kTop, key).has_value()) << key;
  }
  EXPECT_FALSE(FindKeyHint(kService, "datacenter").has_value());
  EXPECT_FALSE(FindKeyHint(kCheck, "weights").has_value());
}

TEST(ForeignKeysTest, ServiceAndCheckTablesHaveTheirOwnKeyScope) {
  EXPECT_EQ(ScopeBelow("services"), kService);
  EXPECT_EQ(ScopeBelow("Check"), kCheck);
  EXPECT_EQ(ScopeBelow("tags"), std::nullopt);
}

// The problems of a config file, one line each.
std::vector<std::string> ProblemsOf(const std::string& text) {
  const auto file =
      cli::ParseConfigFile({"f", text, {}}, {"bind", "http", "key-file"}, /*is_in_folder=*/false);
  if (!file.ok()) return {file.failure().Line()};
  std::vector<std::string> lines;
  for (const auto& [line, problem] : file->problems) lines.push_back(problem.Line());
  return lines;
}

auto Hints(const std::string& key, const std::string& equivalent) {
  return AllOf(HasSubstr("key '" + key + "'"), HasSubstr("key is '" + equivalent + "'"));
}

TEST(ForeignKeysTest, ATomlFileGetsHints) {
  EXPECT_THAT(ProblemsOf("bind = '::'\nkey-file = '/k'\nnode_name = 'a'\n[node_meta]\na = 'b'\n"),
              ElementsAre(Hints("node_name", "name"), Hints("node_meta", "tags")));
  EXPECT_THAT(ProblemsOf("[[service]]\ninterval = '1s'\nhttp = 'http://localhost/'\n"),
              ElementsAre(Hints("interval", "every"), Hints("http", "check")));
  EXPECT_THAT(ProblemsOf("[[service]]\n[service.check]\ntcp = 'a:1'\ntimeout = '1s'\n"),
              ElementsAre(Hints("tcp", "check"), Hints("timeout", "check-timeout")));
  EXPECT_THAT(ProblemsOf("[[service]]\ncheck = 'tcp'\nhttp = '127.0.0.1:7980'\n"),
              ElementsAre(HasSubstr("to the top of the file")));
}

TEST(ForeignKeysTest, AJsonFileGetsAHintForEachKeyButShowsNoValue) {
  const std::vector<std::string> problems = ProblemsOf(R"({"encrypt": "hunter2", "server": true,
      "services": [{"check": {"interval": "1s"}}, {"check": {"interval": "2s"}}]})");
  EXPECT_THAT(problems, ElementsAre(HasSubstr("not valid TOML"), Hints("encrypt", "key-file"),
                                    HasSubstr("has no equivalent"), Hints("services", "service"),
                                    Hints("services.check", "check"),
                                    Hints("services.check.interval", "every")));
  for (const std::string& line : problems) EXPECT_EQ(line.find("hunter2"), std::string::npos);
}

TEST(ForeignKeysTest, MustersOwnKeysGetNoMigrationHint) {
  EXPECT_THAT(ProblemsOf("key_file = '/k'\n"), ElementsAre());  // the caller reports the typo
  EXPECT_THAT(ProblemsOf(R"({"bind": "::", "tags": {}})"),
              ElementsAre(HasSubstr("this looks like JSON")));
}

TEST(ForeignKeysTest, OtherFormatsAreRecognized) {
  EXPECT_THAT(ProblemsOf(R"({"name": "a"})"), ElementsAre(HasSubstr("this looks like JSON")));
  EXPECT_THAT(ProblemsOf("service {\n}\n"), ElementsAre(HasSubstr("this looks like HCL")));
}

}  // namespace
}  // namespace muster::agent
