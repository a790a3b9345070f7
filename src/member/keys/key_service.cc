#include "src/member/keys/key_service.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/version.h"
#include "src/member/common/error_codes.h"
#include "src/member/keys/key_settings.h"

namespace muster::member {
namespace {

// An error names at most this many members.
constexpr size_t kNamesMax = 10;

model::ClusterKeys::Result Refusal(absl::Status status) {
  model::ClusterKeys::Result result;
  result.status = std::move(status);

  return result;
}

// The members for which it is too early to send with the key, because they lack it.
std::vector<HostId> MembersWithout(const std::vector<MemberKeys>& members, seal::KeyId key) {
  std::vector<HostId> without;
  for (const MemberKeys& member : members) {
    if (std::ranges::count(member.keys, key) == 0) without.push_back(member.member);
  }
  return without;
}

// The members for which it is too early to remove the key, because they send with it.
std::vector<HostId> MembersThatUse(const std::vector<MemberKeys>& members, seal::KeyId key) {
  std::vector<HostId> users;
  for (const MemberKeys& member : members) {
    if (!member.keys.empty() && member.keys.front() == key) users.push_back(member.member);
  }
  return users;
}

}  // namespace

RotationStep NextStep(const std::vector<MemberKeys>& members, seal::KeyId to) {
  using Step = RotationStep::Kind;
  RotationStep step{Step::kDone, to};
  for (const MemberKeys& member : members) {
    const auto place = std::find(member.keys.begin(), member.keys.end(), to);
    if (place == member.keys.end()) return {Step::kAdd, to};
    if (place != member.keys.begin()) {
      step = {Step::kUse, to};
    } else if (member.keys.size() > 1 && step.kind == Step::kDone) {
      step = {Step::kRemove, member.keys[1]};
    }
  }
  return step;
}

seal::KeyId KeyUnderWay(const std::vector<MemberKeys>& members) {
  seal::KeyId found = 0;
  for (const MemberKeys& member : members) {
    if (member.newest == 0) continue;
    if (found != 0 && found != member.newest) return 0;
    found = member.newest;
  }
  return found != 0 && NextStep(members, found).kind != RotationStep::Kind::kDone ? found : 0;
}

std::vector<model::ClusterKeys::Absentee> LeftByThemselves(const std::vector<wire::Update>& known,
                                                           const std::string& own_name) {
  std::set<std::string_view> taken = {own_name};
  for (const wire::Update& member : known) {
    if (wire::IsUp(member.state)) taken.insert(member.attributes->name);
  }
  std::vector<model::ClusterKeys::Absentee> left;
  for (const wire::Update& member : known) {
    if (member.state != wire::State::kLeaving && member.state != wire::State::kLeft) continue;
    const bool is_removed = member.reason == wire::Reason::kForced ||
                            member.reason == wire::Reason::kEvicted ||
                            member.reason == wire::Reason::kReplaced;
    if (is_removed || taken.contains(member.attributes->name)) continue;
    left.push_back({member.id, member.attributes->name, member.attributes->address});
  }
  std::ranges::sort(left, [](const auto& a, const auto& b) {
    return std::tie(a.name, a.id) < std::tie(b.name, b.id);
  });
  return left;
}

KeyService::Members KeyService::MembersOf(const core::Node* node) {
  // Members that can come back with the keys that they had.
  const auto failed = [node] {
    std::vector<HostId> ids;
    for (const core::MemberView& member : node->members().all()) {
      const bool is_away = member.state == wire::State::kAway;
      if (is_away || member.state == wire::State::kFailed) ids.push_back(member.id());
    }
    return ids;
  };
  const auto name_of = [node](const HostId& id) {
    const int64_t index = node->members().IndexOf(id);
    return index < 0 ? id.ToHex() : node->members().DisplayName(static_cast<size_t>(index));
  };
  // After a restart of all agents, the table lacks the members that had left before.
  const auto left = [node] {
    return LeftByThemselves(node->MemoryOfFirst(SIZE_MAX),
                            node->members().self().attributes().name);
  };
  return {node->id(), failed, name_of, left};
}

void KeyService::Run(Order order, Done done) {
  if (Result refusal = Check(order); !refusal.status.ok()) return RefuseLater(done, refusal);
  if (order.action == Action::kReplace) return Replace(std::move(order), done);
  const Duration patience = order.patience > Duration::Zero() ? order.patience : kListFor;
  Ask(KeyChange(), patience, done, [this, order = std::move(order), done](const Answers& answers) {
    Begin(order, answers, done);
  });
}

void KeyService::RefuseLater(const Done& done, Result refusal) {
  questions_.Post([done, refusal = std::move(refusal)] { done(refusal); });
}

// ---- Questions and answers ----

void KeyService::Ask(const KeyChange& change, Duration patience, const Done& done,
                     std::function<void(Answers)> then) {
  // Apply takes the key out of the change.
  const auto text = std::make_shared<std::string>(ToText(change));
  const auto send = [text, patience, has_key = change.key != nullptr](core::asking::Port& port) {
    return has_key ? port.AskInSecret(*text, patience) : port.Ask(*text, patience);
  };
  own_.Apply(
      members_.self, change, [this, text, send, done, then = std::move(then)](const KeyState& own) {
        const auto collect = [this, own, done, then](const Questions::Answers& texts) {
          if (!texts.status.ok()) return done(Refusal(texts.status));
          Answers answers{{{own, members_.self}}, {}};
          for (const Questions::Answer& answer : texts.all) {
            if (const std::optional<KeyState> state = ParseKeyState(answer.text)) {
              answers.members.push_back({*state, answer.from});
            } else {
              answers.missing.push_back(answer.from);
            }
          }
          answers.missing.insert(answers.missing.end(), texts.missing.begin(), texts.missing.end());
          std::sort(answers.members.begin() + 1, answers.members.end(),
                    [](const MemberKeys& a, const MemberKeys& b) { return a.member < b.member; });
          then(std::move(answers));
        };
        if (own.error.empty()) {
          questions_.Ask(send, collect);
        } else {
          RefuseLater(done, Refusal(absl::FailedPreconditionError(
                                "this agent cannot change its keys: " + own.error)));
        }
        seal::Wipe(text.get());
      });
}

// Only the parsed text waits: a key then lies in memory that is never swapped.
void KeyService::OnQuestion(const core::AskReport& report) {
  questions_.Post(
      [this, question = report.number, from = report.member, change = ParseKeyChange(report.body)] {
        if (!change) {
          const std::string error =
              absl::StrCat("muster ", kVersion, " does not support this request; upgrade it");
          return questions_.SendAnswer(question, ToText(own_.AnswerWith(error)));
        }
        own_.Apply(from, *change, [this, question, change](KeyState state) {
          const seal::ClusterKey* const key = own_.ring().Find(change->id);
          if (change->is_after_leak() && key != nullptr) {
            state.proof = key->Proof(change->AnswerText(members_.self, state.error.empty()));
          }
          questions_.SendAnswer(question, ToText(state));
        });
      });
}

// ---- What speaks against an order ----

KeyService::Result KeyService::Check(const Order& order) const {
  if (own_.ring().empty()) {
    return Refusal(Error(errors::kEncryptionOff,
                         "this agent uses no encryption key, so its traffic is not encrypted",
                         "copy the same key file to all hosts ('muster keygen' generates one), and "
                         "restart each agent with --key-file FILE --encryption=accept. When all "
                         "agents have the key, restart each with --key-file FILE --encryption=on"));
  }
  if (own_.encryption() == seal::Encryption::kOff) {
    return Refusal(Error(errors::kEncryptionOff,
                         "this agent has an encryption key, but runs with encryption off",
                         "make sure that all hosts have the same key file, and restart each agent "
                         "with --encryption=accept. Then restart each with --encryption=on"));
  }
  if (order.action == Action::kList) return {};
  if (own_.encryption() != seal::Encryption::kOn) {
    return Refusal(
        Error(errors::kEncryptionOff,
              "this agent still accepts unencrypted traffic, so its keys cannot be changed",
              "use --encryption=accept until 'muster keys list' shows the same key for "
              "all members, then restart each agent with --encryption=on"));
  }
  // The text can be a key, so no error quotes it.
  if (order.action == Action::kAdd || order.action == Action::kReplace) {
    if ((order.key.empty() && order.action == Action::kAdd) ||
        seal::ClusterKey::FromText(order.key))
      return {};
    return Refusal(Error(errors::kBadKey, "this is not a valid encryption key",
                         "generate one with 'muster keygen'"));
  }
  if (ParseKeyId(order.key) || (order.action == Action::kRotate && order.key.empty())) return {};
  return Refusal(Error(errors::kBadKey, "a key id must have 8 hex digits",
                       "'muster keys list' shows the ids"));
}

KeyService::Result KeyService::CheckMissing(const Answers& answers) const {
  const std::vector<HostId> failed = members_.failed();
  std::vector<HostId> silent = answers.missing;
  std::erase_if(silent, [&failed](const HostId& id) { return std::ranges::count(failed, id) > 0; });
  if (failed.empty() && silent.empty()) return {};
  std::string text;
  if (!failed.empty()) absl::StrAppend(&text, "failed: ", Names(failed));
  if (!silent.empty()) {
    absl::StrAppend(&text, text.empty() ? "" : "; ", "no response: ", Names(silent));
  }
  return Refusal(Error(
      errors::kMembersMissing, absl::StrCat("members are missing (", text, ")"),
      "start them, or remove them with 'muster force-leave' if they are permanently gone. A member "
      "that is removed, or skipped with --force, cannot rejoin until it gets the new key file"));
}

KeyService::Result KeyService::CheckMembers(const Order& order, const Answers& answers) const {
  if (order.action == Action::kList || order.action == Action::kAdd) return {};
  if (!order.is_forced) {
    if (Result missing = CheckMissing(answers); !missing.status.ok()) return missing;
  }
  if (order.action == Action::kRotate) return {};
  const seal::KeyId key = *ParseKeyId(order.key);
  const std::vector<HostId> without = MembersWithout(answers.members, key);
  if (without.size() == answers.members.size()) {
    return Refusal(Error(errors::kNoSuchKey, absl::StrCat("no member has the key ", order.key),
                         "'muster keys list' shows the keys"));
  }
  if (order.action == Action::kUse && !without.empty()) {
    return Refusal(
        Error(errors::kKeyNotEverywhere,
              absl::StrCat("these members lack the key ", order.key, ": ", Names(without)),
              "run 'muster keys rotate' to switch all members to the same key"));
  }
  const std::vector<HostId> users = MembersThatUse(answers.members, key);
  if (order.action == Action::kRemove && !users.empty()) {
    return Refusal(Error(errors::kKeyInUse,
                         absl::StrCat("these members encrypt their traffic with the key ",
                                      order.key, ": ", Names(users)),
                         "choose another key with 'muster keys use'"));
  }
  return {};
}

// ---- Orders ----

void KeyService::Begin(const Order& order, const Answers& answers, const Done& done) {
  if (Result refusal = CheckMembers(order, answers); !refusal.status.ok()) return done(refusal);
  switch (order.action) {
    case Action::kReplace:
    case Action::kList:
      return done(ResultOf(answers, 0));
    case Action::kAdd:
      return Change(KeyChange::Add(order.key.empty() ? seal::ClusterKey::Make()
                                                     : *seal::ClusterKey::FromText(order.key)),
                    done);
    case Action::kUse:
      return Change({KeyChange::Kind::kUse, *ParseKeyId(order.key)}, done);
    case Action::kRemove:
      return Change({KeyChange::Kind::kRemove, *ParseKeyId(order.key)}, done);
    case Action::kRotate:
      return Rotate(order,
                    order.key.empty() ? KeyUnderWay(answers.members) : *ParseKeyId(order.key),
                    answers, done);
  }
}

void KeyService::Change(const KeyChange& change, const Done& done) {
  Ask(change, kChangeFor, done,
      [this, key = change.id, done](const Answers& answers) { done(ResultOf(answers, key)); });
}

void KeyService::Rotate(const Order& order, seal::KeyId to, const Answers& answers,
                        const Done& done) {
  using Step = RotationStep::Kind;
  const seal::ClusterKey* const key = own_.ring().Find(to);
  // Without the key, nobody has begun, or this agent did not get it before the interruption.
  RotationStep step = key == nullptr ? RotationStep{Step::kAdd} : NextStep(answers.members, to);
  if (step.kind == Step::kDone) {
    Result result = ResultOf(answers, to);
    result.gates = kGates;
    return done(result);
  }
  KeyChange change{step.kind == Step::kUse ? KeyChange::Kind::kUse : KeyChange::Kind::kRemove,
                   step.key};
  if (step.kind == Step::kAdd) {
    change = KeyChange::Add(key == nullptr ? seal::ClusterKey::Make() : key->Copy());
    step.key = to = change.id;
  }
  Ask(change, kChangeFor, done, [this, order, to, step, done](const Answers& after) {
    const RotationStep next = NextStep(after.members, to);
    const bool may_go_on = after.missing.empty() || order.is_forced;
    if (may_go_on && next != step && next.gates_passed() == step.gates_passed()) {
      return Rotate(order, to, after, done);  // there is another key to remove
    }
    Result result = ResultOf(after, to);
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
    return RefuseLater(
        done, Refusal(Error(
                  errors::kKeyInUse, "this agent already encrypts its traffic with this key",
                  "generate a new key with 'muster keygen'; if this is the new one, add --force")));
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
        Refusal(Error(errors::kKeyFileChanged, "the key file changed while the command was running",
                      "run the command again")));
  }
  const auto key = std::make_shared<seal::ClusterKey>(own_.replacement()->Copy());
  const KeyChange change = KeyChange::AfterLeak(kSteps[passed], *key);
  Ask(change, passed == 0 ? kListFor : kChangeFor, done, [=, this](Answers answers) {
    // The thief can answer in any member's name.
    for (size_t i = 1; i < answers.members.size(); ++i) {
      MemberKeys& state = answers.members[i];
      if (key->IsProof(state.proof, change.AnswerText(state.member, state.error.empty()))) {
        holders_.insert({key->id(), state.member});
      } else if (state.error.empty()) {
        state.error = "it cannot prove that it has the new key";
      }
    }
    Result result = ResultOf(answers, key->id());
    // Force leaves out only members that do not have the key. One that has both keys would
    // connect the thief with the cluster, if it is older than 0.10.0.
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
    if (is_passed && result.gates < kGates) return PassGate(result.gates, is_forced, done);
    done(result);
  });
}

// ---- Results ----

KeyService::Result KeyService::ResultOf(const Answers& answers, seal::KeyId key) const {
  Result result;
  if (key != 0) result.key = seal::KeyIdText(key);
  for (const MemberKeys& state : answers.members) {
    Member member{
        state.member, {}, EncryptionName(state.encryption), state.error, state.is_unsaved};
    for (const seal::KeyId held : state.keys) member.keys.push_back(seal::KeyIdText(held));
    result.members.push_back(std::move(member));
  }
  std::vector<HostId> missing = members_.failed();
  missing.insert(missing.end(), answers.missing.begin(), answers.missing.end());
  std::sort(missing.begin(), missing.end());
  missing.erase(std::unique(missing.begin(), missing.end()), missing.end());
  for (const HostId& id : missing) result.members.push_back({id, {}, "", "it does not respond"});
  result.open = OpenPoints(answers);
  if (key != 0) result.left = members_.left();  // a list changes no key
  return result;
}

std::vector<std::string> KeyService::OpenPoints(const Answers& answers) const {
  std::vector<std::string> open;
  if (own_.is_replacing()) {
    const std::vector<HostId> without = MembersWithout(answers.members, own_.replacement()->id());
    open.push_back(without.empty()
                       ? "the leaked key still works; run 'muster keys replace - < FILE' again"
                       : "the leaked key still works; run 'muster keys replace - < FILE' on " +
                             Names(without));
  }
  std::vector<HostId> with_several;
  std::vector<HostId> plain;
  for (const MemberKeys& state : answers.members) {
    if (state.keys.size() > 1) with_several.push_back(state.member);
    if (state.encryption != seal::Encryption::kOn) plain.push_back(state.member);
  }
  if (!with_several.empty())
    open.push_back("more than one key is accepted by " + Names(with_several));
  if (!plain.empty()) open.push_back("unencrypted traffic is accepted by " + Names(plain));
  return open;
}

std::string KeyService::Names(const std::vector<HostId>& members) const {
  std::string text;
  for (size_t i = 0; i < std::min(members.size(), kNamesMax); ++i) {
    absl::StrAppend(&text, i == 0 ? "" : ", ", members_.name_of(members[i]));
  }
  if (members.size() > kNamesMax) {
    absl::StrAppend(&text, " and ", members.size() - kNamesMax, " more");
  }
  return text;
}

}  // namespace muster::member
