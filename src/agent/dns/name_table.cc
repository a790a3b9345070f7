#include "src/agent/dns/name_table.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "src/api/offer/near.h"
#include "src/api/offer/usable.h"
#include "src/base/strings.h"
#include "src/dns/settings.h"

namespace muster::agent {
namespace {

constexpr char kWhyKept[] =
    "some members are unreachable; their instances stay listed while they accept connections";
constexpr char kWhyAwaited[] = "this agent has restarted, and the member has not responded since";
constexpr size_t kMarkDigits = 4;

std::vector<std::string> TagValuesOf(const api::ServiceInstance& service) {
  std::vector<std::string> values;
  values.reserve(service.tags.size());
  for (const auto& [key, value] : service.tags) values.push_back(absl::AsciiStrToLower(value));
  return values;
}

std::vector<std::string> PlainTagsOf(const api::ServiceInstance& service) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : service.tags) {
    if (value.empty()) keys.push_back(absl::AsciiStrToLower(key));
  }
  return keys;
}

// HAProxy divides the weight of an SRV record by 256.
uint16_t SrvWeight(uint16_t weight, bool service_has_weights) {
  if (!service_has_weights) return 1;
  return static_cast<uint16_t>(std::min(256 * std::max<int>(weight, 1), UINT16_MAX));
}

dns::Reach::Family FamilyOf(const Address& address) {
  return address.is_v4() ? dns::Reach::Family::kV4 : dns::Reach::Family::kV6;
}

}  // namespace

// ---- Index ----

template <typename Value>
Value& NameTable::Index<Value>::Add(const std::string& name) {
  const auto [place, is_new] = values.try_emplace(name);
  for (size_t dot = name.find('.'); is_new && dot != std::string::npos;
       dot = name.find('.', dot + 1)) {
    ++suffixes[name.substr(dot + 1)];
  }
  return place->second;
}

template <typename Value>
void NameTable::Index<Value>::Remove(const std::string& name) {
  for (size_t dot = name.find('.'); dot != std::string::npos; dot = name.find('.', dot + 1)) {
    const auto suffix = suffixes.find(name.substr(dot + 1));
    if (--suffix->second == 0) suffixes.erase(suffix);
  }
  values.erase(name);
}

template <typename Value>
const Value* NameTable::Index<Value>::Find(std::string_view name) const {
  const auto found = values.find(ToAbsl(name));
  return found == values.end() ? nullptr : &found->second;
}

template <typename Value>
bool NameTable::Index<Value>::IsSuffix(std::string_view name) const {
  return suffixes.contains(ToAbsl(name));
}

// ---- Members ----

void NameTable::SetMember(const HostId& id, const std::string& name, const Address& address,
                          Presence presence, std::string_view zone) {
  const std::string lower = absl::AsciiStrToLower(name);
  if (const auto old = hosts_.find(id); old != hosts_.end()) {
    old->second.address = address;
    old->second.zone = zone;
    if (old->second.spelling == name && old->second.presence == presence) return;
    RemoveMember(id);
  }
  hosts_[id] = {lower, id.ToHexPrefix(kMarkDigits), address, std::string(zone), presence};
  hosts_[id].spelling = name;
  if (presence == Presence::kFailed) ++failed_;
  std::vector<HostId>& namesakes = members_.Add(lower);
  namesakes.push_back(id);
  MakeRoom(namesakes.size());
  ResolveDuplicateNames(lower);
}

void NameTable::RemoveMember(const HostId& id) {
  const auto host = hosts_.extract(id);
  if (!host) return;
  if (host.mapped().presence == Presence::kFailed) --failed_;
  const std::string& name = host.mapped().name;
  std::vector<HostId>& namesakes = members_.values.at(name);
  std::erase(namesakes, id);
  namesakes.empty() ? members_.Remove(name) : ResolveDuplicateNames(name);
}

void NameTable::SetSelf(const Address& address, std::string_view zone) {
  own_family_ = FamilyOf(address);
  own_zone_ = zone;
}

// If several members share a name, DNS returns only the live ones, so that a replacement host does
// not share its name with the failed host's address. If none is live, it returns all.
void NameTable::ResolveDuplicateNames(const std::string& name) {
  const std::vector<HostId>& namesakes = members_.values.at(name);
  const auto is_live = [this](const HostId& id) {
    return hosts_.at(id).presence == Presence::kLive;
  };
  const auto live = static_cast<size_t>(std::ranges::count_if(namesakes, is_live));
  for (const HostId& id : namesakes) {
    Host& host = hosts_.at(id);
    host.is_answered = live == 0 || host.presence == Presence::kLive;
    host.is_sole = host.is_answered && (live == 0 ? namesakes.size() : live) == 1;
  }
}

// ---- Services ----

