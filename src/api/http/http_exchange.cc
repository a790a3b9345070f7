#include "src/api/http/http_exchange.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/api/access/certificate.h"
#include "src/api/http/exchange.h"
#include "src/api/http/long_text.h"
#include "src/api/schema/error_codes.h"
#include "src/base/address.h"
#include "src/runtime/sockaddr.h"

namespace muster::api {
namespace {

// Bytes beyond the body limit that are read and dropped. If the connection closed at the limit, a
// client that is still sending might never see the 413.
constexpr size_t kDroppedBytesMax = 16 * 1024 * 1024;
// To resume a connection, libmicrohttpd walks through all suspended ones. Most short requests have
// their answer in the next turn of the loop, so they are suspended only after so many calls.
constexpr int kCallsBeforeSuspending = 6;
// CR LF. Some programs do not end a line at a lone LF.
constexpr size_t kLineEndBytes = 2;
// Part of an answer that a connection sends in one turn of the loop.
constexpr size_t kBodyBlockBytes = 32 * 1024;
// In the memory of a connection: what libmicrohttpd adds for each field and each parameter, and
// what the header of an answer needs.
constexpr size_t kValueBytes = 64;
constexpr size_t kAnswerHeaderBytes = 1024;
// The name of the field that HideCookies adds. Its address tells it from a client's field.
constexpr char kEmptyCookie[] = "Cookie";

void AddHeader(MHD_Response* response, const char* name, const std::string& value) {
  if (!value.empty()) MHD_add_response_header(response, name, value.c_str());
}

// What the header fields say about the request as a whole.
struct Fields {
  const char* end = nullptr;  // of the last line, as it was received
  size_t bytes = 0;           // of names and values
  size_t memory = 0;          // that the whole header takes in libmicrohttpd
  int hosts = 0;
  int authorizations = 0;
  int lengths = 0;
  int encodings = 0;
  bool odd_encoding = false;
  bool odd_name = false;
  bool odd_character = false;
  bool odd_line = false;
};

// Another program could take a lone CR as the end of the line.
bool IsControl(char c) { return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == 0x7f; }

// libmicrohttpd leaves the header where it was received, and ends each part with zero bytes. So the
// fields lie side by side, unless it reads a line in its own way: it ends the header at a line that
// begins with a colon or a zero byte, and it adds a continued line to the name of the field.
Fields ReadFields(MHD_Connection* connection, std::string_view method, std::string_view version) {
  const auto add = [](void* to, MHD_ValueKind, const char* key, const char* text) -> MHD_Result {
    if (key == static_cast<const char*>(kEmptyCookie)) return MHD_YES;
    Fields& fields = *static_cast<Fields*>(to);
    const absl::string_view name = key;
    const absl::string_view value = text;
    fields.odd_line |= key != fields.end;
    fields.end = text + value.size() + kLineEndBytes;
    fields.bytes += name.size() + value.size();
    fields.odd_character |= std::any_of(name.begin(), name.end(), IsControl) ||
                            std::any_of(value.begin(), value.end(), IsControl);
    fields.odd_name |= name.empty() || name.find_first_of(" \t") != absl::string_view::npos;
    if (absl::EqualsIgnoreCase(name, "Host")) ++fields.hosts;
    if (absl::EqualsIgnoreCase(name, "Authorization")) ++fields.authorizations;
    if (absl::EqualsIgnoreCase(name, "Content-Length")) ++fields.lengths;
    if (absl::EqualsIgnoreCase(name, "Transfer-Encoding")) {
      ++fields.encodings;
      fields.odd_encoding |= !absl::EqualsIgnoreCase(value, "chunked");
    }
    return MHD_YES;
  };
  Fields fields;
  fields.end = version.data() + version.size() + kLineEndBytes;
  MHD_get_connection_values(connection, MHD_HEADER_KIND, add, &fields);
  const size_t header_bytes =
      MHD_get_connection_info(connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)->header_size;
  fields.odd_line |= fields.end + kLineEndBytes != method.data() + header_bytes;
  const int values = MHD_get_connection_values(connection, MHD_HEADER_KIND, nullptr, nullptr) +
                     MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, nullptr, nullptr);
  fields.memory = header_bytes + static_cast<size_t>(values) * kValueBytes;
  return fields;
}

// False if anything but one blank is between two parts. libmicrohttpd skips more blanks, and what
// follows a zero byte.
bool IsPlainFirstLine(std::string_view method, std::string_view target, std::string_view version) {
  return version.data() == method.data() + method.size() + 1 + target.size() + 1;
}

// Empty if the header is valid. Programs could disagree about where such a request ends, or for
// which host it is.
std::string_view FindFault(const Fields& fields, std::string_view version) {
  if (fields.odd_line) {
    return "each header field must be one line that ends with CR LF, and an empty line must end "
           "the header";
  }
  if (fields.odd_name) return "the name of a header field is empty or contains whitespace";
  if (fields.odd_character) return "a header field contains a control character";
  if (fields.hosts > 1) return "the request has more than one Host header";
  if (fields.hosts == 0 && version != "HTTP/1.0") return "the request has no Host header";
  if (fields.authorizations > 1) return "the request has more than one Authorization header";
  if (fields.lengths > 1) return "the request has more than one Content-Length";
  if (fields.lengths + fields.encodings > 1) {
    return "the request combines Transfer-Encoding with Content-Length or another "
           "Transfer-Encoding";
  }
  if (fields.odd_encoding) return "the only Transfer-Encoding allowed is 'chunked'";
  return "";
}

Reply HeaderTooLarge(size_t bytes, size_t bytes_max) {
  return MakeError({errors::kRequestTooLarge,
                    bytes > bytes_max ? absl::StrCat("the header has ", bytes, " bytes; at most ",
                                                     bytes_max, " are allowed")
                                      : "the header has more than 100 fields and parameters",
                    "send a smaller header; in a browser, delete the cookies of this host"});
}

// The side of the connection that is on this host, without port.
Address OwnAddress(int fd) {
  sockaddr_storage own{};
  socklen_t size = sizeof(own);
  auto* const address = reinterpret_cast<sockaddr*>(&own);
  if (getsockname(fd, address, &size) != 0) return Address();
  return runtime::FromSockaddr(address).WithPort(0);
}

}  // namespace

