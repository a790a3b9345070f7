#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/http/exchange.h"
#include "src/api/http/long_text.h"
#include "src/api/http/rights.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/incident_list.h"
#include "src/api/requests/member_list.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"

// The events of this agent for its clients: streams, the history, and cursors.

namespace muster::api {
namespace {

// Reads `type`, split at commas, and `name`.
absl::StatusOr<EventFilter> ParseEventFilter(const RequestTarget& target) {
  std::vector<std::string> types;
  for (const auto& [key, value] : target.query) {
    if (key != "type") continue;
    std::vector<std::string> words = absl::StrSplit(value, ',');
    if (words.back().empty()) words.pop_back();
    types.insert(types.end(), words.begin(), words.end());
  }
  if (std::ranges::count(types, "query") > 0) {
    return Error(errors::kBadParameter, "queries are not events, and are not stored",
                 "respond to queries with a [[handler]] of type query, or with "
                 "GET /v1/queries?name=NAME");
  }
  // A reader of user events must know if some of them are lost.
  if (std::ranges::count(types, "user") > 0) types.emplace_back("gap");
  const std::string* const name = target.Find("name");
  return EventFilter::Create(std::move(types), name == nullptr ? "" : *name);
}

absl::StatusOr<std::string> ParseSkipPrefix(const RequestTarget& target) {
  constexpr size_t kPrefixBytesMax = 128;
  const std::string* const prefix = target.Find("skip_prefix");
  if (prefix == nullptr) return std::string();
  if (!prefix->empty() && prefix->size() <= kPrefixBytesMax) return *prefix;
  return Error(errors::kBadParameter, absl::StrCat("skip_prefix has ", prefix->size(), " bytes"),
               absl::StrCat("use 1 to ", kPrefixBytesMax, " bytes, or omit the parameter"));
}

// Reads a parameter such as `since`: a duration before now, or a time. Returns the wall clock.
absl::StatusOr<std::optional<int64_t>> ParseMoment(const Context& context,
                                                   const RequestTarget& target,
                                                   std::string_view key) {
  const std::string* const text = target.Find(key);
  if (text == nullptr) return std::nullopt;
  if (const auto time = model::ParseTimeOrAge(*text, context.backend.now_us())) return time;
  return Error(
      errors::kBadParameter,
      absl::StrCat(ToAbsl(key), " '", text->substr(0, 100),
                   "' is neither a duration such as 1h, nor a time such as 2026-12-22T18:00:00Z"));
}

// Reads the id of an event in this agent's stream. kInvalidArgument: it is none. kNotFound: this
// agent has not given it out.
absl::StatusOr<Sequence> ParsePlace(const Context& context, const char* subject,
                                    const std::string& text) {
  const std::optional<Sequence> place = Sequence::FromString(text);
  if (!place) {
    return Error(errors::kBadParameter, absl::StrCat(subject, " '", text.substr(0, 100),
                                                     "' is not the id of an event, such as 3-118"));
  }
  if (context.backend.user_events()->IsOwnId(*place)) return *place;
  return Error(errors::kNoSuchEvent,
               absl::StrCat("this agent has no event '", text,
                            "': the id comes from another agent, or the data directory is new"),
               "start reading without an id");
}

absl::StatusOr<HistoryQuery> ParseQuery(const Context& context, const RequestTarget& target) {
  HistoryQuery query;
  MUSTER_ASSIGN_OR_RETURN(query.filter, ParseEventFilter(target));
  if (!query.filter.wants_history()) {
    return Error(errors::kBadParameter,
                 "the history does not include user events; read them with GET /v1/events");
  }
  for (const auto& [key, field] :
       {std::pair("since", &query.since_us), std::pair("until", &query.until_us)}) {
    MUSTER_ASSIGN_OR_RETURN(const auto moment, ParseMoment(context, target, key));
    *field = moment.value_or(*field);
  }
  const std::string* const limit = target.Find("limit");
  if (limit != nullptr && (!absl::SimpleAtoi(*limit, &query.max) || query.max == 0)) {
    return Error(errors::kBadParameter,
                 absl::StrCat("limit '", limit->substr(0, 100), "' is not a number of at least 1"));
  }
  query.wants_last = true;
  return query;
}

Outcome ReadHistory(Context& context, Call& call, HistoryQuery query,
                    std::function<Outcome(std::vector<StreamEvent>)> then) {
  context.backend.history()->Read(
      std::move(query), call.Later([then = std::move(then)](auto events) -> Outcome {
        if (!events.ok())
          return MakeError(Error::Of(events.status()).WithKind(errors::Kind::kUnavailable));
        return then(*std::move(events));
      }));
  return kLater;
}

std::optional<Reply> RefuseHandlersCursor(const Context& context, const std::string& name) {
  if (!context.backend.user_events()->IsOfHandler(name)) return std::nullopt;
  return MakeError(
      {errors::kCursorInUse,
       absl::StrCat("the cursor '", name, "' belongs to a [[handler]] in the config file"),
       "choose another cursor name"});
}

// Where a stream begins.
struct Beginning {
  Sequence after;
  bool has_new_cursor = false;
};

// Creates the cursor if it is new, and confirms the event in Last-Event-ID. `otherwise`: where the
// stream begins without both.
absl::StatusOr<Beginning> FindBeginning(const Context& context, const Call& call,
                                        const std::optional<Sequence>& otherwise) {
  UserEvents& events = *context.backend.user_events();
  MUSTER_ASSIGN_OR_RETURN(const bool from_start, call.target().Flag("from_start"));
  Beginning beginning;
  beginning.after = from_start ? Sequence() : otherwise.value_or(events.newest());
  const std::string* const name = call.target().Find("cursor");
  const store::JournalCursor* const cursor = name == nullptr ? nullptr : events.FindCursor(*name);
  if (cursor != nullptr) beginning.after = cursor->after;
  if (const std::string& id = call.request().last_event_id; !id.empty()) {
    MUSTER_ASSIGN_OR_RETURN(const Sequence place, ParsePlace(context, "Last-Event-ID", id));
    // A cursor never moves back.
    beginning.after = cursor == nullptr ? place : std::max(place, cursor->after);
  }
  if (name == nullptr) return beginning;
  beginning.has_new_cursor = cursor == nullptr;
  MUSTER_RETURN_IF_ERROR(events.SetCursor(*name, beginning.after));
  return beginning;
}

Stream::Kind KindFor(const std::string& accept) {
  for (const char* type :
       {"application/jsonl", "application/x-ndjson", "application/x-jsonlines"}) {
    if (accept.find(type) != std::string::npos) return Stream::Kind::kJsonLines;
  }
  return Stream::Kind::kServerSent;
}

Outcome OpenStreamAt(Context& context, Call& call, EventReader::Options reader,
                     const Beginning& beginning) {
  const Backend& backend = context.backend;
  // The stream keeps the events that arrive while `hello` is written, one member at a time.
  const auto stream =
      std::make_shared<Stream>(KindFor(call.request().accept), &context.streams, call.exchange());
  reader.after = beginning.after;
  if (const std::string* const name = call.target().Find("cursor")) {
    reader.cursor = backend.user_events()->HoldCursor(*name);
  }
  stream->Follow(&context.hub, std::move(reader));
  // `hello` has the id of the beginning: a client that reconnects after it must not miss events.
  return call.InSteps([&call, stream, id = beginning.after.ToString(),
                       hello = HelloShape(backend, beginning.after, beginning.has_new_cursor),
                       members = AllMembers(context)]() -> Outcome {
    if (!members->Step()) return kLater;
    ItemList items;
    items.AddShared(members->items);
    stream->WriteEvent(id, "hello", items.PutInto(DumpJson(hello), "members"));
    return call.AnswerWith(stream);
  });
}

// `reader.after`: where the stream begins without a cursor and without Last-Event-ID.
Outcome OpenStream(Context& context, Call& call, EventReader::Options reader) {
  const Backend& backend = context.backend;
  if (const std::string& id = call.request().last_event_id;
      !id.empty() && IsEventSource(call.request()) &&
      !ParsePlace(context, "Last-Event-ID", id).ok()) {
    return ResetOfEventSource(
        ResetText(backend, "", "the last id comes from another agent or data directory"));
  }
  MUSTER_ASSIGN_OR_RETURN(const Beginning beginning, FindBeginning(context, call, reader.after));
  const auto open = [&context, &call, reader, beginning] {
    return OpenStreamAt(context, call, reader, beginning);
  };
  return call.target().Find("cursor") == nullptr ? open() : call.WhenSaved(Stored::kCursors, open);
}

}  // namespace

Outcome StreamEvents(Context& context, Call& call) {
  // A cursor is a change of this agent.
  const bool has_cursor = call.target().Find("cursor") != nullptr;
  if (has_cursor) {
    if (auto refusal = CheckPermission(call.request(), Right::kUse, context.access)) return refusal;
    if (auto refusal = RefuseHandlersCursor(context, *call.target().Find("cursor"))) return refusal;
  }
  EventReader::Options reader;
  MUSTER_ASSIGN_OR_RETURN(reader.filter, ParseEventFilter(call.target()));
  MUSTER_ASSIGN_OR_RETURN(reader.skip_prefix, ParseSkipPrefix(call.target()));
  MUSTER_ASSIGN_OR_RETURN(const auto since, ParseMoment(context, call.target(), "since"));
  if (since && has_cursor)
    return Error(errors::kBadParameter, "use either since or cursor, not both");
  // A client that reconnects wants all that it has missed.
  if (!since || !call.request().last_event_id.empty()) return OpenStream(context, call, reader);
  // The stream begins after the last event before that time.
  reader.since_us = *since;
  return ReadHistory(context, call, {.until_us = *since - 1, .max = 1, .wants_last = true},
                     [&context, &call, reader](const std::vector<StreamEvent>& events) mutable {
                       reader.after = events.empty() ? Sequence() : events.back().place;
                       return OpenStream(context, call, reader);
                     });
}

Outcome ShowHistory(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(HistoryQuery query, ParseQuery(context, call.target()));
  return ReadHistory(
      context, call, std::move(query), [&context, &call](std::vector<StreamEvent> found) {
        return call.InSteps([events = std::move(found), items = ItemList(&context.blocks),
                             next = size_t{0}]() mutable -> Outcome {
          if (next == events.size()) return items.AsReply();
          items.Add(std::exchange(events[next++].data, {}));
          return kLater;
        });
      });
}

Outcome ListIncidents(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const HistoryQuery period, ParseQuery(context, call.target()));
  return ReadHistory(context, call, {.wants_last = true},
                     [&context, &call, period](std::vector<StreamEvent> all) {
                       return RespondWithIncidents(context, call, std::move(all), period.since_us,
                                                   period.until_us);
                     });
}

Outcome SetCursor(Context& context, Call& call) {
  UserEvents& events = *context.backend.user_events();
  if (auto refusal = RefuseHandlersCursor(context, call.subject())) return refusal;
  MUSTER_ASSIGN_OR_RETURN(const auto request, ReadRequest<CursorPosition>(call.request().body));
  MUSTER_ASSIGN_OR_RETURN(const Sequence place, ParsePlace(context, "after", request.after));
  if (events.FindCursor(call.subject()) == nullptr) {
    return MakeError({errors::kNoSuchCursor,
                      absl::StrCat("there is no cursor '", call.subject().substr(0, 100),
                                   "'; it never existed, has expired, or was removed"),
                      "create it by reading events with GET /v1/events?cursor=NAME"});
  }
  MUSTER_RETURN_IF_ERROR(events.SetCursor(call.subject(), place));
  const CursorPosition answer{events.FindCursor(call.subject())->after.ToString()};
  return call.WhenSaved(Stored::kCursors, [answer] { return MakeReply(answer); });
}

}  // namespace muster::api
