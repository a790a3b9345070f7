#include "src/api/client/client.h"

#include <curl/curl.h>
#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <limits>
#include <map>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/api/client/transfer_error.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::api {
namespace {

constexpr size_t kUnixPathBytesMax = 107;
// Far above a list of 20,000 members. No agent sends a longer answer.
constexpr size_t kBodyBytesMax = 256 * 1024 * 1024;
// A longer timeout does not affect how long the agent holds a request.
constexpr Duration kTimeoutSentMax = Duration::Seconds(3600);

std::string HeaderOf(CURL* easy, const char* name) {
  curl_header* header = nullptr;
  if (curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) != CURLHE_OK) return "";
  return header->value;
}

bool IsHostAndPort(std::string_view text) {
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  uint32_t port = 0;
  const std::string_view host = text.substr(0, colon);
  const bool is_port = absl::SimpleAtoi(ToAbsl(text.substr(colon + 1)), &port);
  if (!is_port || port == 0 || port > 65535) return false;
  const bool bracketed = host.front() == '[' && host.back() == ']';
  return host.find_first_of("/?#@ \\%") == std::string_view::npos &&
         (bracketed || host.find(':') == std::string_view::npos);
}

// A program that we start must not keep our connection open: the agent would believe that we live.
int CloseInOtherPrograms(void*, curl_socket_t socket, curlsocktype) {
  fcntl(socket, F_SETFD, FD_CLOEXEC);
  return CURL_SOCKOPT_OK;
}

}  // namespace

// ---- Transfer ----

// One request to an agent and its answer, as libcurl sees it.
class Transfer {
 public:
  struct Request {
    std::string_view method, path, body;
    Duration timeout;
    // If set, an answer with status 200 is a stream of JSON lines. Returns false to end it.
    std::function<bool(std::string_view line)> on_line = nullptr;
  };

  Transfer(const ClientTarget& target, Request request);
  ~Transfer();  // before the multi handle that it was added to
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // kInvalidArgument: the path is not escaped. kInternal: there is no libcurl.
  absl::Status AddTo(CURLM* multi);
  CURL* handle() const { return easy_; }
  bool is_stream() const { return on_line_ != nullptr; }
  // Whether bytes of the body have come since the last call.
  bool TakeProgress() { return std::exchange(has_progress_, false); }
  // The answer, or why there is none. Call it once, when libcurl has finished with `result`.
  absl::StatusOr<Response> Finish(CURLcode result);

 private:
  void Prepare(const ClientTarget& target);
  bool DeliverLines(std::string_view data);
  size_t Take(std::string_view data);
  void ReportWarning();
  absl::Status Explain(CURLcode code) const;

  CURL* easy_;
  CURLM* multi_ = nullptr;
  const std::string path_;
  curl_slist* headers_ = nullptr;
  const std::string url_;  // of the agent, for errors
  const Duration timeout_;
  const std::function<bool(std::string_view line)> on_line_;
  std::function<void(std::string_view warning)> on_warning_;  // null after its call
  std::string line_;                                          // its beginning
  Response response_;
  bool stopped_ = false;               // on_line returned false
  bool has_progress_ = false;          // see TakeProgress()
  bool too_long_ = false;              // no agent sends so much
  char detail_[CURL_ERROR_SIZE] = "";  // of the last error
};

