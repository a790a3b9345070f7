#include "src/member/keys/key_service.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "src/member/queries/questions.h"
#include "src/store/disk/durable_file.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/runtime/loop.h"

// Several agents with real key files, and without a network.

namespace muster::member {
namespace {

using Action = model::ClusterKeys::Action;
using Order = model::ClusterKeys::Order;
using Result = model::ClusterKeys::Result;
using core::AskReport;

HostId IdOf(int index) { return {static_cast<uint64_t>(index) + 1, 1}; }

absl::Status RunAtOnce(const std::function<void()>& command) {
  command();
  return absl::OkStatus();
}

class Agents {
 public:
  explicit Agents(int count, seal::Encryption encryption = seal::Encryption::kOn) {
    const std::string first_key = seal::ClusterKey::Make().ToText();
    for (int i = 0; i < count; ++i) Add(i, first_key, encryption);
  }
  ~Agents() {
    Settle();
    for (const auto& agent : agents_) agent->questions.Close();
  }

  // Runs an order at one agent, and checks all the time that no two agents lose each other.
  Result Run(int agent, Order order) {
    bool has_ended = false;
    Result result;
    At(agent).service.Run(std::move(order), [&](const Result& given) {
      result = given;
      has_ended = true;
    });
    EXPECT_TRUE(loop_.RunUntil([&] {
      CheckContact();
      return has_ended;
    }));
    return result;
  }
  // As `muster keys rotate`.
  Result Rotate(int agent, bool is_forced = false) {
    Result result;
    std::string key;
    for (int step = 0; step < 3 && result.status.ok(); ++step) {
      result = Run(agent, {Action::kRotate, key, is_forced});
      key = result.key;
    }
    return result;
  }

  std::vector<seal::KeyId> KeysOf(int agent) const { return At(agent).keys.AnswerWith("").keys; }
  std::string FirstOf(int agent) const { return seal::KeyIdText(KeysOf(agent).front()); }
  std::string FolderOf(int agent) const { return folder_ / std::to_string(agent); }
  void Pass(Duration span) { now_ += span; }

  // Whether `to` can open a datagram of `from`. It then hears of the key, as from its driver.
  bool Carry(int from, int to) {
    const seal::KeyId key = KeysOf(from).front();
    if (At(to).keys.ring().Find(key) == nullptr) return false;
    At(to).keys.Provide(nullptr).on_used(key);
    return true;
  }
  // Lets all writes end.
  void Settle() {
    for (const auto& agent : agents_) {
      bool is_idle = false;  // a refused change waits behind the others
      agent->keys.Install({}, [&](const auto&) { is_idle = true; });
      EXPECT_TRUE(loop_.RunUntil([&] { return is_idle; }));
    }
  }
  // The agent starts again, with this text in its key file.
  void Restart(int agent, const std::string& file) {
    const KeySettings settings{FolderOf(agent) + "/keys", false, {}};
    ASSERT_TRUE(store::ReplaceDurably(settings.file, file).ok());
    At(agent).questions.Close();
    ended_.push_back(std::move(agents_[static_cast<size_t>(agent)]));
    agents_[static_cast<size_t>(agent)] =
        std::make_unique<Agent>(this, agent, *ReadKeys(settings), MembersFor(agent));
  }
  std::string FileOf(int agent) const {
    return store::ReadSmallFile(FolderOf(agent) + "/keys", 1000)->value_or("");
  }
  void Reload(int agent, const std::function<void()>& meanwhile) {
    bool is_read = false;
    At(agent).keys.Reload([&](const absl::Status& status) { is_read = status.ok(); });
    meanwhile();
    EXPECT_TRUE(loop_.RunUntil([&] { return is_read; }));
  }

  std::vector<model::ClusterKeys::Absentee> left;
  std::set<int> failed;                                 // the others know it
  std::set<int> silent;                                 // nobody knows why
  int thief = -1;                                       // may lose contact
  std::function<void(int agent)> on_step = [](int) {};  // before it reads or sends a message

