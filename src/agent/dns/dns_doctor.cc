#include "src/agent/dns/dns_doctor.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/agent/common/config.h"
#include "src/base/error.h"
#include "src/base/time.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/peer_target.h"
#include "src/runtime/seed_book.h"
#include "src/runtime/sockaddr.h"

namespace muster::agent {
namespace {

using DnsCheck = api::Dns::Check;

constexpr uint16_t kDnsPort = 53;
constexpr size_t kResolverFileBytesMax = 64 * 1024;
constexpr uint64_t kResolverFilesPatienceMs = 2000;
constexpr size_t kNamesListedMax = 20;
constexpr int kFirstSystemdWithDelegates = 258;
constexpr char kResolvedFile[] = "/etc/systemd/resolved.conf.d/muster.conf";
constexpr char kDnsmasqFile[] = "/etc/dnsmasq.d/muster.conf";

// ---- The files of this host ----

std::vector<std::string> LinesOf(const std::string& path) {
  const std::string text = member::ReadSmallFile(path, kResolverFileBytesMax).value_or("");
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) absl::StripAsciiWhitespace(&line);
  return lines;
}

std::vector<std::string> WordsOf(const std::string& line) {
  return absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
}

std::vector<std::string> FileNamesIn(const std::string& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
       each.increment(error)) {
    names.push_back(each->path().filename().string());
  }
  return names;
}

bool Exists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

// Returns the remaining words of the first line whose first word is `key`.
std::vector<std::string> ValuesOf(const std::string& path, const char* key) {
  for (const std::string& line : LinesOf(path)) {
    const std::vector<std::string> words = WordsOf(line);
    if (!words.empty() && words[0] == key) return {words.begin() + 1, words.end()};
  }
  return {};
}

// See resolv.conf(5).
struct ResolvConf {
  std::vector<Address> servers;
  std::vector<std::string> searched;  // the search domains of the last line that sets them
  std::vector<std::string> hidden;    // the search domains of earlier lines, which are ignored
  bool rotates = false;
};

ResolvConf ReadResolvConf(const std::string& root) {
  ResolvConf conf;
  for (const std::string& line : LinesOf(root + "/etc/resolv.conf")) {
    const std::vector<std::string> words = WordsOf(line);
    if (words.size() < 2) continue;
    if (words[0] == "nameserver") {
      const absl::StatusOr<Address> server = Address::Parse(words[1], kDnsPort);
      if (server.ok()) conf.servers.push_back(*server);
    } else if (words[0] == "search" || words[0] == "domain") {
      conf.hidden.insert(conf.hidden.end(), conf.searched.begin(), conf.searched.end());
      conf.searched.assign(words.begin() + 1, words.end());
    } else if (words[0] == "options") {
      conf.rotates = conf.rotates || std::ranges::count(words, "rotate") > 0;
    }
  }
  return conf;
}

bool UsesResolved(const std::string& root) {
  if (std::ranges::count(ValuesOf(root + "/etc/resolv.conf", "nameserver"), "127.0.0.53") > 0) {
    return true;
  }
  return std::ranges::count(ValuesOf(root + "/etc/nsswitch.conf", "hosts:"), "resolve") > 0 &&
         Exists(root + "/run/systemd/resolve/io.systemd.Resolve");
}

bool HasDelegates(const std::string& root) {
  for (const char* folder :
       {"/usr/lib/systemd", "/usr/lib64/systemd", "/usr/lib/x86_64-linux-gnu/systemd",
        "/usr/lib/aarch64-linux-gnu/systemd"}) {
    for (const std::string& name : FileNamesIn(root + folder)) {
      absl::string_view rest = name;
      int version = 0;
      if (absl::ConsumePrefix(&rest, "libsystemd-shared-") &&
          absl::SimpleAtoi(rest.substr(0, rest.find_first_of(".-")), &version) &&
          version >= kFirstSystemdWithDelegates) {
        return true;
      }
    }
  }
  return false;
}

