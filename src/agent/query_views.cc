#include "src/agent/query_views.h"

#include <cstdint>

#include "absl/strings/str_join.h"
#include "src/api/offer/query_shapes.h"
#include "src/api/offer/service_directory.h"
#include "src/api/schema/json.h"

namespace muster::agent {

api::MemberSummary OwnSummary(const api::Backend& backend) {
  const api::StatusView status = backend.status();
  api::MemberSummary summary;
  summary.uptime = backend.now() - backend.info().started;
  summary.not_ready = absl::StrJoin(backend.Judge().not_ready, ", ");
  summary.health = static_cast<uint32_t>(status.health);
  summary.members_up = static_cast<uint32_t>(status.up());
  if (const api::SharedServices own = backend.services()->of(backend.self())) {
    for (const api::ServiceInstance& service : own->Unpack()) {
      ++summary.services;
      if (service.status == api::ServiceStatus::kUp) ++summary.services_up;
    }
  }
  summary.bytes_out = status.traffic.udp_bytes_out + status.traffic.tcp_bytes_out;
  summary.bytes_in = status.traffic.udp_bytes_in + status.traffic.tcp_bytes_in;
  return summary;
}

std::string QueryInput(const api::Backend& backend, const api::Queries::Incoming& query) {
  return api::DumpJson(api::ToJson(api::IncomingShape(backend, query)));
}

}  // namespace muster::agent
