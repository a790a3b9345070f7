// The commands and flags in the --help of Serf 0.9.4 and Consul 1.7.3, typed into Muster.

#include <gtest/gtest.h>

#include <optional>
#include <span>
#include <string>
#include <variant>

#include "absl/strings/str_split.h"
#include "src/base/manual_link.h"
#include "src/cli/command_line.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

struct ForeignLine {
  const char* typed;
  const char* meant;
  const char* fact = "";       // a substring of the error's explanation
  const char* page = nullptr;  // the manual page that the error links to
};

constexpr ForeignLine kSerfLines[] = {
    {"agent -bind=0.0.0.0:7946 -advertise 10.0.0.1 -join=a -profile wan -tag a=b",
     "agent --bind 0.0.0.0:7946 --advertise 10.0.0.1 --join a --profile wan --tag a=b"},
    {"agent -node=a", "agent --name a"},
    {"agent -node a -role web", "agent --help",
     "-node: use --name; -role: use --tag role=", "from-serf.md"},
    {"agent -iface=eth0", "agent --help", "--bind", "from-serf.md"},
    {"agent -config-file=serf.json", "agent --config serf.json"},
    {"agent -keyring-file keys", "agent --help", "--key-file", "keys.md"},
    {"agent -rpc-addr=127.0.0.1:7373", "agent --help", "--http-read token", "from-serf.md"},
    {"agent -retry-join=a -retry-interval=30s -retry-max 3 -rejoin", "agent --help",
     "--join-timeout", "from-serf.md"},
    {"agent -snapshot=/a -tags-file /b -protocol=4 -broadcast-timeout=5s", "agent --help",
     "--data-dir", "from-serf.md"},
    {"agent -syslog -disable-compression -log-level=warn", "agent --help", "--log-file",
     "from-serf.md"},
    {"agent -node=a -encrypt=hunter2", "agent --help", "--key-file FILE", "keys.md"},
    {"agent -encrypt hunter2", "agent --help", "--key-file FILE", "keys.md"},
    {"agent -event-handler=a.sh", "agent --help", "[[handler]]", "from-serf.md"},
    {"agent -event-handler a.sh", "agent --help", "[[handler]]", "from-serf.md"},
    {"agent -discover=a", "agent --help", "no mDNS", "from-serf.md"},
    {"agent -config-dir=/a", "agent --help", "--config FILE", "configuration.md"},
    {"event -coalesce=false deploy 1", "send --help", "--key", "from-serf.md"},
    {"force-leave -prune a", "force-leave --prune a"},
    {"info -format=json", "status -o json"},
    {"join -replay a", "join --help", "no equivalent", "from-serf.md"},
    {"join -rpc-addr 127.0.0.1:7373 a", "join --agent 127.0.0.1:7373 a"},
    {"leave -rpc-addr=127.0.0.1:7373", "leave --agent 127.0.0.1:7373"},
    {"leave -rpc-auth=hunter2", "leave --help", "--token-file FILE"},
    {"keys -rpc-addr=127.0.0.1:7373 -list", "keys --help"},
    {"keys -install=hunter2", "keys add --help", "from files"},
    {"keys -use=hunter2", "keys use --help", "from files"},
    {"keys -remove hunter2", "keys remove --help", "from files"},
    {"members -name=web -role=db -format text", "members --help", "not a regex", "from-serf.md"},
    {"members -detailed=true -tag a=b", "members --help", "-o wide"},
    {"members -detailed=false", "members --help", "-o wide"},
    {"monitor -log-level=debug", "events --help", "journalctl"},
    {"query -tag a=b -relay-factor=2 -format=json load", "query --help", "whole value",
     "from-serf.md"},
    {"reachability -verbose", "reachability --verbose"},
    {"rtt a", "ping a"},
    {"rtt a b", "ping --help"},
    {"tags -set=a=b -set c=d", "tags set --help", "a list of tags"},
    {"tags -delete=a -delete b", "tags rm --help", "a list of tags"},
    {"tags -set a=b -delete c", "tags set --help", "a list of tags"},
};

