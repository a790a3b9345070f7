#include "src/agent/keys/key_service.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/agent/keys/key_settings.h"
#include "src/core/node.h"

namespace muster::agent {
namespace {

// An error names at most this many members.
constexpr size_t kNamesMax = 10;

api::ClusterKeys::Result Refusal(absl::Status status, std::string hint = "") {
  api::ClusterKeys::Result result;
  result.status = std::move(status);
  result.hint = std::move(hint);
  return result;
}

std::vector<MemberKeys> KeysOf(const KeyExchange::Answers& answers) {
  std::vector<MemberKeys> members;
  for (const auto& [id, state] : answers.states) members.push_back({id, state.keys, state.newest});
  return members;
}

}  // namespace

void KeyService::Attach(KeyExchange::Node node, Members members) {
  exchange_.Attach(std::move(node));
  members_ = std::move(members);
}

void KeyService::Run(Order order, Done done) {
  if (Result refusal = Check(order); !refusal.status.ok()) {
    exchange_.Post([refusal = std::move(refusal), done = std::move(done)] { done(refusal); });
    return;
  }
  if (order.action == Action::kReplace) return Replace(std::move(order), done);
  exchange_.Ask(KeyChange(), kListFor,
                [this, order = std::move(order), done = std::move(done)](const Answers& answers) {
                  Begin(order, answers, done);
                });
}

// ---- What speaks against an order ----

api::ClusterKeys::Result KeyService::Check(const Order& order) const {
  if (own_.ring().empty() || own_.encryption() == seal::Encryption::kOff) {
    return Refusal(absl::FailedPreconditionError("this agent uses no key: its traffic is plain"),
                   "make a key with 'muster keygen', and start all agents with --key-file");
  }
  if (order.action == Action::kList) return {};
  if (own_.encryption() != seal::Encryption::kOn) {
    return Refusal(absl::FailedPreconditionError(
                       "this agent still accepts plain traffic, so its keys cannot be changed"),
                   "start all agents with --encryption on");
  }
  // The text can be a key, so no error quotes it.
  if (order.action == Action::kAdd || order.action == Action::kReplace) {
    if ((order.key.empty() && order.action == Action::kAdd) ||
        seal::ClusterKey::FromText(order.key))
      return {};
    return Refusal(absl::InvalidArgumentError("this is not a key"), "'muster keygen' prints one");
  }
  if (ParseKeyId(order.key) || (order.action == Action::kRotate && order.key.empty())) return {};
  return Refusal(absl::InvalidArgumentError("the id of a key has 8 hex digits"),
                 "'muster keys list' shows the ids");
}

api::ClusterKeys::Result KeyService::CheckMissing(const Answers& answers) const {
  const std::vector<HostId> failed = members_.failed();
  std::vector<HostId> silent = answers.missing;
  std::erase_if(silent, [&failed](const HostId& id) {
    return std::find(failed.begin(), failed.end(), id) != failed.end();
  });
  if (failed.empty() && silent.empty()) return {};
  std::string text;
  if (!failed.empty()) absl::StrAppend(&text, "failed: ", Names(failed));
  if (!silent.empty()) {
    absl::StrAppend(&text, text.empty() ? "" : "; ", "no answer: ", Names(silent));
  }
  return Refusal(absl::FailedPreconditionError(absl::StrCat("members are missing (", text, ")")),
                 "start them, or remove them with 'muster force-leave'; --force cuts them off");
}

api::ClusterKeys::Result KeyService::CheckMembers(const Order& order,
                                                  const Answers& answers) const {
  if (order.action == Action::kList || order.action == Action::kAdd) return {};
  if (!order.is_forced) {
    if (Result missing = CheckMissing(answers); !missing.status.ok()) return missing;
  }
  if (order.action == Action::kRotate) return {};
  const seal::KeyId key = *ParseKeyId(order.key);
  const std::vector<MemberKeys> members = KeysOf(answers);
  const std::vector<HostId> without = MembersWithout(members, key);
  if (without.size() == members.size()) {
    return Refusal(absl::NotFoundError(absl::StrCat("no member has the key ", order.key)),
                   "'muster keys list' shows the keys");
  }
  if (order.action == Action::kUse && !without.empty()) {
    return Refusal(absl::FailedPreconditionError(absl::StrCat("these members lack the key ",
                                                              order.key, ": ", Names(without))),
                   "'muster keys rotate' brings all members to one key");
  }
  const std::vector<HostId> users = MembersThatUse(members, key);
  if (order.action == Action::kRemove && !users.empty()) {
    return Refusal(absl::FailedPreconditionError(absl::StrCat("these members send with the key ",
                                                              order.key, ": ", Names(users))),
                   "choose another key with 'muster keys use'");
  }
  return {};
}

// ---- Orders ----

void KeyService::Begin(const Order& order, const Answers& answers, const Done& done) {
  Result refusal = answers.status.ok() ? CheckMembers(order, answers) : Refusal(answers.status);
  if (!refusal.status.ok()) {
    done(refusal);
    return;
  }
  switch (order.action) {
    case Action::kReplace:
    case Action::kList:
      done(ResultOf(answers, 0));
      break;
    case Action::kAdd:
      Change(KeyChange::Add(order.key.empty() ? seal::ClusterKey::Make()
                                              : *seal::ClusterKey::FromText(order.key)),
             done);
      break;
    case Action::kUse:
      Change({KeyChange::Kind::kUse, *ParseKeyId(order.key)}, done);
      break;
    case Action::kRemove:
      Change({KeyChange::Kind::kRemove, *ParseKeyId(order.key)}, done);
      break;
    case Action::kRotate:
      Rotate(order, order.key.empty() ? KeyUnderWay(KeysOf(answers)) : *ParseKeyId(order.key),
             answers, done);
      break;
  }
}

void KeyService::Change(const KeyChange& change, const Done& done) {
  exchange_.Ask(change, kChangeFor, [this, key = change.id, done](const Answers& answers) {
    done(answers.status.ok() ? ResultOf(answers, key) : Refusal(answers.status));
  });
}

void KeyService::Rotate(const Order& order, seal::KeyId to, const Answers& answers,
                        const Done& done) {
  const seal::ClusterKey* const key = own_.ring().Find(to);
  if (key == nullptr) {
    // Nobody has begun, or this agent did not get the new key before the interruption.
    const KeyChange change = KeyChange::Add(seal::ClusterKey::Make());
    TakeStep(order, change.id, {RotationStep::Kind::kAdd, change.id}, change, done);
    return;
  }
  const RotationStep step = NextStep(KeysOf(answers), to);
  switch (step.kind) {
    case RotationStep::Kind::kAdd:
      TakeStep(order, to, step, KeyChange::Add(key->Copy()), done);
      break;
    case RotationStep::Kind::kUse:
      TakeStep(order, to, step, {KeyChange::Kind::kUse, step.key}, done);
      break;
    case RotationStep::Kind::kRemove:
      TakeStep(order, to, step, {KeyChange::Kind::kRemove, step.key}, done);
      break;
    case RotationStep::Kind::kDone:
      Result result = ResultOf(answers, to);
      result.gates = kGates;
      done(result);
      break;
  }
}

void KeyService::TakeStep(const Order& order, seal::KeyId to, const RotationStep& step,
                          const KeyChange& change, const Done& done) {
  exchange_.Ask(change, kChangeFor, [this, order, to, step, done](const Answers& answers) {
    if (!answers.status.ok()) {
      done(Refusal(answers.status));
      return;
    }
    const RotationStep next = NextStep(KeysOf(answers), to);
    const bool may_go_on = answers.missing.empty() || order.is_forced;
    if (may_go_on && next != step && next.gates_passed() == step.gates_passed()) {
      Rotate(order, to, answers, done);  // there is another key to remove
      return;
    }
    Result result = ResultOf(answers, to);
    result.gates = may_go_on ? next.gates_passed() : step.gates_passed();
    done(result);
  });
}

// ---- After a leak ----

void KeyService::Replace(Order order, const Done& done) {
  const seal::ClusterKey key = *seal::ClusterKey::FromText(order.key);
  seal::Wipe(&order.key);
  const seal::ClusterKey& first = own_.ring().first();
  if (first.IsSameAs(key) && own_.replacement() != &first && !order.is_forced) {
    exchange_.Post([done] {
      done(Refusal(absl::FailedPreconditionError("this agent already sends with this key"),
                   "make a new key with 'muster keygen'; if this is the new one, add --force"));
    });
    return;
  }
  own_.TakeReplacement(key, [this, is_forced = order.is_forced, done](const absl::Status& taken) {
    taken.ok() ? PassGate(0, is_forced, done) : done(Refusal(taken));
  });
}

void KeyService::PassGate(int passed, bool is_forced, const Done& done) {
  constexpr KeyChange::Kind kSteps[kGates] = {KeyChange::Kind::kProve, KeyChange::Kind::kSwitch,
                                              KeyChange::Kind::kKeep};
  if (own_.replacement() == nullptr) {
    return done(
        Refusal(absl::AbortedError("the key file was changed meanwhile"), "run the command again"));
  }
  const auto key = std::make_shared<seal::ClusterKey>(own_.replacement()->Copy());
  const KeyChange change = KeyChange::AfterLeak(kSteps[passed], *key);
  exchange_.Ask(change, passed == 0 ? kListFor : kChangeFor, [=, this](Answers answers) {
    if (!answers.status.ok()) return done(Refusal(answers.status));
    // The thief can answer in any member's name.
    for (size_t i = 1; i < answers.states.size(); ++i) {
      auto& [id, state] = answers.states[i];
      if (key->IsProof(state.proof, change.AnswerText(id, state.error.empty()))) {
        holders_.insert({key->id(), id});
      } else if (state.error.empty()) {
        state.error = "it cannot prove that it has the new key";
      }
    }
    Result result = ResultOf(answers, key->id());
    // Force leaves out only members that do not have the key. One that has both keys would
    // connect the thief with the cluster.
    bool is_passed = true;
    for (Member& member : result.members) {
      if (member.error.empty()) continue;
      const bool is_holder = holders_.contains({key->id(), member.id});
      if (is_holder)
        member.error +=
            " (it has both keys, so --force does not skip it; 'muster force-leave' does)";
      if (is_holder || !is_forced) is_passed = false;
    }
    result.gates = passed + (is_passed ? 1 : 0);
    is_passed&& result.gates < kGates ? PassGate(result.gates, is_forced, done) : done(result);
  });
}

// ---- Results ----

api::ClusterKeys::Result KeyService::ResultOf(const Answers& answers, seal::KeyId key) const {
  Result result;
  if (key != 0) result.key = seal::KeyIdText(key);
  for (const auto& [id, state] : answers.states) {
    Member member{id, {}, EncryptionName(state.encryption), state.error};
    for (const seal::KeyId held : state.keys) member.keys.push_back(seal::KeyIdText(held));
    result.members.push_back(std::move(member));
  }
  std::vector<HostId> missing = members_.failed();
  missing.insert(missing.end(), answers.missing.begin(), answers.missing.end());
  std::sort(missing.begin(), missing.end());
  missing.erase(std::unique(missing.begin(), missing.end()), missing.end());
  for (const HostId& id : missing) result.members.push_back({id, {}, "", "it does not answer"});
  result.open = OpenPoints(answers);
  return result;
}

std::vector<std::string> KeyService::OpenPoints(const Answers& answers) const {
  std::vector<std::string> open;
  if (own_.is_replacing()) {
    const std::vector<HostId> without = MembersWithout(KeysOf(answers), own_.replacement()->id());
    open.push_back(absl::StrCat("the leaked key still works; run 'muster keys replace - < FILE' ",
                                without.empty() ? "again" : "on " + Names(without)));
  }
  std::vector<HostId> with_several;
  std::vector<HostId> plain;
  for (const auto& [id, state] : answers.states) {
    if (state.keys.size() > 1) with_several.push_back(id);
    if (state.encryption != seal::Encryption::kOn) plain.push_back(id);
  }
  if (!with_several.empty())
    open.push_back("more than one key is accepted by " + Names(with_several));
  if (!plain.empty()) open.push_back("plain traffic is accepted by " + Names(plain));
  return open;
}

std::string KeyService::Names(const std::vector<HostId>& members) const {
  std::string text;
  for (size_t i = 0; i < std::min(members.size(), kNamesMax); ++i) {
    absl::StrAppend(&text, i == 0 ? "" : ", ", members_.name_of(members[i]));
  }
  if (members.size() > kNamesMax) {
    absl::StrAppend(&text, " and ", members.size() - kNamesMax, " others");
  }
  return text;
}

namespace {

// Members that can come back with the keys that they had.
std::vector<HostId> MissingIn(const core::MemberTable& members) {
  std::vector<HostId> missing;
  for (const core::MemberView& member : members.all()) {
    const bool is_away = member.state == wire::State::kAway;
    if (is_away || member.state == wire::State::kFailed) missing.push_back(member.id());
  }
  return missing;
}

std::string NameIn(const core::MemberTable& members, const HostId& id) {
  const int64_t index = members.IndexOf(id);
  return index < 0 ? id.ToHex() : members.DisplayName(static_cast<size_t>(index));
}

}  // namespace

void Attach(runtime::Driver* driver, core::asking::Port* port, KeyService* service) {
  service->Attach(
      {driver->node().id(), port,
       [driver](const std::function<void()>& command) { return driver->Command(command); }},
      {[driver] { return MissingIn(driver->node().members()); },
       [driver](const HostId& id) { return NameIn(driver->node().members(), id); }});
}

}  // namespace muster::agent
