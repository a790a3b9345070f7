#include "src/cli/common/command_context.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_replace.h"
#include "src/api/schema/error_codes.h"
#include "src/base/address.h"
#include "src/base/error_codes.h"
#include "src/base/older_errors.h"
#include "src/base/strings.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/older_agent.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr const char* kHistoryFile = "/history.jsonl";
// Few events follow the one that tells of the end.
constexpr off_t kHistoryTailBytes = 65'536;
// How late an answer can be before the request times out.
constexpr Duration kGrace = Duration::Millis(500);
// Peers can begin to agree without a new version of this agent's view. A long poll would miss that,
// so ask again after this time.
constexpr Duration kLook = Duration::Millis(250);
constexpr Duration kLookForAgent = Duration::Millis(100);

// The exit code for an HTTP status, and the code of an error that names no cause.
std::pair<ExitCode, ErrorCode> MeaningOfHttp(int status) {
  switch (status) {
    case 400:
      return {ExitCode::kUsage, errors::kBadValue};
    case 401:
    case 403:
      return {ExitCode::kNotPermitted, errors::kForbidden};
    case 404:
      return {ExitCode::kNoMatch, errors::kNotFound};
    default:
      return {ExitCode::kError, errors::kFailed};
  }
}

Failure CannotReach(const Error& cause, const std::string& url) {
  Failure failure(ExitCode::kUnreachable, cause.During("cannot reach the agent at " + url));
  // Another program at that address stays there.
  failure.is_agent_gone = !cause.Is(errors::kNotAnAgent);
  if (url.starts_with("unix:/")) {
    const size_t begin = url.find('/');
    const std::string end = DescribeLastEnd(url.substr(begin, url.rfind('/') - begin));
    if (!end.empty()) failure.fact += "; " + end;
  }
  return failure;
}

Failure NotPermitted(const Error& cause, const std::string& url) {
  Failure failure(ExitCode::kNotPermitted,
                  cause.During("not permitted to connect to the agent at " + url));
  failure.root_may = url.starts_with("unix:");
  failure.remedy =
      failure.root_may
          ? "run as the agent's user, or as a member of its --socket-group"
          : "allow this connection in the firewall or the security policy of this host";
  if (failure.root_may) failure.note = "to avoid sudo: join the agent's --socket-group";
  return failure;
}

Failure FailureOfStatus(const absl::Status& status, const std::string& url, Duration timeout) {
  const Error cause = Error::Of(status);
  switch (cause.kind) {
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kNotFound:
      return CannotReach(cause, url);
    case absl::StatusCode::kUnauthenticated:
      return {ExitCode::kUnreachable,
              cause.During("the certificate of the agent at " + url + " is not valid")};
    case absl::StatusCode::kPermissionDenied:
      return NotPermitted(cause, url);
    case absl::StatusCode::kDeadlineExceeded:
      return {
          ExitCode::kTimedOut,
          cause.During("no response from the agent at " + url + " within " + FormatSpan(timeout))
              .OrTry("use a longer --timeout, or check the agent's log")};
    case absl::StatusCode::kCancelled:
      return {errors::kInterrupted, "interrupted", "", ""};
    default:
      return {ExitCode::kError, cause.During("the request to the agent at " + url + " failed")};
  }
}

Failure FailureOfResponse(const api::Response& response, const std::string& url) {
  const auto [exit, general] = MeaningOfHttp(response.status);
  const auto answer = api::ReadAnswer<api::ErrorAnswer>(response.body);
  if (!answer) {
    return {
        exit,
        {errors::kNotAnAgent,
         "the agent at " + url + " responded with HTTP status " + std::to_string(response.status),
         "check that --agent is the address of a Muster agent; for TLS, use https://HOST:PORT"}};
  }
  const api::ErrorText& sent = answer->error;
  const std::string& text = sent.message.empty() ? sent.code : sent.message;
  const std::string hint = sent.hint.value_or("");
  Failure failure(exit, sent.cause.empty() ? ReadOlderApiError(general, text, hint)
                                           : Error({sent.cause, general.kind}, text, hint));
  failure.root_may = failure.Is(errors::kNeedsSudo);
  failure.is_agent_gone = failure.Is(errors::kAgentStopping);
  return failure;
}

// `limit`, or less if the deadline of the command comes first.
Duration TimeForRequest(const Context& context, Duration limit) {
  if (context.deadline.is_never()) return limit;
  return std::min(limit, context.deadline + kGrace - context.clock.Now());
}

