#include "bench/soak/event_audit.h"

#include <functional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "bench/cluster/event_traffic.h"
#include "src/api/client/client.h"
#include "src/api/schema/schema.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

constexpr char kStream[] = "/v1/events?type=user&cursor=soak";
constexpr char kCursor[] = "/v1/cursors/soak";

absl::Status Confirm(const e2e::Agent& agent, const std::string& id) {
  return agent.Call("PUT", kCursor, api::DumpJson(api::ToJson(api::CursorPosition{id}))).status();
}

// Reads the agent's events after the cursor, until `on_event` returns false. Returns the id of the
// last one.
absl::StatusOr<std::string> Read(const e2e::Agent& agent, Duration budget,
                                 const std::function<bool(std::string_view line)>& on_event) {
  absl::StatusOr<api::Client> client = api::Client::Create(agent.url());
  if (!client.ok()) return client.status();
  std::string last_id;
  const absl::StatusOr<api::Response> end =
      client->Stream(kStream, budget, [&](std::string_view line) {
        const auto event = api::ReadAnswer<api::EventAnswer>(line);
        if (!event || event->id.empty()) return true;  // a heartbeat
        last_id = event->id;
        return on_event(line);
      });
  if (end.ok() && end->status != 200) {
    return absl::UnavailableError(absl::StrCat(agent.name(), " refuses a stream: ", end->body));
  }
  if (!end.ok() && !absl::IsDeadlineExceeded(end.status())) return end.status();
  return last_id;
}

}  // namespace

absl::Status EventAudit::Begin(const e2e::Agent& agent) {
  // The first event is `hello`. Then the cursor exists.
  const auto id = Read(agent, kTestDeadline, [](std::string_view) { return false; });
  if (!id.ok()) return id.status();
  readers_[agent.name()].complete = accepted_.size();
  return Confirm(agent, *id);
}

void EventAudit::Send(const e2e::Agent& agent) {
  const size_t number = numbers_++;
  const std::string body = absl::StrCat(R"({"name":"soak","payload":")", PayloadOf(number), "\"}");
  const absl::StatusOr<nlohmann::json> answer = agent.Call("POST", "/v1/user-events", body);
  // The guarantees do not cover an event that is reported as unsaved.
  if (answer.ok() && !answer->contains("unsaved")) accepted_.push_back(number);
}

bool EventAudit::HasAll(Reader* reader) const {
  reader->had.resize(numbers_);
  while (reader->complete < accepted_.size() && reader->had[accepted_[reader->complete]]) {
    ++reader->complete;
  }
  return reader->complete == accepted_.size();
}

absl::Status EventAudit::Check(const e2e::Agent& agent, Duration budget) {
  Reader& reader = readers_[agent.name()];
  if (HasAll(&reader)) return absl::OkStatus();
  std::string gap;
  const auto id = Read(agent, budget, [&](std::string_view line) {
    if (line.find(R"("type":"gap")") != std::string_view::npos) gap = line;
    EventScanner scanner;
    scanner.Scan(line, [&](size_t number) {
      if (number < reader.had.size()) reader.had[number] = true;
    });
    return !HasAll(&reader);
  });
  if (!id.ok()) return id.status();
  if (!HasAll(&reader)) {
    return absl::DataLossError(
        absl::StrCat(agent.name(), " did not get event ", accepted_[reader.complete], " of ",
                     numbers_, " within ", FormatDuration(budget),
                     gap.empty() ? std::string() : absl::StrCat("; it reports a gap: ", gap)));
  }
  return Confirm(agent, *id);
}

}  // namespace muster::bench
