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
  const char* fact = "";       // a part of it
  const char* page = nullptr;  // of the manual
};

constexpr ForeignLine kSerfLines[] = {
    {"agent -bind=0.0.0.0:7946 -advertise 10.0.0.1 -join=a -profile wan -tag a=b",
     "agent --bind 0.0.0.0:7946 --advertise 10.0.0.1 --join a --profile wan --tag a=b"},
    {"agent -node=a", "agent --name a"},
    {"agent -node a -role web", "agent --name a --tag role=web"},
    {"agent -iface=eth0", "agent --advertise eth0"},
    {"agent -config-file=serf.json", "agent --config serf.json", "TOML"},
    {"agent -keyring-file keys", "agent --key-file keys"},
    {"agent -rpc-addr=127.0.0.1:7373", "agent --http 127.0.0.1:7373"},
    {"agent -retry-join=a -retry-interval=30s -retry-max 3 -rejoin", "agent --join a"},
    {"agent -snapshot=/a -tags-file /b -protocol=4 -broadcast-timeout=5s", "agent", "--data-dir"},
    {"agent -syslog -disable-compression -log-level=warn", "agent --log-level warning", "",
     "from-serf.md"},
    {"agent -node=a -encrypt=hunter2", "agent --help", "--key-file FILE", "keys.md"},
    {"agent -encrypt hunter2", "agent --help", "--key-file FILE", "keys.md"},
    {"agent -event-handler=a.sh", "agent --help", "[[handler]]", "from-serf.md"},
    {"agent -event-handler a.sh", "agent --help", "[[handler]]", "from-serf.md"},
    {"agent -discover=a", "agent --help", "no mDNS", "from-serf.md"},
    {"agent -config-dir=/a", "agent --help", "--config FILE", "configuration.md"},
    {"event -coalesce=false deploy 1", "send deploy 1"},
    {"force-leave -prune a", "force-leave --prune a"},
    {"info -format=json", "status -o json"},
    {"join -replay a", "join a", "", "from-serf.md"},
    {"join -rpc-addr 127.0.0.1:7373 a", "join --agent 127.0.0.1:7373 a"},
    {"leave -rpc-addr=127.0.0.1:7373", "leave --agent 127.0.0.1:7373"},
    {"leave -rpc-auth=hunter2", "leave --help", "--token-file FILE"},
    {"keys -rpc-addr=127.0.0.1:7373 -list", "keys list --agent 127.0.0.1:7373"},
    {"keys -install=hunter2", "keys add --help", "from files"},
    {"keys -use=hunter2", "keys use --help", "from files"},
    {"keys -remove hunter2", "keys remove --help", "from files"},
    {"members -name=web -role=db -format text", "members web --tag role=db -o table"},
    {"members -detailed=true -tag a=b", "members -o wide --tag a=b"},
    {"members -detailed=false", "members"},
    {"monitor -log-level=debug", "events"},
    {"query -tag a=b -relay-factor=2 -format=json load", "query --tag a=b -o json load"},
    {"reachability -verbose", "reachability --verbose"},
    {"rtt a", "ping a"},
    {"rtt a b", "ping --help"},
    {"tags -set=a=b -set c=d", "tags set a=b c=d"},
    {"tags -delete=a -delete b", "tags rm a b"},
    {"tags -set a=b -delete c", "tags set --help", "separate commands"},
};

