#include "src/store/postgresql_connection.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <postgresql/libpq-fe.h>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/store/bytes_received.h"
#include "src/store/presence_store.h"
#include "src/store/url_text.h"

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
      return InvalidUrl("has a parameter that is not NAME=VALUE",
                        "in a value write %26 for '&', %3D for '=' and %25 for '%'");
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return absl::OkStatus();
}

bool IsSecretParameter(std::string_view key) {
  const std::string lower = absl::AsciiStrToLower(ToAbsl(key));
  return absl::StrContains(lower, "password") || absl::StrContains(lower, "secret");
}

}  // namespace

// This only checks that the parts of the URL are unambiguous, because a secret could be shown
// otherwise. libpq parses the URL at each connection.
absl::Status CheckPostgresqlUrl(std::string_view text) {
  text.remove_prefix(text.find(kSchemeEnd) + kSchemeEnd.size());
  if (!PercentDecode(text)) {
    return InvalidUrl("has a '%' without two hex digits after it, or has %00", kHowToEscape);
  }
  const size_t at = text.find('@');
  if (at != std::string_view::npos) {
    const std::string_view user_info = text.substr(0, at);
    if (user_info.find_first_of("/?#") != std::string_view::npos ||
        std::count(user_info.begin(), user_info.end(), ':') > 1 ||
        text.find('@', at + 1) != std::string_view::npos) {
      return InvalidUrl("has an '@', ':', '/', '?' or '#' that must be escaped", kHowToEscape);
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

absl::Status Unreadable(std::string_view cause) {
  return absl::FailedPreconditionError(absl::StrCat(
      "libpq cannot read the postgresql URL: ", std::string(cause),
      "; write postgresql://user:password@host:port/database, special characters as %XX"));
}

}  // namespace

bool PostgresqlHost::NeedsLookup() const {
  if (host.empty() || !hostaddr.empty() || host[0] == '/' || host[0] == '@') return false;
  in_addr ip;
  // Only IPv6 addresses contain a colon.
  return host.find(':') == std::string::npos && inet_pton(AF_INET, host.c_str(), &ip) != 1;
}

std::string PostgresqlHost::Shown() const {
  const std::string& name = host.empty() ? hostaddr : host;
  return absl::StrCat(name.empty() ? "the default host" : name, ", port ",
                      port.empty() ? "5432" : port);
}

absl::StatusOr<PostgresqlTarget> PostgresqlTarget::Parse(const std::string& url) {
  if (PQlibVersion() == 0) {
    return absl::FailedPreconditionError("cannot load libpq.so.5; install the package libpq5");
  }
  char* error = nullptr;
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> options(
      PQconninfoParse(url.c_str(), &error), PQconninfoFree);
  if (error != nullptr) PQfreemem(error);  // it quotes the URL, including secrets
  if (options == nullptr) return Unreadable("its syntax or a parameter is wrong");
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
    return Unreadable("it needs one hostaddr for each host");
  }
  if (ports.size() > 1 && ports.size() != count) return Unreadable("the number of ports is wrong");
  for (size_t i = 0; i < std::min(count, kHostsMax); ++i) {
    PostgresqlHost host;
    if (!hosts.empty()) host.host = hosts[i];
    if (!addresses.empty()) host.hostaddr = addresses[i];
    if (!ports.empty()) host.port = ports[ports.size() == 1 ? 0 : i];
    target.hosts.push_back(std::move(host));
  }
  // If the host has a Kerberos ticket, libpq tries GSS encryption first. That can hang on a key
  // server.
  SetDefault(&target.settings, "gssencmode", "disable");
  SetDefault(&target.settings, "client_encoding", "UTF8");
  SetDefault(&target.settings, "fallback_application_name", "muster");
  return target;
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

// Without this, libpq prints the notices of the server.
void IgnoreNotice(void* /*argument*/, const char* /*text*/) {}

// Removes the connection's password from a text, because a server may send back what it received.
std::string Cleaned(const PGconn* connection, const char* text) {
  const char* const password = PQpass(connection);
  if (password == nullptr || *password == '\0') return text;
  return absl::StrReplaceAll(text, {{password, "***"}});
}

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
    if (is_lost || !is_answered) Disconnect();
    if (!is_kept || !is_lost) return answer;
  }
}

// Each host, and each address of a host, gets an equal share of the remaining time.
absl::Status PostgresqlConnection::Dial() {
  MUSTER_ASSIGN_OR_RETURN(const DatastoreUrl url, source_());
  MUSTER_ASSIGN_OR_RETURN(const PostgresqlTarget target, PostgresqlTarget::Parse(url.text));
  const TimePoint deadline = thread_->Now() + PresenceStore::kConnectBudget;
  std::deque<PostgresqlHost> hosts(target.hosts.begin(), target.hosts.end());
  absl::Status error;
  while (!hosts.empty()) {
    const TimePoint now = thread_->Now();
    const TimePoint until = now + (deadline - now) / static_cast<int64_t>(hosts.size());
    const PostgresqlHost host = std::move(hosts.front());
    hosts.pop_front();
    if (host.NeedsLookup()) {
      const absl::StatusOr<StoreThread::Addresses> ips = thread_->LookUp(host.host, until);
      error = ips.status();
      for (size_t i = ips.ok() ? ips->size() : 0; i > 0; --i) {
        hosts.push_front(host);
        hosts.front().hostaddr = (*ips)[i - 1];
      }
    } else {
      error = Connect(target, host, until);
      if (error.ok()) return error;
      Disconnect();
    }
    // Try the next host only if this one cannot be reached or is not suitable; for example, it is
    // read-only. If it refuses the login, do not try the others.
    if (!error.ok() && !absl::IsUnavailable(error) && !absl::IsDeadlineExceeded(error) &&
        !absl::IsFailedPrecondition(error)) {
      return error;
    }
  }
  return error;
}

