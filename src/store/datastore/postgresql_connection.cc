#include "src/store/datastore/postgresql_connection.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <postgresql/libpq-fe.h>
#include <pthread.h>
#include <uv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/time.h"
#include "src/store/datastore/bytes_received.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/network_errors.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/datastore/url_text.h"

namespace muster::store {
namespace {

constexpr std::string_view kSchemeEnd = "://";
constexpr std::string_view kPostgresqlForm =
    "write postgresql://[user[:password]@][host][:port][/database][?parameter=value]";

absl::Status CheckPostgresqlHosts(std::string_view hosts) {
  while (true) {
    const size_t comma = hosts.find(',');
    std::string_view host, port;
    MUSTER_RETURN_IF_ERROR(SplitHostPort(hosts.substr(0, comma), kPostgresqlForm, &host, &port));
    if (comma == std::string_view::npos) return absl::OkStatus();
    hosts.remove_prefix(comma + 1);
  }
}

// Each parameter needs a plain name and one '='. So ShownPostgresqlUrl() finds every secret, and
// libpq has no syntax error to quote in its error text.
absl::Status CheckPostgresqlParameters(std::string_view text) {
  while (!text.empty()) {
    const size_t end = std::min(text.find('&'), text.size());
    const std::string_view parameter = text.substr(0, end);
    const std::string_view key = parameter.substr(0, parameter.find('='));
    if (key.empty() || !std::all_of(key.begin(), key.end(), IsHostByte) ||
        std::count(parameter.begin(), parameter.end(), '=') != 1) {
      return InvalidUrl("the datastore URL has a parameter that is not NAME=VALUE",
                        "in a value, write %26 for '&', %3D for '=' and %25 for '%'");
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return absl::OkStatus();
}

}  // namespace

// This only checks that the parts of the URL are unambiguous, because a secret could be shown
// otherwise. libpq parses the URL at each connection.
absl::Status CheckPostgresqlUrl(std::string_view text) {
  text.remove_prefix(text.find(kSchemeEnd) + kSchemeEnd.size());
  if (!PercentDecode(text)) {
    return InvalidUrl("the datastore URL has a '%' without two hex digits after it, or has %00",
                      kHowToEscape);
  }
  const size_t at = text.find('@');
  if (at != std::string_view::npos) {
    const std::string_view user_info = text.substr(0, at);
    if (user_info.find_first_of("/?#") != std::string_view::npos ||
        std::count(user_info.begin(), user_info.end(), ':') > 1 ||
        text.find('@', at + 1) != std::string_view::npos) {
      return InvalidUrl("the datastore URL has an '@', ':', '/', '?' or '#' that must be escaped",
                        kHowToEscape);
    }
    text.remove_prefix(at + 1);
  }
  const size_t question = std::min(text.find('?'), text.size());
  const std::string_view place = text.substr(0, question);
  MUSTER_RETURN_IF_ERROR(CheckPostgresqlHosts(place.substr(0, place.find('/'))));
  return CheckPostgresqlParameters(text.substr(std::min(question + 1, text.size())));
}

std::string ShownPostgresqlUrl(std::string_view url) {
  const size_t begin = url.find(kSchemeEnd) + kSchemeEnd.size();
  std::string shown(url.substr(0, begin));
  std::string_view rest = url.substr(begin);
  if (const size_t at = rest.find('@'); at != std::string_view::npos) {
    const size_t colon = rest.find(':');
    shown += rest.substr(0, std::min(colon, at));
    if (colon < at) shown += absl::StrCat(":", ToAbsl(kHiddenSecret));
    rest.remove_prefix(at);
  }
  const size_t question = std::min(rest.find('?'), rest.size());
  shown += rest.substr(0, question);
  rest.remove_prefix(question);
  while (!rest.empty()) {
    shown.push_back(rest.front());
    rest.remove_prefix(1);
    const std::string_view parameter = rest.substr(0, rest.find('&'));
    const std::string_view key = parameter.substr(0, parameter.find('='));
    shown += IsSecretParameter(key) ? absl::StrCat(ToAbsl(key), "=", ToAbsl(kHiddenSecret))
                                    : std::string(parameter);
    rest.remove_prefix(parameter.size());
  }
  return shown;
}

namespace {

using Settings = std::vector<std::pair<std::string, std::string>>;

void SetDefault(Settings* settings, std::string_view name, std::string_view value) {
  const auto has_name = [name](const auto& setting) { return setting.first == name; };
  if (std::none_of(settings->begin(), settings->end(), has_name))
    settings->emplace_back(name, value);
}

// Splits a list of hosts or ports. Returns an empty list for an empty text.
std::vector<std::string> Split(const std::string& text) {
  if (text.empty()) return {};
  return absl::StrSplit(text, ',');
}

absl::Status Unreadable(std::string_view fault, std::string_view remedy) {
  return InvalidUrl(fault, remedy).WithKind(absl::StatusCode::kFailedPrecondition);
}

using ParsedOptions = std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)>;

// Null if libpq rejects the URL.
ParsedOptions ParseWithLibpq(const std::string& url) {
  char* error = nullptr;
  ParsedOptions options(PQconninfoParse(url.c_str(), &error), PQconninfoFree);
  if (error != nullptr) PQfreemem(error);  // it quotes the URL, including secrets
  return options;
}

// Gives libpq one parameter at a time, to find the one that it rejects.
absl::Status WhyRejected(const std::string& url) {
  const size_t question = url.find('?');
  const std::string query = question == std::string::npos ? "" : url.substr(question + 1);
  size_t index = 0;
  for (const absl::string_view parameter : absl::StrSplit(query, '&')) {
    if (ParseWithLibpq(absl::StrCat("postgresql://?", parameter)) == nullptr) {
      return Unreadable(absl::StrCat("the datastore URL has the parameter ",
                                     ShownParameter(query, index), ", which libpq does not know"),
                        "remove it if it is for another driver, or correct its name; in a value, "
                        "write %26 for '&'");
    }
    ++index;
  }
  return Unreadable("the datastore URL has a syntax that libpq cannot read", kPostgresqlForm);
}

// libpq checks the value only when it connects.
bool IsSslMode(std::string_view mode) {
  for (const char* known :
       {"", "disable", "allow", "prefer", "require", "verify-ca", "verify-full"}) {
    if (mode == known) return true;
  }
  return false;
}

}  // namespace

bool PostgresqlHost::NeedsLookup() const {
  if (host.empty() || !hostaddr.empty() || host[0] == '/' || host[0] == '@') return false;
  in_addr ip;
  // Only IPv6 addresses contain a colon.
  return host.find(':') == std::string::npos && inet_pton(AF_INET, host.c_str(), &ip) != 1;
}

std::string PostgresqlHost::Shown() const {
  if (host.empty() && hostaddr.empty()) return "";
  const std::string name =
      host.empty() || hostaddr.empty() ? host + hostaddr : absl::StrCat(host, " (", hostaddr, ")");
  return absl::StrCat(name, ", port ", port.empty() ? "5432" : port);
}

absl::StatusOr<PostgresqlTarget> PostgresqlTarget::Parse(const std::string& url) {
  if (PQlibVersion() == 0) return LibraryMissingError("libpq.so.5", "libpq5");
  const ParsedOptions options = ParseWithLibpq(url);
  if (options == nullptr) return WhyRejected(url);
  PostgresqlTarget target;
  std::vector<std::string> hosts;
  std::vector<std::string> addresses;
  std::vector<std::string> ports;
  for (const PQconninfoOption* option = options.get(); option->keyword != nullptr; ++option) {
    if (option->val == nullptr) continue;
    const std::string_view name = option->keyword;
    if (name == "host") {
      hosts = Split(option->val);
    } else if (name == "hostaddr") {
      addresses = Split(option->val);
    } else if (name == "port") {
      ports = Split(option->val);
    } else {
      target.settings.emplace_back(name, option->val);
    }
  }
  const size_t count = std::max<size_t>({hosts.size(), addresses.size(), 1});
  if (!hosts.empty() && !addresses.empty() && hosts.size() != addresses.size()) {
    return Unreadable("the datastore URL has different numbers of host and hostaddr values",
                      "write one hostaddr for each host");
  }
  if (ports.size() > 1 && ports.size() != count) {
    return Unreadable("the datastore URL has different numbers of hosts and ports",
                      "write one port, or one for each host");
  }
  if (!IsSslMode(target.Setting("sslmode"))) {
    return Unreadable("the datastore URL has an sslmode that libpq does not know",
                      "write disable, allow, prefer, require, verify-ca or verify-full");
  }
  for (size_t i = 0; i < std::min(count, kHostsMax); ++i) {
    PostgresqlHost host;
    if (!hosts.empty()) host.host = hosts[i];
    if (!addresses.empty()) host.hostaddr = addresses[i];
    if (!ports.empty()) host.port = ports[ports.size() == 1 ? 0 : i];
    target.hosts.push_back(std::move(host));
  }
  target.ignored_hosts = count - target.hosts.size();
  // If the host has a Kerberos ticket, libpq tries GSS encryption first. That can hang on a key
  // server.
  SetDefault(&target.settings, "gssencmode", "disable");
  SetDefault(&target.settings, "client_encoding", "UTF8");
  SetDefault(&target.settings, "fallback_application_name", "muster");
  return target;
}

std::string PostgresqlTarget::Setting(std::string_view name) const {
  const auto found = std::ranges::find(settings, name, &Settings::value_type::first);
  return found == settings.end() ? "" : found->second;
}

// To libpq, 0 and below mean no limit, and 1 means 2.
std::optional<Duration> PostgresqlTarget::ConnectBudget() const {
  const std::string text = Setting("connect_timeout");
  if (text.empty()) return PresenceStore::kConnectBudget;
  int seconds = 0;
  if (!absl::SimpleAtoi(text, &seconds)) return std::nullopt;
  if (seconds <= 0) return kConnectBudgetMax;
  return std::clamp(Duration::Seconds(seconds), PresenceStore::kConnectBudget, kConnectBudgetMax);
}

Settings PostgresqlTarget::Parameters(const PostgresqlHost& host) const {
  Settings parameters = settings;
  if (!host.host.empty()) parameters.emplace_back("host", host.host);
  if (!host.hostaddr.empty()) parameters.emplace_back("hostaddr", host.hostaddr);
  if (!host.port.empty()) parameters.emplace_back("port", host.port);
  return parameters;
}

namespace {

constexpr int kBinary = 1;

// Precedes each statement, so that the server ends a stalled one even if a pooler drops our cancel
// request. The two share a pipeline, which is one transaction without BEGIN: a pooler in statement
// mode rejects BEGIN, and a setting for the session would reach the pooler's other clients.
constexpr const char* kLimitTime =
    "SELECT set_config('statement_timeout', '4s', true)"
    " WHERE current_setting('statement_timeout')::interval NOT BETWEEN '1ms' AND '4s'";
static_assert(Duration::Seconds(4) < PresenceStore::kOperationBudget);
// The results of both statements and an error of the commit, each followed by null, and the end of
// the pipeline.
constexpr int kPipelineResultsMax = 7;

// Without pipelines, only the cancel request ends a stalled statement.
bool HasPipelines() { return PQlibVersion() >= 14'0000; }

// Without this, libpq prints the notices of the server.
void IgnoreNotice(void* /*argument*/, const char* /*text*/) {}

// A server does not notice that a client has gone while its statement waits. libpq's request to
// cancel has no time limit, so it gets a thread, which may outlive the store.
struct Cancellation {
  // A pooler passes the request on only while the client is connected.
  static constexpr int kLingerMs = 1000;

  static void Run(void* argument) {
    const std::unique_ptr<Cancellation> self(static_cast<Cancellation*>(argument));
    PGcancel* const request = PQgetCancel(self->connection.get());
    std::array<char, 256> error{};
    pollfd answer{PQsocket(self->connection.get()), POLLIN, 0};
    if (PQcancel(request, error.data(), error.size()) != 0) poll(&answer, 1, kLingerMs);
    PQfreeCancel(request);
  }

  ~Cancellation() { *is_running = false; }

  std::unique_ptr<PGconn, PostgresqlDeleter> connection;
  std::shared_ptr<std::atomic<bool>> is_running;
};

bool IsError(const PGresult* result) {
  const ExecStatusType status = PQresultStatus(result);
  return status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK;
}

}  // namespace

PostgresqlAnswer PostgresqlConnection::Run(const PostgresqlStatement& statement) {
  for (bool is_kept = connection_ != nullptr;; is_kept = false) {
    if (!is_kept) {
      absl::Status dialled = Dial();
      if (!dialled.ok()) return {.status = std::move(dialled)};
    }
    PostgresqlAnswer answer = Ask(statement);
    const bool is_lost = PQstatus(connection_.get()) != CONNECTION_OK;
    const bool is_answered = answer.status.ok() || !answer.sqlstate.empty();
    if (!is_lost && absl::IsCancelled(answer.status)) Cancel();
    if (is_lost || !is_answered) Disconnect();
    if (!is_kept || !is_lost) return answer;
  }
}

// A server that has not taken the last request will not take this one.
void PostgresqlConnection::Cancel() {
  if (is_cancelling_->exchange(true)) return;
  auto* const cancellation = new Cancellation{std::move(connection_), is_cancelling_};
  if (uv_thread_t thread{}; uv_thread_create(&thread, Cancellation::Run, cancellation) == 0) {
    pthread_detach(thread);
  } else {
    delete cancellation;
  }
}

// Each look-up, and each address of a host, has its own time.
absl::Status PostgresqlConnection::Dial() {
  MUSTER_ASSIGN_OR_RETURN(const DatastoreUrl url, source_());
  MUSTER_ASSIGN_OR_RETURN(const PostgresqlTarget target, PostgresqlTarget::Parse(url.text));
  const Duration budget = target.ConnectBudget().value_or(PresenceStore::kConnectBudget);
  std::deque<PostgresqlHost> hosts(target.hosts.begin(), target.hosts.end());
  HostFailures failures;
  while (!hosts.empty()) {
    const PostgresqlHost host = std::move(hosts.front());
    hosts.pop_front();
    absl::Status error;
    if (host.NeedsLookup()) {
      const absl::StatusOr<StoreThread::Addresses> ips =
          thread_->LookUp(host.host, thread_->Allow(budget));
      error = ips.status();
      for (size_t i = ips.ok() ? ips->size() : 0; i > 0; --i) {
        hosts.push_front(host);
        hosts.front().hostaddr = (*ips)[i - 1];
      }
    } else {
      error = Connect(target, host, budget);
      if (error.ok()) return error;
      Disconnect();
    }
    if (error.ok()) continue;
    failures.Add(host.NeedsLookup() ? "" : host.Shown(), Error::Of(error));
    // Try the next host only if this one cannot be reached or is not suitable; for example, it is
    // read-only. If it refuses the login, do not try the others.
    if (!absl::IsUnavailable(error) && !absl::IsDeadlineExceeded(error) &&
        !absl::IsFailedPrecondition(error))
      break;
  }
  if (failures.empty()) return Error(errors::kNameUnknown, "the host has no address");
  return failures.Sum();
}

PostgresqlLogin PostgresqlConnection::Login() const {
  PostgresqlLogin login = login_;
  if (const char* const password = PQpass(connection_.get())) login.password = password;
  return login;
}

absl::Status PostgresqlConnection::Connect(const PostgresqlTarget& target,
                                           const PostgresqlHost& host, Duration budget) {
  const TimePoint until = thread_->Allow(budget);
  login_ = {.user = target.Setting("user"),
            .database = target.Setting("dbname"),
            .ip = host.hostaddr.empty() ? host.host : host.hostaddr,
            .is_host_named = !host.Shown().empty()};
  if (login_.database.empty()) login_.database = login_.user;  // as libpq does
  const auto parameters = target.Parameters(host);
  std::vector<const char*> keywords;
  std::vector<const char*> values;
  for (const auto& [keyword, value] : parameters) {
    keywords.push_back(keyword.c_str());
    values.push_back(value.c_str());
  }
  keywords.push_back(nullptr);
  values.push_back(nullptr);
  connection_.reset(PQconnectStartParams(keywords.data(), values.data(), 0));
  PGconn* const connection = connection_.get();
  PQsetNoticeProcessor(connection, IgnoreNotice, nullptr);
  PQsetErrorVerbosity(connection, PQERRORS_VERBOSE);  // needed to get the SQLSTATE
  PostgresPollingStatusType state =
      PQstatus(connection) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
  while (state == PGRES_POLLING_READING || state == PGRES_POLLING_WRITING) {
    if (BytesReceived(PQsocket(connection)) > kGreetingBytesMax) {
      return WrongServerError(
          "the server sends too much data before the login, so it may not be PostgreSQL");
    }
    const short events = state == PGRES_POLLING_READING ? POLLIN : POLLOUT;
    const absl::Status ready = thread_->Await(PQsocket(connection), events, until);
    if (absl::IsDeadlineExceeded(ready) && PQstatus(connection) == CONNECTION_STARTED) {
      return ConnectError(ETIMEDOUT, login_.ip, "").WithKind(ready.code());
    }
    if (absl::IsDeadlineExceeded(ready)) {
      return Error(errors::kDatastoreSilent, "no response within " + FormatDuration(budget),
                   "check that the server is not frozen or overloaded; if it is far away, give it "
                   "more time with connect_timeout=SECONDS in the URL");
    }
    MUSTER_RETURN_IF_ERROR(ready);
    state = PQconnectPoll(connection);
  }
  if (state != PGRES_POLLING_OK || PQsetnonblocking(connection, 1) != 0 ||
      (HasPipelines() && PQenterPipelineMode(connection) == 0)) {
    return PostgresqlConnectError(PQerrorMessage(connection), Login());
  }
  PQsetErrorVerbosity(connection, PQERRORS_DEFAULT);
  return absl::OkStatus();
}

PostgresqlAnswer PostgresqlConnection::Ask(const PostgresqlStatement& statement) {
  std::vector<const char*> values;
  for (const std::string& parameter : statement.parameters) values.push_back(parameter.c_str());
  PGconn* const connection = connection_.get();
  PostgresqlResult result;
  const auto enqueue = [&](const char* text, size_t parameters) {
    return PQsendQueryParams(connection, text, static_cast<int>(parameters), nullptr, values.data(),
                             nullptr, nullptr, kBinary) != 0;
  };
  if ((!HasPipelines() || enqueue(kLimitTime, 0)) && enqueue(statement.text, values.size()) &&
      (!HasPipelines() || PQpipelineSync(connection) != 0)) {
    absl::Status received = Receive(&result);
    if (!received.ok()) return {.status = std::move(received)};
  }
  if (result != nullptr && !IsError(result.get())) return {.result = std::move(result)};
  const char* const sqlstate = PQresultErrorField(result.get(), PG_DIAG_SQLSTATE);
  const char* const text = PQresultErrorField(result.get(), PG_DIAG_MESSAGE_PRIMARY);
  PostgresqlAnswer answer;
  answer.sqlstate = sqlstate != nullptr ? sqlstate : "";
  answer.status = PostgresqlStatementError(
      answer.sqlstate, text != nullptr ? text : PQerrorMessage(connection), Login());
  return answer;
}

// Sets `result` to the first error, or else to the last result. It is null if the pipeline breaks
// off without an error text.
absl::Status PostgresqlConnection::Receive(PostgresqlResult* result) {
  PGconn* const connection = connection_.get();
  const uint64_t received_before = BytesReceived(PQsocket(connection));
  int results = 0;
  while (true) {
    if (BytesReceived(PQsocket(connection)) > received_before + kAnswerBytesMax) {
      return WrongServerError(
          "the server sends more data than Muster's table can hold, so it may not be PostgreSQL");
    }
    const int unsent = PQflush(connection);
    // On a lost connection PQgetResult never waits. It returns the error, then null.
    while (PQstatus(connection) != CONNECTION_OK || PQisBusy(connection) == 0) {
      if (++results > kPipelineResultsMax) {
        if (!IsError(result->get())) result->reset();  // it may not have been committed
        return absl::OkStatus();
      }
      PostgresqlResult next(PQgetResult(connection));
      if (next == nullptr && !HasPipelines()) return absl::OkStatus();
      if (next == nullptr) continue;
      if (PQresultStatus(next.get()) == PGRES_PIPELINE_SYNC) return absl::OkStatus();
      if (*result == nullptr || !IsError(result->get())) *result = std::move(next);
    }
    MUSTER_RETURN_IF_ERROR(
        thread_->Await(PQsocket(connection), unsent > 0 ? POLLIN | POLLOUT : POLLIN));
    // This also fails if the connection is lost. Then the loop above reads what arrived before.
    if (PQconsumeInput(connection) == 0 && PQstatus(connection) == CONNECTION_OK) {
      return PostgresqlStatementError("", PQerrorMessage(connection), Login());
    }
  }
}

}  // namespace muster::store
