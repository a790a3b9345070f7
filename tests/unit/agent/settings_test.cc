#include "src/agent/start/settings.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_split.h"
#include "src/agent/start/options.h"
#include "tests/testing/error_parts.h"

namespace muster::agent {
namespace {

using Strings = std::vector<std::string>;

member::HostFacts Host() {
  member::HostFacts host;
  host.host_name = "web-1";
  host.addresses = {{"lo", *Address::Parse("127.0.0.1")}, {"eth0", *Address::Parse("10.0.0.5")}};
  for (member::InterfaceAddress& entry : host.addresses) entry.address = entry.address.WithPort(0);
  host.data_base = "/var/lib/muster";
  host.run_base = "/run/muster";
  return host;
}

// `flags`: such as "--name=a --tag=b=c --no-batch".
Config With(const std::string& flags) {
  Config config;
  for (const absl::string_view word : absl::StrSplit(flags, ' ', absl::SkipEmpty())) {
    const auto [flag, value] =
        std::pair<std::string, std::string>(absl::StrSplit(word, absl::MaxSplits('=', 1)));
    const auto option = std::ranges::find(AllOptions(), flag, &Option::flag);
    if (option == AllOptions().end()) {
      ADD_FAILURE() << "there is no option " << flag;
    } else if (const auto* const text = std::get_if<std::string Config::*>(&option->field)) {
      config.** text = value;
    } else if (const auto* const list = std::get_if<Strings Config::*>(&option->field)) {
      (config.**list).push_back(value);
    } else {
      config.*std::get<bool Config::*>(option->field) = true;
    }
  }
  return config;
}

Settings Resolved(const std::string& flags, const member::HostFacts& host = Host()) {
  absl::StatusOr<Settings> settings = ResolveSettings(With(flags), host);
  EXPECT_TRUE(settings.ok()) << flags << ": " << settings.status();
  return settings.ok() ? *std::move(settings) : Settings();
}

absl::Status ErrorOf(const std::string& flags, const member::HostFacts& host = Host()) {
  return ResolveSettings(With(flags), host).status();
}

TEST(SettingsTest, Defaults) {
  const Settings settings = Resolved("");
  EXPECT_EQ(settings.name, "web-1");
  EXPECT_EQ(settings.cluster, "default");
  EXPECT_EQ(settings.bind.ToString(), "0.0.0.0:7946");
  EXPECT_EQ(settings.advertise.ToString(), "10.0.0.5:7946");
  EXPECT_TRUE(settings.seeds.empty());
  EXPECT_FALSE(settings.join_timeout.has_value());
  EXPECT_EQ(settings.options.tolerance, Duration::Seconds(4));
  EXPECT_EQ(settings.options.period, Duration::Seconds(1));
  EXPECT_EQ(settings.options.members_max, 20'000);
  EXPECT_EQ(settings.data_dir, "/var/lib/muster");
  EXPECT_EQ(settings.socket_path, "/var/lib/muster/agent.sock");
  EXPECT_EQ(settings.spare_socket_path, "/run/muster/10.0.0.5_7946/agent.sock");
  EXPECT_FALSE(settings.http.address.is_set());
  EXPECT_EQ(settings.record_ttl, Duration::Seconds(3600));
  EXPECT_EQ(settings.min_members, 1);
  EXPECT_EQ(settings.event_limits.events_max, 32768u);
  EXPECT_FALSE(settings.exit_if_isolated);
  EXPECT_TRUE(settings.options.batching);
  EXPECT_EQ(settings.log_format, LogFormat::kText);
  EXPECT_EQ(settings.log_level, LogLevel::kInfo);
  EXPECT_EQ(settings.log_file, "");
}

TEST(SettingsTest, TheDatastoreIsInTheDataFolderUnlessNamed) {
  const std::string own = "sqlite:/srv/n1/presence.db";
  EXPECT_EQ(Resolved("--data-dir=/srv/n1").datastore, (store::DatastoreUrl{"sqlite", own, own}));
  EXPECT_EQ(
      Resolved("--datastore=redis://:secret@10.0.0.9/2").datastore,
      (store::DatastoreUrl{"redis", "redis://:secret@10.0.0.9/2", "redis://:***@10.0.0.9:6379/2"}));
  EXPECT_TRUE(Resolved("--datastore=none").datastore.is_none());
}

TEST(SettingsTest, BindAndAdvertiseAreDefaultsForEachOther) {
  struct Row {
    const char* bind;
    const char* advertise;
    const char* bound;
    const char* advertised;
    const char* name;
    const char* folder;
  };
  const Row rows[] = {
      {"", "", "0.0.0.0:7946", "10.0.0.5:7946", "web-1", "/var/lib/muster"},
      {"0.0.0.0:8000", "", "0.0.0.0:8000", "10.0.0.5:8000", "web-1", "/var/lib/muster"},
      {"10.0.0.5", "", "10.0.0.5:7946", "10.0.0.5:7946", "web-1", "/var/lib/muster"},
      {"", "192.0.2.1", "0.0.0.0:7946", "192.0.2.1:7946", "web-1", "/var/lib/muster"},
      {"10.0.0.5:8000", "192.0.2.1", "10.0.0.5:8000", "192.0.2.1:8000", "web-1", "/var/lib/muster"},
      {"10.0.0.5:8000", "192.0.2.1:9", "10.0.0.5:8000", "192.0.2.1:9", "web-1", "/var/lib/muster"},
      {"", "127.0.0.2", "127.0.0.2:7946", "127.0.0.2:7946", "web-1-127.0.0.2",
       "/var/lib/muster/127.0.0.2_7946"},
      {"", "127.0.0.2:8000", "127.0.0.2:8000", "127.0.0.2:8000", "web-1-127.0.0.2",
       "/var/lib/muster/127.0.0.2_8000"},
      {"127.0.0.3", "", "127.0.0.3:7946", "127.0.0.3:7946", "web-1-127.0.0.3",
       "/var/lib/muster/127.0.0.3_7946"},
      {"", "::1", "[::1]:7946", "[::1]:7946", "web-1---1", "/var/lib/muster/--1_7946"},
      {"", "2001:db8::7", "[::]:7946", "[2001:db8::7]:7946", "web-1", "/var/lib/muster"},
  };
  for (const Row& row : rows) {
    const std::string flags = std::string("--bind=") + row.bind + " --advertise=" + row.advertise;
    SCOPED_TRACE(flags);
    const Settings settings = Resolved(flags);
    EXPECT_EQ(settings.bind.ToString(), row.bound);
    EXPECT_EQ(settings.advertise.ToString(), row.advertised);
    EXPECT_EQ(settings.name, row.name);
    EXPECT_EQ(settings.data_dir, row.folder);
    EXPECT_EQ(settings.socket_path, std::string(row.folder) + "/agent.sock");
  }
}

TEST(SettingsTest, FlagsOverrideTheDefaultsForLoopback) {
  const Settings settings = Resolved(
      "--advertise=127.0.0.2 --bind=0.0.0.0 --name=mine --data-dir=/srv/mine "
      "--socket=/run/mine.sock");
  EXPECT_EQ(settings.bind.ToString(), "0.0.0.0:7946");
  EXPECT_EQ(settings.name, "mine");
  EXPECT_EQ(settings.data_dir, "/srv/mine");
  EXPECT_EQ(settings.socket_path, "/run/mine.sock");
}

TEST(SettingsTest, ProfilesAndTolerance) {
  struct Row {
    const char* profile;
    const char* tolerance;
    int64_t tolerance_ms;
    int64_t period_ms;
  };
  for (const Row& row :
       {Row{"local", "", 1000, 250}, Row{"lan", "", 4000, 1000}, Row{"wan", "", 12'000, 2000},
        Row{"lan", "10s", 10'000, 1000}, Row{"lan", "2s", 2000, 500}, Row{"lan", "250ms", 250, 62},
        Row{"wan", "10m", 600'000, 2000}}) {
    const std::string flags =
        std::string("--profile=") + row.profile + " --tolerance=" + row.tolerance;
    SCOPED_TRACE(flags);
    const Settings settings = Resolved(flags);
    EXPECT_EQ(settings.options.tolerance.millis(), row.tolerance_ms);
    EXPECT_EQ(settings.options.period.millis(), row.period_ms);
    EXPECT_TRUE(settings.options.Validate().ok());
  }
}

TEST(SettingsTest, EverythingElseIsTakenOver) {
  const Settings settings = Resolved(
      "--cluster=blue --join=10.0.0.1 --join=db.example.org:8000 --join-timeout=1.5s "
      "--tag=role=web --tag=zone=a=b --tag=empty= --http=localhost:8080 --max-members=12 "
      "--min-members=3 --on-isolation=exit --no-batch --event-history=1000 "
      "--event-history-bytes=1GiB --log-level=debug --log-format=json "
      "--log-file=/var/log/muster.log --forget-after=10m");
  EXPECT_EQ(settings.cluster, "blue");
  EXPECT_EQ(settings.seeds, (Strings{"10.0.0.1", "db.example.org:8000"}));
  EXPECT_EQ(settings.join_timeout, Duration::Millis(1500));
  EXPECT_EQ(settings.tags, (wire::Tags{{"empty", ""}, {"role", "web"}, {"zone", "a=b"}}));
  EXPECT_EQ(settings.http.address.ToString(), "127.0.0.1:8080");
  EXPECT_EQ(settings.options.members_max, 12);
  EXPECT_EQ(settings.min_members, 3);
  EXPECT_EQ(settings.event_limits.events_max, 1000u);
  EXPECT_EQ(settings.event_limits.bytes_max, size_t{1} << 30);
  EXPECT_TRUE(settings.exit_if_isolated);
  EXPECT_FALSE(settings.options.batching);
  EXPECT_EQ(settings.log_level, LogLevel::kDebug);
  EXPECT_EQ(settings.log_format, LogFormat::kJson);
  EXPECT_EQ(settings.log_file, "/var/log/muster.log");
  EXPECT_EQ(settings.options.tombstone_for, Duration::Seconds(600));
  EXPECT_TRUE(settings.options.Validate().ok());
}

TEST(SettingsTest, WhoMayReadOverTcp) {
  for (const auto& [text, free_reads] :
       {std::pair("", api::FreeReads::kHost), std::pair("host", api::FreeReads::kHost),
        std::pair("token", api::FreeReads::kNobody),
        std::pair("anyone", api::FreeReads::kAnyone)}) {
    const HttpSettings http =
        Resolved(std::string("--http=[::1]:8500 --http-tokens=/t --http-read=") + text).http;
    EXPECT_EQ(http.address.ToString(), "[::1]:8500");
    EXPECT_EQ(http.free_reads, free_reads);
    EXPECT_EQ(http.tokens_file, "/t");
  }
}

TEST(SettingsTest, RelativePathsStartAtTheUsersFolder) {
  setenv("BUILD_WORKING_DIRECTORY", "/home/ann/site", 1);
  const Settings settings =
      Resolved("--data-dir=data --socket=../s.sock --log-file=./log --datastore=sqlite:p.db");
  EXPECT_EQ(Resolved("--datastore-file=store.url").datastore_file, "/home/ann/site/store.url");
  EXPECT_EQ(Resolved("--key-file=keys").keys.file, "/home/ann/site/keys");
  unsetenv("BUILD_WORKING_DIRECTORY");
  EXPECT_EQ(settings.data_dir, "/home/ann/site/data");
  EXPECT_EQ(settings.socket_path, "/home/ann/s.sock");
  EXPECT_EQ(settings.log_file, "/home/ann/site/log");
  EXPECT_EQ(settings.datastore.text, "sqlite:/home/ann/site/p.db");
  EXPECT_EQ(settings.datastore.shown, settings.datastore.text);
}

// A usage error with what failed, the fact and the remedy. It never shows a password.
void ExpectRefusal(const std::string& flags, const std::string& part) {
  const absl::Status status = ErrorOf(flags);
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << flags;
  const std::string text = PartsOf(status);
  EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), 2) << text;
  EXPECT_FALSE(text.ends_with('\n')) << "no remedy: " << text;
  EXPECT_NE(text.find(part), std::string::npos) << text;
  EXPECT_EQ(text.find("hunter2"), std::string::npos) << text;
}

TEST(SettingsTest, ABadValueIsNamedWithItsFlag) {
  const std::pair<std::string, Strings> rows[] = {
      {"--bind", {"myhost", "10.0.0.5:0", "::\t"}},
      {"--advertise", {"0.0.0.0", "169.254.1.1"}},
      {"--name", {"web/1"}},
      {"--cluster", {""}},
      {"--join-timeout", {"10", "0s"}},
      {"--profile", {"man"}},
      {"--tolerance", {"soon", "249ms", "601s"}},
      {"--restart-grace", {"soon", "5s"}},
      {"--encryption", {"maybe"}},
      {"--forget-after", {"59s", "25h", "soon"}},
      {"--tag", {"web", "=web"}},
      {"--max-members", {"many", "0"}},
      {"--min-members", {"0"}},
      {"--record-ttl", {"59s", "59999ms", "721h", "-1h", "0s", "soon", ""}},
      {"--event-history", {"999"}},
      {"--event-history-bytes", {"1025MiB"}},
      {"--on-isolation", {"stop"}},
      {"--socket-group", {"no-such-group"}},
      {"--http",
       {"127.0.0.1", "web:80", "127.0.0.1:0", "127.0.0.1:x", ":8500", "8500",
        "http://127.0.0.1:8500"}},
      {"--log-level", {"loud"}},
      {"--log-format", {"xml"}}};
  for (const auto& [flag, values] : rows) {
    for (const std::string& value : values)
      ExpectRefusal(flag + "=" + value, flag + ": '" + value + "'");
  }
}

TEST(SettingsTest, ARefusalSaysWhy) {
  ExpectRefusal("--advertise=myhost.example", "a host name is not allowed here");
  ExpectRefusal("--bind=10.0.0.5 --advertise=2001:db8::1", "[2001:db8::1]:7946");
  ExpectRefusal("--name=..", "cannot be '.' or '..'");
  ExpectRefusal("--name=" + std::string(129, 'n'), "128 letters");
  ExpectRefusal("--cluster=" + std::string(129, 'c'), "128");
  ExpectRefusal("--cluster=a\x01", "printable");
  ExpectRefusal("--cluster=caf\xc3\xa9", "printable");  // whether char has a sign or not
  ExpectRefusal("--join=10.0.0.1 --join=10.0.0.300", "'10.0.0.300'");
  ExpectRefusal("--tag=a=1 --tag=b=2 --tag=a=3", "given twice");
  ExpectRefusal("--max-members=5 --min-members=6", "from 1 to 5");
  ExpectRefusal("--event-history-bytes=8000000", "for example 8MiB");
  ExpectRefusal("--socket=/" + std::string(107, 's'), "it has 108 bytes");
  ExpectRefusal("--datastore=redis://user:hunter2@10.0.0.9:99999/0", "--datastore");
  ExpectRefusal("--datastore-file=redis://user:hunter2@10.0.0.9/0", "--datastore-file");
  ExpectRefusal("--datastore=none --datastore-file=/etc/store.url", "both");
  for (const std::string flag : {"--http-read", "--http-tokens", "--tls-cert", "--tls-key"}) {
    ExpectRefusal(flag + "=host", "without --http");
  }
  ExpectRefusal("--http=10.0.0.5:8500 --tls-cert=/tls.pem", "must be used together");
  ExpectRefusal("--http=10.0.0.5:8500 --tls-key=/tls.pem", "must be used together");
  EXPECT_TRUE(ErrorOf("--http=10.0.0.5:8500 --http-read=token", Host()).ok());
  ExpectRefusal("--http=10.0.0.5:8500 --http-read=everybody", "'everybody'");
}

TEST(SettingsTest, HttpHosts) {
  const Settings listed = Resolved("--http-hosts=Web-1. --http-hosts=a.example --http-hosts=web-1");
  EXPECT_EQ(listed.http.hosts, (Strings{"a.example", "web-1"}));
  EXPECT_EQ(FixedDifferences(Resolved(""), listed), Strings{"http-hosts"});
  for (const std::string bad : {"web-1:7980", "*.example", "http://web-1", "a..b", "a,b", "."}) {
    ExpectRefusal("--http-hosts=" + bad, "--http-hosts");
  }
  const std::string label = std::string(63, 'a') + ".";
  const std::string longest = "--http-hosts=" + label + label + label + std::string(61, 'a');
  EXPECT_EQ(Resolved(longest).http.hosts.size(), 1u);
  ExpectRefusal(longest + "a", "--http-hosts");
  ExpectRefusal("--http-hosts=a" + label, "--http-hosts");
}

TEST(SettingsTest, ConsulCatalog) {
  const std::string on = "--consul-http=localhost:8500 ";
  const Settings settings = Resolved(on + "--consul-datacenter=EU-1");
  EXPECT_EQ(settings.http.consul_datacenter, "eu-1");
  EXPECT_EQ(FixedDifferences(Resolved(""), settings),
            (Strings{"consul-http", "consul-datacenter"}));
  EXPECT_EQ(Resolved(on + "--http-read=token").http.free_reads, api::FreeReads::kNobody);
  ExpectRefusal("--consul-datacenter=dc1", "without --consul-http");
  ExpectRefusal(on + "--consul-datacenter=a.b", "'a.b'");
  ExpectRefusal(on + "--http=0.0.0.0:8500", "--http uses the same port");
}

TEST(SettingsTest, Dns) {
  EXPECT_FALSE(Resolved("").dns.address.is_set());
  const Settings plain = Resolved("--dns=localhost:8600");
  EXPECT_EQ(plain.dns.address.ToString(), "127.0.0.1:8600");
  EXPECT_EQ(plain.dns.domains, Strings{"muster.internal"});
  const Settings full = Resolved(
      "--dns=[::1]:53 --dns-domain=Consul. --dns-domain=dc1.consul --dns-domain=consul "
      "--dns-ttl=24h");
  EXPECT_EQ(full.dns.domains, (Strings{"consul", "dc1.consul"}));
  EXPECT_EQ(full.dns.ttl, Duration::Seconds(86'400));
  EXPECT_EQ(FixedDifferences(plain, full), (Strings{"dns", "dns-domain", "dns-ttl"}));
  ExpectRefusal("--dns=0.0.0.0:53", "not a loopback address\nuse 127.0.0.1:53");
  ExpectRefusal("--dns=127.0.0.1", "no port");
  ExpectRefusal("--dns=8600", "--dns: '8600'");
  ExpectRefusal("--dns=8600", "\nwrite IP:PORT, for example 127.0.0.1:8600");
  ExpectRefusal("--dns-domain=consul", "--dns-domain has no effect without --dns");
  ExpectRefusal("--dns-ttl=5s", "--dns-ttl has no effect without --dns");
  ExpectRefusal("--dns=127.0.0.1:53 --dns-domain=a..b", "--dns-domain: 'a..b'");
  for (const std::string ttl : {"5", "500ms", "25h"}) {
    ExpectRefusal("--dns=127.0.0.1:53 --dns-ttl=" + ttl, "--dns-ttl: '" + ttl + "'");
  }
}

TEST(SettingsTest, LimitsAreReachedExactly) {
  Resolved("--socket=/" + std::string(106, 's') + " --record-ttl=60s");
  Resolved("--tag=k=" + std::string(511, 'v') + " --record-ttl=720h");
  ExpectRefusal("--tag=k=" + std::string(512, 'v'), "513 bytes");
  std::string tags;
  for (int i = 0; i < 32; ++i) tags += " --tag=key" + std::to_string(i) + "=v";
  Resolved(tags);
  ExpectRefusal(tags + " --tag=one=more", "too many tags: 33");
}

TEST(SettingsTest, AMissingFactOfTheHostIsNotAUsageError) {
  member::HostFacts host = Host();
  host.data_base = "";
  EXPECT_EQ(ErrorOf("", host).code(), absl::StatusCode::kFailedPrecondition);
  host = Host();
  host.addresses.pop_back();
  EXPECT_EQ(Resolved("", host).no_address.code(), absl::StatusCode::kFailedPrecondition);
}

TEST(SettingsTest, ABadHostNameAsksForAName) {
  member::HostFacts host = Host();
  host.host_name = "bad_host!";
  EXPECT_NE(ErrorOf("", host).ToString().find("--name"), std::string::npos) << ErrorOf("", host);
}

TEST(SettingsTest, DifferencesThatNeedARestart) {
  const Settings running = Resolved("--datastore=redis://:old@db");
  EXPECT_EQ(
      FixedDifferences(running, Resolved("--datastore=redis://:old@db --tag=a=b --log-level=error "
                                         "--tolerance=4000ms --bind=0.0.0.0")),
      Strings());
  Settings wanted = Resolved(
      "--datastore=redis://:new@db --cluster=other --tolerance=8s --min-members=2 "
      "--on-isolation=exit --no-batch --forget-after=1h");
  wanted.handlers.emplace_back();
  EXPECT_EQ(FixedDifferences(running, wanted),
            (Strings{"cluster", "forget-after", "tolerance", "min-members", "on-isolation",
                     "no-batch", "datastore"}));
}

TEST(SettingsTest, AnInterfaceCanBeAdvertised) {
  member::HostFacts host = Host();
  host.interfaces = {"lo", "eth0"};
  EXPECT_EQ(Resolved("--advertise=eth0", host).advertise.ToString(), "10.0.0.5:7946");
  EXPECT_EQ(Resolved("--advertise=eth0", host).address_rule,
            (member::AddressRule{member::AddressRule::Versions::kByPeers, "eth0"}));
  for (const std::string wrong : {"localhost", "web-1.example", "10.0.0.256", "10.0.0.0/24", "7946",
                                  "eth0:7946", "sixteen-letters-"}) {
    const absl::Status error = ErrorOf("--advertise=" + wrong, host);
    EXPECT_TRUE(absl::IsInvalidArgument(error)) << wrong;
    EXPECT_TRUE(std::string(error.message()).ends_with("or specify an interface: eth0")) << error;
  }
}

TEST(SettingsTest, AMissingInterfaceIsNoMistake) {
  for (const std::string name : {"wg0", "eth0.100", "br-lan"}) {
    const absl::Status state = Resolved("--advertise=" + name).no_address;
    EXPECT_TRUE(absl::IsFailedPrecondition(state)) << name;
    EXPECT_NE(state.message().find("does not exist yet: '" + name), std::string::npos) << state;
  }
  EXPECT_TRUE(absl::IsInvalidArgument(ErrorOf("--advertise=wg0 --tolerance=4")));
}

TEST(SettingsTest, TheStateOfTheHostIsNoChangeOfTheSettings) {
  member::HostFacts ipv6_only = Host(), offline = Host();
  ipv6_only.addresses[1].address = Address::Parse("fd00::5")->WithPort(0);
  offline.addresses.pop_back();
  EXPECT_EQ(Resolved("", ipv6_only).bind.ToString(), "[::]:7946");
  for (const char* flags : {"", "--advertise=eth0", "--advertise=eth0 --bind=10.0.0.5"}) {
    for (const member::HostFacts& host : {ipv6_only, offline}) {
      EXPECT_EQ(FixedDifferences(Resolved(flags), Resolved(flags, host)), Strings{}) << flags;
    }
  }
}

}  // namespace
}  // namespace muster::agent