// Repeats `request` while the agent rejects it because it is waiting for its name. If time runs
// out, the last request accepts whatever the agent knows.
absl::StatusOr<api::Response> RetryUntilNameIsFree(
    Context& context, const std::function<absl::StatusOr<api::Response>()>& request) {
  // All requests of a command share its --timeout. The deadline can be later, as for a query.
  const Duration limit = context.timeout_given
                             ? std::max(context.timeout - context.name_wait, Duration::Zero())
                             : Context::kBusyPeerTimeout;
  const TimePoint end = context.clock.Now() + context.WithinDeadline(limit);
  for (bool is_first = true;; is_first = false) {
    const TimePoint start = context.clock.Now();
    const bool retries = start + kLookForAgent * 2 < end;
    context.transport.SetRetries(retries);
    absl::StatusOr<api::Response> response = request();
    if (!retries || !response.ok() || response->status != 503) return response;
    const Failure failure = FailureOfResponse(*response, context.transport.url());
    if (!failure.Is(errors::kPeerBusy)) return response;
    if (is_first) context.output.Talk("waiting: " + TerminalSafe(failure.Summary()));
    context.clock.Pause(kLookForAgent);
    context.name_wait += context.clock.Now() - start;
  }
}

bool HasEnded(const Member& member) { return member.status == "failed" || member.status == "left"; }

// Members with the same name can be listed as NAME~ID.
std::string PlainName(const Member& member) { return member.name.substr(0, member.name.find('~')); }

MemberWord WordOf(const Members& members, const Member& member) {
  const std::string name = PlainName(member);
  const auto namesakes = std::count_if(members.members.begin(), members.members.end(),
                                       [&](const Member& each) { return PlainName(each) == name; });
  return {name, namesakes > 1 ? member.id : name};
}

}  // namespace

Failure StoppedAfter(Duration timeout) {
  return {errors::kTimedOut, "stopped after " + FormatSpan(timeout), "", ""};
}