// The servers in the DNS= lines of systemd-resolved, each with its file. See resolved.conf(5).
std::vector<std::pair<std::string, std::string>> GlobalServers(const std::string& root) {
  std::map<std::string, std::string> files;  // file name -> path in the first directory that has it
  for (const char* folder : {"/etc", "/run", "/usr/local/lib", "/usr/lib"}) {
    const std::string main = absl::StrCat(folder, "/systemd/resolved.conf");
    if (Exists(root + main)) files.emplace("", main);
    for (const std::string& name : FileNamesIn(absl::StrCat(root, main, ".d"))) {
      if (name.ends_with(".conf")) files.emplace(name, absl::StrCat(main, ".d/", name));
    }
  }
  std::vector<std::pair<std::string, std::string>> servers;
  for (const auto& [name, path] : files) {
    for (const std::string& line : LinesOf(root + path)) {
      const std::pair<std::string, std::string> setting =
          absl::StrSplit(line, absl::MaxSplits('=', 1));
      if (absl::StripAsciiWhitespace(setting.first) != "DNS") continue;
      const std::vector<std::string> words = WordsOf(setting.second);
      if (words.empty()) servers.clear();
      for (const std::string& word : words) servers.emplace_back(word, path);
    }
  }
  return servers;
}

// ---- Remedies ----

std::string WriteFile(const char* path, const char* unit, const std::string& lines) {
  return absl::StrCat("write these lines to ", path, ", then run: systemctl restart ", unit, lines);
}

std::string ResolvedLines(const char* section, const dns::Settings& settings) {
  return absl::StrCat("\n", section, "\nDNS=", settings.address.ToString(), "\nDomains=~",
                      absl::StrJoin(settings.domains, " ~"));
}

std::string DelegateRemedy(const dns::Settings& settings) {
  return WriteFile("/etc/systemd/dns-delegate.d/muster.dns-delegate", "systemd-resolved",
                   ResolvedLines("[Delegate]", settings));
}

std::string DnsmasqLines(const dns::Settings& settings) {
  std::string lines;
  for (const std::string& domain : settings.domains) {
    absl::StrAppend(&lines, "\nserver=/", domain, "/", settings.address.IpToString(), "#",
                    settings.address.port(), "\nrebind-domain-ok=/", domain, "/");
  }
  return lines;
}

// Suggests moving the name servers into dnsmasq, so that they never get queries for Muster's names.
std::string NewResolverRemedy(const ResolvConf& conf, const dns::Settings& settings) {
  std::string lines = DnsmasqLines(settings) + "\nlisten-address=127.0.0.1\nbind-interfaces";
  for (const Address& server : conf.servers) {
    if (!server.is_loopback()) absl::StrAppend(&lines, "\nserver=", server.IpToString());
  }
  return absl::StrCat("install dnsmasq; ", WriteFile(kDnsmasqFile, "dnsmasq", ""),
                      "; then make 127.0.0.1 the only name server in /etc/resolv.conf", lines);
}

std::string UnboundRemedy(const dns::Settings& settings) {
  std::string lines = "\nserver:\n  do-not-query-localhost: no\n  infra-host-ttl: 5";
  for (const std::string& domain : settings.domains) {
    absl::StrAppend(&lines, "\n  domain-insecure: \"", domain, "\"");
  }
  for (const std::string& domain : settings.domains) {
    absl::StrAppend(&lines, "\nstub-zone:\n  name: \"", domain,
                    "\"\n  stub-addr: ", settings.address.IpToString(), "@",
                    settings.address.port());
  }
  return WriteFile("/etc/unbound/unbound.conf.d/muster.conf", "unbound", lines);
}

// Returns the suggested fix for a host that does not use systemd-resolved.
std::string OtherRemedy(const std::string& root, const ResolvConf& conf,
                        const dns::Settings& settings) {
  // Without a name server, the C library asks this host.
  const Address server = conf.servers.empty() ? Address::V4(0x7f000001, kDnsPort) : conf.servers[0];
  if (server == settings.address) {
    return "check that the 'hosts:' line of /etc/nsswitch.conf includes 'dns', and that /etc/hosts "
           "does not override the name";
  }
  if (server.is_loopback()) {
    // Prefer a resolver that is running over one that is only installed.
    std::string dnsmasq = WriteFile(kDnsmasqFile, "dnsmasq", DnsmasqLines(settings));
    if (Exists(root + "/run/dnsmasq/dnsmasq.pid")) return dnsmasq;
    if (Exists(root + "/run/unbound.pid")) return UnboundRemedy(settings);
    if (Exists(root + "/etc/unbound/unbound.conf")) return UnboundRemedy(settings);
    if (Exists(root + "/etc/dnsmasq.conf")) return dnsmasq;
  }
  if (settings.address.port() == kDnsPort) {
    return "a resolver needs port 53, so start the agent with --dns 127.0.0.1:8600 and run this "
           "command again";
  }
  return NewResolverRemedy(conf, settings);
}

