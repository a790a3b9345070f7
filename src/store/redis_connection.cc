#include "src/store/redis_connection.h"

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
#include "absl/strings/str_replace.h"
#include "src/base/check.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/store/presence_store.h"
#include "src/store/url_text.h"

namespace muster::store {

absl::Status RedisLink::Open(const RedisHost& host, const RedisUrl& url, Duration budget,
                             TimePoint until) {
  Close();
  MUSTER_ASSIGN_OR_RETURN(const StoreThread::Addresses ips, thread_->LookUp(host.name, until));
  // Each address gets an equal share of the remaining time, so that a dead one does not use it all.
  const TimePoint deadline = std::min(until, thread_->Now() + budget);
  absl::Status status = absl::UnavailableError("the host has no address");
  for (size_t i = 0; i < ips.size() && !status.ok(); ++i) {
    const TimePoint now = thread_->Now();
    status =
        Connect(ips[i], host.port, now + (deadline - now) / static_cast<int64_t>(ips.size() - i));
  }
  if (!status.ok() || !url.has_tls) return status;
  auto tls = TlsSession::Start(thread_, socket(), host.name, url.tls, deadline);
  if (!tls.ok()) {
    Close();
    return tls.status();
  }
  tls_ = *std::move(tls);
  return absl::OkStatus();
}

absl::Status RedisLink::Connect(const std::string& ip, uint16_t port, TimePoint until) {
  context_.reset(redisConnectNonBlock(ip.c_str(), port));
  if (context_ == nullptr) return absl::ResourceExhaustedError("no memory for hiredis");
  std::string cause = context_->errstr;
  if (context_->err == 0) {
    int error = 0;
    socklen_t length = sizeof(error);
    const absl::Status connected = thread_->Await(context_->fd, POLLOUT, until);
    getsockopt(context_->fd, SOL_SOCKET, SO_ERROR, &error, &length);
    if (connected.ok() && error == 0) {
      reader_ = std::make_unique<RedisReader>();
      return absl::OkStatus();
    }
    if (absl::IsCancelled(connected)) {
      Close();
      return connected;
    }
    cause = connected.ok() ? std::strerror(error) : "does not answer";
  }
  Close();
  return absl::UnavailableError(
      absl::StrCat("cannot connect: ", ip, ": ", absl::AsciiStrToLower(cause)));
}

// Waits for the answer. Without AUTH, the next command could run as another user.
absl::Status RedisLink::LogIn(const RedisLogin& login, TimePoint until) {
  if (login.user.empty() && login.password.empty()) return absl::OkStatus();
  std::vector<std::string> auth = {"AUTH"};
  if (!login.user.empty()) auth.push_back(login.user);
  auth.push_back(login.password);
  absl::StatusOr<RedisReply> reply = Ask(auth, until);
  if (login.may_be_user && reply.ok() && (*reply)->type == REDIS_REPLY_ERROR) {
    reply = Ask({"AUTH", login.password, ""}, until);
  }
  if (!reply.ok() || (*reply)->type != REDIS_REPLY_ERROR) return reply.status();
  Close();
  return RedisAuthError(TextOf(**reply));
}

// Also closes the link if there is more than one reply. Otherwise the rest would be taken for the
// next reply.
absl::StatusOr<RedisReply> RedisLink::Ask(const std::vector<std::string>& command,
                                          TimePoint until) {
  if (!is_open()) {
    return absl::FailedPreconditionError("the server sent more than one reply to a command");
  }
  std::string bytes = absl::StrCat("*", command.size(), "\r\n");
  for (const std::string& word : command) {
    absl::StrAppend(&bytes, "$", word.size(), "\r\n", word, "\r\n");
  }
  const absl::Status sent = Send(bytes, until);
  // A plain server may have said why it closed the connection, such as "too many clients".
  absl::StatusOr<RedisReply> reply = sent.ok() || tls_ == nullptr ? ReadReply(until) : sent;
  // A TLS port closes the connection, or sends an alert.
  if (!has_replied_ && tls_ == nullptr &&
      (absl::IsUnavailable(reply.status()) || absl::IsFailedPrecondition(reply.status()))) {
    reply =
        absl::Status(reply.status().code(),
                     absl::StrCat(reply.status().message(),
                                  "; if this port needs TLS, change redis to rediss in the URL"));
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
    if (count < 0 && errno != EAGAIN) return absl::UnavailableError("connection lost");
    if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> RedisLink::Receive(TimePoint until) {
  if (tls_ != nullptr) return tls_->Receive(until);
  MUSTER_RETURN_IF_ERROR(thread_->Await(socket(), POLLIN, until));
  std::array<char, 8192> buffer;
  const ssize_t count = recv(socket(), buffer.data(), buffer.size(), 0);
  if (count == 0) return absl::UnavailableError("the server closed the connection");
  if (count < 0) {
    return absl::UnavailableError(absl::StrCat("connection lost: ", std::strerror(errno)));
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
  if (!master.ok() || *master != master_) Disconnect();
}

absl::StatusOr<RedisReply> RedisConnection::Run(const std::vector<std::string>& command) {
  for (bool is_kept = server_.is_open();; is_kept = false) {
    if (const absl::Status dialled = is_kept ? absl::OkStatus() : Dial(); !dialled.ok()) {
      Disconnect();
      return dialled;
    }
    absl::StatusOr<RedisReply> reply = server_.Ask(command);
    bool is_lost = !reply.ok() && !absl::IsCancelled(reply.status());
    if (reply.ok() && (*reply)->type == REDIS_REPLY_ERROR) {
      const absl::Status error = RedisError(TextOf(**reply), url_.login.password);
      // After any error except a missing script, connect again with a fresh URL. The server may
      // have a new password, or may have become a replica.
      if (!absl::IsNotFound(error)) server_.Close();
      is_lost = absl::IsUnauthenticated(error);
      reply = error;
    }
    if (!server_.is_open()) Disconnect();
    if (!is_kept || !is_lost) return reply;
  }
}

void RedisConnection::Disconnect() {
  server_.Close();
  sentinel_.Close();
}

absl::Status RedisConnection::Dial() {
  const absl::StatusOr<DatastoreUrl> url = source_();
  if (!url.ok()) {
    return absl::FailedPreconditionError(absl::StrCat("cannot connect: ", url.status().message()));
  }
  url_ = RedisUrl::Parse(url->text).value();
  return url_.master.empty() ? Enter(url_.hosts.front()) : DialMaster();
}

// Asks the sentinels in turn, until one names a server that is a master. Of the errors, it returns
// the one that says most: a master's, else that of a sentinel that runs, else the last. If
// the operation runs out of time, the next one begins with the next sentinel.
absl::Status RedisConnection::DialMaster() {
  absl::Status error;
  std::vector<RedisHost> tried;
  for (size_t i = 0; i < url_.hosts.size() && !absl::IsCancelled(error); ++i, ++turn_) {
    Disconnect();
    const absl::StatusOr<RedisHost> master = AskSentinel();
    if (absl::IsCancelled(master.status())) {
      error = master.status();
    } else if (!master.ok()) {
      if (!tried.empty() || !(error.ok() || absl::IsUnavailable(error))) continue;
      const absl::Status& cause = master.status();
      error = absl::Status(
          absl::IsDeadlineExceeded(cause) ? absl::StatusCode::kUnavailable : cause.code(),
          absl::StrCat("no sentinel names the master: ",
                       url_.hosts[turn_ % url_.hosts.size()].Shown(), ": ", cause.message()));
    } else if (std::find(tried.begin(), tried.end(), *master) == tried.end()) {
      tried.push_back(master_ = *master);
      error = Enter(master_);
      if (error.ok()) error = CheckRole();
      if (error.ok()) return error;
      std::string cause(error.message());
      // Another scheme would not fit the sentinel that has just answered.
      if (cause.find("change redis") != std::string::npos) {
        cause = cause.substr(0, cause.find("; ")) +
                "; turn TLS on for both the sentinels and the master, or off for both";
      }
      error = absl::Status(error.code(), absl::StrCat("the sentinels name ", master_.Shown(),
                                                      " as the master: ", cause));
    }
  }
  return error;
}

absl::StatusOr<RedisHost> RedisConnection::AskSentinel() {
  const RedisHost& host = url_.hosts[turn_ % url_.hosts.size()];
  TimePoint until = thread_->Now() + kSentinelBudget;
  if (!sentinel_.is_open()) {
    MUSTER_RETURN_IF_ERROR(sentinel_.Open(host, url_, kSentinelBudget, until));
    until = thread_->Now() + kSentinelBudget;
    const absl::Status login = sentinel_.LogIn(url_.sentinel_login, until);
    if (absl::IsUnauthenticated(login)) {
      return absl::UnauthenticatedError(
          "it refused the login; correct sentinel_username and sentinel_password in the URL");
    }
    MUSTER_RETURN_IF_ERROR(login);
  }
  MUSTER_ASSIGN_OR_RETURN(
      const RedisReply reply,
      sentinel_.Ask({"SENTINEL", "get-master-addr-by-name", url_.master}, until));
  if (reply->type == REDIS_REPLY_NIL) {
    return absl::FailedPreconditionError(absl::StrCat(
        "it knows no master of this name; list the names with: redis-cli",
        url_.has_tls ? " --tls" : "", " -h ", host.name, " -p ", host.port, " SENTINEL MASTERS"));
  }
  if (reply->type == REDIS_REPLY_ERROR) {
    const absl::Status error = RedisError(TextOf(*reply), url_.sentinel_login.password);
    // kNotFound would mean a missing script to the caller.
    if (!absl::IsUnauthenticated(error)) return absl::FailedPreconditionError(error.message());
    return absl::UnauthenticatedError(
        "it demands a login; add sentinel_password=... to the URL, and with ACLs also "
        "sentinel_username=...");
  }
  std::optional<RedisHost> master = ReadRedisMaster(*reply);
  if (!master) return absl::FailedPreconditionError("its reply is no address; is that a sentinel?");
  return *std::move(master);
}

// Waits for each answer. Without SELECT, the next command would run in another database.
absl::Status RedisConnection::Enter(const RedisHost& host) {
  MUSTER_RETURN_IF_ERROR(server_.Open(host, url_, PresenceStore::kConnectBudget));
  MUSTER_RETURN_IF_ERROR(server_.LogIn(url_.login));
  if (url_.database == 0) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(const RedisReply reply,
                          server_.Ask({"SELECT", absl::StrCat(url_.database)}));
  if (reply->type != REDIS_REPLY_ERROR) return absl::OkStatus();
  return RedisError(TextOf(*reply), url_.login.password);
}

// Every user may call HELLO, but ROLE is in the ACL category @dangerous. Redis 5 has only ROLE.
absl::Status RedisConnection::CheckRole() {
  absl::StatusOr<RedisReply> reply = server_.Ask({"HELLO", "2"});
  if (reply.ok() && (*reply)->type == REDIS_REPLY_ERROR) reply = server_.Ask({"ROLE"});
  if (!reply.ok() || IsRedisMaster(**reply)) return reply.status();
  if ((*reply)->type == REDIS_REPLY_ERROR) return RedisError(TextOf(**reply), url_.login.password);
  return absl::UnavailableError("it is not a master; a failover may be in progress");
}

std::optional<RedisHost> ReadRedisMaster(const redisReply& reply) {
  if (reply.type != REDIS_REPLY_ARRAY || reply.elements != 2) return std::nullopt;
  const std::string name(TextOf(*reply.element[0]));
  const std::optional<int> port = ParseNumber(TextOf(*reply.element[1]), 1, 65535);
  if (!port) return std::nullopt;
  const RedisHost host = {name, static_cast<uint16_t>(*port)};
  const absl::StatusOr<RedisHost> valid = RedisHost::Parse(host.Shown(), host.port);
  if (!valid.ok() || *valid != host) return std::nullopt;
  return host;
}

bool IsRedisMaster(const redisReply& reply) {
  if (reply.type != REDIS_REPLY_ARRAY || reply.elements == 0) return false;
  for (size_t i = 0; i + 1 < reply.elements; i += 2) {
    if (TextOf(*reply.element[i]) == "role") return TextOf(*reply.element[i + 1]) == "master";
  }
  return TextOf(*reply.element[0]) == "master";
}

namespace {

constexpr size_t kTextBytesMax = 200;

struct Meaning {
  std::string_view sign;
  absl::StatusCode code;
};

// Errors that are known by their first word.
constexpr Meaning kWords[] = {
    {"NOAUTH", absl::StatusCode::kUnauthenticated},
    {"WRONGPASS", absl::StatusCode::kUnauthenticated},
    {"NOPERM", absl::StatusCode::kPermissionDenied},
    {"DENIED", absl::StatusCode::kPermissionDenied},  // protected mode
    {"OOM", absl::StatusCode::kResourceExhausted},
    {"READONLY", absl::StatusCode::kFailedPrecondition},
    {"MISCONF", absl::StatusCode::kFailedPrecondition},
    {"NOREPLICAS", absl::StatusCode::kFailedPrecondition},
    {"MOVED", absl::StatusCode::kFailedPrecondition},
    {"NOSCRIPT", absl::StatusCode::kNotFound},
    {"LOADING", absl::StatusCode::kUnavailable},
    {"BUSY", absl::StatusCode::kUnavailable},
    {"MASTERDOWN", absl::StatusCode::kUnavailable},
    {"TRYAGAIN", absl::StatusCode::kUnavailable},
    {"CLUSTERDOWN", absl::StatusCode::kUnavailable},
};

// Errors that begin with ERR, and are known by a part of their text.
constexpr Meaning kTexts[] = {
    {"invalid password", absl::StatusCode::kUnauthenticated},
    {"operation not permitted", absl::StatusCode::kUnauthenticated},
    {"ACL failure in script", absl::StatusCode::kPermissionDenied},
    {"user executing the script can't", absl::StatusCode::kPermissionDenied},
    {"max number of clients", absl::StatusCode::kUnavailable},
};

// Null if the error is not known.
const Meaning* MeaningOf(std::string_view reply) {
  const std::string_view first = reply.substr(0, reply.find(' '));
  for (const Meaning& word : kWords) {
    if (first == word.sign) return &word;
  }
  for (const Meaning& text : kTexts) {
    if (reply.find(text.sign) != std::string_view::npos) return &text;
  }
  // Redis 6 quotes an error within a script: "ERR Error running script (...): -OOM ...".
  for (const Meaning& word : kWords) {
    if (reply.find(absl::StrCat("-", ToAbsl(word.sign), " ")) != std::string_view::npos) {
      return &word;
    }
  }
  return nullptr;
}

std::string Printable(std::string_view reply, std::string_view secret) {
  std::string text(reply);
  // Replace the secret before the text is cut. Otherwise a part of it could remain.
  if (!secret.empty()) text = absl::StrReplaceAll(text, {{ToAbsl(secret), "***"}});
  if (text.size() > kTextBytesMax) text = text.substr(0, kTextBytesMax) + "...";
  for (char& c : text) {
    if (!absl::ascii_isprint(static_cast<unsigned char>(c))) c = '?';
  }
  return text;
}

absl::Status TooLong() {
  return absl::FailedPreconditionError(absl::StrCat("the server sent more than ",
                                                    RedisReader::kReplyBytesMax / 1024,
                                                    " KiB in one reply; is that Redis?"));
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

absl::Status RedisError(std::string_view reply, std::string_view secret) {
  const Meaning* const meaning = MeaningOf(reply);
  const char* remedy = "";
  if (meaning != nullptr && meaning->sign == "MOVED") {
    remedy =
        "; this is a Redis Cluster: write the node that its answer names into the datastore URL";
  } else if (reply.starts_with("ERR unknown command")) {
    remedy = "; a sentinel needs redis+sentinel://HOST/MASTER, and a server needs redis://HOST";
  }
  return absl::Status(meaning == nullptr ? absl::StatusCode::kFailedPrecondition : meaning->code,
                      absl::StrCat("the server answered: ", Printable(reply, secret), remedy));
}

absl::Status RedisAuthError(std::string_view reply) {
  const Meaning* const meaning = MeaningOf(reply);
  if (meaning != nullptr && (meaning->code == absl::StatusCode::kUnavailable ||
                             meaning->code == absl::StatusCode::kPermissionDenied)) {
    // Loading, too many clients or protected mode. The user and the password may be right.
    return absl::Status(meaning->code, absl::StrCat("the server does not accept logins now: ",
                                                    ToAbsl(meaning->sign)));
  }
  return absl::UnauthenticatedError(
      "the server refused the user or the password; correct the datastore URL");
}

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
    return absl::FailedPreconditionError("the server does not speak the Redis protocol");
  }
  if (reply != nullptr) taken_ = 0;
  return RedisReply(static_cast<redisReply*>(reply));
}

}  // namespace muster::store
