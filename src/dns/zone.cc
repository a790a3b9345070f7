#include "src/dns/zone.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <string>

#include "src/dns/reserved_names.h"

namespace muster::dns {
namespace {

constexpr size_t kNoDot = std::string_view::npos;
// A name without records, but with names below it.
constexpr Names::Found kBranch = {.is_suffix = true};

bool IsBelow(std::string_view name, std::string_view parent) {
  return name.size() > parent.size() && name.ends_with(parent) &&
         name[name.size() - parent.size() - 1] == '.';
}

// Returns whether to stop trying other interpretations of a service name. kStarting is not final:
// after a restart, another interpretation can match instances of the previous agent process.
bool IsFinal(const Names::Found& found) { return !found.instances.empty() || found.is_known; }

bool IsProtocol(std::string_view label) { return label == "_tcp" || label == "_udp"; }

Reach::Family FamilyOf(Type type) {
  if (type == Type::kA) return Reach::Family::kV4;
  return type == Type::kAaaa ? Reach::Family::kV6 : Reach::Family::kAny;
}

ExtendedError ErrorOf(const Names::Found& found) {
  if (found.state == Names::State::kSure) return {};
  const bool is_stale = found.state == Names::State::kStale;
  return {is_stale ? ExtendedError::kStale : ExtendedError::kNotReady, found.why};
}

}  // namespace

Zone::Zone(const Settings& settings, Names* names)
    : settings_(settings),
      ttl_(static_cast<uint32_t>(std::clamp<int64_t>(settings.ttl.seconds(), 0, INT32_MAX))),
      names_(names),
      selection_(settings.seed) {}

size_t Zone::Respond(std::span<const uint8_t> bytes, Transport transport, uint8_t* out) {
  const std::optional<Query> query = Query::Parse(bytes);
  const bool is_ordinary = query && query->error == Code::kNoError;
  const std::string_view domain = is_ordinary ? DomainOf(query->name()) : std::string_view();
  if (!domain.empty()) return RespondInDomain(*query, domain, transport, out);
  ++counters_.refused;
  if (!query) return 0;
  if (!is_ordinary) return Answer(*query, transport, {}, {}, 0, out).Finish(query->error);
  return Answer(*query, transport, {.kind = ExtendedError::kNotAuthoritative}, {}, 0, out)
      .Finish(Code::kRefused);
}

size_t Zone::RespondInDomain(const Query& query, std::string_view domain, Transport transport,
                             uint8_t* out) {
  const std::string_view name = query.name();
  const bool is_apex = name.size() == domain.size();
  const Type type = query.type;
  const auto [found, is_service] =
      is_apex ? Node{.found = kBranch}
              : Find(name.substr(0, name.size() - domain.size() - 1), type);
  Answer answer(query, transport, ErrorOf(found), domain, ttl_, out);
  if (found.state == Names::State::kStarting) {
    ++counters_.failed;
    return answer.Finish(Code::kServerFailure);
  }
  work_ += found.instances.size();

  Selection::Result result;
  if (is_apex) {
    result.is_empty = type != Type::kSoa && type != Type::kNs && type != Type::kAny;
    if (type == Type::kSoa || type == Type::kAny) answer.AddSoa(settings_.address, true);
    if (type == Type::kNs || type == Type::kAny) answer.AddNameServer(settings_.address);
  } else if (type == Type::kA || type == Type::kAaaa || type == Type::kAny) {
    result = selection_.AddAddresses(found.instances, type, &answer);
  } else if (type == Type::kSrv && is_service) {
    result = selection_.AddServices(found.instances, domain, &answer);
  }
  if (result.is_empty) answer.AddSoa(settings_.address, false);

  const bool exists = !found.instances.empty() || found.is_suffix ||
                      std::ranges::any_of(settings_.domains, [name](const std::string& other) {
                        return IsBelow(other, name);
                      });
  const bool is_stale = found.state == Names::State::kStale;
  ++(is_stale ? counters_.stale : exists ? counters_.found : counters_.missing);
  if (result.is_cut) ++counters_.truncated;
  // TC means "retry over TCP". systemd-resolved drops a response that has it over TCP.
  return answer.Finish(exists ? Code::kNoError : Code::kNoSuchName,
                       result.is_cut && transport == Transport::kUdp);
}

std::string_view Zone::DomainOf(std::string_view name) const {
  std::string_view longest;
  for (const std::string& domain : settings_.domains) {
    if (domain.size() > longest.size() && (name == domain || IsBelow(name, domain))) {
      longest = domain;
    }
  }
  return longest;
}

Zone::Node Zone::Find(std::string_view labels, Type type) {
  if (labels.find('\0') != kNoDot) return {};
  const size_t dot = labels.rfind('.');
  const std::string_view kind = labels.substr(dot + 1);
  if (kind.starts_with('_')) return {FindByProtocol(labels, {}), true};  // Consul's short form
  const bool is_service = kind == "service" || kind == "near";
  if (!is_service && kind != "node" && kind != "addr") return {};
  if (dot == kNoDot) return {.found = kBranch};
  const std::string_view front = labels.substr(0, dot);
  if (!is_service)
    return {.found = kind == "node" ? names_->FindMember(front) : FindAddress(front)};
  // With `search service.DOMAIN`, a program that looks up "localhost" can end up here.
  if (IsReservedName(front)) return {kBranch, true};
  return {FindService(front, {kind == "near" ? settings_.near_min : 0, FamilyOf(type)}), true};
}

Names::Found Zone::FindService(std::string_view labels, Reach reach) {
  Names::Found found = names_->FindService(labels, {}, reach);
  bool is_suffix = found.is_suffix;  // true if any interpretation is a suffix
  if (!IsFinal(found) && labels.substr(labels.rfind('.') + 1).starts_with('_')) {
    found = FindByProtocol(labels, reach);
    is_suffix = is_suffix || found.is_suffix;
  }
  // Try the first label as a tag, and then longer prefixes, because a tag such as "v1.2" has dots.
  for (size_t dot = labels.find('.'); dot != kNoDot && !IsFinal(found);
       dot = labels.find('.', dot + 1)) {
    found = names_->FindService(labels.substr(dot + 1), labels.substr(0, dot), reach);
    is_suffix = is_suffix || found.is_suffix;
  }
  found.is_suffix = is_suffix;
  return found;
}

// Resolves _NAME._tcp or _NAME._TAG.
Names::Found Zone::FindByProtocol(std::string_view labels, Reach reach) {
  const size_t dot = labels.rfind('.');
  if (dot == kNoDot) return kBranch;
  const std::string_view front = labels.substr(0, dot);
  const std::string_view last = labels.substr(dot + 1);
  if (front.empty() || front == "_" || last.size() == 1) return {};
  if (!front.starts_with('_')) {
    // This can only be the suffix of a dotted name, such as "eu._tcp" in "_web.eu._tcp".
    const Names::Found end = names_->FindService(front, {}, {});
    return {.state = end.state, .why = end.why, .is_suffix = end.is_suffix};
  }
  const bool is_suffix = names_->FindService(front, {}, {}).is_suffix;
  Names::Found found =
      names_->FindService(front.substr(1), IsProtocol(last) ? "" : last.substr(1), reach);
  found.is_suffix = is_suffix;
  return found;
}

Names::Found Zone::FindAddress(std::string_view hex) {
  if (hex.size() != 8 && hex.size() != 32) return {};
  std::array<uint8_t, 16> ip = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  size_t next = ip.size() - hex.size() / 2;
  for (size_t at = 0; at < hex.size(); at += 2) {
    const char* const digits = hex.data() + at;
    if (std::from_chars(digits, digits + 2, ip[next++], 16).ptr != digits + 2) return {};
  }
  spelled_.address = Address::V6(ip, 0);
  return {.instances = {&spelled_, 1}};
}

}  // namespace muster::dns