 private:
  // Takes questions to the other agents and answers back, as a node does.
  struct Port : core::asking::Port {
    Port(Agents* all_in, int self_in) : all(*all_in), self(self_in) {}
    absl::StatusOr<uint64_t> Ask(std::string_view body, Duration) override {
      EXPECT_FALSE(body.starts_with("add")) << "a key must not travel in a datagram";
      return all.Ask(self, body);
    }
    absl::StatusOr<uint64_t> AskInSecret(std::string_view body, Duration) override {
      return all.Ask(self, body);
    }
    absl::StatusOr<uint64_t> AskSome(const std::vector<HostId>&, std::string_view,
                                     Duration) override {
      return absl::UnimplementedError("keys concern all members");
    }
    void Answer(uint64_t question, std::string_view body) override {
      all.Answer(self, question, body);
    }
    Agents& all;
    int self;
  };
  struct Agent {
    Agent(Agents* all, int index, const StartKeys& start, KeyService::Members members)
        : port(all, index),
          keys(all->loop_.get(), {all->FolderOf(index) + "/keys", false, start.encryption},
               {start.ring.Copy(), start.encryption, start.replacement},
               [all] { return all->now_; }),
          questions(all->loop_.get(), &port, RunAtOnce),
          service(&questions, &keys, std::move(members)) {}
    Port port;
    OwnKeys keys;
    Questions questions;
    KeyService service;
  };
  struct Open {
    int asker = 0;
    std::set<int> waiting;
    std::vector<HostId> missing;
  };

  KeyService::Members MembersFor(int index) {
    const auto failed_ids = [this] {
      std::vector<HostId> ids;
      for (const int i : failed) ids.push_back(IdOf(i));
      return ids;
    };
    const auto name_of = [](const HostId& id) { return "n" + std::to_string(id.hi); };
    return {IdOf(index), failed_ids, name_of, [this] { return left; }};
  }
  void Add(int index, const std::string& key, seal::Encryption encryption) {
    std::filesystem::create_directory(FolderOf(index));
    const StartKeys start{*seal::KeyRing::FromText(key), encryption};
    EXPECT_TRUE(WriteKeyFile(FolderOf(index) + "/keys", start.ring).ok());
    agents_.push_back(std::make_unique<Agent>(this, index, start, MembersFor(index)));
  }
  Agent& At(int index) const { return *agents_[static_cast<size_t>(index)]; }

  void CheckContact() const {
    std::vector<const OwnKeys*> up;
    for (size_t i = 0; i < agents_.size(); ++i) {
      const int index = static_cast<int>(i);
      if (failed.contains(index) || silent.contains(index) || index == thief) continue;
      up.push_back(&agents_[i]->keys);
    }
    for (const OwnKeys* from : up) {
      for (const OwnKeys* to : up) {
        // `from` switches with the first word of `to`.
        if (from->is_replacing() && from->replacement()->IsSameAs(to->ring().first())) continue;
        ASSERT_NE(to->ring().Find(from->ring().first().id()), nullptr);
      }
    }
  }

  uint64_t Ask(int asker, std::string_view body) {
    const uint64_t number = ++last_number_;
    Open& open = open_[number];
    open.asker = asker;
    on_step(asker);
    for (int i = 0; i < static_cast<int>(agents_.size()); ++i) {
      if (i == asker || failed.contains(i)) continue;
      on_step(i);
      if (silent.contains(i) || silent.contains(asker) || !Carry(asker, i)) {
        open.missing.push_back(IdOf(i));
      } else {
        open.waiting.insert(i);
      }
    }
    const std::set<int> asked = open.waiting;
    for (const int i : asked) {
      At(i).service.OnQuestion(
          {AskReport::Kind::kQuestion, number, IdOf(asker), std::string(body)});
    }
    EndIfComplete(number);
    return number;
  }
  void Answer(int from, uint64_t number, std::string_view body) {
    Open& open = open_.at(number);
    open.waiting.erase(from);
    on_step(from);
    if (silent.contains(from) || !Carry(from, open.asker)) {
      open.missing.push_back(IdOf(from));
    } else {
      At(open.asker)
          .questions.OnReport({AskReport::Kind::kAnswer, number, IdOf(from), std::string(body)});
    }
    EndIfComplete(number);
  }
  void EndIfComplete(uint64_t number) {
    const Open& open = open_.at(number);
    if (!open.waiting.empty()) return;
    At(open.asker).questions.OnReport({AskReport::Kind::kEnd, number, HostId(), "", open.missing});
  }

