#include "src/dns/zone.h"

#include <arpa/nameser.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "src/base/error.h"
#include "src/base/rng.h"
#include "src/dns/packet.h"
#include "src/dns/reserved_names.h"
#include "src/dns/settings.h"
#include "tests/unit/dns/messages.h"

namespace muster::dns::testing {
namespace {

Instance At(const char* member, const char* address) { return {member, *Address::Parse(address)}; }

class ZoneTest : public ::testing::Test {
 protected:
  ZoneTest() {
    table_.services["web"] = {At("web-1", "10.0.1.11:8080"), At("Web-2", "10.0.1.12:8080")};
    table_.tagged["primary"]["web"] = {At("web-1", "10.0.1.11:8080")};
    table_.members["web-1"] = {At("web-1", "10.0.1.11")};
    Restart();
  }

  void Restart() { zone_.emplace(settings_, &table_); }
  size_t Respond(const Bytes& query, Transport transport = Transport::kUdp) {
    return zone_->Respond(query, transport, out_.data());
  }
  Reply Send(const Bytes& query, Transport transport = Transport::kUdp) {
    return Reply({out_.data(), Respond(query, transport)});
  }
  Reply Ask(const std::string& labels, size_t type = ns_t_a, size_t edns_size = 0,
            Transport transport = Transport::kUdp) {
    return Send(QueryFor(labels + ".muster.internal", type, edns_size), transport);
  }
  // Returns "missing", "empty", or the records. Checks that only the first two have an SOA record.
  std::string Outcome(const std::string& labels, size_t type = ns_t_a) {
    const Reply reply = Ask(labels, type);
    EXPECT_EQ(reply.authorities.size(), reply.answers.empty() ? 1U : 0U) << labels;
    if (reply.code == ns_r_nxdomain && reply.answers.empty()) return "missing";
    EXPECT_EQ(reply.code, ns_r_noerror) << labels;
    std::string text;
    for (const std::string& each : reply.Sorted()) text += (text.empty() ? "" : ", ") + each;
    return text.empty() ? "empty" : text;
  }