std::optional<std::string> ReadLastExit(const std::string& folder) {
  const std::string path = folder + kHistoryFile;
  struct stat info {};
  if (stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return std::nullopt;
  std::ifstream history(path);
  history.seekg(std::max<off_t>(0, info.st_size - kHistoryTailBytes));
  api::EventAnswer last;
  for (std::string line; std::getline(history, line);) {
    const auto event = api::ReadAnswer<api::EventAnswer>(line);
    if (event && (event->type == "self.started" || event->type == "self.stopped")) last = *event;
  }
  if (last.type != "self.stopped") return std::nullopt;
  // Agents before 0.10.0 wrote several lines.
  return "the last agent process exited at " + last.time + ": " +
         absl::StrReplaceAll(last.reason.value_or(""), {{"\n", "; "}});
}

std::string DescribeLastEnd(const std::string& folder) {
  const std::string path = folder + kHistoryFile;
  struct stat info {};
  if (stat(path.c_str(), &info) != 0 && errno != EACCES) return "";
  if (!S_ISREG(info.st_mode) || !std::ifstream(path).is_open()) {
    return std::string("if an agent has exited, ") + kSeeLog;
  }
  return ReadLastExit(folder).value_or(
      std::string("the last agent process was killed or had a fatal error; ") + kSeeLog);
}

std::optional<Failure> FailureOfAnswer(const absl::StatusOr<api::Response>& response,
                                       const std::string& url, Duration timeout) {
  if (!response.ok()) return FailureOfStatus(response.status(), url, timeout);
  if (response->status < 200 || response->status > 299) return FailureOfResponse(*response, url);
  return std::nullopt;
}

Result<api::Response> Call(Context& context, std::string_view method, std::string_view path,
                           std::string_view body, std::optional<Duration> timeout) {
  return CallKeepingBody(context, method, path, body, nullptr, timeout);
}

Result<api::Response> CallKeepingBody(Context& context, std::string_view method,
                                      std::string_view path, std::string_view body,
                                      std::string* answered, std::optional<Duration> timeout) {
  const std::string& url = context.transport.url();
  const Duration limit = timeout.value_or(context.timeout);
  if (TimeForRequest(context, Duration::Max()) < Duration::Millis(1)) {
    return StoppedAfter(context.timeout);
  }
  context.output.Detail(std::string(method) + " " + std::string(path) + " at " + url);
  bool is_cut = false;
  absl::StatusOr<api::Response> response = RetryUntilNameIsFree(context, [&] {
    const Duration time = TimeForRequest(context, limit);
    is_cut = time < limit;
    return context.transport.Call(method, path, body, time);
  });
  if (response.ok()) context.output.Warn(response->warning);
  if (response.ok() && answered != nullptr) *answered = response->body;
  if (std::optional<Failure> failure =
          FailureOfAnswer(response, url, is_cut ? context.timeout : limit)) {
    return ExplainOlderAgent(*failure, url, {path, body});
  }
  return *std::move(response);
}

std::optional<Failure> Stream(Context& context, std::string_view path, Duration timeout,
                              const std::function<bool(std::string_view line)>& on_line,
                              std::string_view body) {
  const std::string& url = context.transport.url();
  context.output.Detail("stream " + std::string(path) + " at " + url);
  bool stopped = false;
  const auto take = [&](std::string_view line) {
    stopped = !on_line(line);
    return !stopped;
  };
  bool is_repeated = false;
  const absl::StatusOr<api::Response> response = RetryUntilNameIsFree(context, [&] {
    const Duration time =
        std::exchange(is_repeated, true) ? TimeForRequest(context, timeout) : timeout;
    return body.empty() ? context.transport.Stream(path, time, take)
                        : context.transport.PostStream(path, body, time, take);
  });
  if (stopped) return std::nullopt;
  if (!response.ok()) {
    Failure failure = FailureOfStatus(response.status(), url, timeout);
    if (failure.exit == ExitCode::kTimedOut) {
      // The stream ended at --timeout. This is not an error of the agent.
      failure = StoppedAfter(timeout);
    }
    return failure;
  }
  if (response->status != 200)
    return ExplainOlderAgent(FailureOfResponse(*response, url), url, {path, body});
  return Failure{errors::kStreamClosed, "the agent at " + url + " closed the stream",
                 "the agent is stopping, or this command read too slowly",
                 "check the agent with 'muster status', then run this command again"};
}

bool PauseForAgent(Context& context, TimePoint end) {
  const Duration left = std::max(end - context.clock.Now(), Duration::Zero());
  const bool has_time = left >= kLookForAgent * 2;
  context.clock.Pause(has_time ? kLookForAgent : left);
  return has_time;
}

Failure StrangeAnswer(const Context& context, std::string_view path) {
  return {errors::kStrangeAnswer, "cannot parse the response to " + std::string(path),
          "the response from " + context.transport.url() + " has an unknown format",
          "check that --agent is a Muster agent of the same version ('muster --version')"};
}

std::string WithQuery(std::string path, api::StringMap parameters,
                      const std::vector<std::string>& tags) {
  for (const std::string& tag : tags) parameters.emplace_back("tag", tag);
  parameters.emplace_back("negation", NegationParameter(tags));
  char separator = path.find('?') == std::string::npos ? '?' : '&';
  for (const auto& [key, value] : parameters) {
    if (value.empty()) continue;
    path += std::exchange(separator, '&') + key + "=" + api::Client::EscapePath(value);
  }
  return path;
}

std::string MemberPath(std::string_view name) {
  return "/v1/members/" + api::Client::EscapePath(name);
}

bool IsAddress(std::string_view text) { return Address::Parse(text).ok(); }

Result<const Member*> MemberAt(const Members& members, const std::string& text,
                               const std::string& command) {
  constexpr size_t kChoicesShown = 8;
  if (!IsAddress(text)) return nullptr;
  std::vector<const Member*> found;
  std::set<std::string> live;  // addresses
  for (const Member& member : members.members) {
    if (PlainName(member) == text) return nullptr;
    const absl::StatusOr<Address> address = Address::Parse(member.address);
    // Without a port, `text` gets that of the member.
    if (!address.ok() || *Address::Parse(text, address->port()) != *address) continue;
    found.push_back(&member);
    if (!HasEnded(member)) live.insert(member.address);
  }
  std::erase_if(
      found, [&](const Member* each) { return HasEnded(*each) && live.contains(each->address); });
  if (found.size() < 2) return found.empty() ? nullptr : found[0];
  // This agent cannot ping itself, so the example is another member.
  const Member& example = *found[found[0]->self ? 1 : 0];
  Failure failure{errors::kAmbiguousMember,
                  std::to_string(found.size()) + " members are at " + text, "",
                  command + WordOf(members, example).key};
  for (size_t i = 0; i < std::min(found.size(), kChoicesShown); ++i) {
    failure.fact += (i == 0 ? "name one of them: " : ", ") + found[i]->name + " (" +
                    found[i]->address + ", " + found[i]->status + ")";
  }
  if (found.size() > kChoicesShown) failure.fact += ", ...";
  return failure;
}

Result<MemberWord> ResolveMember(Context& context, const std::string& text,
                                 const std::string& command) {
  if (!IsAddress(text)) return MemberWord{text, text};
  const auto members = Ask<Members>(context, "GET", kMembersPath);
  if (!members.ok()) return members.failure();
  const Result<const Member*> member = MemberAt(*members, text, command);
  if (!member.ok()) return member.failure();
  if (*member != nullptr) return WordOf(*members, **member);
  for (const Member& each : members->members) {
    if (PlainName(each) == text) return MemberWord{text, text};
  }
  return Failure{errors::kNoSuchMember, "no member has the name or address '" + text + "'", "",
                 "muster members --sort address"};
}

LongPoll::LongPoll(Context& context, std::string path, Duration limit, Duration longest_wait)
    : context_(context),
      path_(std::move(path)),
      limit_(limit),
      deadline_(context.clock.Now() - context.extra_time() + limit),
      longest_wait_(longest_wait) {}

Result<api::Response> LongPoll::Next() {
  // While a list has a warning, the agent responds early. That must not become a busy loop.
  constexpr Duration kRetryInterval = Duration::Millis(100);
  const TimePoint deadline = deadline_ + context_.extra_time();
  const Duration pause = std::min(asked_at_ + kRetryInterval, deadline) - context_.clock.Now();
  if (stuck_ && pause > Duration::Zero()) context_.clock.Pause(pause);
  const Duration left = deadline - context_.clock.Now();
  if (left < Duration::Millis(1)) {
    return Failure{errors::kTimedOut, "timed out after " + FormatSpan(limit_), "", ""};
  }
  asked_at_ = context_.clock.Now();
  if (!version_) {
    asked_for_ = Duration::Zero();
    return Call(context_, "GET", path_, {}, std::min(left, context_.timeout));
  }
  asked_for_ = std::min(left, longest_wait_);
  const std::string path = WithQuery(path_, {{"wait", std::to_string(asked_for_.millis()) + "ms"},
                                             {"index", std::to_string(*version_)}});
  // At the end of the limit an answer gets kGrace, otherwise the usual time of a request.
  return Call(context_, "GET", path, {},
              asked_for_ + (left == asked_for_ ? kGrace : context_.timeout));
}

void LongPoll::Seen(uint64_t version) {
  stuck_ = version_ == version && context_.clock.Now() - asked_at_ < asked_for_ / 2;
  version_ = version;
}

std::string Disagreement(const api::StatusAnswer& status) {
  if (status.join.state == "joining") {
    return "the agent has not joined yet" +
           (status.join.last_error.empty() ? "" : ": " + status.join.last_error);
  }
  if (status.agreement.hears_nobody.value_or(false)) return kHearsNobody;
  if (status.fault) return status.fault->finding;
  if (status.state == "searching") return "the agent is still searching for its peers";
  if (status.state == "syncing") return "the agent is still synchronizing with its peers";
  const std::vector<api::DifferingPeer>& differing = status.agreement.differing;
  std::string text =
      std::to_string(status.agreement.peers - static_cast<int64_t>(differing.size())) + " of " +
      std::to_string(status.agreement.peers) + " peers agree";
  const char* separator = "; these do not: ";
  for (const api::DifferingPeer& peer : differing)
    text += std::exchange(separator, ", ") + peer.name;
  return text;
}

Result<Answer<api::StatusAnswer>> WaitForAgreement(Context& context, Duration limit,
                                                   Duration spent) {
  LongPoll poll(context, kStatusPath, limit - spent, kLook);
  return poll.Until<api::StatusAnswer>(
      [](const api::StatusAnswer& status) { return status.agrees() ? "" : Disagreement(status); },
      {errors::kTimedOut, "the peers did not agree within " + FormatSpan(limit), "",
       "wait longer, or check 'muster status'"});
}

}  // namespace muster::cli
