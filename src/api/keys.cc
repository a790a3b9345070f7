#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "src/api/common/long_text.h"
#include "src/api/findings/doctor.h"
#include "src/api/handlers.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/shapes.h"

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

// The answer, written one member at a time.
class KeysList {
 public:
  KeysList(std::weak_ptr<Context> context, std::shared_ptr<Exchange> exchange, bool is_rotation,
           ClusterKeys::Result result)
      : context_(std::move(context)), exchange_(std::move(exchange)), result_(std::move(result)) {
    if (!result_.key.empty()) frame_.key = result_.key;
    if (!result_.open.empty()) frame_.open = result_.open;
    if (is_rotation) frame_.gates = result_.gates;
  }

  // True when the answer is complete and sent.
  bool Step() {
    const auto context = context_.lock();
    if (context == nullptr) return true;
    if (next_ < result_.members.size()) {
      ClusterKeys::Member& from = result_.members[next_++];
      KeysMember member{StatusOf(*context->backend, from.id), {}, {}, {}, {}};
      if (!from.keys.empty()) member.sends_with = from.keys.front();
      member.keys = std::move(from.keys);
      member.encryption = std::move(from.encryption);
      member.error = std::move(from.error);
      items_.Add(DumpJson(ToJson(std::move(member))));
      return false;
    }
    Reply reply;
    reply.body = items_.PutInto(DumpJson(ToJson(frame_)) + "\n", KeyOf(&KeysAnswer::members));
    exchange_->Answer(std::move(reply));
    return true;
  }

 private:
  std::weak_ptr<Context> context_;
  std::shared_ptr<Exchange> exchange_;
  ClusterKeys::Result result_;
  KeysAnswer frame_;
  ItemList items_;
  size_t next_ = 0;
};

void Run(const std::shared_ptr<Context>& context, const Call& call, ClusterKeys::Order order) {
  const bool is_rotation = order.action == Action::kRotate || order.action == Action::kReplace;
  context->backend->cluster_keys()->Run(
      std::move(order), [weak = std::weak_ptr<Context>(context), exchange = call.exchange,
                         is_rotation](ClusterKeys::Result result) {
        const auto alive = weak.lock();
        if (alive == nullptr || alive->stopping) return;
        if (!result.status.ok()) {
          exchange->Answer(MakeError(result.status, result.hint));
          return;
        }
        if (std::string older = WeakerMembers(*alive->backend); !older.empty())
          result.open.push_back(std::move(older));
        const auto list = std::make_shared<KeysList>(weak, exchange, is_rotation, result);
        alive->slices.Add(exchange, [list] { return list->Step(); });
      });
}

}  // namespace

void ListKeys(const std::shared_ptr<Context>& context, const Call& call) { Run(context, call, {}); }

void ChangeKeys(const std::shared_ptr<Context>& context, const Call& call) {
  absl::StatusOr<KeysRequest> request = ReadRequest<KeysRequest>(call.request().body);
  const auto* const action =
      !request.ok() ? kActions.end()
                    : std::find_if(kActions.begin(), kActions.end(), [&request](const auto& known) {
                        return known.first == request->action;
                      });
  if (action == kActions.end()) {
    // The usual error quotes the body, which can hold a key.
    call.exchange->Answer(MakeError("bad_request", "the body does not say how to change the keys",
                                    "send an action (add, use, remove or rotate), and the id of "
                                    "a key"));
    return;
  }
  if (action->second == Action::kReplace && call.request().caller != Caller::kOwner) {
    call.exchange->Answer(MakeError("forbidden", "only the agent's user may replace a leaked key",
                                    "run this on the agent's host, with sudo"));
    return;
  }
  Run(context, call,
      {action->second, std::move(request->key).value_or(""), request->force.value_or(false)});
}

}  // namespace muster::api