constexpr ForeignLine kConsulLines[] = {
    {"agent -dev", "agent", "not need -dev"},
    {"agent -server -bootstrap-expect=3 -ui -data-dir=/a", "agent --data-dir /a", "no servers",
     "from-consul.md"},
    {"agent -bootstrap -non-voting-server -server-port=8300 -raft-protocol=3", "agent",
     "no servers", "from-consul.md"},
    {"agent -datacenter=dc1 -node-meta=rack:a -serf-lan-bind 10.0.0.1",
     "agent --cluster dc1 --tag rack=a --bind 10.0.0.1"},
    {"agent -dns-port=8600 -domain=consul -alt-domain a",
     "agent --dns 127.0.0.1:8600 --dns-domain consul --dns-domain a"},
    {"agent -http-port 7980", "agent --http 127.0.0.1:7980", "port 8500", "from-consul.md"},
    {"agent -http-port -1", "agent", "disabled unless you set --http", "from-consul.md"},
    {"agent -dns-port=-1 -node a", "agent --name a", "disabled unless you set --dns"},
    {"agent -dns-port=70000", "agent --help", "--dns IP:PORT"},
    {"agent -log-json -log-file=/a -log-rotate-bytes=1 -log-rotate-duration=1h "
     "-log-rotate-max-files=1",
     "agent --log-format json --log-file /a", "", "from-consul.md"},
    {"agent -enable-script-checks -enable-local-script-checks -disable-host-node-id -node-id=1",
     "agent"},
    {"agent -pid-file=/a -recursor=a -grpc-port=1 -ui-dir=/a -ui-content-path=/a "
     "-disable-keyring-file",
     "agent", "", "from-consul.md"},
    {"agent -check_output_max_size=1 -default-query-time=1s -max-query-time=1s -config-format=hcl",
     "agent", "", "from-consul.md"},
    {"agent -client=0.0.0.0", "agent --help", "--http HOST:PORT"},
    {"agent -https-port=8501", "agent --help", "--http HOST:PORT"},
    {"agent -serf-lan-port=8301", "agent --help", "--bind IP:PORT"},
    {"agent -allow-write-http-from=10.0.0.0/8", "agent --help", "--http-tokens"},
    {"agent -hcl=a", "agent --help", "--config FILE", "configuration.md"},
    {"agent -retry-join-wan=a", "agent --help", "no WAN", "from-consul.md"},
    {"agent -segment=a", "agent --help", "no equivalent of -segment", "from-consul.md"},
    {"catalog datacenters", "members", "", "from-consul.md"},
    {"catalog nodes -detailed -node-meta=a=b -stale", "members -o wide --tag a=b"},
    {"catalog nodes -service=web", "services web"},
    {"catalog nodes -near=_agent", "members --help", "--sort rtt"},
    {"catalog nodes -filter=a", "members --help", "no filter", "from-consul.md"},
    {"catalog nodes -datacenter=dc2", "members --help", "no WAN", "from-consul.md"},
    {"catalog services -node=a -tags", "services --member a"},
    {"catalog services -node-meta=a=b", "services --help", "", "from-consul.md"},
    {"debug", "doctor"},
    {"debug -duration=1m", "doctor --help"},
    {"event -name=deploy 1", "send deploy 1"},
    {"event -name=deploy -node=a", "send --help", "goes to all members", "from-consul.md"},
    {"send deploy --member a", "send --help", "goes to all members", "from-consul.md"},
    {"keyring -list -local-only -relay-factor=1", "keys list"},
    {"maint", "services --status draining"},
    {"maint -enable -reason=disk", "maintenance --all --reason disk"},
    {"maint -service=web -enable", "maintenance web"},
    {"maint -disable", "maintenance --all --end"},
    {"maint -disable -service web", "maintenance --end web"},
    {"members -wan", "members --help", "no WAN", "from-consul.md"},
    {"members -token=hunter2", "members --help", "--token-file FILE"},
    {"members -token-file=/a", "members --token-file /a"},
    {"members -ca-file=/a", "members --help", "SSL_CERT_FILE"},
    {"members -client-cert=/a", "members --help", "", "from-consul.md"},
    {"monitor -log-json", "events -o jsonl"},
    {"reload -http-addr=127.0.0.1:8500", "reload --agent 127.0.0.1:8500"},
    {"services register -name=web -port=80", "run --help", "[[service]]"},
    {"services deregister -id=web", "deregister --help", "NAME:PORT", "from-consul.md"},
    {"validate -quiet a.json", "config check --quiet a.json", "TOML", "from-consul.md"},
    {"watch -type=nodes", "members --watch", "events --exec", "from-consul.md"},
    {"watch -service web -type service -passingonly=true", "services --watch web --status up",
     "events --exec", "from-consul.md"},
    {"watch -type=checks -state=critical", "services --watch --status down", "events --exec",
     "from-consul.md"},
    {"watch -type=event -name=deploy", "events --type user --name deploy", "events --exec",
     "from-consul.md"},
    {"watch -type=nodes ./handler", "members --help", "events --exec", "from-consul.md"},
    {"watch -type=service -service=web -tag=v1", "services --help", "events --exec",
     "from-consul.md"},
    {"watch -type=key -key=a", "retained --help", "no key-value store", "from-consul.md"},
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
    {"members --service web", "services web", "offer a service"},
    {"members --status alive -service=web", "services web --status up"},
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

TEST(ForeignWordsTest, Serf) { ExpectForeignHints(kSerfLines); }

TEST(ForeignWordsTest, Consul) { ExpectForeignHints(kConsulLines); }

TEST(ForeignWordsTest, GuessesOfNewUsers) { ExpectForeignHints(kGuessedLines); }

}  // namespace
}  // namespace muster::cli