absl::Status PostgresqlConnection::Connect(const PostgresqlTarget& target,
                                           const PostgresqlHost& host, TimePoint until) {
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
      return absl::FailedPreconditionError(
          absl::StrCat(host.Shown(), " sends too much data before the login; is that PostgreSQL?"));
    }
    const short events = state == PGRES_POLLING_READING ? POLLIN : POLLOUT;
    const absl::Status ready = thread_->Await(PQsocket(connection), events, until);
    if (!ready.ok()) {
      return absl::Status(ready.code(), absl::StrCat("no answer from ", host.Shown()));
    }
    state = PQconnectPoll(connection);
  }
  if (state != PGRES_POLLING_OK || PQsetnonblocking(connection, 1) != 0) {
    return PostgresqlConnectError(Cleaned(connection, PQerrorMessage(connection)));
  }
  PQsetErrorVerbosity(connection, PQERRORS_DEFAULT);
  return absl::OkStatus();
}

PostgresqlAnswer PostgresqlConnection::Ask(const PostgresqlStatement& statement) {
  std::vector<const char*> values;
  for (const std::string& parameter : statement.parameters) values.push_back(parameter.c_str());
  PGconn* const connection = connection_.get();
  PostgresqlResult result;
  if (PQsendQueryParams(connection, statement.text, static_cast<int>(values.size()), nullptr,
                        values.data(), nullptr, nullptr, kBinary) != 0) {
    absl::Status received = Receive(&result);
    if (!received.ok()) return {.status = std::move(received)};
  }
  if (result != nullptr && !IsError(result.get())) return {.result = std::move(result)};
  const char* const sqlstate = PQresultErrorField(result.get(), PG_DIAG_SQLSTATE);
  const char* const text = PQresultErrorField(result.get(), PG_DIAG_MESSAGE_PRIMARY);
  PostgresqlAnswer answer;
  answer.sqlstate = sqlstate != nullptr ? sqlstate : "";
  answer.status = PostgresqlStatementError(
      answer.sqlstate, Cleaned(connection, text != nullptr ? text : PQerrorMessage(connection)));
  return answer;
}

// Sets `result` to the first error, or else to the last result. It stays null if the connection is
// lost without an error text.
absl::Status PostgresqlConnection::Receive(PostgresqlResult* result) {
  PGconn* const connection = connection_.get();
  const uint64_t received_before = BytesReceived(PQsocket(connection));
  while (true) {
    if (BytesReceived(PQsocket(connection)) > received_before + kAnswerBytesMax) {
      return absl::FailedPreconditionError(
          "the server sends more data than Muster's table can hold; is that PostgreSQL?");
    }
    const int unsent = PQflush(connection);
    // On a lost connection PQgetResult never waits. It returns the error, then null.
    while (PQstatus(connection) != CONNECTION_OK || PQisBusy(connection) == 0) {
      PostgresqlResult next(PQgetResult(connection));
      if (next == nullptr) return absl::OkStatus();
      if (*result == nullptr || !IsError(result->get())) *result = std::move(next);
    }
    MUSTER_RETURN_IF_ERROR(
        thread_->Await(PQsocket(connection), unsent > 0 ? POLLIN | POLLOUT : POLLIN));
    // This also fails if the connection is lost. Then the loop above reads what arrived before.
    if (PQconsumeInput(connection) == 0 && PQstatus(connection) == CONNECTION_OK) {
      return PostgresqlStatementError("", Cleaned(connection, PQerrorMessage(connection)));
    }
  }
}

namespace {

constexpr size_t kTextMax = 300;
constexpr size_t kSqlStateLength = 5;

bool Contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

// Returns one line of printable ASCII. A server's message may have any language and encoding, and
// it goes to logs and JSON.
std::string OneLine(std::string_view text) {
  std::string line;
  for (const char c : text) {
    const bool is_blank = c == '\n' || c == '\t' || c == ' ' || c == '\r';
    if (is_blank && (line.empty() || line.back() == ' ')) continue;
    line.push_back(is_blank ? ' ' : c > ' ' && c < 0x7f ? c : '?');
    if (line.size() >= kTextMax) break;
  }
  while (!line.empty() && (line.back() == ' ' || line.back() == '.')) line.pop_back();
  return line;
}

bool IsSqlState(std::string_view text) {
  return text.size() == kSqlStateLength && std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z');
         });
}