Peer FindPeer(MHD_Connection* connection) {
  const int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
  const MHD_ConnectionInfo* info =
      MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
  const bool named = info != nullptr && info->client_addr != nullptr;
  const Address address = named ? runtime::FromSockaddr(info->client_addr) : Address();
  if (address.is_set()) {
    const bool is_here = address.is_loopback() || address.WithPort(0) == OwnAddress(fd);
    return {is_here ? Caller::kLoopback : Caller::kRemote, address.WithPort(0)};
  }
  ucred user{};
  socklen_t size = sizeof(user);
  const bool known = getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &user, &size) == 0;
  if (runtime::UnixPathOf(fd).ends_with(kReadOnlySuffix)) {
    return {Caller::kReader, Address(), user.pid};
  }
  const bool is_owner = known && (user.uid == 0 || user.uid == geteuid());
  return {is_owner ? Caller::kOwner : Caller::kOtherUser, Address(), user.pid};
}

// libmicrohttpd would copy the first Cookie field into the connection's memory, and add kValueBytes
// for each cookie. Now the first one is empty. Its value must lie in the request: version 1.0 moves
// its read buffer to the end of the last value.
void HideCookies(MHD_Connection* connection, const char* target) {
  const char* const empty = target + std::string_view(target).size();
  MHD_set_connection_value(connection, MHD_HEADER_KIND, kEmptyCookie, empty);
}