// Checks resolv.conf itself, because a lookup can succeed by chance, or only with the full name.
void CheckResolvConf(const ResolvConf& conf, const dns::Settings& settings, DnsCheck* check) {
  const bool has_agent = std::ranges::count(conf.servers, settings.address) > 0;
  const auto local = std::ranges::count_if(conf.servers, &Address::is_loopback);
  const bool is_mixed =
      has_agent ? conf.servers.size() > 1 : local > 0 && local < std::ssize(conf.servers);
  if (is_mixed && conf.rotates) {
    absl::StrAppend(
        &check->finding,
        "; with 'options rotate', some lookups go to a name server that does not know this name");
    check->remedy = "remove 'rotate' from /etc/resolv.conf";
    return;
  }
  if (is_mixed && conf.servers[0] == settings.address) {
    absl::StrAppend(&check->finding,
                    "; the agent is the first name server, which works only with glibc; dig, musl "
                    "and Node's dns.resolve need a resolver, such as dnsmasq");
  }
  if (!check->remedy.empty()) return;
  for (const std::string& hidden : conf.hidden) {
    const auto is_ours = [&](const std::string& domain) { return hidden.ends_with("." + domain); };
    if (std::ranges::none_of(settings.domains, is_ours)) continue;
    if (std::ranges::count(conf.searched, hidden) > 0) continue;
    absl::StrAppend(&check->finding,
                    "; short names do not resolve, because a later line overrides 'search ", hidden,
                    "'");
    check->remedy = absl::StrCat("keep only this 'search' or 'domain' line in /etc/resolv.conf",
                                 "\nsearch ", hidden, " ", absl::StrJoin(conf.searched, " "));
    return;
  }
}

}  // namespace

DnsCheck CheckResolver(const std::string& root, const dns::Settings& settings,
                       const std::string& name, const std::string& fault) {
  DnsCheck check{"resolver", absl::StrCat("applications can resolve ", name)};
  if (!fault.empty())
    check.finding = absl::StrCat("applications cannot resolve ", name, ": ", fault);
  if (!UsesResolved(root)) {
    const ResolvConf conf = ReadResolvConf(root);
    if (!fault.empty()) check.remedy = OtherRemedy(root, conf, settings);
    CheckResolvConf(conf, settings, &check);
    return check;
  }
  auto others = GlobalServers(root);
  std::string own_file;
  std::erase_if(others, [&](const auto& server) {
    const std::string address = server.first.substr(0, server.first.find_first_of("%#"));
    if (Address::Parse(address, kDnsPort).value_or(Address()) != settings.address) return false;
    own_file = server.second;
    return true;
  });
  // If resolved has other global servers too, lookups work only while it happens to use the agent.
  if (fault.empty() && (own_file.empty() || others.empty())) return check;
  if (!others.empty()) {
    absl::StrAppend(&check.finding,
                    "; systemd-resolved queries only one of its global name servers, so the agent "
                    "conflicts with DNS=",
                    others[0].first, " in ", others[0].second);
  }
  if (HasDelegates(root)) {
    check.remedy = DelegateRemedy(settings);
    if (!own_file.empty()) {
      check.remedy = absl::StrCat("remove the agent from ", own_file, "; ", check.remedy);
    }
  } else if (others.empty()) {
    check.remedy =
        WriteFile(kResolvedFile, "systemd-resolved", ResolvedLines("[Resolve]", settings));
  } else {
    check.remedy = absl::StrCat("move ", others[0].first, " to the settings of a network link, or ",
                                "use systemd 258, dnsmasq or unbound; then run this command again");
  }
  return check;
}

