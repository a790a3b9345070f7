#include "src/member/settings.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/error.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/version.h"
#include "src/member/address/address_choice.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/join_remedy.h"
#include "src/runtime/peer_target.h"
#include "src/wire/codec.h"
#include "src/wire/limits.h"
#include "src/wire/zone.h"

namespace muster::member {
namespace {

// IFNAMSIZ without the final zero.
constexpr size_t kInterfaceBytesMax = 15;

// They all run at once, and each may print 1 MiB.
constexpr size_t kJoinCommandsMax = 256;

// Unset if `interface` has no address that can be advertised. An empty name means any interface.
Address UsableAddress(const HostFacts& host, const std::string& interface) {
  const auto choice = ChooseAddress(host, {AddressRule::Versions::kByPeers, interface}, {});
  return choice.ok() ? choice->own.address : Address();
}

// The address to suggest for a rejected value such as ":7950", "eth0:7950" or "10.0.0.1/24".
// `fallback` supplies the IP or port that the value lacks.
Address SuggestAddress(std::string text, const HostFacts& host, const Address& fallback) {
  if (const size_t scheme = text.find("://"); scheme != text.npos) text.erase(0, scheme + 3);
  text = text.substr(0, text.find('/'));
  if (const auto parsed = Address::Parse(text, fallback.port()); parsed.ok()) {
    const bool is_usable = !parsed->is_unspecified() && !parsed->is_link_local();
    return is_usable ? *parsed : fallback.WithPort(parsed->port());
  }
  const size_t colon = text.rfind(':');
  const auto local = Address::Parse("127.0.0.1:" + text.substr(colon == text.npos ? 0 : colon + 1));
  const std::string name = text.substr(0, colon);
  Address ip = name.empty() ? Address() : UsableAddress(host, name);
  if (name == "localhost" || name == "lo") ip = *Address::Parse("127.0.0.1");
  return (ip.is_set() ? ip : fallback).WithPort(local.ok() ? local->port() : fallback.port());
}

Address AllInterfacesFor(const Address& own) {
  return own.is_set() && !own.is_v4() ? Address::V6({}, kDefaultPort)
                                      : Address::V4(0, kDefaultPort);
}

// `bind` is unset without --bind.
std::string AdvertiseRemedy(const std::string& given, const HostFacts& host, const Address& bind) {
  const uint16_t port = bind.is_set() ? bind.port() : kDefaultPort;
  const Address own = bind.is_unspecified() ? UsableAddress(host, "") : bind;
  const Address example = SuggestAddress(given, host, own.WithPort(port));
  std::string remedy = "write the IP address at which other hosts can reach this host";
  if (!example.is_unspecified()) {
    remedy += ", as in --advertise " + example.IpToString();
    // A port in --advertise does not change the port on which the agent listens.
    if (example.port() != port) {
      const bool is_specific = example.is_loopback() || !bind.is_unspecified();
      const Address ip = is_specific ? example : AllInterfacesFor(example);
      remedy += " " + runtime::BindFlag(ip.WithPort(example.port()));
    }
  }
  if (!bind.is_unspecified()) return remedy;
  const char* separator = "; or specify an interface: ";
  for (const std::string& name : host.interfaces) {
    if (UsableAddress(host, name).is_set()) remedy += std::exchange(separator, ", ") + name;
  }
  return remedy;
}

// Whether the text is meant as an interface, such as "wg0" or "eth0.100", and not as a host name or
// a mistyped IP.
bool LooksLikeInterface(const std::string& text) {
  if (text.size() > kInterfaceBytesMax || text == "localhost") return false;
  if (text.find_first_of("/:[], \t\n") != std::string::npos) return false;
  const size_t dot = text.rfind('.');
  if (dot == std::string::npos) return !std::ranges::all_of(text, absl::ascii_isdigit);
  return absl::ascii_isalpha(static_cast<unsigned char>(text[0])) &&
         !std::ranges::all_of(text.substr(dot + 1), absl::ascii_isalpha);
}

void ChooseAdvertise(const Config& config, const HostFacts& host, uint16_t port,
                     Settings* settings) {
  using Versions = AddressRule::Versions;
  AddressRule rule{Versions::kByPeers, config.advertise};
  if (!config.bind.empty()) {
    rule.versions = settings->bind.is_v4() ? Versions::kIpv4 : Versions::kBoth;
  }
  // Sockets that are bound to one address cannot follow to another.
  if (config.bind.empty() || settings->bind.is_unspecified()) settings->address_rule = rule;
  const auto choice = ChooseAddress(host, rule, SeedAddresses(config.join));
  settings->no_address = choice.status();
  if (choice.ok()) settings->advertise = choice->own.address.WithPort(port);
}

// Leaves the address unset if it is that of --bind, or if the host has none now.
absl::Status ResolveAdvertise(const Config& config, const HostFacts& host, Settings* settings) {
  const std::string& given = config.advertise;
  const bool has_bind = !config.bind.empty();
  const uint16_t port = has_bind ? settings->bind.port() : kDefaultPort;
  if (given.empty() && has_bind && !settings->bind.is_unspecified()) return absl::OkStatus();
  if (given.empty() || LooksLikeInterface(given) ||
      std::ranges::count(host.interfaces, given) > 0) {
    ChooseAdvertise(config, host, port, settings);
    return absl::OkStatus();
  }
  const absl::StatusOr<Address> advertise = Address::Parse(given, port);
  if (!advertise.ok() || advertise->is_unspecified() || advertise->is_link_local()) {
    return BadSetting("--advertise", given,
                      !advertise.ok()              ? Error::Of(advertise.status()).fact
                      : advertise->is_link_local() ? "link-local addresses are not supported"
                                                   : "other hosts cannot reach this address",
                      AdvertiseRemedy(given, host, has_bind ? settings->bind : Address()));
  }
  settings->advertise = *advertise;
  return absl::OkStatus();
}

// A loopback address in --advertise is also the default for --bind. The address in --bind is the
// default for --advertise, unless it means all interfaces.
absl::Status ResolveAddresses(const Config& config, const HostFacts& host, Settings* settings) {
  if (!config.bind.empty()) {
    const absl::StatusOr<Address> bind = Address::Parse(config.bind);
    if (!bind.ok()) {
      const Address all = AllInterfacesFor(UsableAddress(host, ""));
      return BadSetting("--bind", config.bind, Error::Of(bind.status()).fact,
                        "write IP or IP:PORT, as in " +
                            runtime::BindFlag(SuggestAddress(config.bind, host, all)));
    }
    settings->bind = *bind;
  }
  MUSTER_RETURN_IF_ERROR(ResolveAdvertise(config, host, settings));
  if (config.bind.empty()) {
    settings->adds_ipv6 = !settings->advertise.is_loopback();
    settings->bind =
        settings->adds_ipv6 ? AllInterfacesFor(settings->advertise) : settings->advertise;
  }
  if (!settings->no_address.ok()) return absl::OkStatus();
  if (!settings->advertise.is_set()) settings->advertise = settings->bind;
  if (settings->bind.is_v4() && !settings->advertise.is_v4()) {
    return UsageError(absl::StrCat("cannot advertise ", settings->advertise.ToString()),
                      absl::StrCat("--bind ", settings->bind.ToString(), " listens on IPv4 only"),
                      "use --bind with an IPv6 address, or with [::] for both");
  }
  if (settings->advertise.port() != settings->bind.port()) {
    settings->notes.push_back(absl::StrCat("listening on port ", settings->bind.port(),
                                           " but advertising port ", settings->advertise.port(),
                                           ": UDP and TCP must be forwarded between them"));
  }
  return absl::OkStatus();
}

std::string JoinRemedy(const std::string& given) {
  const runtime::PrintedPeers list = runtime::PrintedPeers::Read(
      absl::StrReplaceAll(given, {{",", "\n"}, {";", "\n"}, {" ", "\n"}}));
  if (!list.problem.ok() || list.peers.size() < 2) {
    return "write a peer's IP, IP:PORT, NAME or NAME:PORT; an agent also takes exec:COMMAND";
  }
  std::string remedy = "give each peer separately, as in";
  for (const runtime::PeerTarget& peer : list.peers) remedy += " --join " + peer.text;
  return remedy + "; in a config file, write a list of strings";
}

absl::Status ResolveNames(const Config& config, const HostFacts& host, Settings* settings) {
  settings->name = config.name;
  if (config.name.empty()) {
    settings->name = host.host_name;
    if (settings->advertise.is_loopback()) {
      absl::StrAppend(&settings->name, "-", IpAsWord(settings->advertise));
    }
  }
  if (!wire::IsValidName(settings->name)) {
    constexpr char kRule[] =
        "a name must consist of 1 to 128 letters, digits, '-', '.' and '_', and cannot be '.' or "
        "'..'";
    constexpr char kRemedy[] = "choose one with --name NAME";
    return config.name.empty()
               ? UsageError("the host name cannot be the member's name: '" + settings->name + "'",
                            kRule, kRemedy)
               : BadSetting("--name", config.name, kRule, kRemedy);
  }
  settings->cluster = config.cluster;
  if (config.cluster.empty() || config.cluster.size() > wire::limits::kClusterBytesMax ||
      std::any_of(config.cluster.begin(), config.cluster.end(),
                  [](char c) { return c < ' ' || c > '~'; })) {
    return BadSetting("--cluster", config.cluster,
                      absl::StrCat("a cluster name must consist of 1 to ",
                                   wire::limits::kClusterBytesMax, " printable ASCII characters"),
                      "use the same short name on all hosts of the cluster");
  }
  return absl::OkStatus();
}

absl::Status ResolveForgetting(const Config& config, Settings* settings) {
  if (config.forget_after.empty()) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(const Duration time,
                          ParseTimeSetting("--forget-after", config.forget_after));
  core::Options& options = settings->options;
  // Earlier, old news could bring a member back.
  const Duration least = options.recall_patience();
  if (time < least || time > options.tombstone_for) {
    return BadSetting(
        "--forget-after", config.forget_after,
        absl::StrCat("it must be from ", least.seconds(), "s (15 times the tolerance) to 24h"),
        "choose a value in that range, the same on all hosts");
  }
  options.tombstone_for = time;
  options.tombstone_quiet = std::min(options.tombstone_quiet, time / 4);
  return absl::OkStatus();
}

absl::Status ResolveCompany(const Config& config, Settings* settings) {
  const int most = settings->options.members_max;
  if (!config.min_members.empty() &&
      (!absl::SimpleAtoi(config.min_members, &settings->min_members) || settings->min_members < 1 ||
       settings->min_members > most)) {
    return BadSetting(
        "--min-members", config.min_members,
        absl::StrCat("it must be a whole number from 1 to ", most),
        "specify how many members must be up before this host is ready, for example 3");
  }
  settings->exit_if_isolated = config.on_isolation == "exit";
  if (settings->exit_if_isolated || config.on_isolation.empty() ||
      config.on_isolation == "report") {
    return absl::OkStatus();
  }
  return BadSetting("--on-isolation", config.on_isolation, "there is no such action",
                    "use report (keep running) or exit");
}

// Checks the rules of the wire format. Other agents check them too, and refuse a member that breaks
// them.
absl::Status CheckAttributes(const Settings& settings) {
  wire::Attributes attributes;
  attributes.name = settings.name;
  // Any address will do to check the rest.
  attributes.address = settings.no_address.ok() ? settings.advertise : *Address::Parse("127.0.0.1");
  attributes.tags = settings.tags;
  attributes.boot = 1;
  attributes.tolerance_ms = static_cast<uint32_t>(settings.options.tolerance.millis());
  attributes.agent = kVersion;
  const std::string broken = wire::CheckAttributes(attributes);
  if (broken.empty()) return absl::OkStatus();
  return UsageError("other agents would reject this name, address or tags", broken,
                    "correct --name, --advertise or --tag accordingly");
}

}  // namespace

absl::Status CheckCount(const char* what, const char* flag, size_t count, size_t limit,
                        const char* remedy) {
  if (count <= limit) return absl::OkStatus();
  return UsageError(absl::StrCat("too many ", what, " ", flag, ": ", count),
                    absl::StrCat("the limit is ", limit), remedy)
      .WithSetting(flag);
}

absl::StatusOr<Duration> ParseTimeSetting(const char* flag, const std::string& value) {
  Duration parsed;
  if (ParseDuration(value, &parsed) && parsed > Duration::Zero()) return parsed;
  return BadSetting(flag, value, "it must be a duration above zero",
                    "write a number and a unit, for example 500ms, 4s or 2m");
}

absl::StatusOr<size_t> ParseLogLevel(const std::string& value) {
  const auto* const level = std::find(kLogLevels.begin(), kLogLevels.end(), value);
  if (level != kLogLevels.end()) return static_cast<size_t>(level - kLogLevels.begin());
  return BadSetting("--log-level", value, "there is no such level",
                    "use debug, info, warning or error");
}

std::string IpAsWord(const Address& address) {
  std::string text = address.IpToString();
  std::replace(text.begin(), text.end(), ':', '-');
  return text;
}

absl::Status ResolveTags(const Config& config, Settings* settings) {
  size_t bytes = 0;
  for (const std::string& tag : config.tags) {
    const size_t equals = tag.find('=');
    if (equals == std::string::npos || equals == 0) {
      return BadSetting("--tag", tag, "it does not have the form KEY=VALUE",
                        "use a value such as --tag role=web");
    }
    bytes += tag.size() - 1;
    settings->tags.emplace_back(tag.substr(0, equals), tag.substr(equals + 1));
  }
  wire::Tags& tags = settings->tags;
  if (!config.zone.empty()) {
    const std::string_view as_tag = wire::ZoneOf(tags);
    if (as_tag.empty()) {
      tags.emplace_back(wire::kZoneTag, config.zone);
      bytes += tags.back().first.size() + config.zone.size();
    } else if (as_tag != config.zone) {
      return BadSetting(
          "--zone", config.zone,
          absl::StrCat("it conflicts with the tag 'zone', which is '", ToAbsl(as_tag), "'"),
          "keep only one of them");
    }
  }
  settings->keeps_last_tags = tags.empty() && !config.has_tags_in_file;
  std::sort(tags.begin(), tags.end());
  const auto same = std::adjacent_find(
      tags.begin(), tags.end(), [](const auto& a, const auto& b) { return a.first == b.first; });
  if (same != tags.end()) {
    return BadSetting("--tag", same->first, "the key is given twice",
                      "keep one value for each key");
  }
  if (tags.size() > wire::limits::kTagsMax || bytes > wire::limits::kTagBytesMax) {
    return UsageError(
        absl::StrCat("too many tags: ", tags.size(), " with ", bytes, " bytes"),
        absl::StrCat("the limit is ", wire::limits::kTagsMax, " tags, with ",
                     wire::limits::kTagBytesMax, " bytes of keys and values in total"),
        "remove tags that other hosts do not need");
  }
  return absl::OkStatus();
}

absl::Status ResolveJoin(const Config& config, Settings* settings) {
  constexpr char kRemedy[] = "keep only a few: one reachable peer is enough";
  const auto commands = std::ranges::count_if(config.join, runtime::PeerTarget::IsCommand);
  MUSTER_RETURN_IF_ERROR(
      CheckCount("values of", "--join", config.join.size(), kListEntriesMax, kRemedy));
  MUSTER_RETURN_IF_ERROR(CheckCount("commands in", "--join", static_cast<size_t>(commands),
                                    kJoinCommandsMax, kRemedy));
  for (const std::string& peer : config.join) {
    const absl::StatusOr<runtime::PeerTarget> target = runtime::PeerTarget::ParseSetting(peer);
    if (!target.ok()) {
      const std::string shown = WithoutSecrets(peer);
      return BadSetting("--join", shown,
                        absl::StrReplaceAll(Error::Of(target.status()).fact, {{peer, shown}}),
                        JoinRemedy(shown));
    }
    settings->seeds.push_back(peer);
  }
  if (config.join_timeout.empty()) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(settings->join_timeout,
                          ParseTimeSetting("--join-timeout", config.join_timeout));
  return absl::OkStatus();
}

absl::Status ResolveTiming(const Config& config, Settings* settings) {
  if (!core::ParseProfile(config.profile, &settings->profile).ok()) {
    return BadSetting("--profile", config.profile, "there is no such profile",
                      "use local (one rack), lan (one site) or wan (between sites)");
  }
  core::Options& options = settings->options;
  options = core::Options::For(settings->profile);
  if (!config.tolerance.empty()) {
    MUSTER_ASSIGN_OR_RETURN(options.tolerance, ParseTimeSetting("--tolerance", config.tolerance));
    // A short tolerance needs more frequent probes. A long one keeps the period of the profile.
    options.period =
        std::max(std::min(options.period, options.tolerance / 4), Duration::Millis(50));
  }
  if (!config.restart_grace.empty() &&
      (!ParseDuration(config.restart_grace, &options.restart_grace) ||
       options.restart_grace > options.tolerance)) {
    return BadSetting("--restart-grace", config.restart_grace,
                      "it must be a duration of at most the tolerance",
                      "write a shorter one, such as 0s, or choose a longer --tolerance");
  }
  options.batching = !config.no_batch;
  if (!config.max_members.empty() && !absl::SimpleAtoi(config.max_members, &options.members_max)) {
    return BadSetting("--max-members", config.max_members, "it is not a whole number",
                      "specify the maximum number of members, for example 20000");
  }
  const bool known_range = options.members_max >= 1 && options.members_max <= 1'000'000;
  if (const absl::Status valid = options.Validate(); !valid.ok()) {
    return known_range ? BadSetting("--tolerance", config.tolerance, Error::Of(valid).fact,
                                    "choose a value in that range")
                       : BadSetting("--max-members", config.max_members,
                                    "it must be from 1 to 1000000", "choose a value in that range");
  }
  options.ScaleLimits();
  return absl::OkStatus();
}

std::vector<absl::Status> CheckSettings(const Config& config, const HostFacts& host,
                                        Settings* settings) {
  std::vector<absl::Status> problems;
  const auto note = [&problems](const absl::Status& status) {
    if (!status.ok()) problems.push_back(status);
  };
  note(ResolveAddresses(config, host, settings));
  note(ResolveNames(config, host, settings));
  note(ResolveJoin(config, settings));
  note(ResolveTiming(config, settings));
  note(ResolveForgetting(config, settings));
  note(ResolveCompany(config, settings));
  note(ResolveTags(config, settings));
  // It would find the same problems again.
  if (problems.empty()) note(CheckAttributes(*settings));
  return problems;
}

std::vector<Address> SeedAddresses(const std::vector<std::string>& seeds) {
  std::vector<Address> addresses;
  for (const std::string& seed : seeds) {
    const absl::StatusOr<runtime::PeerTarget> target = runtime::PeerTarget::Parse(seed);
    if (target.ok() && !target->is_name()) addresses.push_back(target->address);
  }
  return addresses;
}

}  // namespace muster::member