HttpExchange::HttpExchange(uv_loop_t* loop, MHD_Connection* connection, const Peer& peer,
                           std::string target, const Limits* limits, WriteQueue* writes,
                           std::function<void()> kick)
    : loop_(loop),
      connection_(connection),
      limits_(limits),
      writes_(writes),
      kick_(std::move(kick)) {
  request_.caller = peer.caller;
  request_.process = peer.process;
  request_.target = std::move(target);
  const MHD_ConnectionInfo* info =
      MHD_get_connection_info(connection_, MHD_CONNECTION_INFO_CONNECTION_FD);
  if (info != nullptr) fd_ = info->connect_fd;
}

std::string HttpExchange::Header(const char* name) const {
  const char* value = MHD_lookup_connection_value(connection_, MHD_HEADER_KIND, name);
  return value == nullptr ? "" : value;
}

MHD_Result HttpExchange::Begin(std::string_view method, std::string_view version, Dialect dialect) {
  request_.dialect = dialect;
  if (dialect == Dialect::kConsul) request_.consul_token = Header("X-Consul-Token");
  request_.method = method;
  request_.is_encrypted =
      MHD_get_connection_info(connection_, MHD_CONNECTION_INFO_GNUTLS_SESSION) != nullptr;
  request_.host = Header("Host");
  request_.authorization = Header("Authorization");
  request_.origin = Header("Origin");
  request_.fetch_site = Header("Sec-Fetch-Site");
  request_.accept = Header("Accept");
  request_.if_none_match = Header("If-None-Match");
  request_.last_event_id = Header("Last-Event-ID");
  request_.timeout = Header("Muster-Timeout");
  request_.user_agent = Header("User-Agent");
  if (!Header("Muster-Retry").empty()) request_.retries = Header("Muster-Retry") == "1";
  is_chunked_ = version != "HTTP/1.0";
  const Fields fields = ReadFields(connection_, method, version);
  const size_t bytes = request_.method.size() + request_.target.size() + fields.bytes;
  if (fields.memory + kAnswerHeaderBytes > ConnectionBytes(*limits_)) {
    return RefuseAtOnce(HeaderTooLarge(bytes, limits_->header_bytes_max));
  }
  const std::string_view fault = IsPlainFirstLine(method, request_.target, version)
                                     ? FindFault(fields, version)
                                     : "the first line must be a method, a target and a version";
  if (!fault.empty()) {
    dispatched_ = close_after_ = true;
    reply_ = MakeError({errors::kBadHttp, std::string(fault)});
    return Send();  // at once, because the end of the body is not known
  }
  if (bytes > limits_->header_bytes_max) reply_ = HeaderTooLarge(bytes, limits_->header_bytes_max);
  dispatched_ = reply_.has_value();
  return MHD_YES;
}

