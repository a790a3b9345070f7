#include "src/member/services/service_file.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/model/json.h"
#include "src/model/json_text.h"
#include "src/model/service_fields.h"
#include "src/model/service_key.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/loop/worker.h"
#include "src/store/disk/durable_file.h"
#include "src/wire/attributes.h"
#include "src/wire/zone.h"

namespace muster::member {
namespace {

constexpr char kServicesName[] = "/services.json";
constexpr char kExtendedName[] = "/extended.json";
constexpr char kMaintenanceName[] = "/maintenance.json";
constexpr char kServersName[] = "/servers.jsonl";
constexpr char kAddressedName[] = "/addressed.jsonl";
// More than 64 services with the longest texts take.
constexpr size_t kBytesMax = size_t{1024} * 1024;

std::string TextOfFile(const SavedServices& services) {
  model::Json file = model::ToJson(services);
  model::Json& list = file["services"];
  for (size_t i = 0; i < services.services.size(); ++i) {
    absl::StatusOr<model::Json> whole = model::ParseJson(services.services[i].json);
    if (!whole.ok()) continue;  // this version has made it
    whole->update(list[i]);
    list[i] = *std::move(whole);
  }
  for (const std::string& entry : services.unread) list.push_back(*model::ParseJson(entry));
  return model::DumpJson(file);
}

absl::StatusOr<SavedServices> ReadServicesOf(const std::string& path) {
  MUSTER_ASSIGN_OR_RETURN(const auto text, store::ReadSmallFile(path, kBytesMax));
  if (!text) return SavedServices();
  const std::optional<SavedServices> saved = model::ReadAnswer<SavedServices>(*text);
  if (saved) return *saved;
  return Error(errors::kDamaged, path + " is damaged", "register these services again");
}

bool Exists(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

struct SavedMaintenance {
  struct Entry {
    std::string name;
    int64_t port = 0;
    std::string address, reason;
    model::IfSet<bool> by_operator = {};  // 0.11.0 did not save it
    MUSTER_JSON_FIELDS(name, port, address, reason, by_operator)
  };
  std::vector<Entry> services;
  model::IfSet<std::string> all = {};  // the reason, while all services are in maintenance
  MUSTER_JSON_FIELDS(services, all)
};

[[gnu::cold]] absl::Status WriteMaintenance(const std::string& path,
                                            const Maintenance::State& state) {
  if (state.services.empty() && !state.of_all && !Exists(path)) return absl::OkStatus();
  SavedMaintenance saved;
  if (state.of_all) saved.all = *state.of_all;
  for (const auto& [key, request] : state.services) {
    saved.services.push_back({key.name, key.port, key.ip.is_set() ? key.ip.IpToString() : "",
                              request.reason, request.is_by_operator});
  }
  return store::ReplaceDurably(path, model::DumpJson(model::ToJson(std::move(saved))));
}

struct SavedHost {
  std::string name, id;
  model::TextOrNull address;
  MUSTER_JSON_FIELDS(name, id, address)
};

struct SavedServer {
  std::string service;
  int64_t port = 0;
  SavedHost member;
  model::StringMap tags;
  model::IfSet<std::string> zone, ip;
  model::IfSet<int64_t> weight = {};
  model::IfSet<bool> superseded = {};
  MUSTER_JSON_FIELDS(service, port, member, tags, zone, ip, weight, superseded)
};

std::string ServerLines(const std::vector<model::KeptServer>& servers) {
  std::string lines;
  for (const model::KeptServer& server : servers) {
    const model::ServiceInstance& service = server.instance;
    const SavedHost member{server.member_name, service.member.ToHex(),
                           server.member_address.ToString()};
    SavedServer saved{service.name, service.port, member, service.tags, {}, {}};
    if (!server.member_zone.empty()) saved.zone = server.member_zone;
    if (service.weight != 0) saved.weight = service.weight;
    if (service.status != model::ServiceStatus::kUp) saved.superseded = true;
    if (service.ip.is_set()) saved.ip = service.ip.IpToString();
    model::AppendJson(saved, &lines);
    lines += '\n';
  }
  return lines;
}

std::vector<HostId> HostsWithServers(const model::ServiceDirectory& services, bool is_addressed) {
  const auto fits = [is_addressed](const model::ServiceInstance& service) {
    return service.ip.is_set() == is_addressed;
  };
  std::vector<HostId> listed, kept, hosts;
  for (const model::SharedServices& set : services.all()) {
    if (std::ranges::any_of(set->shape(), fits)) listed.push_back(set->member());
  }
  for (const model::KeptServer& server : services.kept()) {
    if (fits(server.instance)) kept.push_back(server.instance.member);
  }
  std::ranges::merge(listed, kept, std::back_inserter(hosts));
  hosts.erase(std::unique(hosts.begin(), hosts.end()), hosts.end());
  return hosts;
}

[[gnu::cold]] std::optional<model::KeptServer> ReadServerLine(const std::string& line) {
  const SavedServer saved = model::ReadAnswer<SavedServer>(line).value_or(SavedServer());
  model::KeptServer server;
  server.instance.name = saved.service;
  server.instance.port = static_cast<uint16_t>(saved.port);
  server.instance.since = runtime::MonotonicNow();
  server.instance.tags = saved.tags;
  server.instance.weight = WeightOf(saved.weight);
  if (saved.superseded.value_or(false)) server.instance.status = model::ServiceStatus::kDown;
  server.instance.member = HostId::FromHex(saved.member.id).value_or(HostId());
  server.member_name = saved.member.name;
  server.member_address = Address::Parse(saved.member.address).value_or(Address());
  server.member_zone = saved.zone.value_or("");
  const absl::StatusOr<Address> ip = model::ParseServiceIp(saved.ip.value_or(""));
  server.instance.ip = ip.value_or(Address());
  const bool is_sound = ip.ok() && wire::IsValidName(saved.member.name) && !saved.service.empty() &&
                        saved.port > 0 && saved.port <= UINT16_MAX &&
                        server.instance.member.is_whole() && server.member_address.is_set();
  return is_sound ? std::optional(std::move(server)) : std::nullopt;
}

void AddServersOf(const std::string& path, std::vector<model::KeptServer>* servers) {
  const absl::StatusOr<SavedLines> saved = ReadHostLines(path, [](const std::string& line) {
    return ReadServerLine(line).value_or(model::KeptServer()).instance.member;
  });
  std::string error(saved.status().message());
  for (const std::string& line : saved.value_or(SavedLines()).lines) {
    if (std::optional<model::KeptServer> server = ReadServerLine(line)) {
      servers->push_back(*std::move(server));
    } else {
      error = absl::StrCat(path, " has damaged lines");
    }
  }
  if (!error.empty()) {
    runtime::LogWarning(runtime::DetailLine(
        "servers.lost", "service instances may be missing until their members reconnect", error));
  }
}

}  // namespace

[[gnu::cold]] absl::StatusOr<SavedServices> ReadServices(const std::string& folder) {
  MUSTER_ASSIGN_OR_RETURN(SavedServices all, ReadServicesOf(folder + kServicesName));
  MUSTER_ASSIGN_OR_RETURN(SavedServices extended, ReadServicesOf(folder + kExtendedName));
  // An older version has run in between, so nobody has watched these services.
  const bool is_stale = extended.saved_us != all.saved_us;
  if (!is_stale) all.lifecycles = std::move(extended.lifecycles);
  for (SavedServices::Entry& entry : extended.services) {
    if (is_stale && entry.owner != "api") continue;
    if (is_stale && !entry.check.empty()) entry.status.clear();
    entry.is_extended = true;
    all.services.push_back(std::move(entry));
  }
  return all;
}

uint16_t WeightOf(const model::IfSet<int64_t>& saved) {
  return static_cast<uint16_t>(std::clamp<int64_t>(saved.value_or(0), 0, model::kWeightMax));
}

[[gnu::cold]] absl::StatusOr<Maintenance::State> ReadMaintenance(const std::string& folder) {
  const std::string path = folder + kMaintenanceName;
  MUSTER_ASSIGN_OR_RETURN(const auto text, store::ReadSmallFile(path, kBytesMax));
  Maintenance::State state;
  if (!text) return state;
  const Error damaged(errors::kDamaged, path + " is damaged",
                      "put the services into maintenance again");
  const auto saved = model::ReadAnswer<SavedMaintenance>(*text);
  if (!saved || !Maintenance::CheckReason(saved->all.value_or("")).ok()) return damaged;
  if (saved->all) state.of_all = *saved->all;
  for (const SavedMaintenance::Entry& entry : saved->services) {
    const absl::StatusOr<Address> ip = model::ParseServiceIp(entry.address);
    if (!ip.ok() || !Maintenance::CheckReason(entry.reason).ok()) return damaged;
    state.services[{entry.name, static_cast<uint16_t>(entry.port), *ip}] = {
        entry.reason, entry.by_operator.value_or(true)};
  }
  return state;
}

[[gnu::cold]] void ClearStatusesAfterDowntime(SavedServices* saved) {
  if (!saved->lifecycles || !saved->lifecycles->was_away) return;
  for (SavedServices::Entry& entry : saved->services) {
    const bool can_be_confirmed = !entry.check.empty() || entry.owner == "program";
    const absl::StatusOr<Address> ip = model::ParseServiceIp(entry.address.value_or(""));
    if (entry.status != "up" || !can_be_confirmed || !ip.ok()) continue;
    const model::ServiceKey key = {entry.name, static_cast<uint16_t>(entry.port), *ip};
    if (std::ranges::count(saved->lifecycles->stopped, key.ToString()) > 0) entry.status.clear();
  }
}

FolderWriter::Job WriteServices(const std::string& folder, SavedServices services) {
  SavedServices extended{services.saved_us, services.has_stopped, {}};
  extended.lifecycles = std::exchange(services.lifecycles, std::nullopt);
  std::ranges::copy_if(services.services, std::back_inserter(extended.services),
                       &SavedServices::Entry::is_extended);
  std::erase_if(services.services, [](const auto& entry) { return entry.is_extended; });
  return [folder, services = std::move(services), extended = std::move(extended)] {
    MUSTER_RETURN_IF_ERROR(WriteMaintenance(folder + kMaintenanceName, services.maintenance));
    const std::string path = folder + kExtendedName;
    // A crash between the two writes must not lose an entry that moves to the other file.
    const bool has_entries = !extended.services.empty();
    if (has_entries) MUSTER_RETURN_IF_ERROR(store::ReplaceDurably(path, TextOfFile(extended)));
    MUSTER_RETURN_IF_ERROR(store::ReplaceDurably(folder + kServicesName, TextOfFile(services)));
    if (has_entries || !(extended.lifecycles || Exists(path))) return absl::OkStatus();
    return store::ReplaceDurably(path, TextOfFile(extended));
  };
}

std::vector<HostLines> ServerLists(
    const std::string& folder, const model::ServiceDirectory& services,
    const std::function<std::vector<model::KeptServer>(const HostId&)>& servers_of) {
  const auto make = [&](const char* name, bool is_addressed) {
    const auto text_of = [servers_of, is_addressed](const HostId& host) -> HostLines::Text {
      std::vector<model::KeptServer> servers = servers_of(host);
      std::erase_if(servers,
                    [&](const auto& each) { return each.instance.ip.is_set() != is_addressed; });
      return [servers = std::move(servers)] { return ServerLines(servers); };
    };
    const auto hosts = [&services, is_addressed] {
      return HostsWithServers(services, is_addressed);
    };
    return HostLines(folder + name, {hosts, text_of, is_addressed});
  };
  return {make(kServersName, false), make(kAddressedName, true)};
}

[[gnu::cold]] std::vector<model::KeptServer> ReadServers(const std::string& folder) {
  std::vector<model::KeptServer> servers;
  AddServersOf(folder + kServersName, &servers);
  AddServersOf(folder + kAddressedName, &servers);
  return servers;
}

}  // namespace muster::member
