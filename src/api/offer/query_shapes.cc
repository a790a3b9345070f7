#include "src/api/offer/query_shapes.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/offer/service_directory.h"
#include "src/api/schema/json.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

using QueryStatus = core::QueryResult::Status;

void SetQueryPayload(std::string&& bytes, auto* answer) {
  if (IsUtf8(bytes)) {
    answer->payload = std::move(bytes);
  } else {
    answer->payload_base64 = absl::Base64Escape(bytes);
  }
}

}  // namespace

std::string_view QueryResultName(QueryStatus status) {
  switch (status) {
    case QueryStatus::kAnswered:
      return kQueryAnswered;
    case QueryStatus::kFailed:
      return kQueryFailed;
    case QueryStatus::kNoHandler:
      return kQueryNoHandler;
    case QueryStatus::kTooOld:
      return kQueryTooOld;
    case QueryStatus::kGone:
    case QueryStatus::kRestarted:
      return kQueryGone;
    case QueryStatus::kDropped:
      return kQueryDropped;
    case QueryStatus::kSilent:
    case QueryStatus::kBusy:
    case QueryStatus::kRunning:
    case QueryStatus::kInTransit:
      break;
  }
  return kQuerySilent;
}

std::string ResultDetail(const core::QueryResult& result) {
  if (result.status == QueryStatus::kAnswered) return "";
  if (!result.detail.empty()) return result.detail;
  switch (result.status) {
    case QueryStatus::kAnswered:
    case QueryStatus::kFailed:
      break;
    case QueryStatus::kNoHandler:
      return "it has no [[handler]] or application that responds to this query";
    case QueryStatus::kTooOld:
      return "its version of Muster does not support queries; upgrade it";
    case QueryStatus::kGone:
      return "it failed, left or went away during the query";
    case QueryStatus::kRestarted:
      return "its agent restarted during the query, and may already have run it";
    case QueryStatus::kDropped:
      return absl::StrCat("its response was dropped, because responses larger than ",
                          core::asking::kShortAnswerBytesMax, " bytes are limited to ",
                          core::asking::kLongAnswersBytesMax >> 20,
                          " MiB in total; query fewer members at a time");
    case QueryStatus::kSilent:
      return "it did not respond before the timeout";
    case QueryStatus::kBusy:
      return "it had too many open queries to accept this one; try again later";
    case QueryStatus::kRunning:
      return "it accepted the query, but did not respond before the timeout";
    case QueryStatus::kInTransit:
      return "the payload or the response was still in transit; use a longer timeout";
  }
  return result.exit_code == 0 ? "its handler failed"
                               : absl::StrCat("its handler exited with code ", result.exit_code);
}

QueryResultAnswer ResultShape(core::QueryResult result) {
  QueryResultAnswer answer;
  answer.result = QueryResultName(result.status);
  if (result.status != QueryStatus::kAnswered) answer.detail = ResultDetail(result);
  const bool has_failed = result.status == QueryStatus::kFailed;
  if (has_failed && result.exit_code != 0) answer.exit_code = result.exit_code;
  if (has_failed || result.status == QueryStatus::kAnswered) {
    SetQueryPayload(std::move(result.data), &answer);
  }
  return answer;
}

IncomingQuery IncomingShape(const Backend& backend, Queries::Incoming query) {
  IncomingQuery line;
  line.id = IncomingId(backend, query.id);
  line.time = FormatTime(backend.now_us());
  line.type = "query";
  line.from = {backend.NameOf(query.from), query.from.ToHex()};
  line.name = std::move(query.name);
  SetQueryPayload(std::move(query.payload), &line);
  line.deadline = backend.TimeText(query.until);
  return line;
}

std::string IncomingId(const Backend& backend, uint64_t id) {
  return absl::StrCat(backend.epoch() + backend.info().run_offset, "-", id);
}

std::optional<uint64_t> ReadIncomingId(const Backend& backend, std::string_view text) {
  uint64_t id = 0;
  if (!absl::SimpleAtoi(ToAbsl(text.substr(text.find('-') + 1)), &id)) return std::nullopt;
  return text == IncomingId(backend, id) ? std::optional(id) : std::nullopt;
}

MemberSummary OwnSummary(const Backend& backend) {
  const StatusView status = backend.status();
  MemberSummary summary;
  summary.uptime = backend.now() - backend.info().started;
  summary.not_ready = absl::StrJoin(backend.Judge().not_ready, ", ");
  summary.health = static_cast<uint32_t>(status.health);
  summary.members_up = static_cast<uint32_t>(status.up());
  if (const SharedServices own = backend.services()->of(backend.self())) {
    for (const ServiceInstance& service : own->Unpack()) {
      ++summary.services;
      if (service.status == ServiceStatus::kUp) ++summary.services_up;
    }
  }
  summary.bytes_out = status.traffic.udp_bytes_out + status.traffic.tcp_bytes_out;
  summary.bytes_in = status.traffic.udp_bytes_in + status.traffic.tcp_bytes_in;
  return summary;
}

std::string QueryInput(const Backend& backend, const Queries::Incoming& query) {
  return DumpJson(ToJson(IncomingShape(backend, query)));
}

}  // namespace muster::api
