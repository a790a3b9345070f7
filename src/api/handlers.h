#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "src/api/context/api_context.h"
#include "src/api/offer/parts.h"

// The handlers of the routes. Each answers its call exactly once, now or later.

namespace muster::api {

// routes.cc
void ListRoutes(const std::shared_ptr<Context>& context, const Call& call);

// page.cc
void ShowPage(const std::shared_ptr<Context>& context, const Call& call);

// reads.cc
void ListMembers(const std::shared_ptr<Context>& context, const Call& call);
void ShowMember(const std::shared_ptr<Context>& context, const Call& call);
void ShowStatus(const std::shared_ptr<Context>& context, const Call& call);
void ShowLive(const std::shared_ptr<Context>& context, const Call& call);
void ShowReady(const std::shared_ptr<Context>& context, const Call& call);
void ShowMetrics(const std::shared_ptr<Context>& context, const Call& call);

// commands.cc
void DoJoin(const std::shared_ptr<Context>& context, const Call& call);
void DoLeave(const std::shared_ptr<Context>& context, const Call& call);
void DoForceLeave(const std::shared_ptr<Context>& context, const Call& call);
void DoSetTags(const std::shared_ptr<Context>& context, const Call& call);
void DoSetAway(const std::shared_ptr<Context>& context, const Call& call);
// Answers the clients that wait for the leave. Calls on_left when they have their answers.
void FinishLeave(const std::shared_ptr<Context>& context);
void DoReload(const std::shared_ptr<Context>& context, const Call& call);
void DoRestart(const std::shared_ptr<Context>& context, const Call& call);

// probes.cc
void DoPing(const std::shared_ptr<Context>& context, const Call& call);
void CheckReachability(const std::shared_ptr<Context>& context, const Call& call);

// presence.cc
void ListPresence(const std::shared_ptr<Context>& context, const Call& call);
void PurgePresence(const std::shared_ptr<Context>& context, const Call& call);

// keys.cc
void ListKeys(const std::shared_ptr<Context>& context, const Call& call);
void ChangeKeys(const std::shared_ptr<Context>& context, const Call& call);

// history.cc
void ShowHistory(const std::shared_ptr<Context>& context, const Call& call);
// Reads a parameter such as `since`: a duration before now, or a time. Returns the wall clock.
absl::StatusOr<std::optional<int64_t>> ParseMoment(const Context& context,
                                                   const RequestTarget& target,
                                                   std::string_view key);

// streams.cc
void StreamEvents(const std::shared_ptr<Context>& context, const Call& call);
// Reads `type`, split at commas, and `name`.
absl::StatusOr<EventFilter> ParseEventFilter(const RequestTarget& target);

// user_events.cc
void SendUserEvent(const std::shared_ptr<Context>& context, const Call& call);
void ListRetained(const std::shared_ptr<Context>& context, const Call& call);
void SetCursor(const std::shared_ptr<Context>& context, const Call& call);
// Reads the id of an event in this agent's stream. kInvalidArgument: it is none. kNotFound: there
// is no such event yet.
absl::StatusOr<Sequence> ParsePlace(const Context& context, const std::string& text);

}  // namespace muster::api