template <typename Change>
void NameTable::ChangeServer(const api::ServiceInstance& service, Change change) {
  const Key key{service.member, service.port, service.ip, service.name};
  Servers& servers = services_.Add(absl::AsciiStrToLower(service.name));
  Server& server = servers[key];
  MakeRoom(servers.size());
  const auto host = hosts_.find(service.member);
  if (host != hosts_.end() && !server.is_kept) {
    server.address = host->second.address;
    server.zone = host->second.zone;
  }
  if (!server.is_shown) server.weight = service.weight;
  change(&server);
  const api::Usability usability = api::UsabilityOf(server.status, server.is_kept);
  if (usability == api::Usability::kPreferred) {
    server.rank = kUp;
  } else if (usability == api::Usability::kFallback) {
    server.rank = kDraining;
  } else if (server.rank >= kDraining) {
    server.rank = 2 * group_ + (server.rank == kUp ? 1 : 0);
    vanished_.push_back(key);
  }
  DropIfUnused(key);
}

void NameTable::ChangeServices(const api::ServiceSet& before, const api::ServiceSet& after) {
  const auto show = [this](const api::ServiceInstance& service, bool is_listed) {
    // An instance that has been down for ten minutes no longer affects any response.
    const bool is_shown = is_listed && service.listing != model::Listing::kStaysOld;
    ChangeServer(service, [&](Server* server) {
      server->is_shown = is_shown;
      server->weight = service.weight;
      server->tag_values = TagValuesOf(service);
      server->plain_tags = PlainTagsOf(service);
      server->status = is_shown ? service.status : api::ServiceStatus::kDown;
    });
  };
  auto old = before.begin();
  for (const api::ServiceInstance& service : after) {
    while (old != before.end() && old->IsBefore(service)) show(*old++, false);
    const bool is_old = old != before.end() && !service.IsBefore(*old);
    if (!is_old || service != *old) show(service, true);
    if (is_old) ++old;
  }
  while (old != before.end()) show(*old++, false);
}

void NameTable::SetKept(const api::KeptServer& kept, bool is_listed) {
  ChangeServer(kept.instance, [&](Server* server) {
    server->is_kept = is_listed;
    if (is_listed) {
      server->tag_values = TagValuesOf(kept.instance);
      server->plain_tags = PlainTagsOf(kept.instance);
    }
    server->address = kept.member_address;
    server->zone = kept.member_zone;
  });
}

void NameTable::DropIfUnused(const Key& key) {
  const std::string name = absl::AsciiStrToLower(std::get<std::string>(key));
  Servers& servers = services_.values.at(name);
  const auto server = servers.find(key);
  if (!server->second.is_shown && server->second.rank == kUnusable) servers.erase(server);
  if (servers.empty()) services_.Remove(name);
}

void NameTable::Settle() {
  ++group_;
  has_list_ = has_list_ || standing_.is_complete;
  if (!is_sure()) return;
  for (const Key& key : std::exchange(vanished_, {})) {
    const auto servers = services_.values.find(absl::AsciiStrToLower(std::get<std::string>(key)));
    if (servers == services_.values.end()) continue;
    const auto server = servers->second.find(key);
    if (server == servers->second.end() || server->second.rank >= kDraining) continue;
    server->second.rank = kUnusable;
    DropIfUnused(key);
  }
}

void NameTable::MakeRoom(size_t instances) {
  if (instances <= found_.capacity()) return;
  found_.reserve(2 * instances);
  candidates_.reserve(2 * instances);
}

// ---- Queries ----

NameTable::Candidate NameTable::CandidateOf(const Key& key, const Server& server) const {
  const auto& [member, port, own_ip, name] = key;
  const auto found = hosts_.find(member);
  const Host* const host = found == hosts_.end() ? nullptr : &found->second;
  const bool is_spoken_for = host != nullptr && server.rank >= kDraining && !server.is_kept;
  const Address& of_member = is_spoken_for ? host->address : server.address;
  const Address address = (own_ip.is_set() ? own_ip : of_member).WithPort(port);
  if (host == nullptr) return {{{}, address}, server.zone, &server};
  const bool has_name = host->is_sole && address.bytes() == host->address.bytes();
  return {{has_name ? std::string_view(host->name) : "", address}, host->zone, &server};
}

void NameTable::Gather(const Servers& servers, std::string_view tag) {
  // A match in a tag's value takes precedence over a plain tag, even if that instance is down.
  const bool is_value = !tag.empty() && std::ranges::any_of(servers, [tag](const auto& each) {
    return std::ranges::count(each.second.tag_values, tag) > 0;
  });
  uint64_t best = lowest_rank();
  for (const auto& [key, server] : servers) {
    if (server.rank < best) continue;
    const auto& words = is_value ? server.tag_values : server.plain_tags;
    if (!tag.empty() && std::ranges::count(words, tag) == 0) continue;
    const Candidate next = CandidateOf(key, server);
    if (!next.instance.address.WithPort(0).is_set()) continue;
    if (std::exchange(best, server.rank) < server.rank) candidates_.clear();
    candidates_.push_back(next);
  }
}