// Writes straight to the socket. libmicrohttpd has no room left for an answer, and would close the
// connection without one.
MHD_Result HttpExchange::RefuseAtOnce(const Reply& reply) {
  const std::string answer =
      absl::StrCat("HTTP/1.1 ", reply.status, " ",
                   MHD_get_reason_phrase_for(static_cast<unsigned int>(reply.status)),
                   "\r\nConnection: close\r\nContent-Type: ", reply.content_type,
                   "\r\nContent-Length: ", reply.body.size(), "\r\n\r\n", std::string(reply.body));
  if (const MHD_ConnectionInfo* const tls =
          MHD_get_connection_info(connection_, MHD_CONNECTION_INFO_GNUTLS_SESSION)) {
    SendOverTls(tls->tls_session, answer);
  } else {
    send(fd_, answer.data(), answer.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  }
  return MHD_NO;
}

void HttpExchange::Refuse(Reply reply) {
  dispatched_ = close_after_ = true;
  reply_ = std::move(reply);
}

MHD_Result HttpExchange::Receive(const char* data, size_t size) {
  body_bytes_ += size;
  const size_t max = is_large_ ? limits_->large_body_bytes_max : limits_->body_bytes_max;
  if (body_bytes_ <= max) {
    request_.body.append(data, size);
    return MHD_YES;
  }
  std::string().swap(request_.body);
  if (body_bytes_ > max + kDroppedBytesMax) return MHD_NO;
  if (!reply_) {
    reply_ = MakeError({errors::kRequestTooLarge,
                        absl::StrCat("the request body is larger than ", max, " bytes")});
  }
  dispatched_ = true;
  return MHD_YES;
}

MHD_Result HttpExchange::Finish(const std::function<void(std::shared_ptr<Exchange>)>& handle,
                                bool is_long) {
  is_complete_ = true;
  is_long_ = is_long;
  if (is_abandoned_) return MHD_NO;
  if (!std::exchange(dispatched_, true)) handle(shared_from_this());
  if (has_answer()) return Send();
  if (!is_long && ++calls_ < kCallsBeforeSuspending) {
    kick_();
    return MHD_YES;
  }
  Suspend();
  if (is_long) WatchForHangup();
  return MHD_YES;
}

// If the system cannot watch more descriptors, the next heartbeat finds out.
void HttpExchange::WatchForHangup() {
  if (hangup_.is_open() || hangup_.Open(this, uv_poll_init, loop_, fd_) != 0) return;
  uv_poll_start(hangup_.get(), UV_DISCONNECT, [](uv_poll_t* handle, int, int) {
    uv_poll_stop(handle);
    auto* const self = static_cast<HttpExchange*>(handle->data);
    // A client that has closed only its own side can still read an answer.
    pollfd connection = {self->fd_, 0, 0};
    if (poll(&connection, 1, 0) > 0) return self->Abandon();
    if (self->on_hangup_) self->on_hangup_();
  });
}

void HttpExchange::Detach() {
  connection_ = nullptr;
  suspended_ = false;
  writer_.reset();
  hangup_.Close();  // before the descriptor is closed
  source_.reset();
  if (reply_) reply_->body.Clear();
  for (const std::function<void()>& done : std::exchange(on_done_, {})) done();
}

void HttpExchange::Suspend() {
  suspended_ = true;
  MHD_suspend_connection(connection_);
}

void HttpExchange::Resume() {
  if (connection_ == nullptr || !std::exchange(suspended_, false)) return;
  MHD_resume_connection(connection_);
  kick_();
}

void HttpExchange::Postpone() {
  is_complete_ = true;
  Suspend();
}

void HttpExchange::Abandon() {
  is_abandoned_ = true;
  Resume();
}

void HttpExchange::EndStream() {
  stream_ended_ = true;
  if (writer_) writer_->Finish();
}

void HttpExchange::Wake() {
  if (writer_) writer_->Wake();
}

void HttpExchange::Answer(Reply reply) {
  if (connection_ == nullptr || has_answer()) return;
  reply_ = std::move(reply);
  Resume();
}

void HttpExchange::AnswerStream(std::string content_type, std::shared_ptr<ByteSource> source) {
  if (connection_ == nullptr || has_answer()) return;
  reply_ = Reply{.content_type = std::move(content_type)};
  source_ = std::move(source);
  Resume();
}

bool HttpExchange::HasVanished() {
  if (connection_ == nullptr) return true;
  // Not recv: a TLS client says goodbye with bytes that stay unread here.
  pollfd connection = {fd_, POLLRDHUP, 0};
  if (poll(&connection, 1, 0) > 0) Abandon();
  return is_abandoned_;
}

void HttpExchange::OnDone(std::function<void()> done) {
  if (connection_ == nullptr) {
    done();
  } else {
    on_done_.push_back(std::move(done));
  }
}

MHD_Response* HttpExchange::NewResponse() {
  const size_t size = reply_->body.size();
  if (source_ == nullptr && size <= kBodyBlockBytes) {
    // libmicrohttpd sends a buffer in the same system call as the header. A callback needs two.
    auto* body = new absl::Cord(std::exchange(reply_->body, {}));
    char* const bytes = const_cast<char*>(body->Flatten().data());  // libmicrohttpd only reads them
    MHD_Response* response = MHD_create_response_from_buffer_with_free_callback_cls(
        size, bytes, [](void* cls) { delete static_cast<absl::Cord*>(cls); }, body);
    if (response == nullptr) delete body;
    return response;
  }
  using Self = std::shared_ptr<HttpExchange>;
  auto* self = new Self(shared_from_this());
  MHD_Response* response = MHD_create_response_from_callback(
      source_ != nullptr ? MHD_SIZE_UNKNOWN : size, std::clamp<size_t>(size, 1, kBodyBlockBytes),
      [](void* cls, uint64_t, char* to, size_t max) {
        return (*static_cast<Self*>(cls))->ReadBody(to, max);
      },
      self, [](void* cls) { delete static_cast<Self*>(cls); });
  if (response == nullptr) delete self;
  return response;
}

MHD_Result HttpExchange::Send() {
  hangup_.Close();
  if (is_large_) std::string().swap(request_.body);
  const bool is_consul = request_.dialect == Dialect::kConsul;
  reply_ = is_consul ? WithPlainError(*std::move(reply_))
                     : FitToEventSource(request_, *std::move(reply_));
  MHD_Response* const response = NewResponse();
  if (response == nullptr) return MHD_NO;
  AddHeader(response, "Muster-Warning", warning_);
  AddHeader(response, "Muster-Filter-Warning", filter_warning_);
  AddHeader(response, "Content-Type", reply_->status == 304 ? "" : reply_->content_type);
  AddHeader(response, "Cache-Control", "no-cache");
  // Otherwise nginx holds a stream back until its buffer is full.
  if (source_ != nullptr) AddHeader(response, "X-Accel-Buffering", "no");
  AddHeader(response, "X-Content-Type-Options", "nosniff");
  AddHeader(response, "ETag", reply_->etag);
  AddHeader(response, "Allow", reply_->allow);
  AddHeader(response, is_consul ? "X-Consul-Index" : "Muster-Version", reply_->version);
  if (is_consul) {
    AddHeader(response, "X-Consul-KnownLeader", "true");
    AddHeader(response, "X-Consul-LastContact", "0");
  }
  AddHeader(response, "Retry-After", reply_->retry_after);
  AddHeader(response, "Content-Security-Policy", reply_->security_policy);
  if (close_after_ || reply_->is_last) {
    AddHeader(response, "Connection", "close");
  } else {
    AddHeader(response, "Keep-Alive", absl::StrCat("timeout=", kKeepAlive.seconds()));
  }
  const MHD_Result queued =
      MHD_queue_response(connection_, static_cast<unsigned int>(reply_->status), response);
  MHD_destroy_response(response);
  return queued;
}

ssize_t HttpExchange::ReadBody(char* to, size_t max) {
  if (connection_ == nullptr) return MHD_CONTENT_READER_END_OF_STREAM;
  if (is_abandoned_) return MHD_CONTENT_READER_END_WITH_ERROR;
  if (source_ == nullptr) return static_cast<ssize_t>(TakeFront(&reply_->body, to, max));
  return writer_ ? MHD_CONTENT_READER_END_OF_STREAM : HandToWriter();
}

// libmicrohttpd has sent the header. It is resumed only for the end of the stream.
ssize_t HttpExchange::HandToWriter() {
  const MHD_ConnectionInfo* const tls =
      MHD_get_connection_info(connection_, MHD_CONNECTION_INFO_GNUTLS_SESSION);
  Suspend();
  writer_.emplace(
      writes_, StreamWriter::Socket{fd_, tls != nullptr ? tls->tls_session : nullptr, is_chunked_},
      source_, [this](bool is_whole) { is_whole ? Resume() : Abandon(); });
  if (stream_ended_) writer_->Finish();
  return 0;
}

}  // namespace muster::api