namespace {

std::string ListOfNames(std::vector<std::string> names) {
  const size_t more = names.size() - std::min(names.size(), kNamesListedMax);
  names.resize(names.size() - more);
  return absl::StrJoin(names, ", ") + (more > 0 ? absl::StrCat(" and ", more, " more") : "");
}

DnsCheck CheckNames(const DnsCheckInput& patient) {
  DnsCheck check = {"names", "all service and member names are valid in DNS"};
  if (!patient.not_carried.empty()) {
    check.finding = "these names are not valid in DNS: " + ListOfNames(patient.not_carried);
    check.remedy =
        "rename them; each label (the part between dots) must have 1 to 63 characters, the full "
        "name including the domain at most 253, and a service cannot have a reserved name, such as "
        "localhost";
  }
  if (!patient.merged.empty()) {
    absl::StrAppend(&check.finding,
                    "; note: DNS is case-insensitive, so these names share their addresses: ",
                    ListOfNames(patient.merged));
  }
  return check;
}

// ---- Queries ----

// Returns this host's DNS name, or its HEX.addr name if the member name is not valid in DNS.
std::string OwnName(const DnsCheckInput& patient, const std::string& domain) {
  if (dns::CanCarryMember(patient.own_name, domain)) {
    return absl::StrCat(patient.own_name, ".node.", domain);
  }
  const std::array<uint8_t, 16>& ip = patient.own_address.bytes();
  const std::string bytes(ip.begin() + (patient.own_address.is_v4() ? 12 : 0), ip.end());
  return absl::StrCat(absl::BytesToHexString(bytes), ".addr.", domain);
}

// Builds a query with one A or AAAA question (RFC 1035, 4.1).
std::string QueryFor(const std::string& name, bool is_v4) {
  std::string query = {'M', 'u', 0, 0, 0, 1, 0, 0, 0, 0, 0, 0};
  for (const absl::string_view label : absl::StrSplit(name, '.')) {
    query.push_back(static_cast<char>(label.size()));
    absl::StrAppend(&query, label);
  }
  query.append({0, 0, is_v4 ? char{1} : char{28}, 0, 1});
  return query;
}

// Returns what is wrong with a response, or "" if it has NOERROR and at least one answer record.
std::string FaultOfAnswer(std::string_view answer) {
  constexpr size_t kHeaderBytes = 12;
  if (answer.size() < kHeaderBytes) return "the response is malformed";
  const int code = answer[3] & 15;
  if (code != 0) return absl::StrCat("the response has DNS error code ", code);
  return answer[6] == 0 && answer[7] == 0 ? "the response is empty" : "";
}

}  // namespace

struct DnsDoctor::Examination {
  Examination(uv_loop_t* loop, DnsCheckInput subject) : patient(std::move(subject)), end(loop) {}

  DnsCheckInput patient;
  std::vector<std::string> names;  // one in each domain
  // Unset until the agent responds, and empty if its response is correct.
  std::optional<std::string> agent_fault;
  std::vector<std::optional<std::string>> system_faults;  // one for each of `names`
  std::vector<api::Dns::Examined> waiting;
  runtime::Handle<uv_udp_t> socket;
  std::array<char, 512> buffer{};
  runtime::Resolver resolver;
  runtime::Timer end;
};

DnsDoctor::DnsDoctor(uv_loop_t* loop) : DnsDoctor(loop, Host()) {}
DnsDoctor::DnsDoctor(uv_loop_t* loop, Host host)
    : loop_(loop), host_(std::move(host)), disk_(loop, kResolverFilesPatienceMs) {}
DnsDoctor::~DnsDoctor() = default;

void DnsDoctor::Close() {
  is_closed_ = true;
  examination_.reset();
  disk_.Close();
}

void DnsDoctor::Examine(DnsCheckInput patient, api::Dns::Examined done) {
  if (is_closed_) return;
  if (examination_ != nullptr) return examination_->waiting.push_back(std::move(done));
  examination_ = std::make_unique<Examination>(loop_, std::move(patient));
  Examination& now = *examination_;
  now.waiting.push_back(std::move(done));
  for (const std::string& domain : now.patient.settings.domains) {
    now.names.push_back(OwnName(now.patient, domain));
  }
  now.system_faults.resize(now.names.size());
  now.end.Start(host_.patience_ms, [this] { Finish(); });
  AskAgent();
  AskSystem();
}

