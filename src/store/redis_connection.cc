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
namespace {

constexpr size_t kHostBytesMax = 255;
constexpr std::string_view kRedisScheme = "redis://";
constexpr std::string_view kRedisForm = "write redis://[user[:password]@]host[:port][/db]";

// `text` is user[:password], without the '@'.
absl::Status ParseUserInfo(std::string_view text, RedisUrl* url) {
  const size_t colon = text.find(':');
  const std::optional<std::string> user = PercentDecode(text.substr(0, colon));
  const std::optional<std::string> password =
      PercentDecode(colon == std::string_view::npos ? std::string_view() : text.substr(colon + 1));
  if (!user || !password) {
    return InvalidUrl("has a '%' without two hex digits after it, or has %00", kHowToEscape);
  }
  url->user = *user;
  url->password = *password;
  url->may_be_user = colon == std::string_view::npos && !text.empty();
  if (url->may_be_user) std::swap(url->user, url->password);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<RedisUrl> RedisUrl::Parse(std::string_view text) {
  if (!text.starts_with(kRedisScheme)) {
    return InvalidUrl(
        "asks for Redis over TLS (rediss://), which this agent does not speak",
        "use redis:// within a network you trust, or through a TLS tunnel on this host");
  }
  text.remove_prefix(kRedisScheme.size());
  RedisUrl url;
  const size_t at = text.rfind('@');
  const std::string_view user_info = text.substr(0, at == std::string_view::npos ? 0 : at);
  if (user_info.find_first_of("/?#@") != std::string_view::npos) {
    return InvalidUrl("has a '/', '?', '#' or '@' before the last '@'", kHowToEscape);
  }
  MUSTER_RETURN_IF_ERROR(ParseUserInfo(user_info, &url));
  if (at != std::string_view::npos) text.remove_prefix(at + 1);
  if (text.find_first_of("?#") != std::string_view::npos) {
    return InvalidUrl("has parameters, but a Redis URL takes none",
                      absl::StrCat(ToAbsl(kRedisForm), "; ", ToAbsl(kHowToEscape)));
  }
  const size_t slash = text.find('/');
  std::string_view host, port;
  MUSTER_RETURN_IF_ERROR(SplitHostPort(text.substr(0, slash), kRedisForm, &host, &port));
  const bool is_ipv6 = host.find(':') != std::string_view::npos;
  if (host.empty() || host.size() > kHostBytesMax ||
      (!is_ipv6 && !std::all_of(host.begin(), host.end(), IsHostByte))) {
    return InvalidUrl("has no host name or address", kRedisForm);
  }
  url.host = host;
  if (!port.empty()) url.port = static_cast<uint16_t>(*ParseNumber(port, 1, 65535));
  if (slash == std::string_view::npos || slash + 1 == text.size()) return url;
  const std::optional<int> database = ParseNumber(text.substr(slash + 1), 0, 1'000'000);
  if (!database) {
    return InvalidUrl("has a database that is not a number",
                      "write redis://host:6379/0, or leave it out");
  }
  url.database = *database;
  return url;
}

std::string RedisUrl::Shown() const {
  std::string shown = "redis://";
  if (!user.empty() || !password.empty()) {
    shown += PercentEncode(user);
    if (!may_be_user) shown += ":";
    if (!password.empty()) shown += kHiddenSecret;
    shown += "@";
  }
  const bool is_ipv6 = host.find(':') != std::string::npos;
  absl::StrAppend(&shown, is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "", ":", port, "/", database);
  return shown;
}

absl::StatusOr<RedisReply> RedisConnection::Run(const std::vector<std::string>& command) {
  for (bool is_kept = context_ != nullptr;; is_kept = false) {
    if (!is_kept) MUSTER_RETURN_IF_ERROR(Dial());
    absl::StatusOr<RedisReply> reply = Ask(command);
    bool is_lost = !reply.ok() && !absl::IsCancelled(reply.status());
    if (reply.ok() && (*reply)->type == REDIS_REPLY_ERROR) {
      const absl::Status error = RedisError(TextOf(**reply), url_.password);
      // After any error except a missing script, connect again with a fresh URL. The server may
      // have a new password, or may have become a replica.
      if (!absl::IsNotFound(error)) Disconnect();
      is_lost = absl::IsUnauthenticated(error);
      reply = error;
    }
    if (!is_kept || !is_lost) return reply;
  }
}

absl::Status RedisConnection::Dial() {
  const absl::StatusOr<DatastoreUrl> url = source_();
  if (!url.ok()) {
    return absl::FailedPreconditionError(absl::StrCat("cannot connect: ", url.status().message()));
  }
  url_ = RedisUrl::Parse(url->text).value();
  MUSTER_ASSIGN_OR_RETURN(const StoreThread::Addresses ips, thread_->LookUp(url_.host));
  // Each address gets an equal share of the remaining time, so that a dead one does not use it all.
  const TimePoint deadline = thread_->Now() + PresenceStore::kConnectBudget;
  absl::Status error;
  for (size_t i = 0; i < ips.size(); ++i) {
    const TimePoint now = thread_->Now();
    error = Connect(ips[i], now + (deadline - now) / static_cast<int64_t>(ips.size() - i));
    if (error.ok()) return Greet();
  }
  return error;
}

absl::Status RedisConnection::Connect(const std::string& ip, TimePoint until) {
  context_.reset(redisConnectNonBlock(ip.c_str(), url_.port));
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
    cause = connected.ok() ? std::strerror(error) : "does not answer";
  }
  Disconnect();
  return absl::UnavailableError(
      absl::StrCat("cannot connect: ", ip, ": ", absl::AsciiStrToLower(cause)));
}

// Waits for each answer. Without AUTH, the next command could run as another user. Without SELECT,
// it would run in another database.
absl::Status RedisConnection::Greet() {
  std::vector<std::string> auth = {"AUTH"};
  if (!url_.user.empty()) auth.push_back(url_.user);
  auth.push_back(url_.password);
  if (!url_.user.empty() || !url_.password.empty()) {
    absl::StatusOr<RedisReply> reply = Ask(auth);
    if (url_.may_be_user && reply.ok() && (*reply)->type == REDIS_REPLY_ERROR) {
      reply = Ask({"AUTH", url_.password, ""});
    }
    if (!reply.ok()) return reply.status();
    if ((*reply)->type == REDIS_REPLY_ERROR) {
      Disconnect();
      return RedisAuthError(TextOf(**reply));
    }
  }
  if (url_.database == 0) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(const RedisReply reply, Ask({"SELECT", absl::StrCat(url_.database)}));
  if (reply->type != REDIS_REPLY_ERROR) return absl::OkStatus();
  Disconnect();
  return RedisError(TextOf(*reply), url_.password);
}

// Disconnects after a failure, and if there is more than one reply. Otherwise the rest would be
// taken for the next reply.
absl::StatusOr<RedisReply> RedisConnection::Ask(const std::vector<std::string>& command) {
  if (context_ == nullptr) {
    return absl::FailedPreconditionError("the server sent more than one reply to a command");
  }
  std::vector<const char*> texts;
  std::vector<size_t> lengths;
  for (const std::string& argument : command) {
    texts.push_back(argument.data());
    lengths.push_back(argument.size());
  }
  redisContext* const context = context_.get();
  redisAppendCommandArgv(context, static_cast<int>(texts.size()), texts.data(), lengths.data());
  int is_sent = 0;
  while (is_sent == 0 && thread_->Await(context->fd, POLLOUT).ok() &&
         redisBufferWrite(context, &is_sent) == REDIS_OK) {
  }
  // If sending has failed, reading returns the reason.
  absl::StatusOr<RedisReply> reply = Receive();
  if (!reply.ok() || is_sent == 0 || !reader_->empty()) Disconnect();
  return reply;
}

absl::StatusOr<RedisReply> RedisConnection::Receive() {
  while (true) {
    absl::StatusOr<RedisReply> reply = reader_->Next();
    if (!reply.ok() || *reply != nullptr) return reply;
    MUSTER_RETURN_IF_ERROR(thread_->Await(context_->fd, POLLIN));
    std::array<char, 8192> buffer;
    const ssize_t count = recv(context_->fd, buffer.data(), buffer.size(), 0);
    if (count == 0) return absl::UnavailableError("the server closed the connection");
    if (count < 0) {
      return absl::UnavailableError(absl::StrCat("connection lost: ", std::strerror(errno)));
    }
    MUSTER_RETURN_IF_ERROR(reader_->Feed({buffer.data(), static_cast<size_t>(count)}));
  }
}

void RedisConnection::Disconnect() {
  context_.reset();
  reader_.reset();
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

}  // namespace

absl::Status RedisError(std::string_view reply, std::string_view secret) {
  const Meaning* const meaning = MeaningOf(reply);
  const char* const remedy =
      meaning != nullptr && meaning->sign == "MOVED"
          ? "; this is a Redis Cluster: write the node that its answer names into the datastore URL"
          : "";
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
// large. Then hiredis stops with an error.
template <auto kCreate, typename... Arguments>
void* RedisReader::Create(size_t bytes, const redisReadTask* task, Arguments... arguments) {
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
  functions_.createArray = [](const redisReadTask* task, int elements) {
    const size_t bytes = static_cast<size_t>(elements) * sizeof(redisReply*);
    return Create<&Functions::createArray>(bytes, task, elements);
  };
  functions_.createInteger = [](const redisReadTask* task, long long value) {
    return Create<&Functions::createInteger>(0, task, value);
  };
  functions_.createNil = [](const redisReadTask* task) {
    return Create<&Functions::createNil>(0, task);
  };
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
