#include "src/api/http/connections.h"

// Without <netinet/tcp.h>, which knows less about a connection.
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"

namespace muster::api {
namespace {

// No command has more requests open.
constexpr std::ptrdiff_t kCommandRequestsMax = 4;

// Its answer is small, and monitoring needs it most when the agent is busy.
bool IsMonitoring(const Request& request) {
  if (request.dialect != Dialect::kMuster) return false;
  return request.target.starts_with("/v1/health/") || request.target == "/metrics";
}

// libmicrohttpd closes the connection without an answer if the first line is not HTTP at all.
void AnswerJunk(const Connection& connection) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  if (getsockopt(connection.fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0) {
    if (info.tcpi_data_segs_in == 0 || info.tcpi_data_segs_out > 0) return;
  } else {
    // A unix socket knows only how much of an answer the client has not read.
    int unread = 0;
    if (connection.has_asked || ioctl(connection.fd, SIOCOUTQ, &unread) != 0 || unread > 0) return;
  }
  constexpr std::string_view kAnswer =
      "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
  send(connection.fd, kAnswer.data(), kAnswer.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

}  // namespace

Connection* Connections::Add(int fd, const Peer& peer, TimePoint now) {
  MakeRoom(peer, now);
  Connection& connection = In(Stage::kWaiting).emplace_back();
  connection.fd = fd;
  connection.peer = peer;
  connection.since = now;
  connection.position = std::prev(In(Stage::kWaiting).end());
  Count(connection, true);
  return &connection;
}

void Connections::Remove(Connection* connection) {
  if (connection->stage != Stage::kDropped && !connection->has_completed) AnswerJunk(*connection);
  Move(connection, Stage::kDropped, connection->since);
  In(Stage::kDropped).erase(connection->position);
}

void Connections::BeginRequest(Connection* connection, TimePoint now) {
  connection->has_asked = connection->is_receiving = true;
  if (connection->stage == Stage::kIdle) Move(connection, Stage::kWaiting, now);
}

void Connections::BeginAnswer(Connection* connection, const Request& request, TimePoint now) {
  connection->has_completed = true;
  connection->is_receiving = false;
  const Peer& peer = connection->peer;
  const bool has_long_place = connection->stage == Stage::kResting;
  const bool is_long = IsLong(request);
  if ((is_long || places_->WouldWait(request)) &&
      (has_long_place || places_->Take(peer, request))) {
    return Move(connection, Stage::kLong, now);
  }
  if (is_long) {
    connection->refusal = places_->Refuse(peer.caller, now);
    return Move(connection, Stage::kWaiting, now);
  }
  if (has_long_place) MakeRoom(peer, now);
  if (IsMonitoring(request) || HasPlace(peer)) return Move(connection, Stage::kShort, now);
  const size_t extra = IsOperator(peer) ? limits_->operator_requests : 0;
  if (extra > 0 && In(Stage::kShort).size() < limits_->requests_max + extra) {
    return Move(connection, Stage::kShort, now);
  }
  if (In(Stage::kQueued).size() >= limits_->spare_connections / 2 + extra) {
    return RefuseShort(connection, now);
  }
  Move(connection, Stage::kQueued, now);
}

void Connections::EndAnswer(Connection* connection, bool is_error, TimePoint now) {
  connection->is_sending = false;
  connection->on_turn = nullptr;
  const Stage stage = connection->stage;
  if (stage == Stage::kDropped) return;
  if (stage == Stage::kLong && !is_error) return Move(connection, Stage::kResting, now);
  if (stage == Stage::kLong) MakeRoom(connection->peer, now);
  Move(connection, Stage::kIdle, now);
  if (stage == Stage::kShort) AdvanceQueue(now);
}

void Connections::NoteHangup(Connection* connection, std::function<void()> abandon) {
  if (connection->stage != Stage::kLong) return;
  places_->AddDroppable(connection, [this, connection, abandon = std::move(abandon)] {
    if (connection->is_sending) return;
    Drop(connection, connection->since);
    abandon();
  });
}

void Connections::DropLate(TimePoint now) {
  while (DeadlineOf(Stage::kResting) <= now) {
    Connection* const rested = &In(Stage::kResting).front();
    MakeRoom(rested->peer, now);
    Move(rested, rested->is_receiving ? Stage::kWaiting : Stage::kIdle, now);
  }
  for (const Stage stage : {Stage::kIdle, Stage::kWaiting}) {
    while (DeadlineOf(stage) <= now) Drop(&In(stage).front(), now);
  }
  while (DeadlineOf(Stage::kQueued) <= now) {
    Connection* const late = &In(Stage::kQueued).front();
    if (IsOperator(late->peer) && DropSlowReader(late->since, now)) {
      Move(late, Stage::kShort, now);
    } else {
      RefuseShort(late, now);
    }
  }
}

TimePoint Connections::NextDeadline() const {
  return std::min({DeadlineOf(Stage::kIdle), DeadlineOf(Stage::kWaiting),
                   DeadlineOf(Stage::kResting), DeadlineOf(Stage::kQueued)});
}

size_t Connections::size() const {
  size_t all = 0;
  for (const auto& stage : stages_) all += stage.size();
  return all;
}

TimePoint Connections::DeadlineOf(Stage stage) const {
  if (In(stage).empty()) return TimePoint::Never();
  if (stage == Stage::kIdle) return In(stage).front().since + kKeepAlive;
  return In(stage).front().since +
         (stage == Stage::kQueued ? limits_->queue_for : limits_->request_for);
}

void Connections::Move(Connection* connection, Stage stage, TimePoint now) {
  const auto is_long = [](Stage each) { return each == Stage::kLong || each == Stage::kResting; };
  if (connection->stage == Stage::kLong) places_->RemoveDroppable(connection);
  if (is_long(connection->stage) && !is_long(stage)) places_->Release(connection->peer);
  Count(*connection, false);
  In(stage).splice(In(stage).end(), In(connection->stage), connection->position);
  connection->stage = stage;
  connection->since = now;
  Count(*connection, true);
  if (connection->on_turn) std::exchange(connection->on_turn, nullptr)();
}

void Connections::Count(const Connection& connection, bool is_added) {
  if (!connection.peer.source.is_set() || connection.stage > Stage::kShort) return;
  Counts& counts = sources_[connection.peer.source];
  const size_t answering = connection.stage == Stage::kShort ? 1 : 0;
  counts.answering = is_added ? counts.answering + answering : counts.answering - answering;
  counts.open = is_added ? counts.open + 1 : counts.open - 1;
  if (counts.open == 0) sources_.erase(connection.peer.source);
}

Connections::Counts Connections::CountsOf(const Peer& peer) const {
  const auto found = sources_.find(peer.source);
  return found == sources_.end() ? Counts() : found->second;
}

Connection* Connections::OldestUnused(const Address* source) {
  Connection* oldest = nullptr;
  for (const Stage stage : {Stage::kIdle, Stage::kWaiting}) {
    const auto first = std::ranges::find_if(In(stage), [source](const Connection& each) {
      return source == nullptr || each.peer.source == *source;
    });
    if (first == In(stage).end()) continue;
    if (oldest == nullptr || first->since < oldest->since) oldest = &*first;
  }
  return oldest;
}

void Connections::MakeRoom(const Peer& peer, TimePoint now) {
  const size_t spare = limits_->spare_connections;
  if (CountsOf(peer).open >= limits_->source_requests_max + spare) {
    if (Connection* const oldest = OldestUnused(&peer.source)) return Drop(oldest, now);
  }
  const size_t answering = In(Stage::kShort).size();
  const size_t open =
      In(Stage::kIdle).size() + In(Stage::kWaiting).size() + In(Stage::kQueued).size() + answering;
  if (open < limits_->requests_max + spare) return;
  // Only monitoring gets beyond this number. Unread answers must not take all spare connections.
  const bool is_crowded = answering > limits_->requests_max + limits_->operator_requests;
  if (is_crowded && DropSlowReader(now - limits_->queue_for, now)) return;
  if (Connection* const oldest = OldestUnused(nullptr)) return Drop(oldest, now);
  DropSlowReader(now, now);
}

// libmicrohttpd sees the end of the connection and closes it.
void Connections::Drop(Connection* connection, TimePoint now) {
  Move(connection, Stage::kDropped, now);
  shutdown(connection->fd, SHUT_RDWR);
}

bool Connections::DropSlowReader(TimePoint began_before, TimePoint now) {
  const auto slow = std::ranges::find_if(In(Stage::kShort), &Connection::is_sending);
  if (slow == In(Stage::kShort).end() || slow->since > began_before) return false;
  Drop(&*slow, now);
  return true;
}

bool Connections::HasPlace(const Peer& peer) const {
  return In(Stage::kShort).size() < limits_->requests_max &&
         CountsOf(peer).answering < limits_->source_requests_max;
}

bool Connections::IsOperator(const Peer& peer) const {
  const auto is_same = [&peer](const Connection& other) {
    return other.peer.caller == Caller::kOwner && other.peer.process == peer.process;
  };
  return peer.caller == Caller::kOwner &&
         std::ranges::count_if(In(Stage::kShort), is_same) < kCommandRequestsMax;
}

void Connections::RefuseShort(Connection* connection, TimePoint now) {
  const bool is_of_source = CountsOf(connection->peer).answering >= limits_->source_requests_max;
  connection->refusal =
      MakeError({errors::kTooManyRequests,
                 is_of_source ? absl::StrCat("this address has reached the limit of ",
                                             limits_->source_requests_max, " concurrent requests")
                              : absl::StrCat("the agent has reached the limit of ",
                                             limits_->requests_max, " concurrent requests"),
                 "try again in a second"});
  connection->refusal->retry_after = "1";
  Move(connection, Stage::kWaiting, now);
}

void Connections::AdvanceQueue(TimePoint now) {
  if (In(Stage::kShort).size() >= limits_->requests_max) return;
  for (Connection& queued : In(Stage::kQueued)) {
    if (HasPlace(queued.peer)) return Move(&queued, Stage::kShort, now);
  }
}

}  // namespace muster::api
