#include "src/cli/common/command_context.h"

#include <optional>
#include <utility>

#include "src/base/strings.h"
#include "src/cli/common/answers.h"
#include "src/cli/common/last_end.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

ExitCode ExitOfHttp(int status) {
  switch (status) {
    case 400:
      return ExitCode::kUsage;
    case 401:
    case 403:
      return ExitCode::kNotPermitted;
    case 404:
      return ExitCode::kNoMatch;
    default:
      return ExitCode::kError;
  }
}

Failure FailureOfStatus(const absl::Status& status, const std::string& url, Duration timeout) {
  Failure failure;
  std::string_view fact = ToStd(status.message());
  const std::string prefix = "the agent at " + url + ": ";
  if (fact.starts_with(prefix)) fact.remove_prefix(prefix.size());
  failure.fact = fact;
  switch (status.code()) {
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kNotFound:
      failure.exit = ExitCode::kUnreachable;
      failure.what = "cannot reach the agent at " + url;
      if (url.starts_with("unix:/")) {
        const size_t begin = url.find('/');
        const std::string end = DescribeLastEnd(url.substr(begin, url.rfind('/') - begin));
        if (!end.empty()) failure.fact += "; " + end;
      }
      failure.remedy = "start it with 'muster agent', or choose another agent with --agent";
      break;
    case absl::StatusCode::kUnauthenticated:
      failure.exit = ExitCode::kUnreachable;
      failure.what = "the certificate of the agent at " + url + " is not valid";
      failure.remedy = "set SSL_CERT_FILE to a file with the authority that signed it";
      break;
    case absl::StatusCode::kPermissionDenied:
      failure.exit = ExitCode::kNotPermitted;
      failure.what = "not permitted to talk to the agent at " + url;
      failure.remedy = "run as the agent's user, or as a member of its --socket-group";
      break;
    case absl::StatusCode::kDeadlineExceeded:
      failure.exit = ExitCode::kTimedOut;
      failure.what = "no answer from the agent at " + url + " within " + FormatSpan(timeout);
      failure.remedy = "use a longer --timeout, or look at the agent's log";
      break;
    case absl::StatusCode::kCancelled:
      failure.exit = ExitCode::kInterrupted;
      failure.what = "interrupted";
      failure.fact.clear();
      break;
    default:
      failure.what = "the request to the agent at " + url + " failed";
      break;
  }
  return failure;
}

Failure FailureOfResponse(const api::Response& response, const std::string& url) {
  Failure failure;
  failure.exit = ExitOfHttp(response.status);
  const std::string source = "the agent at " + url + " answered " + std::to_string(response.status);
  const auto answer = api::ReadAnswer<api::ErrorAnswer>(response.body);
  if (!answer) {
    failure.what = source;
    failure.remedy =
        "check that --agent is the address of a muster agent; with TLS, it is https://HOST:PORT";
    return failure;
  }
  const api::ErrorText& error = answer->error;
  failure.what = error.message.empty() ? error.code : error.message;
  failure.remedy = error.hint.value_or("");
  return failure;
}

}  // namespace

std::optional<Failure> FailureOfAnswer(const absl::StatusOr<api::Response>& response,
                                       const std::string& url, Duration timeout) {
  if (!response.ok()) return FailureOfStatus(response.status(), url, timeout);
  if (response->status < 200 || response->status > 299) return FailureOfResponse(*response, url);
  return std::nullopt;
}

Result<api::Response> Call(Context& context, std::string_view method, std::string_view path,
                           std::string_view body, Duration timeout) {
  const std::string& url = context.transport.url();
  context.output.Detail(std::string(method) + " " + std::string(path) + " at " + url);
  absl::StatusOr<api::Response> response = context.transport.Call(method, path, body, timeout);
  if (response.ok()) context.output.Warn(response->warning);
  if (std::optional<Failure> failure = FailureOfAnswer(response, url, timeout)) return *failure;
  return *std::move(response);
}

std::optional<Failure> Stream(Context& context, std::string_view path, Duration timeout,
                              const std::function<bool(std::string_view line)>& on_line) {
  const std::string& url = context.transport.url();
  context.output.Detail("stream " + std::string(path) + " at " + url);
  bool stopped = false;
  const absl::StatusOr<api::Response> response =
      context.transport.Stream(path, timeout, [&](std::string_view line) {
        stopped = !on_line(line);
        return !stopped;
      });
  if (stopped) return std::nullopt;
  if (!response.ok()) {
    Failure failure = FailureOfStatus(response.status(), url, timeout);
    if (failure.exit == ExitCode::kTimedOut) {
      // The stream ended at --timeout. This is not an error of the agent.
      failure = {failure.exit, "stopped after " + FormatSpan(timeout), "", ""};
    }
    return failure;
  }
  if (response->status != 200) return FailureOfResponse(*response, url);
  return Failure{ExitCode::kUnreachable, "the agent at " + url + " closed the stream",
                 "the agent is stopping, or this command read too slowly",
                 "check the agent with 'muster status', then run this command again"};
}

Failure StrangeAnswer(const Context& context, std::string_view path) {
  return {ExitCode::kError, "cannot read the answer to " + std::string(path),
          "the answer from " + context.transport.url() + " has an unknown format",
          "check that --agent is a muster agent of the same version ('muster --version')"};
}

void PrintAnswer(Output& output, const std::string& body, const std::string& name,
                 const std::function<void()>& for_people) {
  switch (output.format()) {
    case Format::kJson:
      output.DataLine(body);
      break;
    case Format::kJsonl:
      output.DataLine(OneLine(body));
      break;
    case Format::kName:
      if (!name.empty()) output.DataLine(TerminalSafe(name));
      break;
    case Format::kTable:
    case Format::kWide:
      for_people();
      break;
  }
}

std::string WithQuery(std::string path, const api::StringMap& parameters) {
  char separator = '?';
  for (const auto& [key, value] : parameters) {
    if (value.empty()) continue;
    path += std::exchange(separator, '&') + key + "=" + api::Client::EscapePath(value);
  }
  return path;
}

std::string MemberPath(std::string_view name) {
  return "/v1/members/" + api::Client::EscapePath(name);
}

}  // namespace muster::cli