constexpr ForeignLine kConsulLines[] = {
    {"agent -dev", "agent --help", "--bind 127.0.0.1", "from-consul.md"},
    {"agent -server -bootstrap-expect=3 -ui -data-dir=/a", "agent --help", "no servers",
     "from-consul.md"},
    {"agent -bootstrap -non-voting-server -server-port=8300 -raft-protocol=3", "agent --help",
     "no servers", "from-consul.md"},
    {"agent -datacenter=dc1 -node-meta=rack:a -serf-lan-bind 10.0.0.1", "agent --help", "--cluster",
     "from-consul.md"},
    {"agent -dns-port=8600 -domain=consul -alt-domain a", "agent --help",
     "if it was enabled, use --dns", "from-consul.md"},
    {"agent -http-port 7980", "agent --help", "if it was enabled, use --http", "from-consul.md"},
    {"agent -http-port -1", "agent --help", "if it was enabled, use --http", "from-consul.md"},
    {"agent -dns-port=-1 -node a", "agent --help", "if it was enabled, use --dns",
     "from-consul.md"},
    {"agent -log-json -log-file=/a -log-rotate-bytes=1 -log-rotate-duration=1h "
     "-log-rotate-max-files=1",
     "agent --help", "--log-format json", "from-consul.md"},
    {"agent -enable-script-checks -enable-local-script-checks -disable-host-node-id -node-id=1",
     "agent --help", "--data-dir", "from-consul.md"},
    {"agent -pid-file=/a -recursor=a -grpc-port=1 -ui-dir=/a -ui-content-path=/a "
     "-disable-keyring-file",
     "agent --help", "no equivalent", "from-consul.md"},
    {"agent -check_output_max_size=1 -default-query-time=1s -max-query-time=1s -config-format=hcl",
     "agent --help", "TOML", "from-consul.md"},
    {"agent -client=0.0.0.0", "agent --help", "--http 127.0.0.1", "from-consul.md"},
    {"agent -https-port=8501", "agent --help", "if it was enabled, use --http", "from-consul.md"},
    {"agent -serf-lan-port=8301", "agent --help", "--bind IP:PORT", "from-consul.md"},
    {"agent -allow-write-http-from=10.0.0.0/8", "agent --help", "firewall", "from-consul.md"},
    {"agent -hcl=a", "agent --help", "--config FILE", "configuration.md"},
    {"agent -retry-join-wan=a", "agent --help", "no WAN", "from-consul.md"},
    {"agent -segment=a", "agent --help", "separate clusters", "from-consul.md"},
    {"catalog datacenters", "status", "separate cluster", "from-consul.md"},
    {"catalog nodes -detailed -node-meta=a=b -stale", "members --help", "--tag KEY=VALUE",
     "from-consul.md"},
    {"catalog nodes -service=web", "members --help", "services NAME", "from-consul.md"},
    {"catalog nodes -near=_agent", "members --help", "--sort rtt", "from-consul.md"},
    {"catalog nodes -filter=a", "members --help", "K!=V", "from-consul.md"},
    {"catalog nodes -datacenter=dc2", "members --help", "no WAN", "from-consul.md"},
    {"catalog services -node=a -tags", "services --help", "--member"},
    {"catalog services -node-meta=a=b", "services --help", "", "from-consul.md"},
    {"debug", "doctor"},
    {"debug -duration=1m", "doctor --help"},
    {"event -name=deploy 1", "send --help", "as the argument"},
    {"event -name=deploy -node=a", "send --help", "all members"},
    {"send deploy --member a", "send --help", "all members"},
    {"keyring -list -local-only -relay-factor=1", "keys list --help", "no equivalent",
     "from-serf.md"},
    {"maint", "maintenance --help", "stays in DNS", "from-consul.md"},
    {"maint -enable -reason=disk", "maintenance --help", "stays in DNS", "from-consul.md"},
    {"members -wan", "members --help", "no WAN", "from-consul.md"},
    {"members -token=hunter2", "members --help", "--token-file FILE"},
    {"members -token-file=/a", "members --token-file /a"},
    {"members -ca-file=/a", "members --help", "SSL_CERT_FILE"},
    {"members -client-cert=/a", "members --help", "", "from-consul.md"},
    {"monitor -log-json", "events --help", "journalctl"},
    {"reload -http-addr=127.0.0.1:8500", "reload --agent 127.0.0.1:8500"},
    {"services register -name=web -port=80", "run --help", "[[service]]"},
    {"services deregister -id=web", "deregister --help", "NAME:PORT", "from-consul.md"},
    {"validate -quiet a.json", "config check --quiet a.json", "TOML", "from-consul.md"},
    {"watch -type=nodes", "events --help", "--watch", "from-consul.md"},
    {"watch -service web -type service -passingonly=true", "members --help", "services --watch",
     "from-consul.md"},
    {"watch -type=nodes ./handler", "events --help", "--watch", "from-consul.md"},
    {"kv get a", "retained --help", "no key-value store", "from-consul.md"},
    {"kv", "retained --help", "no key-value store", "from-consul.md"},
    {"lock a ./b", "owner --help", "no locks", "from-consul.md"},
    {"exec uptime", "query --help", "no remote execution", "from-consul.md"},
    {"acl token list", "--help", "no ACL", "from-consul.md"},
    {"login", "--help", "no ACL", "from-consul.md"},
    {"logout", "--help", "no ACL", "from-consul.md"},
    {"connect envoy", "--help", "no service mesh", "from-consul.md"},
    {"intention create a b", "--help", "no service mesh", "from-consul.md"},
    {"operator raft list-peers", "--help", "no servers", "from-consul.md"},
    {"snapshot save a", "--help", "no servers", "from-consul.md"},
    {"tls ca create", "--help", "not create certificates", "from-consul.md"},
    {"config write a.hcl", "--help", "no central configuration", "from-consul.md"},
};

