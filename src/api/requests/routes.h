#pragma once

#include <string>
#include <string_view>

#include "absl/types/span.h"
#include "src/api/access/tokens.h"
#include "src/api/context/call.h"
#include "src/api/http/request_target.h"

namespace muster::api {

struct Route {
  std::string_view method;
  std::string_view pattern;     // {name} stands for one segment
  Right right;                  // that a caller needs
  std::string_view parameters;  // names of the query parameters, separated by blanks
  Outcome (*handler)(Context& context, Call& call);
  std::string_view summary;  // for users, in GET /v1
};

// All routes of the API. src/manual/api-examples.md must have an example of each.
absl::Span<const Route> Routes();

// True if the path matches. `subject` gets the segment at {name}, or becomes empty.
bool MatchesPattern(const RequestTarget& target, std::string_view pattern, std::string* subject);

// ---- The handlers ----

// reads.cc
Outcome ListMembers(Context& context, Call& call);
Outcome ShowMember(Context& context, Call& call);
Outcome ShowStatus(Context& context, Call& call);
Outcome ShowLive(Context& context, Call& call);
Outcome ShowReady(Context& context, Call& call);
Outcome ShowMetrics(Context& context, Call& call);

// commands.cc
Outcome DoJoin(Context& context, Call& call);
Outcome DoLeave(Context& context, Call& call);
Outcome DoSetTags(Context& context, Call& call);
Outcome DoSetAway(Context& context, Call& call);
Outcome DoReload(Context& context, Call& call);
Outcome DoRestart(Context& context, Call& call);
// Answers the clients that wait for the leave. Calls on_left when they have their answers.
void FinishLeave(Context& context);
// The error of a request that cannot succeed while a peer defers this agent's join.
Error NameIsHeld();

// force_leave.cc
Outcome DoForceLeave(Context& context, Call& call);

// probes.cc
Outcome DoPing(Context& context, Call& call);
Outcome CheckReachability(Context& context, Call& call);

// presence.cc
Outcome ListPresence(Context& context, Call& call);
Outcome PurgePresence(Context& context, Call& call);

// keys.cc
Outcome ListKeys(Context& context, Call& call);
Outcome ChangeKeys(Context& context, Call& call);

// events.cc
Outcome StreamEvents(Context& context, Call& call);
Outcome ShowHistory(Context& context, Call& call);
Outcome ListIncidents(Context& context, Call& call);
Outcome SetCursor(Context& context, Call& call);

// cursors.cc
Outcome ListCursors(Context& context, Call& call);
Outcome RemoveCursors(Context& context, Call& call);

// user_events.cc
Outcome SendUserEvent(Context& context, Call& call);
Outcome SendUserEvents(Context& context, Call& call);
Outcome ListRetained(Context& context, Call& call);

// queries.cc, answering.cc, cluster_status.cc
Outcome AskMembers(Context& context, Call& call);
Outcome StreamQueries(Context& context, Call& call);
Outcome AnswerQuery(Context& context, Call& call);
Outcome ShowClusterStatus(Context& context, Call& call);

// services.cc
Outcome ListServices(Context& context, Call& call);
Outcome ListPrometheusTargets(Context& context, Call& call);
Outcome FindOwner(Context& context, Call& call);
Outcome ListOwners(Context& context, Call& call);

// register.cc
Outcome PutService(Context& context, Call& call);
Outcome RemoveService(Context& context, Call& call);
Outcome RetireService(Context& context, Call& call);
Outcome ReportOwnCheck(Context& context, Call& call);
Outcome SetMaintenance(Context& context, Call& call);
Outcome SetMaintenanceOfAll(Context& context, Call& call);

// why.cc, service_why.cc, doctor.cc, page.cc
Outcome ExplainMember(Context& context, Call& call);
Outcome ExplainService(Context& context, Call& call);
Outcome ExamineHost(Context& context, Call& call);
Outcome ShowPage(Context& context, Call& call);

}  // namespace muster::api
