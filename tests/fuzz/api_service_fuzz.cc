// All routes of the API, with a fake agent. The input is a request as text: "GET /v1/members", then
// header fields, an empty line, and the body. The field "Caller" stands for the client's socket.
// Each input also goes to the Consul catalog.

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/api/consul/api.h"
#include "src/api/requests/service.h"
#include "src/api/schema/schema.h"
#include "src/base/check.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

constexpr Duration kLongerThanAnyWait = Duration::Seconds(700);

std::string_view TakeLine(std::string_view* text) {
  const std::string_view line = text->substr(0, text->find('\n'));
  text->remove_prefix(std::min(line.size() + 1, text->size()));
  return line;
}

Caller CallerOf(std::string_view name) {
  if (name == "other-user") return Caller::kOtherUser;
  if (name == "reader") return Caller::kReader;
  if (name == "loopback") return Caller::kLoopback;
  return name == "remote" ? Caller::kRemote : Caller::kOwner;
}

Request ReadRequest(std::string_view text) {
  Request request;
  const std::string_view first = TakeLine(&text);
  request.method = first.substr(0, first.find(' '));
  request.target = first.substr(std::min(request.method.size() + 1, first.size()));
  for (std::string_view line = TakeLine(&text); !line.empty(); line = TakeLine(&text)) {
    const std::string_view name = line.substr(0, line.find(": "));
    const std::string_view value = line.substr(std::min(name.size() + 2, line.size()));
    if (name == "Host") request.host = value;
    if (name == "Accept") request.accept = value;
    if (name == "If-None-Match") request.if_none_match = value;
    if (name == "Last-Event-ID") request.last_event_id = value;
    if (name == "X-Consul-Token") request.consul_token = value;
    if (name == "Caller") request.caller = CallerOf(value);
  }
  request.body = text;
  return request;
}

// A field with a line end would begin another field.
bool IsHeaderValue(std::string_view text) {
  return std::none_of(text.begin(), text.end(),
                      [](char c) { return static_cast<uint8_t>(c) < ' ' || c == 0x7f; });
}

void CheckAnswer(const Reply& reply) {
  for (const std::string* field :
       {&reply.content_type, &reply.etag, &reply.allow, &reply.version, &reply.retry_after}) {
    MUSTER_CHECK(IsHeaderValue(*field));
  }
  const std::string body(reply.body);
  if (reply.status >= 400) {
    const std::optional<ErrorAnswer> error = ReadAnswer<ErrorAnswer>(body);
    MUSTER_CHECK(error && !error->error.code.empty() && !error->error.message.empty());
  } else if (reply.status == 200 && reply.content_type == "application/json") {
    MUSTER_CHECK(ParseJson(body).ok());
  }
}

// Without a token, other hosts get only the health and the files of the page. Only callers on the
// main socket use the agent, and only its owner operates it.
void CheckRights(const Request& request, const FakeExchange& exchange, const FakeBackend& agent) {
  const bool was_answered = exchange.status() == 200 || exchange.source != nullptr;
  if (request.caller == Caller::kRemote && was_answered) {
    const absl::StatusOr<RequestTarget> target = RequestTarget::Parse(request.target);
    MUSTER_CHECK(target.ok());
    const auto& path = target->path;
    MUSTER_CHECK(path.empty() || (path.size() == 2 && path[0] == "page") ||
                 (path.size() == 3 && path[1] == "health"));
  }
  if (request.caller == Caller::kOwner) return;
  MUSTER_CHECK(!agent.status_view.own.is_leaving && agent.join_targets.empty());
  MUSTER_CHECK(agent.members[0].tags.empty() && agent.members[1].state == wire::State::kFailed);
  if (request.caller == Caller::kOtherUser) return;  // its `doctor` may ping
  MUSTER_CHECK(agent.pings.empty() && agent.events.sends.empty() && agent.directory.orders.empty());
}

void Try(std::string_view text) {
  ServiceHarness harness;
  FakeMember& member = harness.backend.AddMember("n2\x1b[31m\xff\"\n");
  member.state = wire::State::kFailed;
  member.tags = {{"role", "\xc3"}};
  harness.backend.events.Arrive("cache.drop", "user:7");
  auto exchange = std::make_shared<FakeExchange>("", "");
  exchange->sent = ReadRequest(text);
  const bool is_owner = exchange->sent.caller == Caller::kOwner;
  harness.service.context().on_restart = [is_owner](const RestartOrder&,
                                                    const ProgramTried& tried) {
    MUSTER_CHECK(is_owner);
    tried(std::string("9.9.9"), false);
  };
  harness.service.context().on_reload = [is_owner](const Reloaded& done) {
    MUSTER_CHECK(is_owner);
    done(ReloadResult{{"name"}, {"a warning"}, {"a note"}});
  };
  harness.Send(exchange);
  harness.Advance(kLongerThanAnyWait);
  MUSTER_CHECK(exchange->answers <= 1 && IsHeaderValue(exchange->warning));
  if (exchange->answer) CheckAnswer(*exchange->answer);
  if (exchange->source) exchange->Read();
  CheckRights(exchange->sent, *exchange, harness.backend);
  exchange->Deliver();
  harness.service.Stop();
}

void TryConsul(std::string_view text) {
  ServiceHarness harness;
  consul::Api catalog(&harness.service.context(), "dc1");
  harness.backend.members[0].tags = {{"role", "\xc3"}};
  harness.backend.directory.Add(harness.backend.self(), "web", 80).tags = {{"a", "\"\\"}};
  const HostId other = harness.backend.AddMember("n2\xff\"\n").id;
  harness.backend.directory.Add(other, "web", 80, ServiceStatus::kDown).reason = "\x1b\xff";
  const auto exchange = std::make_shared<FakeExchange>("", "");
  exchange->sent = ReadRequest(text);
  catalog.HandleRequest(exchange);
  harness.Settle();
  harness.Advance(kLongerThanAnyWait);
  MUSTER_CHECK(exchange->answers == 1);
  const std::string body(exchange->answer->body);
  if (exchange->status() == 200) {
    MUSTER_CHECK(exchange->sent.caller != Caller::kRemote && ParseJson(body).ok());
  } else {
    MUSTER_CHECK(!body.empty() && IsHeaderValue(body));
  }
  harness.service.Stop();
}

}  // namespace
}  // namespace muster::api

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  muster::api::Try(text);
  muster::api::TryConsul(text);
  return 0;
}