// A and AAAA queries select the same zones, so that a client that sends both gets no distant
// servers. However, if no nearby server has this host's IP version, a query for that version gets
// the distant ones, because this host may have no route to the other version.
void NameTable::DropFarCandidates(dns::Reach reach) {
  api::NearChoice choice(own_zone_, reach.near_min);
  for (const Candidate& each : candidates_) {
    if (each.server->rank % 2 == 1) choice.Count(each.zone);
  }
  const auto serves_this_host = [&](const Candidate& each) {
    return choice.Admits(each.zone) && FamilyOf(each.instance.address) == own_family_;
  };
  if (reach.family == own_family_ && std::ranges::none_of(candidates_, serves_this_host)) return;
  std::erase_if(candidates_, [&](const Candidate& each) { return !choice.Admits(each.zone); });
}

bool NameTable::HasTagBelow(const Servers& servers, std::string_view tag) const {
  const auto is_below = [tag](std::string_view value) {
    return value.ends_with(tag) && value.substr(0, value.size() - tag.size()).ends_with('.');
  };
  return std::ranges::any_of(servers, [&](const auto& each) {
    return each.second.rank >= lowest_rank() &&
           (std::ranges::any_of(each.second.tag_values, is_below) ||
            std::ranges::any_of(each.second.plain_tags, is_below));
  });
}

dns::Names::Found NameTable::Conclude(std::string_view doubt) const {
  if (!standing_.is_complete && found_.empty()) return {State::kStarting, {}, standing_.warning};
  const std::string_view why = standing_.warning.empty() ? doubt : standing_.warning;
  return {why.empty() ? State::kSure : State::kStale, found_, why};
}

dns::Names::Found NameTable::FindService(std::string_view name, std::string_view tag,
                                         dns::Reach reach) {
  candidates_.clear();
  const Servers* const servers = services_.Find(name);
  if (servers != nullptr && (has_list_ || standing_.is_complete)) Gather(*servers, tag);
  if (reach.near_min > 0) DropFarCandidates(reach);
  found_.clear();
  bool has_kept = false;
  const bool has_weights =
      servers != nullptr &&
      std::ranges::any_of(*servers, [](const auto& each) { return each.second.weight != 0; });
  for (auto& [instance, zone, server] : candidates_) {
    instance.weight = SrvWeight(server->weight, has_weights);
    has_kept = has_kept || server->is_kept;
    // Skip duplicates: "Web" and "web" can have the same address and port.
    if (found_.empty() || found_.back().address != instance.address) found_.push_back(instance);
  }
  Found found = Conclude(has_kept ? kWhyKept : "");
  found.is_known = servers != nullptr;
  found.is_suffix = tag.empty() ? services_.IsSuffix(name)
                                : found_.empty() && found.is_known && HasTagBelow(*servers, tag);
  return found;
}

dns::Names::Found NameTable::FindMember(std::string_view name) {
  found_.clear();
  const size_t tilde = name.find('~');
  bool is_awaited = false;
  if (const std::vector<HostId>* const namesakes = members_.Find(name.substr(0, tilde))) {
    for (const HostId& id : *namesakes) {
      const Host& host = hosts_.at(id);
      if (tilde == std::string::npos ? !host.is_answered : name.substr(tilde + 1) != host.mark)
        continue;
      found_.push_back({host.is_sole ? std::string_view(host.name) : "", host.address});
      is_awaited = is_awaited || host.presence == Presence::kAwaited;
    }
  }
  Found found = Conclude(is_awaited ? kWhyAwaited : "");
  found.is_suffix = found_.empty() && members_.IsSuffix(name.substr(0, tilde));
  return found;
}

std::vector<std::string> NameTable::InvalidDnsNames(std::string_view domain) const {
  std::vector<std::string> names;
  for (const auto& [name, servers] : services_.values) {
    if (!dns::CanCarryService(name, domain)) names.push_back("service " + name);
  }
  for (const auto& [name, namesakes] : members_.values) {
    if (!dns::CanCarryMember(name, domain)) names.push_back("member " + name);
  }
  std::ranges::sort(names);
  return names;
}

std::vector<std::string> NameTable::CollidingDnsNames() const {
  std::vector<std::string> groups;
  const auto add = [&groups](const std::string& kind, const std::set<std::string>& names) {
    if (names.size() > 1) groups.push_back(kind + absl::StrJoin(names, " and "));
  };
  for (const auto& [name, servers] : services_.values) {
    std::set<std::string> spellings;
    for (const auto& [key, server] : servers) spellings.insert(std::get<std::string>(key));
    add("services ", spellings);
  }
  for (const auto& [name, namesakes] : members_.values) {
    if (namesakes.size() == 1) continue;
    std::set<std::string> answered;
    for (const HostId& id : namesakes) {
      const Host& host = hosts_.at(id);
      if (host.is_answered) answered.insert(host.spelling + "~" + host.mark);
    }
    add("members ", answered);
  }
  std::ranges::sort(groups);
  return groups;
}

}  // namespace muster::agent
