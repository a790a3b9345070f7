#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "src/member/keys/key_messages.h"
#include "src/member/keys/key_service.h"

namespace muster::member {
namespace {

using Kind = RotationStep::Kind;

constexpr seal::KeyId kOld = 1;
constexpr seal::KeyId kNew = 2;
constexpr seal::KeyId kOther = 3;

std::vector<MemberKeys> Members(const std::vector<std::vector<seal::KeyId>>& keys) {
  std::vector<MemberKeys> members;
  for (const std::vector<seal::KeyId>& held : keys) {
    members.push_back({{seal::Encryption::kOn, held, 0, ""}, {members.size() + 1, 1}});
  }
  return members;
}

TEST(RotationTest, TheNextStepFollowsFromTheKeysOfAllMembers) {
  const std::vector<seal::KeyId> before = {kOld};
  const std::vector<seal::KeyId> has_it = {kOld, kNew};
  const std::vector<seal::KeyId> uses_it = {kNew, kOld};
  const std::vector<seal::KeyId> after = {kNew};
  const auto next = [](const std::vector<std::vector<seal::KeyId>>& keys) {
    return NextStep(Members(keys), kNew);
  };
  EXPECT_EQ(next({before, before}), (RotationStep{Kind::kAdd, kNew}));
  EXPECT_EQ(next({has_it, before}), (RotationStep{Kind::kAdd, kNew}));
  EXPECT_EQ(next({uses_it, before}), (RotationStep{Kind::kAdd, kNew})) << "a member that is late";
  EXPECT_EQ(next({has_it, has_it}), (RotationStep{Kind::kUse, kNew}));
  EXPECT_EQ(next({uses_it, has_it}), (RotationStep{Kind::kUse, kNew}));
  EXPECT_EQ(next({after, has_it}), (RotationStep{Kind::kUse, kNew}));
  EXPECT_EQ(next({uses_it, uses_it}), (RotationStep{Kind::kRemove, kOld}));
  EXPECT_EQ(next({after, {kNew, kOther, kOld}}), (RotationStep{Kind::kRemove, kOther}));
  EXPECT_EQ(next({after, after}), (RotationStep{Kind::kDone, kNew}));
  EXPECT_EQ(next({after, after}).gates_passed(), 3);
}

TEST(RotationTest, GoesOnWithTheKeyThatMembersWereGivenLately) {
  std::vector<MemberKeys> members = Members({{kOld, kNew}, {kOld, kNew}, {kOld}});
  EXPECT_EQ(KeyUnderWay(members), 0u);
  members[1].newest = kNew;
  EXPECT_EQ(KeyUnderWay(members), kNew);
  members[0].newest = kOther;
  EXPECT_EQ(KeyUnderWay(members), 0u) << "two rotations: a third key ends both";
  members = Members({{kNew}, {kNew}});
  members[1].newest = kNew;
  EXPECT_EQ(KeyUnderWay(members), 0u) << "that rotation has ended";
}

TEST(KeyMessagesTest, ChangesComeBackAsTheyWere) {
  const seal::ClusterKey key = seal::ClusterKey::Make();
  const std::optional<KeyChange> added =
      ParseKeyChange(ToText(KeyChange::Add(*seal::ClusterKey::FromText(key.ToText()))));
  ASSERT_TRUE(added.has_value());
  EXPECT_EQ(added->kind, KeyChange::Kind::kAdd);
  EXPECT_EQ(added->id, key.id());
  EXPECT_EQ(added->key->ToText(), key.ToText());
  for (const char* text : {"list", "use 0000abcd", "remove 5e6f7a8b"}) {
    const std::optional<KeyChange> change = ParseKeyChange(text);
    ASSERT_TRUE(change.has_value()) << text;
    EXPECT_EQ(ToText(*change), text);
  }
  for (const char* text : {"", "list ", "use", "use 12", "use 0x123456", "use 5E6F7A8B", "add",
                           "add AAAA", "drop 5e6f7a8b", "use 5e6f7a8b 5e6f7a8b"}) {
    EXPECT_FALSE(ParseKeyChange(text).has_value()) << text;
  }
}

TEST(KeyMessagesTest, StatesComeBackAsTheyWere) {
  KeyState state{seal::Encryption::kOn, {0x5e6f7a8b, 0x1a2b3c4d}, 0x5e6f7a8b, "no room\non disk"};
  EXPECT_EQ(ToText(state), "on 5e6f7a8b 5e6f7a8b 1a2b3c4d\nno room\non disk");
  const std::optional<KeyState> read = ParseKeyState(ToText(state));
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(read->encryption, state.encryption);
  EXPECT_EQ(read->keys, state.keys);
  EXPECT_EQ(read->newest, state.newest);
  EXPECT_EQ(read->error, state.error);
  state.error = std::string(10'000, 'x');
  EXPECT_EQ(ParseKeyState(ToText(state))->error.size(), kKeyErrorBytesMax);
  for (const char* text :
       {"", "on", "on 00000000", "maybe 00000000\n", "on 0\n", "on 00000000 5e6f\n",
        "on 00000000 1 1 1 1 1 1 1 1 1\n",
        "on 00000000 00000001 00000001 00000001 00000001 00000001 00000001 00000001 00000001 "
        "00000001\n"}) {
    EXPECT_FALSE(ParseKeyState(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace muster::member