Transfer::Transfer(const ClientTarget& target, Request request)
    : easy_(curl_easy_init()),
      path_(request.path),
      url_(target.url),
      timeout_(request.timeout),
      on_line_(std::move(request.on_line)),
      on_warning_(target.on_warning) {
  if (easy_ == nullptr) return;
  Prepare(target);
  const std::string address = absl::StrCat(target.base, ToAbsl(request.path));
  curl_easy_setopt(easy_, CURLOPT_URL, address.c_str());
  if (request.method == "HEAD") curl_easy_setopt(easy_, CURLOPT_NOBODY, 1L);
  const std::string body(request.body);
  if (!body.empty() || request.method == "POST" || request.method == "PUT") {
    curl_easy_setopt(easy_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    curl_easy_setopt(easy_, CURLOPT_COPYPOSTFIELDS, body.data());
  }
  curl_easy_setopt(easy_, CURLOPT_CUSTOMREQUEST, std::string(request.method).c_str());
}

Transfer::~Transfer() {
  if (multi_ != nullptr) curl_multi_remove_handle(multi_, easy_);
  if (easy_ != nullptr) curl_easy_cleanup(easy_);
  if (headers_ != nullptr) curl_slist_free_all(headers_);
}

absl::Status Transfer::AddTo(CURLM* multi) {
  if (!path_.starts_with('/') || path_.find_first_of(" \r\n") != std::string::npos) {
    return absl::InvalidArgumentError(absl::StrCat("'", path_, "' is not a URL-encoded API path"));
  }
  if (easy_ == nullptr || multi == nullptr) {
    return absl::InternalError(curl_easy_strerror(CURLE_FAILED_INIT));
  }
  if (curl_multi_add_handle(multi, easy_) != CURLM_OK) {
    return absl::InternalError("libcurl rejected the request");
  }
  multi_ = multi;
  return absl::OkStatus();
}

// Everything but the request itself.
void Transfer::Prepare(const ClientTarget& target) {
  if (!target.socket_path.empty()) {
    curl_easy_setopt(easy_, CURLOPT_UNIX_SOCKET_PATH, target.socket_path.c_str());
  }
  curl_easy_setopt(easy_, CURLOPT_NOSIGNAL, 1L);
  // A key or name can be "." or "..", which libcurl would otherwise remove from the path.
  curl_easy_setopt(easy_, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(easy_, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(easy_, CURLOPT_ERRORBUFFER, detail_);
  curl_easy_setopt(easy_, CURLOPT_SOCKOPTFUNCTION, CloseInOtherPrograms);
  // The variable of OpenSSL, which libcurl would ignore.
  if (const char* const authorities = std::getenv("SSL_CERT_FILE")) {
    curl_easy_setopt(easy_, CURLOPT_CAINFO, authorities);
  }
  // An empty proxy overrides http_proxy, which is not meant for agents.
  curl_easy_setopt(easy_, CURLOPT_PROXY, "");
  const auto add = [this](const std::string& line) {
    headers_ = curl_slist_append(headers_, line.c_str());
  };
  add(on_line_ ? "Accept: application/jsonl" : "Accept: application/json");
  add("Content-Type: application/json");
  add("Expect:");  // no round trip before a large body
  if (!target.token.empty()) add("Authorization: Bearer " + target.token);
  if (!target.last_event_id.empty()) add("Last-Event-ID: " + target.last_event_id);
  // With either value, an agent that is waiting for its name does not delay the request.
  add(target.retries ? "Muster-Retry: 1" : "Muster-Retry: 0");
  if (timeout_ < kTimeoutSentMax) {
    add(absl::StrCat("Muster-Timeout: ", std::max<int64_t>(timeout_.millis(), 1), "ms"));
  }
  curl_easy_setopt(easy_, CURLOPT_HTTPHEADER, headers_);
  curl_easy_setopt(
      easy_, CURLOPT_WRITEFUNCTION, +[](char* data, size_t, size_t size, void* self) {
        return static_cast<Transfer*>(self)->Take({data, size});
      });
  curl_easy_setopt(easy_, CURLOPT_WRITEDATA, this);
  constexpr int64_t kForever = 0;
  const int64_t limit_ms =
      timeout_ == Duration::Max()
          ? kForever
          : std::clamp<int64_t>(timeout_.millis_ceil(), 1, std::numeric_limits<int32_t>::max());
  curl_easy_setopt(easy_, CURLOPT_TIMEOUT_MS, static_cast<long>(limit_ms));  // NOLINT
}

// Passes complete lines to on_line. Returns false to end the transfer.
bool Transfer::DeliverLines(std::string_view data) {
  while (!data.empty()) {
    const size_t end = data.find('\n');
    line_.append(data.substr(0, end));
    too_long_ = line_.size() > kBodyBytesMax;
    if (end == std::string_view::npos || too_long_) return !too_long_;
    data.remove_prefix(end + 1);
    // The agent sends blanks as heartbeats.
    const std::string line = std::exchange(line_, "");
    const std::string_view trimmed = ToStd(absl::StripAsciiWhitespace(line));
    if (!trimmed.empty() && !on_line_(trimmed)) {
      stopped_ = true;
      return false;
    }
  }
  return true;
}

void Transfer::ReportWarning() {
  if (on_warning_) std::exchange(on_warning_, nullptr)(HeaderOf(easy_, "Muster-Warning"));
}

// Returns how many bytes were taken. Any other number than all ends the transfer.
size_t Transfer::Take(std::string_view data) {
  has_progress_ = true;
  ReportWarning();
  long status = 0;  // NOLINT: libcurl's own type
  curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
  if (on_line_ && status == 200) return DeliverLines(data) ? data.size() : 0;
  too_long_ = response_.body.size() + data.size() > kBodyBytesMax;
  if (too_long_) return 0;
  response_.body.append(data);
  return data.size();
}

absl::Status Transfer::Explain(CURLcode code) const {
  if (too_long_) return Error(errors::kAgentHungUp, "its response is too large");
  if (code == CURLE_OPERATION_TIMEDOUT) {
    curl_off_t resolved_us = 0, connected_us = 0;
    curl_easy_getinfo(easy_, CURLINFO_NAMELOOKUP_TIME_T, &resolved_us);
    curl_easy_getinfo(easy_, CURLINFO_CONNECT_TIME_T, &connected_us);
    long sent = 0;  // NOLINT: libcurl's own type
    curl_easy_getinfo(easy_, CURLINFO_REQUEST_SIZE, &sent);
    if (sent > 0 || connected_us > 0 || url_.starts_with("unix:"))
      return TimeoutError(Reached::kAgent, timeout_);
    return TimeoutError(resolved_us > 0 ? Reached::kAddress : Reached::kNothing, timeout_);
  }
  long system_error = 0;  // NOLINT: libcurl's own type
  curl_easy_getinfo(easy_, CURLINFO_OS_ERRNO, &system_error);
  return TransferError(code, static_cast<int>(system_error), detail_);
}

absl::StatusOr<Response> Transfer::Finish(CURLcode result) {
  if (result != CURLE_OK && !stopped_) return Explain(result);
  long status = 0;  // NOLINT: libcurl's own type
  curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
  response_.status = static_cast<int>(status);
  response_.etag = HeaderOf(easy_, "ETag");
  response_.warning = HeaderOf(easy_, "Muster-Warning");
  ReportWarning();
  return std::move(response_);
}

// ---- Client ----

absl::StatusOr<Client> Client::Create(std::string_view url) {
  constexpr std::string_view kUnix = "unix:";
  const std::string_view scheme = url.starts_with("https://") ? "https://" : "http://";
  ClientTarget target;
  target.url = url;
  if (url.starts_with(kUnix) && url.size() > kUnix.size()) {
    target.socket_path = url.substr(kUnix.size());
    target.base = "http://localhost";
    if (target.socket_path.size() > kUnixPathBytesMax) {
      return Error(errors::kBadAddress,
                   absl::StrCat("the path in '", ToAbsl(url), "' has ", target.socket_path.size(),
                                " bytes; the limit for a unix socket is ", kUnixPathBytesMax),
                   "start the agent with a shorter --socket PATH");
    }
    return Client(std::move(target));
  }
  std::string_view rest = url;
  if (rest.starts_with(scheme)) rest.remove_prefix(scheme.size());
  if (rest.ends_with('/')) rest.remove_suffix(1);
  if (!url.starts_with(scheme) || !IsHostAndPort(rest)) {
    return Error(errors::kBadAddress,
                 absl::StrCat("'", ToAbsl(url),
                              "' is not unix:PATH, http://HOST:PORT or https://HOST:PORT"));
  }
  target.base = absl::StrCat(ToAbsl(scheme), ToAbsl(rest));
  return Client(std::move(target));
}

void Client::MultiDeleter::operator()(void* multi) const { curl_multi_cleanup(multi); }

// A signal with a handler ends it early, because it interrupts curl_multi_poll.
absl::StatusOr<Response> Client::Run(Transfer* transfer) {
  constexpr int kLongestWaitMs = 60'000;
  if (multi_ == nullptr) multi_.reset(curl_multi_init());
  MUSTER_RETURN_IF_ERROR(transfer->AddTo(multi_.get()));
  while (true) {
    int left = 0;
    const CURLMcode code = curl_multi_perform(multi_.get(), &left);
    if (code != CURLM_OK) return absl::InternalError(curl_multi_strerror(code));
    if (left == 0) {
      const CURLMsg* const done = curl_multi_info_read(multi_.get(), &left);
      return transfer->Finish(done != nullptr ? done->data.result : CURLE_OK);
    }
    if (on_pause_ && transfer->is_stream()) {
      // libcurl reads only a part of what the socket has.
      if (transfer->TakeProgress()) continue;
      if (!on_pause_()) return transfer->Finish(CURLE_OK);
    }
    curl_waitfd interrupt = {interrupt_, CURL_WAIT_POLLIN, 0};
    errno = 0;
    curl_multi_poll(multi_.get(), &interrupt, interrupt_ < 0 ? 0 : 1, kLongestWaitMs, nullptr);
    if (errno == EINTR || interrupt.revents != 0)
      return Error(errors::kInterrupted, "interrupted by a signal");
  }
}

absl::StatusOr<Response> Client::Call(std::string_view method, std::string_view path,
                                      std::string_view body, Duration timeout) {
  Transfer transfer(target_, {method, path, body, timeout});
  return Run(&transfer);
}

void Client::SendAndClose(std::string_view method, std::string_view path,
                          std::string_view body) const {
  const std::unique_ptr<void, MultiDeleter> multi(curl_multi_init());
  Transfer transfer(target_, {method, path, body, Duration::Max()});
  int running = 0;
  if (transfer.AddTo(multi.get()).ok()) curl_multi_perform(multi.get(), &running);
}

absl::StatusOr<Response> Client::Stream(std::string_view path, Duration timeout,
                                        const std::function<bool(std::string_view line)>& on_line) {
  return Stream("GET", path, "", timeout, on_line);
}

absl::StatusOr<Response> Client::Stream(std::string_view method, std::string_view path,
                                        std::string_view body, Duration timeout,
                                        const std::function<bool(std::string_view line)>& on_line) {
  Transfer transfer(target_, {method, path, body, timeout, on_line});
  return Run(&transfer);
}

std::string Client::EscapePath(std::string_view segment) {
  constexpr char kHex[] = "0123456789ABCDEF";
  std::string out;
  for (const unsigned char byte : segment) {
    if (absl::ascii_isalnum(byte) || byte == '-' || byte == '.' || byte == '_' || byte == '~') {
      out.push_back(static_cast<char>(byte));
    } else {
      out.append({'%', kHex[byte >> 4], kHex[byte & 15]});
    }
  }
  return out;
}

// ---- AsyncClient ----

// libcurl says which sockets and which timeout it waits for. The loop waits, and calls it back.
struct AsyncClient::Impl {
  struct Pending {
    Request request;
    std::optional<Transfer> transfer;
    absl::Status failure;            // of a request that libcurl did not take
    std::vector<std::string> lines;  // arrived, but not delivered
  };

  int SetTimer(int64_t wait_ms);
  int Watch(curl_socket_t socket, int what);
  void Act(curl_socket_t socket, int events);
  void Deliver();

  uv_loop_t* loop;
  ClientTarget target;
  CURLM* multi = curl_multi_init();
  runtime::Timer timer{loop};    // set by libcurl
  runtime::Timer refusal{loop};  // delivers a `failure`
  std::map<curl_socket_t, runtime::Handle<uv_poll_t>> polls{};
  std::map<uint64_t, Pending> requests{};
  uint64_t last = 0;
};

int AsyncClient::Impl::SetTimer(int64_t wait_ms) {
  if (wait_ms < 0) {
    timer.Stop();
  } else {
    timer.Start(static_cast<uint64_t>(wait_ms), [this] { Act(CURL_SOCKET_TIMEOUT, 0); });
  }
  return 0;
}

int AsyncClient::Impl::Watch(curl_socket_t socket, int what) {
  // These are the same bits, so they need no translation.
  static_assert(UV_READABLE == CURL_POLL_IN && UV_WRITABLE == CURL_POLL_OUT);
  static_assert(UV_READABLE == CURL_CSELECT_IN && UV_WRITABLE == CURL_CSELECT_OUT);
  if (what == CURL_POLL_REMOVE) {
    polls.erase(socket);
    return 0;
  }
  runtime::Handle<uv_poll_t>& poll = polls[socket];
  // -1 ends the transfer.
  if (!poll.is_open() && poll.Open(this, uv_poll_init, loop, socket) != 0) return -1;
  uv_poll_start(poll.get(), what, [](uv_poll_t* handle, int status, int events) {
    uv_os_fd_t fd = -1;
    uv_fileno(reinterpret_cast<uv_handle_t*>(handle), &fd);
    static_cast<Impl*>(handle->data)->Act(fd, status < 0 ? CURL_CSELECT_ERR : events);
  });
  return 0;
}

void AsyncClient::Impl::Act(curl_socket_t socket, int events) {
  int running = 0;
  if (multi != nullptr) curl_multi_socket_action(multi, socket, events, &running);
  Deliver();
}

// libcurl cannot be called from inside its own callbacks. So functions of the user run only here.
// They can send and cancel requests, so each request is looked up again.
void AsyncClient::Impl::Deliver() {
  std::map<CURL*, CURLcode> ended;
  int left = 0;
  while (const CURLMsg* message = multi != nullptr ? curl_multi_info_read(multi, &left) : nullptr) {
    if (message->msg == CURLMSG_DONE) ended[message->easy_handle] = message->data.result;
  }
  std::vector<uint64_t> numbers;
  for (const auto& [number, pending] : requests) numbers.push_back(number);
  for (const uint64_t number : numbers) {
    if (!requests.contains(number)) continue;
    Pending& pending = requests.at(number);
    const auto on_line = pending.request.on_line;
    for (const std::string& line : std::exchange(pending.lines, {})) {
      if (requests.contains(number)) on_line(line);
    }
    if (!requests.contains(number)) continue;
    const auto end = ended.find(pending.transfer->handle());
    if (pending.failure.ok() && end == ended.end()) continue;
    absl::StatusOr<Response> response =
        pending.failure.ok() ? pending.transfer->Finish(end->second) : pending.failure;
    const auto done = std::move(pending.request.done);
    requests.erase(number);
    done(std::move(response));
  }
}

AsyncClient::AsyncClient(uv_loop_t* loop, const Client& client)
    : impl_(new Impl{loop, client.target_}) {
  CURLM* const multi = impl_->multi;
  if (multi == nullptr) return;
  curl_multi_setopt(multi, CURLMOPT_SOCKETDATA, impl_.get());
  curl_multi_setopt(
      multi, CURLMOPT_SOCKETFUNCTION,
      +[](CURL*, curl_socket_t socket, int what, void* self, void*) {
        return static_cast<Impl*>(self)->Watch(socket, what);
      });
  curl_multi_setopt(multi, CURLMOPT_TIMERDATA, impl_.get());
  curl_multi_setopt(
      multi, CURLMOPT_TIMERFUNCTION,
      +[](CURLM*, long wait_ms, void* self) {  // NOLINT: libcurl's own type
        return static_cast<Impl*>(self)->SetTimer(wait_ms);
      });
}

AsyncClient::~AsyncClient() = default;

uint64_t AsyncClient::Send(Request request) {
  Impl::Pending& pending = impl_->requests[++impl_->last];
  Transfer::Request order = {request.method, request.path, request.body, request.timeout};
  if (request.on_line) {
    order.on_line = [&pending](std::string_view line) {
      pending.lines.emplace_back(line);
      return true;
    };
  }
  pending.failure = pending.transfer.emplace(impl_->target, std::move(order)).AddTo(impl_->multi);
  pending.request = std::move(request);
  if (!pending.failure.ok()) impl_->refusal.Start(0, [this] { impl_->Deliver(); });
  return impl_->last;
}

void AsyncClient::Cancel(uint64_t number) { impl_->requests.erase(number); }

void AsyncClient::Close() {
  impl_->requests.clear();
  if (impl_->multi != nullptr) curl_multi_cleanup(std::exchange(impl_->multi, nullptr));
  impl_->polls.clear();
  impl_->timer.Close();
  impl_->refusal.Close();
}

}  // namespace muster::api