// Returns the position of "28P01: " in "FATAL:  28P01: password ...", or npos.
size_t FindSqlState(std::string_view text) {
  for (size_t at = text.find(":  "); at != std::string_view::npos; at = text.find(":  ", at + 1)) {
    const std::string_view rest = text.substr(at + 3);
    if (rest.size() > kSqlStateLength + 1 && IsSqlState(rest.substr(0, kSqlStateLength)) &&
        rest.substr(kSqlStateLength, 2) == ": ") {
      return at + 3;
    }
  }
  return std::string_view::npos;
}

// For errors of libpq before the server has sent one.
absl::StatusCode CodeOfWords(std::string_view text) {
  if (Contains(text, "no password supplied")) return absl::StatusCode::kUnauthenticated;
  for (const std::string_view word : {"read-only", "hot standby", "not in recovery", "certificate",
                                      "does not support SSL", "invalid "}) {
    if (Contains(text, word) && !Contains(text, "invalid response")) {
      return absl::StatusCode::kFailedPrecondition;
    }
  }
  return absl::StatusCode::kUnavailable;
}

const char* ServerRemedy(std::string_view sqlstate) {
  const std::string_view kind = sqlstate.substr(0, 2);
  if (kind == "28") return "; check user and password in the URL, and the server's pg_hba.conf";
  if (sqlstate == "3D000") return "; create it with CREATE DATABASE, or correct the URL";
  if (sqlstate == "3F000") return "; create a schema for the table, or set the role's search_path";
  if (sqlstate == "25006") return "; connect to the primary (target_session_attrs=read-write)";
  if (sqlstate == "42501") {
    return "; GRANT the role SELECT, INSERT, UPDATE and DELETE on muster_presence, and CREATE on "
           "its schema unless the table exists";
  }
  if (sqlstate == "53300") return "; raise max_connections or put a pooler in front of the server";
  if (kind == "42" || kind == "22" || kind == "23") {
    return "; the table muster_presence is not Muster's: rename it, or give the role "
           "another schema with ALTER ROLE ... SET search_path";
  }
  return "";
}

}  // namespace

absl::StatusCode PostgresqlCode(std::string_view sqlstate) {
  using Code = absl::StatusCode;
  if (sqlstate.size() != kSqlStateLength) return Code::kUnavailable;
  const std::string_view kind = sqlstate.substr(0, 2);
  if (sqlstate == "42501") return Code::kPermissionDenied;
  if (sqlstate == "57014" || sqlstate == "55P03") return Code::kDeadlineExceeded;
  if (sqlstate == "57P04") return Code::kFailedPrecondition;               // database dropped
  if (sqlstate == "XX001" || sqlstate == "XX002") return Code::kDataLoss;  // corrupted
  if (kind == "28") return Code::kUnauthenticated;
  if (kind == "53" || kind == "54") return Code::kResourceExhausted;
  // Read-only server, missing database or schema, wrong state of an object, and errors that our own
  // table never causes.
  for (const std::string_view precondition :
       {"0A", "22", "23", "25", "3D", "3F", "42", "44", "55"}) {
    if (kind == precondition) return Code::kFailedPrecondition;
  }
  return Code::kUnavailable;
}

absl::Status PostgresqlConnectError(std::string_view text) {
  // The text has one paragraph for each attempt (with TLS, then without). The last one counts.
  const size_t last = text.rfind("connection to server ");
  if (last != std::string_view::npos) text.remove_prefix(last);
  const size_t location = text.find("\nLOCATION:");
  if (location != std::string_view::npos) text = text.substr(0, location);
  if (Contains(text, "unsupported startup parameter")) {
    return absl::FailedPreconditionError(
        absl::StrCat(OneLine(text),
                     "; PgBouncer takes no such parameter: remove it from the URL, "
                     "and set it on the server with ALTER ROLE ... SET"));
  }
  const size_t state = FindSqlState(text);
  if (state == std::string_view::npos) {
    const char* const remedy =
        Contains(text, "server does not support SSL")
            ? "; set ssl = on in postgresql.conf, or remove sslmode from the URL"
            : "";
    const std::string line = OneLine(text);
    return absl::Status(CodeOfWords(text),
                        absl::StrCat(line.empty() ? "cannot connect" : line, remedy));
  }
  const std::string_view sqlstate = text.substr(state, kSqlStateLength);
  const std::string before = OneLine(text.substr(0, state));
  const std::string after = OneLine(text.substr(state + kSqlStateLength + 2));
  return absl::Status(
      PostgresqlCode(sqlstate),
      absl::StrCat(before, " ", after, " (", ToAbsl(sqlstate), ")", ServerRemedy(sqlstate)));
}

absl::Status PostgresqlStatementError(std::string_view sqlstate, std::string_view text) {
  std::string message = OneLine(text);
  if (message.empty()) message = "connection lost";
  if (sqlstate.empty()) return absl::Status(PostgresqlCode(sqlstate), message);
  return absl::Status(
      PostgresqlCode(sqlstate),
      absl::StrCat(message, " (", ToAbsl(OneLine(sqlstate)), ")", ServerRemedy(sqlstate)));
}

}  // namespace muster::store
