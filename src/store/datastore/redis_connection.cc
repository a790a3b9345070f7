#include "src/store/datastore/redis_connection.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/base/address.h"
#include "src/base/check.h"
#include "src/base/status_macros.h"
#include "src/base/system_error.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/network_errors.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/datastore/redis_errors.h"
#include "src/store/datastore/url_text.h"

namespace muster::store {
namespace {

constexpr char kSameTls[] = "enable TLS on both the sentinels and the master, or on neither";

// The pauses before a command is repeated after a redirect or TRYAGAIN. A slot with a few thousand
// small keys migrates within their sum. Longer faults are left to the retries of the caller.
constexpr std::array kRedisPausesMs = {0, 0, 50, 150, 400, 900};

// Whether another node could not change this result. kNotFound is a missing script.
bool IsFinalResult(const absl::Status& status) {
  return status.ok() || absl::IsNotFound(status) || absl::IsCancelled(status);
}

Error BehindRedirect(const RedisNode& node, const absl::Status& status) {
  return Error::Of(status).At("the Redis Cluster redirects to " + node.host.Shown());
}

}  // namespace

absl::Status RedisLink::Open(const RedisNode& node, const RedisUrl& url, Duration budget,
                             TimePoint look_up_until) {
  Close();
  is_scheme_right_ = to_ == To::kServer && !url.master.empty();
  MUSTER_ASSIGN_OR_RETURN(const StoreThread::Addresses ips,
                          thread_->LookUp(node.host.name, look_up_until));
  if (ips.empty()) return Error(errors::kNameUnknown, "the host has no address");
  HostFailures failures;
  TimePoint deadline;
  for (size_t i = 0; i < ips.size() && !is_open(); ++i) {
    deadline = thread_->Allow(budget);
    const Error error = Connect(ips[i], node.host.port, deadline);
    if (error.kind == absl::StatusCode::kCancelled) return error;
    if (!error.ok()) failures.Add(ips[i], error);
  }
  if (!is_open()) return failures.Sum().At("cannot connect");
  if (!url.has_tls) return absl::OkStatus();
  auto tls = TlsSession::Start(thread_, socket(), node.tls_name, url.tls, deadline);
  if (!tls.ok()) {
    Close();
    const Error error = Error::Of(tls.status());
    return is_scheme_right_ && error.Is(errors::kDatastoreTls) ? error.WithRemedy(kSameTls) : error;
  }
  tls_ = *std::move(tls);
  return absl::OkStatus();
}

Error RedisLink::Connect(const std::string& ip, uint16_t port, TimePoint until) {
  context_.reset(redisConnectNonBlock(ip.c_str(), port));
  if (context_ == nullptr)
    return SystemError(ENOMEM).WithKind(absl::StatusCode::kResourceExhausted);
  const std::string words = context_->errstr;
  int number = ConnectErrnoIn(words);
  if (context_->err == 0) {
    socklen_t length = sizeof(number);
    const absl::Status connected = thread_->Await(context_->fd, POLLOUT, until);
    getsockopt(context_->fd, SOL_SOCKET, SO_ERROR, &number, &length);
    if (connected.ok() && number == 0) {
      reader_ = std::make_unique<RedisReader>();
      return {};
    }
    if (absl::IsCancelled(connected)) {
      Close();
      return Error::Of(connected);
    }
    if (!connected.ok()) number = ETIMEDOUT;
  }
  Close();
  if (number == 0) return {errors::kSystemError, absl::AsciiStrToLower(words)};
  return ConnectError(number, ip,
                      to_ == To::kServer ? "bind in redis.conf" : "bind in sentinel.conf");
}

// Waits for the answer. Without AUTH, the next command could run as another user.
absl::Status RedisLink::LogIn(const RedisLogin& login, TimePoint until) {
  if (login.user.empty() && login.password.empty()) return absl::OkStatus();
  std::vector<std::string> auth = {"AUTH"};
  if (!login.user.empty()) auth.push_back(login.user);
  auth.push_back(login.password);
  absl::StatusOr<RedisReply> reply = Ask(auth, until);
  if (!reply.ok() || (*reply)->type != REDIS_REPLY_ERROR) return reply.status();
  const Error error = RedisAuthError(TextOf(**reply));
  if (login.may_be_user && error.Is(errors::kDatastoreLogin)) {
    reply = Ask({"AUTH", login.password, ""}, until);
    if (!reply.ok() || (*reply)->type != REDIS_REPLY_ERROR) return reply.status();
  }
  Close();
  return to_ == To::kServer ? error : AsSentinelError(error);
}

// Also closes the link if there is more than one reply. Otherwise the rest would be taken for the
// next reply.
absl::StatusOr<RedisReply> RedisLink::Ask(const std::vector<std::string>& command,
                                          TimePoint until) {
  if (!is_open()) {
    return WrongServerError("the server sent more than one reply to a command");
  }
  std::string bytes = absl::StrCat("*", command.size(), "\r\n");
  for (const std::string& word : command) {
    absl::StrAppend(&bytes, "$", word.size(), "\r\n", word, "\r\n");
  }
  const absl::Status sent = Send(bytes, until);
  // A plain server may have said why it closed the connection, such as "too many clients".
  absl::StatusOr<RedisReply> reply = sent.ok() || tls_ == nullptr ? ReadReply(until) : sent;
  // A TLS port closes the connection, or sends an alert.
  if (!has_replied_ && tls_ == nullptr) {
    const Error error = Error::Of(reply.status());
    if (error.Is(errors::kDatastoreHungUp) || error.Is(errors::kWrongServer)) {
      reply = error.WithRemedy(absl::StrCat(
          is_scheme_right_ ? kSameTls : "if this port needs TLS, change redis to rediss in the URL",
          "; otherwise ", error.remedy));
    }
  }
  has_replied_ = true;
  if (!reply.ok() || !sent.ok() || !reader_->empty()) Close();
  return reply;
}

absl::Status RedisLink::Send(std::string_view bytes, TimePoint until) {
  if (tls_ != nullptr) return tls_->Send(bytes, until);
  while (!bytes.empty()) {
    MUSTER_RETURN_IF_ERROR(thread_->Await(socket(), POLLOUT, until));
    const ssize_t count = send(socket(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count < 0 && errno != EAGAIN) return HungUpError("connection lost");
    if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> RedisLink::Receive(TimePoint until) {
  if (tls_ != nullptr) return tls_->Receive(until);
  MUSTER_RETURN_IF_ERROR(thread_->Await(socket(), POLLIN, until));
  std::array<char, 8192> buffer;
  const ssize_t count = recv(socket(), buffer.data(), buffer.size(), 0);
  if (count == 0) return HungUpError("the server closed the connection");
  if (count < 0) {
    return HungUpError(absl::StrCat("connection lost: ", std::strerror(errno)));
  }
  return std::string(buffer.data(), static_cast<size_t>(count));
}

absl::StatusOr<RedisReply> RedisLink::ReadReply(TimePoint until) {
  while (true) {
    absl::StatusOr<RedisReply> reply = reader_->Next();
    if (!reply.ok() || *reply != nullptr) return reply;
    MUSTER_ASSIGN_OR_RETURN(const std::string bytes, Receive(until));
    MUSTER_RETURN_IF_ERROR(reader_->Feed(bytes));
  }
}

void RedisLink::Close() {
  tls_.reset();
  context_.reset();
  reader_.reset();
  has_replied_ = false;
}

void RedisConnection::CheckMaster() {
  if (url_.master.empty() || !server_.is_open()) return;
  const absl::StatusOr<RedisHost> master = AskSentinel();
  if (!master.ok()) ++turn_;
  if (!master.ok() || *master != node_.host) Disconnect();
}

absl::StatusOr<RedisReply> RedisConnection::Run(const std::vector<std::string>& command) {
  failed_.clear();
  if (server_.is_open()) {
    absl::StatusOr<RedisReply> reply = Follow(command);
    const bool is_lost = !reply.ok();
    reply = Conclude(std::move(reply));
    const bool may_recover = is_lost || absl::IsUnauthenticated(reply.status()) || HasOtherNodes();
    if (IsFinalResult(reply.status()) || !may_recover) return reply;
  }
  MUSTER_ASSIGN_OR_RETURN(const DatastoreUrl fresh, source_());
  RedisUrl url = RedisUrl::Parse(fresh.text).value();
  // The login of a new URL must not go to a node of the old one.
  if (url != url_) owner_.reset();
  url_ = std::move(url);
  if (url_.master.empty()) return AskNodes(command);
  const absl::Status dialled = DialMaster();
  return Conclude(dialled.ok() ? Follow(command) : dialled);
}

absl::StatusOr<RedisReply> RedisConnection::RunOnSameServer(
    const std::vector<std::string>& command) {
  return Conclude(server_.Ask(command, ReplyDeadline()));
}

// Tries the nodes of the URL in turn, and then the last owner of the keys. The URL comes first,
// because its names may lead to another cluster by now.
absl::StatusOr<RedisReply> RedisConnection::AskNodes(const std::vector<std::string>& command) {
  std::vector<RedisNode> nodes;
  nodes.reserve(url_.hosts.size() + 1);
  for (size_t i = 0; i < url_.hosts.size(); ++i) {
    nodes.push_back(RedisNode::At(url_.hosts[(turn_ + i) % url_.hosts.size()]));
  }
  if (owner_ && HasOtherNodes()) nodes.push_back(*owner_);
  HostFailures failures;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (failed_.contains(nodes[i].host.Shown())) continue;
    node_ = nodes[i];
    const absl::Status entered = Enter(node_, &server_);
    absl::StatusOr<RedisReply> reply = Conclude(entered.ok() ? Follow(command) : entered);
    if (IsFinalResult(reply.status())) {
      turn_ += i;
      return reply;
    }
    Error error = Error::Of(reply.status());
    failed_.emplace(node_.host.Shown(), error);
    if (node_.host != nodes[i].host) error = BehindRedirect(node_, error);
    if (nodes.size() == 1) return error;
    failures.Add(nodes[i].host.Shown(), error);
  }
  return failures.Sum();
}

// Sends the command over `server_`, follows redirects, and waits for a short slot migration. During
// a migration, a script gets TRYAGAIN unless one of the two nodes has all its keys.
absl::StatusOr<RedisReply> RedisConnection::Follow(const std::vector<std::string>& command) {
  for (size_t tries = 0;; ++tries) {
    MUSTER_ASSIGN_OR_RETURN(RedisReply reply, server_.Ask(command, ReplyDeadline()));
    if (reply->type != REDIS_REPLY_ERROR || !url_.master.empty()) return reply;
    const std::optional<RedisRedirect> redirect = ReadRedisRedirect(TextOf(*reply), node_.host);
    if (redirect && redirect->is_ask) {
      const RedisNode importer = RedirectTarget(redirect->host);
      absl::StatusOr<RedisReply> imported = AskImporter(importer, command);
      if (!imported.ok()) return BehindRedirect(importer, imported.status());
      reply = *std::move(imported);
      // Other errors can end with the migration, even NOPERM for ASKING.
      if (reply->type != REDIS_REPLY_ERROR || absl::IsNotFound(ServerError(*reply))) return reply;
    }
    if (tries == kRedisPausesMs.size() || !(redirect || IsRedisMigrationError(TextOf(*reply)))) {
      return reply;
    }
    const absl::Status paused =
        thread_->Await(-1, 0, thread_->Allow(Duration::Millis(kRedisPausesMs[tries])));
    if (!absl::IsDeadlineExceeded(paused)) return paused;
    if (redirect && !redirect->is_ask) {
      node_ = RedirectTarget(redirect->host);
      MUSTER_RETURN_IF_ERROR(Enter(node_, &server_));
    }
  }
}

// Uses a link of its own, because the next command must go to the owner of the slot again.
absl::StatusOr<RedisReply> RedisConnection::AskImporter(const RedisNode& node,
                                                        const std::vector<std::string>& command) {
  RedisLink link(thread_, RedisLink::To::kServer);
  MUSTER_RETURN_IF_ERROR(Enter(node, &link));
  MUSTER_ASSIGN_OR_RETURN(RedisReply asking, link.Ask({"ASKING"}, AllowServer()));
  if (asking->type == REDIS_REPLY_ERROR) return asking;
  return link.Ask(command, AllowServer());
}

// Converts an error reply. After any error except a missing script, the next command connects again
// with a fresh URL. The server may have a new password, or may have become a replica.
absl::StatusOr<RedisReply> RedisConnection::Conclude(absl::StatusOr<RedisReply> reply) {
  if (!reply.ok()) {
    Disconnect();
    return reply;
  }
  if ((*reply)->type == REDIS_REPLY_ERROR) reply = ServerError(**reply);
  const bool is_served = IsFinalResult(reply.status());
  if (is_served) owner_ = node_;
  if (!is_served || !server_.is_open()) Disconnect();
  return reply;
}

// A managed cluster redirects to an IP, but its certificates have the name that led there.
RedisNode RedisConnection::RedirectTarget(const RedisHost& host) const {
  const auto is_ip = [](const RedisHost& each) { return Address::Parse(each.Shown()).ok(); };
  const bool keeps_name = is_ip(host) && !is_ip({node_.tls_name, host.port});
  return {host, keeps_name ? node_.tls_name : host.name};
}

bool RedisConnection::HasOtherNodes() const {
  return url_.master.empty() &&
         (url_.hosts.size() > 1 || (owner_ && owner_->host != url_.hosts.front()));
}

// A node that hangs must leave time for the others. This does not prolong the operation, because a
// scan can have many commands.
TimePoint RedisConnection::ReplyDeadline() const {
  return HasOtherNodes() ? thread_->Now() + PresenceStore::kConnectBudget : TimePoint::Never();
}

void RedisConnection::Disconnect() {
  server_.Close();
  sentinel_.Close();
}

Error RedisConnection::ServerError(const redisReply& reply) const {
  const RedisLogin& login = url_.login;
  // A lone word may be the user, but it is a secret.
  const bool is_default = login.user.empty() && !login.may_be_user;
  return RedisError(TextOf(reply), login.password, is_default ? "default" : login.user);
}

// Asks the sentinels in turn, until one names a server that is a master. The error is about the
// servers that they have named, or else about the sentinels.
absl::Status RedisConnection::DialMaster() {
  HostFailures sentinels;
  HostFailures masters;
  // That of the first sentinel that runs.
  absl::StatusCode kind = absl::StatusCode::kUnavailable;
  std::vector<RedisHost> tried;
  for (size_t i = 0; i < url_.hosts.size(); ++i, ++turn_) {
    Disconnect();
    const absl::StatusOr<RedisHost> master = AskSentinel();
    absl::Status status = master.status();
    if (!master.ok()) {
      sentinels.Add(url_.hosts[turn_ % url_.hosts.size()].Shown(), Error::Of(status));
      if (kind == absl::StatusCode::kUnavailable && !absl::IsDeadlineExceeded(status))
        kind = status.code();
    } else if (std::find(tried.begin(), tried.end(), *master) == tried.end()) {
      tried.push_back(*master);
      node_ = RedisNode::At(*master);
      status = Enter(node_, &server_);
      if (status.ok()) status = CheckRole();
      if (status.ok()) return status;
      masters.Add("", Error::Of(status).At(absl::StrCat("the sentinels report ", master->Shown(),
                                                        " as the master")));
    }
    if (absl::IsCancelled(status)) {
      ++turn_;
      return status;
    }
  }
  if (!masters.empty()) return masters.Sum();
  return sentinels.Sum().At("no sentinel reports a master").WithKind(kind);
}

absl::StatusOr<RedisHost> RedisConnection::AskSentinel() {
  const RedisHost& host = url_.hosts[turn_ % url_.hosts.size()];
  TimePoint until = thread_->Allow(kSentinelBudget);
  if (!sentinel_.is_open()) {
    MUSTER_RETURN_IF_ERROR(sentinel_.Open(RedisNode::At(host), url_, kSentinelBudget, until));
    until = thread_->Allow(kSentinelBudget);
    const absl::Status login = sentinel_.LogIn(url_.sentinel_login, until);
    if (absl::IsUnauthenticated(login)) {
      return Error(errors::kDatastoreLogin, "it rejected the login",
                   "correct sentinel_username and sentinel_password in the URL");
    }
    MUSTER_RETURN_IF_ERROR(login);
  }
  MUSTER_ASSIGN_OR_RETURN(
      const RedisReply reply,
      sentinel_.Ask({"SENTINEL", "get-master-addr-by-name", url_.master}, until));
  if (reply->type == REDIS_REPLY_NIL) {
    return Error(errors::kNoRedisMaster, "it does not monitor a master with this name",
                 absl::StrCat("list the names with: redis-cli", url_.has_tls ? " --tls" : "",
                              " -h ", host.name, " -p ", host.port, " SENTINEL MASTERS"));
  }
  if (reply->type == REDIS_REPLY_ERROR) {
    const Error error = RedisError(TextOf(*reply), url_.sentinel_login.password);
    if (error.Is(errors::kDatastoreLogin)) {
      return Error(
          errors::kDatastoreLogin, "it requires a login",
          "add sentinel_password=... to the URL, and with ACLs also sentinel_username=...");
    }
    // kNotFound would mean a missing script to the caller.
    return AsSentinelError(error).WithKind(absl::StatusCode::kFailedPrecondition);
  }
  std::optional<RedisHost> master = ReadRedisMaster(*reply);
  if (!master) return WrongServerError("its reply is not an address, so it may not be a sentinel");
  return *std::move(master);
}

// The end of a step of the login. A server that hangs must leave time for the next sentinel or
// node, and for an error that names it.
TimePoint RedisConnection::AllowServer() {
  const bool is_only_server = url_.master.empty() && !HasOtherNodes();
  return is_only_server ? TimePoint::Never() : thread_->Allow(PresenceStore::kConnectBudget);
}

// Waits for each answer. Without SELECT, the next command would run in another database.
absl::Status RedisConnection::Enter(const RedisNode& node, RedisLink* link) {
  if (const auto known = failed_.find(node.host.Shown()); known != failed_.end()) {
    return known->second;
  }
  const TimePoint look_up_until = HasOtherNodes() ? AllowServer() : TimePoint::Never();
  MUSTER_RETURN_IF_ERROR(link->Open(node, url_, PresenceStore::kConnectBudget, look_up_until));
  MUSTER_RETURN_IF_ERROR(link->LogIn(url_.login, AllowServer()));
  if (url_.database == 0) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(const RedisReply reply,
                          link->Ask({"SELECT", absl::StrCat(url_.database)}, AllowServer()));
  if (reply->type != REDIS_REPLY_ERROR) return absl::OkStatus();
  return ServerError(*reply);
}

// Every user may call HELLO, but ROLE is in the ACL category @dangerous. Redis 5 has only ROLE.
absl::Status RedisConnection::CheckRole() {
  absl::StatusOr<RedisReply> reply = server_.Ask({"HELLO", "2"}, AllowServer());
  if (reply.ok() && (*reply)->type == REDIS_REPLY_ERROR)
    reply = server_.Ask({"ROLE"}, AllowServer());
  if (!reply.ok() || IsRedisMaster(**reply)) return reply.status();
  if ((*reply)->type == REDIS_REPLY_ERROR) return ServerError(**reply);
  return Error(errors::kNoRedisMaster, "it is not a master",
               "wait for the failover to finish; if this persists, see the logs of the sentinels")
      .WithKind(absl::StatusCode::kUnavailable);
}

namespace {

std::optional<RedisHost> HostAt(std::string_view name, std::string_view port_text) {
  const std::optional<int> port = ParseNumber(port_text, 1, 65535);
  if (!port) return std::nullopt;
  const RedisHost host = {std::string(name), static_cast<uint16_t>(*port)};
  const absl::StatusOr<RedisHost> valid = RedisHost::Parse(host.Shown(), host.port);
  if (!valid.ok() || *valid != host) return std::nullopt;
  return host;
}

}  // namespace

std::optional<RedisHost> ReadRedisMaster(const redisReply& reply) {
  if (reply.type != REDIS_REPLY_ARRAY || reply.elements != 2) return std::nullopt;
  return HostAt(TextOf(*reply.element[0]), TextOf(*reply.element[1]));
}

std::optional<RedisRedirect> ReadRedisRedirect(std::string_view reply, const RedisHost& asked) {
  const bool is_ask = reply.starts_with("ASK ");
  if (!is_ask && !reply.starts_with("MOVED ")) return std::nullopt;
  const std::string_view place = reply.substr(reply.rfind(' ') + 1);
  const size_t colon = place.rfind(':');  // an IPv6 address has no brackets
  if (colon == std::string_view::npos) return std::nullopt;
  const std::optional<RedisHost> host =
      HostAt(colon == 0 ? asked.name : place.substr(0, colon), place.substr(colon + 1));
  if (!host) return std::nullopt;
  return RedisRedirect{*host, is_ask};
}

bool IsRedisMaster(const redisReply& reply) {
  if (reply.type != REDIS_REPLY_ARRAY || reply.elements == 0) return false;
  for (size_t i = 0; i + 1 < reply.elements; i += 2) {
    if (TextOf(*reply.element[i]) == "role") return TextOf(*reply.element[i + 1]) == "master";
  }
  return TextOf(*reply.element[0]) == "master";
}

namespace {

absl::Status TooLong() {
  return WrongServerError(absl::StrCat("the server sent more than ",
                                       RedisReader::kReplyBytesMax / 1024,
                                       " KiB in one reply, so it may not be Redis"));
}

// Since version 1, hiredis also parses the types of RESP3, and arrays of any depth. We ask for
// neither, and it frees arrays by recursion.
bool IsExpected(const redisReadTask* task) {
  constexpr int kDepthMax = 8;
  int depth = 0;
  for (const redisReadTask* each = task->parent; each != nullptr; each = each->parent) ++depth;
  return task->type <= REDIS_REPLY_ERROR && depth <= kDepthMax;
}

}  // namespace

// Creates an object of `bytes` with the function of hiredis. Returns null if the reply is too
// large or not expected. Then hiredis stops with an error.
template <auto kCreate, typename... Arguments>
void* RedisReader::Create(size_t bytes, const redisReadTask* task, Arguments... arguments) {
  if (!IsExpected(task)) return nullptr;
  auto* self = static_cast<RedisReader*>(task->privdata);
  self->taken_ += sizeof(redisReply) + bytes;
  return self->taken_ > kReplyBytesMax ? nullptr : (self->plain_->*kCreate)(task, arguments...);
}

RedisReader::RedisReader() : reader_(redisReaderCreate()) {
  MUSTER_CHECK(reader_ != nullptr);
  plain_ = reader_->fn;
  functions_ = *plain_;
  using Functions = redisReplyObjectFunctions;
  functions_.createString = [](const redisReadTask* task, char* text, size_t length) {
    return Create<&Functions::createString>(length, task, text, length);
  };
  functions_.createArray = [](const redisReadTask* task, auto elements) {
    const size_t bytes = static_cast<size_t>(elements) * sizeof(redisReply*);
    return Create<&Functions::createArray>(bytes, task, elements);
  };
  functions_.createInteger = [](const redisReadTask* task, long long value) {
    return Create<&Functions::createInteger>(0, task, value);
  };
  functions_.createNil = [](const redisReadTask* task) {
    return Create<&Functions::createNil>(0, task);
  };
#if HIREDIS_MAJOR >= 1
  functions_.createDouble = [](auto...) -> void* { return nullptr; };
  functions_.createBool = [](auto...) -> void* { return nullptr; };
#endif
  reader_->fn = &functions_;
  reader_->privdata = this;
}

RedisReader::~RedisReader() { redisReaderFree(reader_); }

absl::Status RedisReader::Feed(std::string_view bytes) {
  // This counts the data that is not parsed yet, such as an incomplete line.
  if (reader_->len - reader_->pos + bytes.size() > kReplyBytesMax) return TooLong();
  if (redisReaderFeed(reader_, bytes.data(), bytes.size()) != REDIS_OK) return TooLong();
  return absl::OkStatus();
}

absl::StatusOr<RedisReply> RedisReader::Next() {
  void* reply = nullptr;
  if (redisReaderGetReply(reader_, &reply) != REDIS_OK) {
    if (taken_ > kReplyBytesMax) return TooLong();
    return WrongServerError("the server does not use the Redis protocol");
  }
  if (reply != nullptr) taken_ = 0;
  return RedisReply(static_cast<redisReply*>(reply));
}

}  // namespace muster::store