  runtime::Loop loop_;
  TempFolder folder_;
  TimePoint now_ = TimePoint::FromMicros(1'000'000);
  std::vector<std::unique_ptr<Agent>> agents_;
  std::vector<std::unique_ptr<Agent>> ended_;  // their handles close later
  std::map<uint64_t, Open> open_;
  uint64_t last_number_ = 0;
};

TEST(KeyServiceTest, ARotationLeavesOneNewKeyEverywhere) {
  Agents agents(5);
  const std::string old = agents.FirstOf(0);
  std::string key;
  for (int gate = 1; gate <= 3; ++gate) {
    const Result result = agents.Run(2, {Action::kRotate, key});
    ASSERT_TRUE(result.status.ok()) << result.status;
    EXPECT_EQ(result.gates, gate);
    key = result.key;
  }
  EXPECT_NE(key, old);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(agents.FirstOf(i), key);
    EXPECT_EQ(agents.KeysOf(i).size(), 1u);
    const absl::StatusOr<seal::KeyRing> file = ReadKeyFile(agents.FolderOf(i) + "/keys");
    ASSERT_TRUE(file.ok()) << file.status();
    EXPECT_EQ(seal::KeyIdText(file->first().id()), key);
  }
  const Result again = agents.Rotate(2);
  EXPECT_EQ(again.gates, 3);
  EXPECT_NE(again.key, key) << "a rotation that has ended does not go on";
}

TEST(KeyServiceTest, AnotherAgentGoesOnWithARotationThatWasInterrupted) {
  for (int gates = 1; gates <= 2; ++gates) {
    Agents agents(4);
    std::string key;
    for (int gate = 0; gate < gates; ++gate) key = agents.Run(0, {Action::kRotate, key}).key;
    EXPECT_FALSE(agents.Rotate(3).status.ok()) << "the first agent may still be at work";
    agents.Pass(OwnKeys::kTurn);
    const Result result = agents.Rotate(3);
    EXPECT_EQ(result.gates, 3) << result.status;
    EXPECT_EQ(result.key, key);
    for (int i = 0; i < 4; ++i) EXPECT_EQ(agents.KeysOf(i).size(), 1u);
  }
}

TEST(KeyServiceTest, MissingMembersForbidARotationUnlessItIsForced) {
  Agents agents(20);
  agents.failed = {4, 9};
  agents.silent = {17};
  const Result refused = agents.Rotate(0);
  EXPECT_EQ(Error::Of(refused.status).fact,
            "members are missing (failed: n5, n10; no response: n18)");
  EXPECT_EQ(agents.KeysOf(0).size(), 1u) << "nothing has begun";

  const Result forced = agents.Rotate(0, true);
  EXPECT_EQ(forced.gates, 3) << forced.status;
  std::set<HostId> cut_off;
  for (const model::ClusterKeys::Member& member : forced.members) {
    if (member.keys.empty()) cut_off.insert(member.id);
  }
  EXPECT_EQ(cut_off, (std::set<HostId>{IdOf(4), IdOf(9), IdOf(17)}));
}

TEST(KeyServiceTest, EachChangeSucceedsAndNamesTheMembersThatLeft) {
  Agents agents(2);
  agents.left = {{IdOf(7), "n8", Address()}};
  EXPECT_TRUE(agents.Run(0, {}).left.empty()) << "a list changes nothing";
  const std::string old_key = agents.FirstOf(0);
  const Result added = agents.Run(0, {Action::kAdd, "", false});
  const std::string replacement = seal::ClusterKey::Make().ToText();
  const std::vector<Result> results = {added, agents.Run(0, {Action::kUse, added.key, false}),
                                       agents.Run(0, {Action::kRemove, old_key, false}),
                                       agents.Rotate(0),
                                       agents.Run(0, {Action::kReplace, replacement, false})};
  for (const Result& result : results) {
    EXPECT_TRUE(result.status.ok()) << result.status;
    ASSERT_EQ(result.left.size(), 1u);
    EXPECT_EQ(result.left[0].name, "n8");
  }
  EXPECT_EQ(results[3].gates, 3);
}

TEST(KeyServiceTest, OnlyMembersThatLeftByThemselvesMayReturn) {
  using wire::Reason;
  using wire::State;
  std::vector<wire::Update> known;
  const auto add = [&known](const char* name, State state, Reason reason) {
    wire::Update member;
    member.id = IdOf(static_cast<int>(known.size()));
    member.state = state;
    member.reason = reason;
    member.attributes = wire::Attributes();
    member.attributes->name = name;
    known.push_back(member);
  };
  add("stopping", State::kLeaving, Reason::kLeft);
  add("rebooting", State::kLeft, Reason::kLeft);
  add("failed", State::kFailed, Reason::kProcessGone);
  add("forced", State::kLeft, Reason::kForced);
  add("evicted", State::kLeft, Reason::kEvicted);
  add("replaced", State::kLeft, Reason::kReplaced);
  add("pruned", State::kPruned, Reason::kLeft);
  add("reinstalled", State::kLeft, Reason::kLeft);
  add("reinstalled", State::kAlive, Reason::kNone);
  add("own", State::kLeft, Reason::kLeft);
  std::vector<std::string> names;
  for (const auto& member : LeftByThemselves(known, "own")) names.push_back(member.name);
  EXPECT_EQ(names, (std::vector<std::string>{"rebooting", "stopping"}));
}

TEST(KeyServiceTest, AnAgentThatCannotWriteItsFileIsNamedAndHoldsTheRotation) {
  Agents agents(3);
  const std::string old = agents.FirstOf(0);
  std::filesystem::remove_all(agents.FolderOf(1));
  const Result held = agents.Run(0, {Action::kRotate, ""});
  ASSERT_TRUE(held.status.ok()) << held.status;
  EXPECT_EQ(held.gates, 0);
  for (const model::ClusterKeys::Member& member : held.members) {
    EXPECT_EQ(member.error.empty(), member.id != IdOf(1)) << member.error;
  }
  for (int i = 0; i < 3; ++i) EXPECT_EQ(agents.FirstOf(i), old);
  EXPECT_EQ(agents.KeysOf(1).size(), 1u);

  std::filesystem::create_directory(agents.FolderOf(1));
  const Result result = agents.Rotate(0);
  EXPECT_EQ(result.gates, 3) << result.status;
  EXPECT_EQ(result.key, held.key);

  std::filesystem::remove_all(agents.FolderOf(0));
  EXPECT_FALSE(agents.Run(0, {Action::kAdd, ""}).status.ok()) << "nobody else is asked then";
  EXPECT_EQ(agents.KeysOf(1).size(), 1u);
}

TEST(KeyServiceTest, StepsThatWouldCutMembersOffAreRefused) {
  Agents agents(3);
  const std::string old = agents.FirstOf(0);
  EXPECT_EQ(Error::Of(agents.Run(0, {Action::kRemove, old}).status).fact,
            "these members encrypt their traffic with the key " + old + ": n1, n2, n3");
  EXPECT_EQ(agents.Run(0, {Action::kUse, "12345678"}).status.code(), absl::StatusCode::kNotFound);
  const std::string fresh = agents.Run(0, {Action::kAdd, ""}).key;
  EXPECT_EQ(agents.FirstOf(1), old);
  EXPECT_TRUE(agents.Run(0, {Action::kUse, fresh}).status.ok());
  EXPECT_EQ(agents.FirstOf(1), fresh);
  EXPECT_TRUE(agents.Run(0, {Action::kRemove, old}).status.ok());
  EXPECT_EQ(agents.KeysOf(2).size(), 1u);
}

TEST(KeyServiceTest, AKeyCanComeFromTheUser) {
  Agents agents(2);
  const seal::ClusterKey key = seal::ClusterKey::Make();
  EXPECT_EQ(agents.Run(0, {Action::kAdd, key.ToText()}).key, seal::KeyIdText(key.id()));
  EXPECT_EQ(agents.KeysOf(1).back(), key.id());
  const Result refused = agents.Run(0, {Action::kAdd, "SECRET"});
  EXPECT_EQ(refused.status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(refused.status.message().find("SECRET"), absl::string_view::npos);
  EXPECT_FALSE(agents.Run(0, {Action::kUse, key.ToText()}).status.ok());
}

TEST(KeyServiceTest, KeysTravelOnlyIfAllTrafficIsSealed) {
  Agents agents(2, seal::Encryption::kAccept);
  const Result list = agents.Run(0, {});
  ASSERT_EQ(list.members.size(), 2u) << list.status;
  EXPECT_EQ(list.members[1].encryption, "accept");
  EXPECT_EQ(agents.Rotate(0).status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(agents.Run(0, {Action::kAdd, ""}).status.code(), absl::StatusCode::kFailedPrecondition);
  Agents plain(2, seal::Encryption::kOff);
  EXPECT_EQ(plain.Run(0, {}).status.code(), absl::StatusCode::kFailedPrecondition);
}

TEST(KeyServiceTest, AReplacementLeavesTheThiefOutsideWhateverHeDoes) {
  Agents agents(4);
  agents.thief = 3;
  for (int i = 0; i < 7; ++i) ASSERT_TRUE(agents.Run(3, {Action::kAdd, ""}).status.ok());
  const seal::ClusterKey key = seal::ClusterKey::Make();
  EXPECT_EQ(agents.Run(0, {Action::kReplace, key.ToText()}).gates, 0);
  EXPECT_EQ(agents.Run(0, {}).open.at(0),
            "the leaked key still works; run 'muster keys replace - < FILE' on n2, n3, n4");
  agents.Pass(OwnKeys::kTurn);
  agents.Run(3, {Action::kRemove, seal::KeyIdText(key.id()), true});
  EXPECT_EQ(agents.KeysOf(0).back(), key.id());
  agents.Run(3, {Action::kReplace, seal::ClusterKey::Make().ToText(), true});
  for (const int i : {1, 2}) EXPECT_EQ(agents.Run(i, {Action::kReplace, key.ToText()}).gates, 0);
  agents.silent = {1};
  EXPECT_EQ(agents.Run(2, {Action::kReplace, key.ToText(), true}).gates, 0) << "n2 has both keys";
  agents.silent = {};
  EXPECT_EQ(agents.Run(2, {Action::kReplace, key.ToText(), true}).gates, 3);
  for (const int i : {0, 1, 2}) EXPECT_EQ(agents.KeysOf(i), std::vector<seal::KeyId>{key.id()});
  EXPECT_NE(agents.KeysOf(3).back(), key.id());
}

// Agents 0 to 2 run `keys replace` one after the other, and 3 is the thief. The agents in `down`
// fall silent at step `step` of the first one. False: it has fewer steps.
bool ReplaceWithout(const std::vector<int>& down, int step) {
  Agents agents(4);
  agents.thief = 3;
  const seal::ClusterKey key = seal::ClusterKey::Make();
  std::map<int, std::string> disks;
  agents.on_step = [&](int agent) {
    if (agent != down[0] || step-- != 0) return;
    agents.silent.insert(down.begin(), down.end());
    for (const int i : down) disks[i] = agents.FileOf(i);
  };
  const auto replace = [&](int agent, bool is_forced) {
    if (agents.silent.contains(agent)) return 0;
    return static_cast<int>(agents.Run(agent, {Action::kReplace, key.ToText(), is_forced}).gates);
  };
  for (int i = 0; i < 3; ++i) replace(i, false);
  replace(2, true);
  if (disks.empty()) return false;
  // The operator ends it on a host that has lost its memory of the others.
  int last = 0;
  while (agents.silent.contains(last)) ++last;
  agents.Settle();
  agents.Restart(last, agents.FileOf(last));
  EXPECT_EQ(replace(last, true), 3);
  agents.Settle();
  for (const auto& [i, disk] : disks) {
    EXPECT_EQ(seal::KeyRing::FromText(disk)->keys().size(), 1u) << "as an older version reads it";
    for (const bool has_crashed : {false, true}) {
      SCOPED_TRACE(testing::PrintToString(std::pair(i, has_crashed)));
      if (has_crashed) agents.Restart(i, disk);
      EXPECT_FALSE(agents.Carry(i, last) && agents.Carry(3, i)) << "the thief writes through it";
      const bool hears = agents.Carry(last, i);
      EXPECT_FALSE(hears && agents.Carry(i, 3)) << "the thief reads through it";
      agents.Settle();
      EXPECT_EQ(agents.FileOf(i) == key.ToText() + "\n", hears);
    }
  }
  return true;
}

TEST(KeyServiceTest, NoHostThatWasDownAtAnyStepOfAReplacementLetsTheThiefIn) {
  for (const std::vector<int>& down : {std::vector{0}, {1}, {2}, {2, 0}}) {
    int step = 0;
    for (bool has_step = true; has_step && step < 100; ++step) {
      SCOPED_TRACE(testing::PrintToString(std::pair(down, step)));
      has_step = ReplaceWithout(down, step);
    }
    EXPECT_GT(step, 8) << "each agent takes part in four questions";
  }
}

TEST(KeyServiceTest, NeitherAWriteUnderWayNorAnOlderFileUndoesASwitch) {
  Agents agents(3);
  agents.thief = 2;
  const seal::ClusterKey key = seal::ClusterKey::Make();
  agents.Run(0, {Action::kReplace, seal::ClusterKey::Make().ToText()});
  agents.Run(0, {Action::kReplace, key.ToText()});
  EXPECT_EQ(agents.KeysOf(0).size(), 2u) << "the first replacement is gone";
  const std::string waiting = agents.FileOf(0);
  agents.Restart(1, key.ToText());
  agents.silent = {1};
  agents.Reload(0, [&] { agents.Carry(1, 0); });
  EXPECT_EQ(agents.KeysOf(0), std::vector<seal::KeyId>{key.id()});
  agents.Settle();
  ASSERT_TRUE(store::ReplaceDurably(agents.FolderOf(0) + "/keys", waiting).ok());
  agents.Reload(0, [] {});
  EXPECT_EQ(agents.KeysOf(0), std::vector<seal::KeyId>{key.id()});
}

TEST(KeyServiceTest, AFileThatEndsAReplacementLosesTheLeakedKey) {
  Agents agents(2);
  const std::string leaked = agents.FileOf(0);
  const seal::ClusterKey key = seal::ClusterKey::Make();
  agents.Run(0, {Action::kReplace, key.ToText()});
  ASSERT_TRUE(
      store::ReplaceDurably(agents.FolderOf(0) + "/keys", key.ToText() + "\n" + leaked).ok());
  agents.Reload(0, [] {});
  agents.Settle();
  EXPECT_EQ(agents.FileOf(0), key.ToText() + "\n");
}

}  // namespace
}  // namespace muster::member
