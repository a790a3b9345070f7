#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "src/api/offer/parts.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/doctor.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"

// Lists and changes the keys of the cluster. Answers and errors hold ids of keys, never keys.

namespace muster::api {
namespace {

using Action = ClusterKeys::Action;

constexpr std::array<std::pair<std::string_view, Action>, 5> kActions = {
    {{"add", Action::kAdd},
     {"use", Action::kUse},
     {"remove", Action::kRemove},
     {"rotate", Action::kRotate},
     {"replace", Action::kReplace}}};

Outcome AnswerKeys(const Backend& backend, Call& call, bool is_rotation,
                   ClusterKeys::Result result) {
  if (!result.status.ok()) return MakeError(result.status);
  if (std::string older = WeakerMembers(backend); !older.empty())
    result.open.push_back(std::move(older));
  KeysAnswer frame;
  if (!result.key.empty()) frame.key = result.key;
  if (!result.open.empty()) frame.open = result.open;
  if (is_rotation) frame.gates = result.gates;
  if (!result.left.empty()) {
    frame.left.emplace();
    for (const ClusterKeys::Absentee& member : result.left) {
      frame.left->push_back(Refer(member.name, member.id, member.address));
    }
    frame.left_hint = ClusterKeys::kHowToGetKeys;
  }
  const auto shape = [&backend](const ClusterKeys::Member& member) {
    const std::string sends_with = member.keys.empty() ? "" : member.keys.front();
    return KeysMember{StatusOf(backend, member.id),
                      sends_with,
                      member.keys,
                      member.encryption,
                      member.error,
                      member.is_unsaved ? IfSet<bool>(true) : IfSet<bool>()};
  };
  return call.List(std::move(result.members), shape, frame, &KeysAnswer::members);
}

Outcome RunOrder(const Backend& backend, Call& call, ClusterKeys::Order order) {
  const bool is_rotation = order.action == Action::kRotate || order.action == Action::kReplace;
  backend.cluster_keys()->Run(std::move(order),
                              call.Later([&backend, &call, is_rotation](const auto& result) {
                                return AnswerKeys(backend, call, is_rotation, result);
                              }));
  return kLater;
}

}  // namespace

Outcome ListKeys(Context& context, Call& call) { return RunOrder(context.backend, call, {}); }

Outcome ChangeKeys(Context& context, Call& call) {
  absl::StatusOr<KeysRequest> request = ReadRequest<KeysRequest>(call.request().body);
  if (!request.ok()) return request.status();
  const std::string& name = request->action;
  const auto* const action =
      std::ranges::find(kActions, name, [](const auto& known) { return known.first; });
  if (action == kActions.end()) {
    // The value is not quoted: it can be a key.
    return MakeError({errors::kBadField, "the field 'action' is not a valid key operation",
                      "send an action (add, use, remove or rotate) and the id of "
                      "a key"});
  }
  if (action->second == Action::kReplace && call.request().caller != Caller::kOwner) {
    return MakeError({errors::kNeedsRight, "only the agent's user may replace a leaked key",
                      "run this on the agent's host, with sudo"});
  }
  return RunOrder(
      context.backend, call,
      {action->second, std::move(request->key).value_or(""), request->force.value_or(false)});
}

}  // namespace muster::api