constexpr ForeignLine kGuessedLines[] = {
    {"members --service web", "members --help", "services NAME", "from-consul.md"},
    {"members --status alive -service=web", "members --help", "services NAME", "from-consul.md"},
    {"datastore", "presence list"},
    {"datastore list", "presence list"},
    {"datastore purge a", "presence purge a"},
    {"metrics", "status", "/metrics", "monitoring.md"},
};

void ExpectForeignHints(std::span<const ForeignLine> lines) {
  for (const ForeignLine& line : lines) {
    SCOPED_TRACE(line.typed);
    const Parsed parsed = ParseCommandLine({absl::StrSplit(line.typed, ' '),
                                            [](const std::string&) { return std::nullopt; },
                                            [](const std::string& path) { return path; }});
    const auto* const failure = std::get_if<Failure>(&parsed);
    ASSERT_NE(failure, nullptr);
    EXPECT_EQ(failure->exit, ExitCode::kUsage);
    EXPECT_EQ(failure->remedy, std::string("muster ") + line.meant);
    EXPECT_TRUE(HasPart(failure->fact, line.fact));
    EXPECT_EQ(failure->note, line.page != nullptr ? ManualLink(line.page) : "");
    EXPECT_FALSE(HasPart(FormatFailure(*failure), "hunter2"));
  }
}

TEST(ForeignWordsTest, SerfCommandsGetAHint) { ExpectForeignHints(kSerfLines); }

TEST(ForeignWordsTest, ConsulCommandsGetAHint) { ExpectForeignHints(kConsulLines); }

TEST(ForeignWordsTest, CommandsThatNewUsersGuessGetAHint) { ExpectForeignHints(kGuessedLines); }

}  // namespace
}  // namespace muster::cli