void DnsDoctor::AskAgent() {
  Examination& now = *examination_;
  const Address& server = now.patient.settings.address;
  const sockaddr_storage to = runtime::ToSockaddr(server, !server.is_v4());
  const auto give_room = [](uv_handle_t* handle, size_t, uv_buf_t* room) {
    auto& buffer = static_cast<DnsDoctor*>(handle->data)->examination_->buffer;
    *room = uv_buf_init(buffer.data(), static_cast<unsigned>(buffer.size()));
  };
  const auto take = [](uv_udp_t* handle, ssize_t size, const uv_buf_t* room, const sockaddr*,
                       unsigned) {
    if (size == 0) return;
    auto* const self = static_cast<DnsDoctor*>(handle->data);
    self->examination_->agent_fault = size < 0
                                          ? uv_strerror(static_cast<int>(size))
                                          : FaultOfAnswer({room->base, static_cast<size_t>(size)});
    self->NoteAnswer();
  };
  std::string query = QueryFor(now.names[0], now.patient.own_address.is_v4());
  const uv_buf_t bytes = uv_buf_init(query.data(), static_cast<unsigned>(query.size()));
  int error = now.socket.Open(this, uv_udp_init, loop_);
  if (error == 0) error = uv_udp_connect(now.socket.get(), reinterpret_cast<const sockaddr*>(&to));
  if (error == 0) error = uv_udp_recv_start(now.socket.get(), give_room, take);
  if (error == 0) error = uv_udp_try_send(now.socket.get(), &bytes, 1, nullptr);
  if (error < 0) now.agent_fault = uv_strerror(error);
}

void DnsDoctor::AskSystem() {
  Examination& now = *examination_;
  now.resolver.Start(loop_, Address::V6({}, kDnsPort));
  for (size_t i = 0; i < now.names.size(); ++i) {
    const auto take = [this, i](const std::vector<Address>& found, const Error& error) {
      const Address& own = examination_->patient.own_address;
      const auto is_own = [&own](const Address& each) { return each.bytes() == own.bytes(); };
      std::string& fault = examination_->system_faults[i].emplace(error.fact);
      if (!found.empty() && std::ranges::none_of(found, is_own)) {
        fault = absl::StrCat("it resolves to ", found[0].IpToString(), " instead of ",
                             own.IpToString());
      }
      NoteAnswer();
    };
    // The trailing dot stops the resolver from trying its search domains.
    const std::string name = now.names[i] + ".";
    if (host_.look_up) {
      host_.look_up(name, take);
    } else {
      runtime::PeerTarget target;
      target.host = name;
      now.resolver.Resolve(target, take);
    }
  }
}

// Finish() runs from a timer, because it destroys the socket and the resolver that call this.
void DnsDoctor::NoteAnswer() {
  Examination& now = *examination_;
  const auto is_open = [](const auto& fault) { return !fault.has_value(); };
  if (!now.agent_fault || std::ranges::any_of(now.system_faults, is_open)) return;
  now.end.Start(0, [this] { Finish(); });
}

void DnsDoctor::Finish() {
  const std::unique_ptr<Examination> ended = std::move(examination_);
  ended->socket.Close();  // before a thread can get the same descriptor
  const dns::Settings& settings = ended->patient.settings;
  const std::string silence =
      "no response within " +
      FormatDuration(Duration::Millis(static_cast<int64_t>(host_.patience_ms)));
  const std::string at = absl::StrCat(ended->names[0], " at ", settings.address.ToString());
  const auto tell = [waiting = ended->waiting,
                     names = CheckNames(ended->patient)](std::vector<DnsCheck> checks) {
    checks.push_back(names);
    for (const api::Dns::Examined& done : waiting) done(checks);
  };
  if (const std::string fault = ended->agent_fault.value_or(silence); !fault.empty()) {
    return tell({{"dns", absl::StrCat("the agent does not resolve ", at, ": ", fault),
                  absl::StrCat("allow UDP and TCP port ", settings.address.port(),
                               " on the loopback interface (lo)")}});
  }
  size_t shown = 0;  // the index of the first failed lookup, or else 0
  while (shown < ended->names.size() && ended->system_faults[shown] == "") ++shown;
  shown %= ended->names.size();
  disk_.Ask([root = host_.root, settings, name = ended->names[shown],
             fault = ended->system_faults[shown].value_or(
                 silence)] { return CheckResolver(root, settings, name, fault); },
            [tell, at](const Error& unread, DnsCheck resolver) {
              if (!unread.ok()) {
                resolver = {"resolver", "cannot read the resolver configuration: " + unread.fact,
                            unread.remedy, true};
              }
              tell({{"dns", absl::StrCat("the agent resolves ", at)}, resolver});
            });
}

}  // namespace muster::agent