  Table table_;
  Settings settings_ = {.address = Address::V4(0x7f000001, 8600)};
  std::optional<Zone> zone_;
  Bytes out_ = Bytes(kMaxMessage);
};

TEST_F(ZoneTest, TaggedAndSrvNamesFindSavedInstancesAfterARestart) {
  struct Restarted : Table {
    Found FindService(std::string_view name, std::string_view tag, Reach reach) override {
      Found found = Table::FindService(name, tag, reach);
      found.state = found.instances.empty() ? State::kStarting : State::kStale;
      return found;
    }
  } restarted;
  restarted.services = table_.services;
  restarted.tagged = table_.tagged;
  zone_.emplace(settings_, &restarted);
  EXPECT_EQ(Ask("primary.web.service").answers.size(), 1U);
  EXPECT_EQ(Ask("_web._tcp.service", ns_t_srv).answers.size(), 2U);
  EXPECT_EQ(Ask("other.web.service").code, ns_r_servfail);
  zone_.reset();
}

TEST_F(ZoneTest, ATypeWithoutRecordsGetsNodataInsteadOfNxdomain) {
  table_.services["six"] = {At("", "[fd00::1]:80")};
  for (const size_t type : {ns_t_aaaa, ns_t_txt, ns_t_soa, ns_t_ns, ns_t_cname}) {
    EXPECT_EQ(Outcome("web.service", type), "empty") << type;
  }
  EXPECT_EQ(Outcome("six.service"), "empty");
  EXPECT_EQ(Outcome("six.service", ns_t_aaaa), "fd00::1");
  EXPECT_EQ(Outcome("web-1.node", ns_t_srv), "empty");
}

TEST_F(ZoneTest, AServiceCannotTakeAReservedNameThroughTheSearchDomain) {
  for (const std::string name :
       {"localhost", "localhost.localdomain", "a.localhost", "ip6-localhost", "_gateway"}) {
    table_.services[name] = {At("", "10.0.0.1:80")};
    EXPECT_TRUE(IsReservedName(name)) << name;
    EXPECT_EQ(Outcome(name + ".service"), "empty") << name;
    EXPECT_FALSE(CanCarryService(name, "muster.internal")) << name;
  }
  EXPECT_EQ(Outcome("LocalHost.service"), "empty");
}

TEST_F(ZoneTest, EachParentOfAnExistingNameExists) {
  table_.services["api.eu"] = {At("", "10.0.0.1:80")};
  table_.members["db.example.com"] = {At("", "10.0.0.2")};
  for (const char* name : {"service", "node", "addr", "_tcp.service", "_primary.service", "_tcp",
                           "eu.service", "eu._tcp.service", "com.node", "example.com.node"}) {
    EXPECT_EQ(Outcome(name), "empty") << name;
  }
  for (const char* name : {"query", "web", "us.service", "web._tcp.service", "_eu._tcp.service",
                           "primary.eu.service", "_._tcp.service", "_web._.service", "org.node"}) {
    EXPECT_EQ(Outcome(name), "missing") << name;
  }
}

TEST_F(ZoneTest, NoParentOfAServiceNameGetsNxdomainInAnyForm) {
  for (const char* name : {"web", "eu.web", "api.eu.web", "a._b.c"}) {
    table_.services[name] = table_.tagged["v1.2.3"][name] = table_.tagged["a"][name] =
        Table::Many(1);
  }
  for (const auto& [service, instances] : table_.services) {
    for (const std::string& front :
         {service, "v1.2.3." + service, "_" + service + "._tcp", "_" + service + "._a"}) {
      for (const char* kind : {".service", ".near"}) {
        std::string name = front + kind;
        EXPECT_EQ(Outcome(name), "10.1.0.0") << name;
        while (name.contains('.')) {
          name.erase(0, name.find('.') + 1);
          EXPECT_NE(Outcome(name), "missing") << name << " of " << front;
        }
      }
    }
  }
  EXPECT_EQ(Outcome("2.3.web.service"), "empty");
  EXPECT_EQ(Outcome("2.web.service"), "missing");
}

TEST_F(ZoneTest, NearCanReplaceServiceInAllNameForms) {
  settings_.near_min = 3;
  settings_.domains.emplace_back("consul");
  Restart();
  for (const std::string front : {"web", "primary.web", "_web._tcp", "_web._primary"}) {
    for (const auto& [type, family] : {std::pair{ns_t_a, Reach::Family::kV4},
                                       {ns_t_aaaa, Reach::Family::kV6},
                                       {ns_t_srv, Reach::Family::kAny},
                                       {ns_t_any, Reach::Family::kAny}}) {
      const std::string all = Outcome(front + ".service", type);
      EXPECT_EQ(table_.last_reach.near_min, 0U) << front;
      EXPECT_EQ(Outcome(front + ".Near", type), all) << front;
      EXPECT_EQ(table_.last_reach.near_min, 3U) << front;
      EXPECT_EQ(table_.last_reach.family, family) << front;
    }
  }
  EXPECT_EQ(Send(QueryFor("primary.web.near.consul", ns_t_srv)).Sorted(),
            Texts{"8080 web-1.node.consul"});
  EXPECT_EQ(Outcome("db.near"), "missing");
  table_.services["localhost"] = Table::Many(1);
  EXPECT_EQ(Outcome("localhost.near"), "empty");
}

TEST_F(ZoneTest, NearIsAnOrdinaryNameForAServiceATagAndAMember) {
  table_.services["near"] = table_.services["web.near"] = table_.tagged["near"]["web"] =
      table_.members["near"] = Table::Many(1);
  for (const char* name : {"near.service", "web.near.service", "near.web.service", "near.node",
                           "_near._tcp", "_web._near", "_web._near.service"}) {
    EXPECT_EQ(Outcome(name), "10.1.0.0") << name;
    EXPECT_EQ(table_.last_reach.near_min, 0U) << name;
  }
  EXPECT_EQ(Outcome("near.near"), "10.1.0.0");
  EXPECT_EQ(table_.last_reach.near_min, 1U);
}

TEST_F(ZoneTest, AnEmptyAnswerHasTheSoaOfItsDomain) {
  for (const Reply& reply : {Ask("nothing.service"), Ask("web.service", ns_t_aaaa)}) {
    ASSERT_EQ(reply.authorities.size(), 1U);
    EXPECT_EQ(reply.authorities[0].name, "muster.internal");
    EXPECT_EQ(reply.authorities[0].data, "SOA 7f000001.addr.muster.internal 0");
    EXPECT_EQ(reply.flags & 0xfff0, 0x8580U);  // QR, AA, RD, RA
  }
}

TEST_F(ZoneTest, TheTtlIsZeroUnlessConfigured) {
  for (const uint32_t ttl : {0U, 70'000U}) {
    if (ttl != 0) settings_.ttl = Duration::Seconds(ttl);
    Restart();
    const Reply found = Ask("web.service", ns_t_srv);
    EXPECT_EQ(found.answers.at(0).ttl, ttl);
    EXPECT_EQ(found.additions.at(0).ttl, ttl);
    const Record soa = Ask("nothing.service").authorities.at(0);
    EXPECT_EQ(soa.ttl, ttl);
    EXPECT_TRUE(soa.data.ends_with(" " + std::to_string(ttl))) << soa.data;
  }
}

TEST_F(ZoneTest, ATruncatedAnswerFillsTheDatagramAndTcpReturnsAllRecords) {
  table_.services["web"] = Table::Many(120);
  const Reply cut = Ask("web.service");
  EXPECT_TRUE(cut.is_cut);
  EXPECT_EQ(cut.answers.size(), 29U);
  const Reply whole = Ask("web.service", ns_t_a, 0, Transport::kTcp);
  EXPECT_FALSE(whole.is_cut);
  EXPECT_EQ(whole.answers.size(), 120U);
  table_.services["web"] = Table::Many(29);
  EXPECT_FALSE(Ask("web.service").is_cut);
  EXPECT_EQ(zone_->counters().truncated, 1U);
}

TEST_F(ZoneTest, TheFullEdnsBufferSizeIsUsed) {
  table_.services["web"] = Table::Many(120);
  const Reply reply = Ask("_web._tcp.service", ns_t_srv, 8192);
  EXPECT_FALSE(reply.is_cut);
  EXPECT_EQ(reply.answers.size(), 120U);
  EXPECT_EQ(reply.additions.size(), 120U);
  // An EDNS buffer size below 512 bytes is raised to 512.
  EXPECT_EQ(Ask("web.service", ns_t_a, 1).answers.size(), 28U);
  table_.services["web"] = Table::Many(5000);
  EXPECT_EQ(Ask("web.service", ns_t_a, 65535).bytes.size(), 65496U);  // a datagram holds 65,507
}

TEST_F(ZoneTest, TheTruncatedSubsetIsStablePerHostAndDiffersBetweenHosts) {
  for (const size_t type : {ns_t_a, ns_t_srv}) {
    std::vector<Instance>& web = table_.services["web"] = Table::Many(120);
    if (type == ns_t_srv) {  // truncation must also vary among the ports of one host
      for (uint16_t i = 0; i < 120; ++i) web[i].address = Address::V4(0x0a000001, i + 1);
    }
    const Texts first = Ask("web.service", type).Sorted();
    std::reverse(web.begin(), web.end());
    Restart();
    EXPECT_EQ(Ask("web.service", type).Sorted(), first);

    web.push_back(At("", "10.0.0.1:999"));
    size_t kept = 0;
    for (const std::string& each : Ask("web.service", type).Sorted()) {
      kept += static_cast<size_t>(std::ranges::count(first, each));
    }
    EXPECT_GE(kept + 1, first.size());

    std::set<std::string> seen;
    for (int host = 0; host < 100; ++host) {
      ++settings_.seed;
      Restart();
      for (const std::string& each : Ask("web.service", type).Sorted()) seen.insert(each);
    }
    EXPECT_EQ(seen.size(), web.size());
  }
}

TEST_F(ZoneTest, RecordsAreShuffledIntoEveryOrder) {
  table_.services["web"] = Table::Many(3);
  for (const size_t type : {ns_t_a, ns_t_srv}) {
    std::set<Texts> orders;
    for (int i = 0; i < 100; ++i) orders.insert(Ask("web.service", type).InOrder());
    EXPECT_EQ(orders.size(), 6U);
  }
}

TEST_F(ZoneTest, CaseIsIgnoredAndTheQuestionIsEchoedUnchanged) {
  const Bytes query = QueryFor("PriMary.wEb.SERVICE.Muster.INternal", ns_t_srv, 0, 0xbeef);
  const Reply reply = Send(query);
  EXPECT_EQ(reply.id, 0xbeefU);
  EXPECT_EQ(reply.Sorted(), Texts{"8080 web-1.node.muster.internal"});
  EXPECT_TRUE(std::equal(query.begin() + 12, query.end(), reply.bytes.begin() + 12));
}

TEST_F(ZoneTest, ADottedServiceNameTakesPrecedenceOverATag) {
  for (const char* name : {"primary.web.service", "_web._primary.service", "_web._primary"}) {
    EXPECT_EQ(Outcome(name), "10.0.1.11") << name;
  }
  for (const char* name : {"_web._tcp.service", "_web._udp.service", "_web._tcp"}) {
    EXPECT_EQ(Outcome(name), "10.0.1.11, 10.0.1.12") << name;
  }
  EXPECT_EQ(Outcome("backup.web.service"), "missing");
  table_.services["primary.web"] = {At("", "10.0.0.9:80")};
  table_.tagged["v1.2"]["primary.web"] = {At("", "10.0.0.8:80")};
  EXPECT_EQ(Outcome("primary.web.service"), "10.0.0.9");
  EXPECT_EQ(Outcome("_primary.web._tcp.service"), "10.0.0.9");
  EXPECT_EQ(Outcome("v1.2.primary.web.service"), "10.0.0.8");
  // A service without instances must not fall back to the tag, or its clients would reach "web".
  table_.services["primary.web"].clear();
  EXPECT_EQ(Outcome("primary.web.service"), "missing");
}

TEST_F(ZoneTest, NamesWithEmptyLabelsOrExcessiveLengthAreInvalid) {
  const std::string label(63, 'a');
  const std::string longest = label + "." + label + "." + label + "." + std::string(37, 'a');
  for (const std::string& name : {std::string("a.b"), std::string("a b"), label, longest}) {
    EXPECT_TRUE(CanCarryService(name, kDefaultDomain)) << name;
    table_.services[name] = Table::Many(1);
    EXPECT_EQ(Outcome(name + ".service"), "10.1.0.0");
  }
  for (const std::string& name : Texts{"", ".a", "a.", "a..b", label + "a", longest + "a"}) {
    EXPECT_FALSE(CanCarryService(name, kDefaultDomain)) << name;
  }
  EXPECT_TRUE(CanCarryMember(longest + "aaa", kDefaultDomain));
  EXPECT_FALSE(CanCarryMember(longest + "aaaa", kDefaultDomain));
}

TEST_F(ZoneTest, NamesOutsideTheDomainAreRefused) {
  for (const char* name : {"example.com", ".", "internal", "xmuster.internal", "web.service",
                           "muster.internal.com", "web.service\\.muster.internal",
                           "muster\\.internal", "11.1.0.10.in-addr.arpa", "1.0.ip6.arpa"}) {
    const Reply reply = Send(QueryFor(name, name[0] == '1' ? ns_t_ptr : ns_t_a, 1232));
    EXPECT_EQ(reply.flags, 0x8100U | ns_r_refused) << name;
    EXPECT_EQ(reply.extended_error, "20 ") << name;
    EXPECT_TRUE(reply.answers.empty() && reply.authorities.empty()) << name;
  }
  EXPECT_EQ(zone_->counters().refused, 10U);
}

TEST_F(ZoneTest, AStaleAnswerGivesTheReasonInAnExtendedError) {
  EXPECT_EQ(Ask("web.service", ns_t_a, 1232).extended_error, "");
  table_.state = Names::State::kStale;
  table_.why = "cut off";
  const Reply reply = Ask("web.service", ns_t_a, 1232);
  EXPECT_EQ(reply.answers.size(), 2U);
  EXPECT_EQ(reply.extended_error, "3 cut off");
  EXPECT_EQ(Ask("a.b.service", ns_t_a, 1232).extended_error, "3 cut off");
  EXPECT_FALSE(Ask("web.service").has_edns);
  EXPECT_EQ(zone_->counters().stale, 3U);
  EXPECT_EQ(zone_->counters().found, 1U);
  table_.why = std::string(119, 'x') + "\u00e4" + std::string(1000, 'x');
  EXPECT_EQ(Ask("web.service", ns_t_a, 512).extended_error, "3 " + std::string(119, 'x'));
}

TEST_F(ZoneTest, AStartingAgentReturnsServfailInsteadOfNxdomain) {
  table_.state = Names::State::kStarting;
  table_.why = "joining";
  for (const char* name : {"web.service", "no.service", "a.b.service", "_a._tcp", "no.node"}) {
    const Reply reply = Ask(name, ns_t_a, 1232);
    EXPECT_EQ(reply.code, ns_r_servfail) << name;
    EXPECT_EQ(reply.extended_error, "14 joining") << name;
    EXPECT_TRUE(reply.answers.empty() && reply.authorities.empty()) << name;
  }
  EXPECT_EQ(zone_->counters().failed, 5U);
}

TEST_F(ZoneTest, AServiceWithoutInstancesGetsNxdomain) {
  table_.services["web"].clear();
  for (const size_t type : {ns_t_a, ns_t_aaaa, ns_t_srv}) {
    EXPECT_EQ(Outcome("web.service", type), "missing") << type;
  }
  EXPECT_EQ(zone_->counters().missing, 3U);
}

TEST_F(ZoneTest, EachSrvTargetResolvesAndHasAnAdditionalRecord) {
  const std::string too_long(64, 'a');
  table_.services["web"] = {At("Web-1", "10.0.1.11:1"), At("", "10.0.1.12:1"),
                            At("a b", "10.0.1.13:1"),   At(too_long.c_str(), "10.0.1.14:1"),
                            At("a-.b", "10.0.1.15:1"),  At("", "[fd00::b]:1")};
  const Reply reply = Ask("web.service", ns_t_srv, 1232);
  EXPECT_EQ(
      reply.Additions(),
      (Texts{"0a00010c.addr.muster.internal 10.0.1.12", "0a00010d.addr.muster.internal 10.0.1.13",
             "0a00010e.addr.muster.internal 10.0.1.14", "0a00010f.addr.muster.internal 10.0.1.15",
             "fd00000000000000000000000000000b.addr.muster.internal fd00::b",
             "web-1.node.muster.internal 10.0.1.11"}));
  for (const Record& each : reply.additions) {
    EXPECT_EQ(std::ranges::count(reply.InOrder(), "1 " + each.name), 1) << each.name;
    EXPECT_EQ(Send(QueryFor(each.name, ns_t_any)).Sorted(), Texts{each.data});
  }
  for (const char* name : {"0a0001.addr", "0a00010g.addr", "-a00010b.addr", "0a00.10b.addr"}) {
    EXPECT_EQ(Outcome(name), "missing") << name;
  }
}

TEST_F(ZoneTest, TwoPortsOfAHostYieldOneAddressRecord) {
  table_.services["web"] = {At("a", "10.0.0.1:81"), At("a", "10.0.0.1:82"), At("b", "10.0.0.1:82")};
  EXPECT_EQ(Outcome("web.service"), "10.0.0.1");
  const Reply reply = Ask("web.service", ns_t_srv);
  EXPECT_EQ(reply.Sorted(), (Texts{"81 a.node.muster.internal", "82 a.node.muster.internal"}));
  EXPECT_EQ(reply.Additions(), Texts{"a.node.muster.internal 10.0.0.1"});
}

TEST_F(ZoneTest, ATcpAnswerIsTruncatedAt64KiBWithoutTheTcFlag) {
  table_.services["web"] = Table::Many(5000);
  const Reply reply = Ask("web.service", ns_t_a, 512, Transport::kTcp);
  EXPECT_EQ(reply.answers.size(), 4092U);
  EXPECT_FALSE(reply.is_cut);
  EXPECT_EQ(zone_->counters().truncated, 1U);
}

TEST_F(ZoneTest, TheDefaultDomainHasSoaAndNsRecords) {
  const std::string soa = "SOA 7f000001.addr.muster.internal 0";
  const std::string ns = "NS 7f000001.addr.muster.internal";
  EXPECT_EQ(Send(QueryFor("muster.internal", ns_t_soa)).Sorted(), Texts{soa});
  EXPECT_EQ(Send(QueryFor("muster.internal", ns_t_ns)).Sorted(), Texts{ns});
  EXPECT_EQ(Send(QueryFor("muster.internal", ns_t_any)).Sorted(), (Texts{ns, soa}));
  const Reply other = Send(QueryFor("muster.internal", ns_t_a));
  EXPECT_EQ(other.code, ns_r_noerror);
  EXPECT_EQ(other.authorities.at(0).data, soa);
  EXPECT_EQ(Outcome("7f000001.addr"), "127.0.0.1");
}

TEST_F(ZoneTest, TheLongestMatchingDomainIsUsedForSrvTargetsAndTheSoa) {
  settings_.domains = {"consul", "dc1.consul", "a.b.consul"};
  for (int order = 0; order < 2; ++order) {
    std::ranges::reverse(settings_.domains);
    Restart();
    for (const std::string& domain : settings_.domains) {
      EXPECT_EQ(Send(QueryFor("primary.web.service." + domain, ns_t_srv)).Sorted(),
                Texts{"8080 web-1.node." + domain});
      EXPECT_EQ(Send(QueryFor("no.service." + domain, ns_t_a)).authorities.at(0).name, domain);
    }
    EXPECT_EQ(Send(QueryFor("web.service.dc2.consul", ns_t_a)).code, ns_r_nxdomain);
    EXPECT_EQ(Send(QueryFor("b.consul", ns_t_a)).code, ns_r_noerror);
  }
}

TEST_F(ZoneTest, ALabelWithADotOrNulMatchesNothing) {
  for (const char* name : {"primary\\.web.service", "web\\.service", "web\\000.service",
                           "\\000.web.service", "\\..web.service", "web-1\\000x.node"}) {
    EXPECT_EQ(Outcome(name), "missing") << name;
  }
}

TEST_F(ZoneTest, MalformedAndUnsupportedQueriesGetTheRightResponseCode) {
  const Bytes good = QueryFor("web.service.muster.internal", ns_t_a, 1232);
  const size_t opt = good.size() - 11;
  const Bytes question(good.begin() + 12, good.end() - 11);
  const Bytes edns(good.end() - 11, good.end());
  // Returns `good` with the byte at `at` replaced, and with `more` inserted at `place`.
  const auto with = [&](size_t at, uint8_t byte, size_t place = 0, const Bytes& more = {}) {
    Bytes query = good;
    query[at] = byte;
    query.insert(query.begin() + static_cast<std::ptrdiff_t>(place), more.begin(), more.end());
    return query;
  };
  const std::vector<std::tuple<const char*, Bytes, unsigned>> cases = {
      {"no question", {0, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, ns_r_formerr},
      {"two questions", with(5, 2, opt, question), ns_r_formerr},
      {"two OPT", with(11, 2, opt, edns), ns_r_formerr},
      {"OPT with a name", with(0, 0, opt, {1, 'x'}), ns_r_formerr},
      {"bytes at the end", with(0, 0, good.size(), {0}), ns_r_formerr},
      {"a label of 64", with(0, 0, 12, Bytes(65, 64)), ns_r_formerr},
      {"a name of 285", with(0, 0, 12, Bytes(256, 63)), ns_r_formerr},
      {"a pointer to itself", {0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xc0, 12, 0, 1, 0, 1}, 1},
      {"a pointer to a 0", {0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xc0, 4, 0, 1, 0, 1}, 1},
      {"too long", with(opt + 9, 8, good.size(), Bytes(2048)), ns_r_formerr},
      {"padding", with(opt + 9, 4, good.size(), Bytes(1024)), ns_r_noerror},
      {"UPDATE", with(2, ns_o_update << 3), ns_r_notimpl},
      {"CHAOS", with(opt - 1, ns_c_chaos), ns_r_refused},
      {"any class", with(opt - 1, ns_c_any), ns_r_noerror},
      {"AXFR", with(opt - 3, ns_t_axfr), ns_r_refused},
      {"IXFR", with(opt - 3, ns_t_ixfr), ns_r_refused},
      {"EDNS 1", with(opt + 6, 1), ns_r_badvers},
  };
  for (const auto& [what, query, code] : cases) {
    const Reply reply = Send(query);
    EXPECT_EQ(reply.code, code) << what;
    EXPECT_EQ(reply.id, 7U) << what;
    EXPECT_EQ(reply.edns_flags, 0U) << what;
    EXPECT_EQ(reply.answers.size(), code == ns_r_noerror ? 2U : 0U) << what;
  }
  // A response echoes only DO of the EDNS flags, and the header flag CD but neither Z nor AD.
  EXPECT_EQ(Send(with(opt + 7, 0xff)).edns_flags, 0x8000U);
  EXPECT_EQ(Send(with(3, 0x70)).flags, 0x8590U);
  // A message that is itself a response (QR is set) gets no response.
  EXPECT_EQ(Respond(with(2, 0x81)), 0U);
  for (size_t size = 0; size < good.size(); ++size) {
    const Bytes start(good.begin(), good.begin() + static_cast<std::ptrdiff_t>(size));
    EXPECT_TRUE(size < 12 ? Respond(start) == 0 : Send(start).code == ns_r_formerr) << size;
  }
  EXPECT_EQ(zone_->counters().refused, cases.size() - 2 + 1 + good.size());
}

TEST_F(ZoneTest, TheLongestQuestionAndReasonLeaveRoomForTheSoa) {
  settings_.address = *Address::Parse("[::1]:53");
  Restart();
  table_.state = Names::State::kStale;
  table_.why = std::string(500, 'x');
  std::string labels = "service";
  while (labels.size() + 2 + 16 <= kMaxName) labels.insert(0, "a.");
  const Reply reply = Ask(labels, ns_t_a, 512);
  EXPECT_EQ(reply.authorities.size(), 1U);
  EXPECT_LE(reply.bytes.size(), 512U);
}

// Uses random services and sizes. The Reply constructor aborts if a response does not parse.
TEST_F(ZoneTest, EachTruncatedAnswerParsesFillsItsBufferAndHasOnlyCorrectRecords) {
  const Texts members = {"", "a", "web-12.example.com", std::string(63, 'm'), "not valid"};
  Rng rng(1);
  for (int round = 0; round < 300; ++round) {
    SCOPED_TRACE(round);
    // Every 20th round allows responses above 16 KiB, to test names at offsets that a 14-bit
    // compression pointer cannot express.
    const bool is_large = round % 20 == 0;
    std::vector<Instance>& web = table_.services["web"] = {};
    std::set<std::string> ips;
    std::set<Address> servers;
    for (uint64_t count = 1 + rng.Below(is_large ? 1500 : 60); count > 0; --count) {
      const auto host = static_cast<uint8_t>(rng.Below(is_large ? 250 : 40));
      const auto port = static_cast<uint16_t>(1 + rng.Below(is_large ? 9 : 2));
      const Address address =
          host % 3 == 0 ? Address::V6({0xfd, host}, port) : Address::V4(0x0a000000U + host, port);
      web.push_back({members[host % members.size()], address});
      ips.insert(address.IpToString());
      servers.insert(address);
    }
    const size_t size = 512 + rng.Below(is_large ? 64'000 : 2000);
    for (const size_t type : {ns_t_any, ns_t_srv}) {
      const Reply reply = Ask("web.service", type, size);
      EXPECT_LE(reply.bytes.size(), size);
      EXPECT_EQ(reply.is_cut,
                reply.answers.size() != (type == ns_t_srv ? servers.size() : ips.size()));
      // A truncated response may leave space unused at the 16 KiB limit of compression pointers,
      // because one more SRV record would enlarge all address records.
      const bool is_at_the_edge = size > 16'384 && reply.bytes.size() < 24'000;
      EXPECT_TRUE(!reply.is_cut || is_at_the_edge || reply.bytes.size() + 210 > size);
      std::set<std::string> targets;
      std::set<std::string> with_address;
      for (const Record& each : type == ns_t_srv ? reply.additions : reply.answers) {
        EXPECT_TRUE(ips.contains(each.data)) << each.data;
        with_address.insert(each.name);
      }
      if (type != ns_t_srv) continue;
      for (const Record& each : reply.answers) targets.insert(each.data.substr(2));
      EXPECT_EQ(targets, with_address);
      const Texts additions = reply.Additions();
      EXPECT_EQ(std::ranges::adjacent_find(additions), additions.end());
    }
  }
}

TEST(ParseDomainTest, TakesUsualSpellingsAndSaysWhatIsWrong) {
  for (const char* text : {"dc1.consul", "DC1.Consul", "dc1.consul.", ".dc1.consul"}) {
    EXPECT_EQ(ParseDomain(text).value_or("error"), "dc1.consul") << text;
  }
  EXPECT_TRUE(ParseDomain("home.arpa").ok());
  const std::string label(63, 'a');
  const std::string longest = label + "." + label + "." + label + ".aaaaaaaa";
  EXPECT_TRUE(ParseDomain(longest).ok());
  const std::vector<std::pair<std::string, std::string>> cases = {{"", "empty"},
                                                                  {".", "empty"},
                                                                  {"a..b", "1 to 63"},
                                                                  {label + "a", "1 to 63"},
                                                                  {"a,b", "repeat"},
                                                                  {"*.consul", "letters"},
                                                                  {"b\u00fccher", "ASCII"},
                                                                  {longest + "a", "200"},
                                                                  {"127.0.0.1", "number"},
                                                                  {"10.in-addr.arpa", "reverse"},
                                                                  {"ip6.arpa", "reverse"},
                                                                  {"arpa", "reverse"}};
  for (const auto& [text, fault] : cases) {
    const Error error = Error::Of(ParseDomain(text).status());
    EXPECT_EQ(error.what, "cannot use \"" + text + "\" as a DNS domain");
    EXPECT_NE(error.fact.find(fault), std::string::npos) << error.fact;
    EXPECT_TRUE(error.remedy.ends_with("--dns-domain muster.internal")) << error.remedy;
  }
}

}  // namespace
}  // namespace muster::dns::testing
