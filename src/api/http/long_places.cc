#include "src/api/http/long_places.h"

#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/api/http/request_target.h"
#include "src/api/schema/error_codes.h"
#include "src/runtime/event_log.h"

namespace muster::api {
namespace {

constexpr Duration kLogEvery = Duration::Seconds(60);
constexpr size_t kTopClients = 3;

// The number of caller classes that take precedence over this one.
size_t TiersAbove(Caller caller) {
  return caller == Caller::kOwner ? 0 : caller == Caller::kOtherUser ? 1 : 2;
}

std::string DescribeClient(const Address& source, pid_t process, size_t count) {
  if (source.is_set()) {
    return absl::StrCat("TCP clients at ", source.IpToString(), " hold ", count,
                        " (run 'sudo ss -tnp' there to see their processes)");
  }
  if (process == 0) return absl::StrCat("processes outside the agent's container hold ", count);
  std::string name;
  std::getline(std::ifstream(absl::StrCat("/proc/", process, "/comm")), name);
  return absl::StrCat("process ", process, name.empty() ? "" : " (" + name + ")", " holds ", count);
}

}  // namespace

bool IsLong(const Request& request) {
  const absl::StatusOr<RequestTarget> target = RequestTarget::Parse(request.target);
  if (!target.ok() || target->path.size() < 2 || target->path[0] != "v1") return false;
  if (request.dialect == Dialect::kConsul) {
    const std::string* const index = target->Find("index");
    return request.method != "PUT" && index != nullptr && !index->empty() && *index != "0";
  }
  const std::string& subject = target->path[1];
  if (request.method == "PUT") return subject == "services" && target->Flag("hold").value_or(false);
  // The body is not parsed here, because the caller's permissions are not known yet.
  if (subject == "user-events") return request.body.contains("\"wait\"");
  if (subject == "queries") return target->path.size() == 2;
  if (subject == "status" && target->path.back() == "all") return true;
  return subject == "events" || target->Find("wait") != nullptr;
}

size_t MaxLongRequestsFor(const Limits& limits, Caller caller) {
  return limits.long_max - TiersAbove(caller) * (limits.long_max / 12);
}

bool LongPlaces::Take(const Peer& peer, const Request& request) {
  while (regular_ >= MaxFor(peer.caller) && !droppable_.empty()) {
    droppable_.extract(droppable_.begin()).mapped()();
  }
  const bool needs_reserve = regular_ >= MaxFor(peer.caller);
  if (needs_reserve && reserved_ >= ReserveFor(peer, request)) return false;
  Slots& slots = clients_[{peer.source, peer.process}];
  ++slots.all;
  if (needs_reserve) ++slots.reserved;
  ++(needs_reserve ? reserved_ : regular_);
  return true;
}

void LongPlaces::Release(const Peer& peer) {
  const auto client = clients_.find({peer.source, peer.process});
  Slots& slots = client->second;
  --(slots.reserved > 0 ? reserved_ : regular_);
  if (slots.reserved > 0) --slots.reserved;
  if (--slots.all == 0) clients_.erase(client);
}

// Returns how many reserve slots (extra slots for when the regular ones are full) may be in use
// before this request is rejected. Only a service registration with `hold`, which lasts as long as
// its connection, may use the second half of them. With 1,024 or more file descriptors, that half
// is enough for all services of a host.
size_t LongPlaces::ReserveFor(const Peer& peer, const Request& request) const {
  const bool holds_service = request.method == "PUT";  // see IsLong
  if (holds_service) return limits_->long_reserve;
  const auto client = clients_.find({peer.source, peer.process});
  if (client != clients_.end() && client->second.all >= limits_->reserve_client_max) return 0;
  return (3 - TiersAbove(peer.caller)) * (limits_->long_reserve / 6);
}

std::string LongPlaces::DescribeTopClients() const {
  std::vector<std::pair<size_t, Client>> top;
  top.reserve(clients_.size());
  for (const auto& [client, slots] : clients_) top.emplace_back(slots.all, client);
  std::sort(top.rbegin(), top.rend());
  top.resize(std::min(top.size(), kTopClients));
  std::string text;
  for (const auto& [count, client] : top) {
    if (count * 10 < top.front().first) break;  // too few to be the cause
    absl::StrAppend(&text, text.empty() ? "" : ", ",
                    DescribeClient(client.first, client.second, count));
  }
  return text;
}

Reply LongPlaces::Refuse(Caller caller, TimePoint now) {
  std::string message = absl::StrCat(regular_,
                                     " long-lived requests (event streams, blocking reads and held "
                                     "services) are already open; the limit is ",
                                     MaxFor(caller));
  if (MaxFor(caller) < limits_->long_max) {
    absl::StrAppend(&message, "; the agent's user and root may open up to ", limits_->long_max);
  }
  std::string hint =
      "stop a client such as 'muster events', 'muster wait' or 'muster feed', and try again";
  if (limits_->scarce_descriptors > 0) {
    absl::StrAppend(&message, "; the limit is reduced because the agent may open only ",
                    limits_->scarce_descriptors, " files");
    absl::StrAppend(&hint, "; or start the agent with LimitNOFILE=", kDescriptorsWanted,
                    " or 'ulimit -n ", kDescriptorsWanted, "'");
  }
  if (now >= next_log_) {
    next_log_ = now + kLogEvery;
    runtime::LogWarning(runtime::DetailLine(
        "http.limit", absl::StrCat("rejecting requests: ", message, "; ", DescribeTopClients())));
  }
  Reply reply = MakeError({errors::kTooManyRequests, message, hint});
  reply.retry_after = "1";
  return reply;
}

}  // namespace muster::api
