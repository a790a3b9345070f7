#include "src/agent/services/server_file.h"

#include <glog/logging.h>

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/schema/schema.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/wire/attributes.h"

namespace muster::agent {
namespace {

struct SavedServer {
  std::string service;
  int64_t port = 0;
  api::MemberReference member;
  api::StringMap tags;
  MUSTER_JSON_FIELDS(service, port, member, tags)
};

struct HostOfServers {
  api::SharedServices services;
  std::string name;
  Address address;
};

std::string ServerLine(const api::ServiceInstance& server, const std::string& name,
                       const Address& address) {
  const api::MemberReference member{name, server.member.ToHex(), address.ToString()};
  return api::DumpJson(api::ToJson(SavedServer{server.name, server.port, member, server.tags})) +
         "\n";
}

std::optional<api::KeptServer> ReadServerLine(const std::string& line) {
  const SavedServer saved = api::ReadAnswer<SavedServer>(line).value_or(SavedServer());
  api::KeptServer server;
  server.instance.name = saved.service;
  server.instance.port = static_cast<uint16_t>(saved.port);
  server.instance.since = runtime::MonotonicNow();
  server.instance.tags = saved.tags;
  server.instance.member = HostId::FromHex(saved.member.id).value_or(HostId());
  server.member_name = saved.member.name;
  server.member_address = Address::Parse(saved.member.address).value_or(Address());
  const bool is_sound = wire::IsValidName(saved.member.name) && !saved.service.empty() &&
                        saved.port > 0 && saved.port <= UINT16_MAX &&
                        server.instance.member.is_whole() && server.member_address.is_set();
  return is_sound ? std::optional(std::move(server)) : std::nullopt;
}

}  // namespace

DelayedWriter::Render RenderServers(const api::ServiceDirectory& services,
                                    const core::MemberTable& members) {
  std::vector<HostOfServers> hosts;
  for (const api::SharedServices& set : services.all()) {
    const core::MemberView* const member = members.Find(set->front().member);
    if (member == nullptr || member == &members.self()) continue;
    hosts.push_back({set, member->attributes().name, member->attributes().address});
  }
  return [hosts = std::move(hosts), kept = services.kept()] {
    std::string text;
    for (const HostOfServers& host : hosts) {
      for (const api::ServiceInstance& server : *host.services) {
        if (server.status == api::ServiceStatus::kUp)
          text += ServerLine(server, host.name, host.address);
      }
    }
    for (const api::KeptServer& server : kept) {
      text += ServerLine(server.instance, server.member_name, server.member_address);
    }
    return text;
  };
}

std::vector<api::KeptServer> ReadServers(const std::string& path) {
  const absl::StatusOr<SavedLines> saved = ReadSavedLines(path);
  std::string error(saved.status().message());
  std::vector<api::KeptServer> servers;
  for (const std::string& line : saved.value_or(SavedLines()).lines) {
    if (std::optional<api::KeptServer> server = ReadServerLine(line)) {
      servers.push_back(*std::move(server));
    } else {
      error = absl::StrCat(path, " has damaged lines");
    }
  }
  if (!error.empty()) {
    LOG(WARNING) << runtime::LogLine()
                        .Add("event", "servers.lost")
                        .Add("detail", "servers may be missing until their members are back")
                        .Add("error", error)
                        .text();
  }
  return servers;
}

}  // namespace muster::agent
