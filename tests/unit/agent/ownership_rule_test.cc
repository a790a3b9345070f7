#include "src/agent/events/ownership_rule.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "src/member/queries/origin_messages.h"

namespace muster::agent::ownership {
namespace {

using member::OriginStage;
using Action = Verdict::Action;

HostId IdOf(int host) { return host < 0 ? HostId() : HostId{static_cast<uint64_t>(host) + 1, 1}; }

// ---- A model of up to four hosts around the rule ----

// A cast has one letter for each host:
//   o  is in the old cluster, and gets the new name later
//   x  the same, in a second old cluster that has the same name
//   p  is in an established cluster that has the new name, with values
//   e  is new and empty
//   j  is new, and publishes a value while it joins
// Without `p` and `x` the change is a rename, and with them it is a move.
enum Data : uint8_t { kOld = 1, kOtherOld = 2, kProduction = 4, kOwn = 8 };

struct Host {
  int8_t group = -1;  // of the hosts that are connected under the new name; -1: it is in none
  bool is_retired = false;
  uint8_t data = 0;
  OriginStage stage = OriginStage::kNone;
  int8_t origin = -1;
  uint8_t mates = 0, awaited = 0;  // one bit for each host
  int8_t first_peer = -1;
  bool is_invited = false;
  bool is_new = true;   // as in DataOrigin
  bool is_open = true;  // it exchanges data with its group

  bool is_pending() const {
    return stage == OriginStage::kPending || stage == OriginStage::kShared;
  }
};

struct World {
  std::array<Host, 4> hosts;
  bool has_archived = false;
  bool has_completed = false;
  // New hosts have formed a cluster with each other, or one has restarted alone with a value.
  bool has_second_cluster = false;
};

class Play {
 public:
  explicit Play(std::string cast) : cast_(std::move(cast)), size_(static_cast<int>(cast_.size())) {}

  // Visits every state that any order of steps reaches. Returns their number.
  size_t Explore() {
    Visit(FirstWorld(), "");
    for (; !queue_.empty() && !testing::Test::HasFailure(); queue_.pop_front()) {
      const auto& [world, steps] = queue_.front();
      for (int host = 0; host < size_; ++host) TryStepsOf(host, world, steps);
    }
    return seen_.size();
  }

 private:
  static Host& At(World& world, int host) { return world.hosts[static_cast<size_t>(host)]; }
  static uint8_t Bit(int host) { return host < 0 ? 0 : static_cast<uint8_t>(1 << host); }
  char RoleOf(int host) const { return cast_[static_cast<size_t>(host)]; }
  uint8_t WithRole(char role) const {
    uint8_t hosts = 0;
    for (int host = 0; host < size_; ++host) hosts |= RoleOf(host) == role ? Bit(host) : 0;
    return hosts;
  }
  std::vector<int> GroupOf(World& world, int host) const {
    std::vector<int> group;
    for (int other = 0; other < size_; ++other) {
      if (At(world, other).group == At(world, host).group) group.push_back(other);
    }
    return group;
  }

  World FirstWorld() const {
    World world;
    const auto first = static_cast<int8_t>(cast_.find('p'));
    for (int i = 0; i < size_; ++i) {
      Host& host = At(world, i);
      if (RoleOf(i) == 'o' || RoleOf(i) == 'x') host.data = RoleOf(i) == 'o' ? kOld : kOtherOld;
      if (RoleOf(i) == 'e' || RoleOf(i) == 'j') host.group = static_cast<int8_t>(i);
      if (RoleOf(i) == 'j') host.data = kOwn;
      if (RoleOf(i) != 'p') continue;
      host = {.group = first, .data = kProduction, .is_new = i != first};
      if (i != first) host.first_peer = first;
    }
    return world;
  }

  // ---- Steps ----

  void TryStepsOf(int host, const World& before, const std::string& steps) {
    const Host& own = before.hosts[static_cast<size_t>(host)];
    if (own.is_retired) return;
    const auto step = [&](const std::string& name, const auto& change) {
      World world = before;
      change(world);
      const std::string all = steps + " " + name + std::to_string(host);
      // The hosts decide in both orders.
      for (const bool is_reversed : {false, true}) Visit(Settle(world, is_reversed, all), all);
    };
    step("retire", [&](World& world) { Retire(world, host); });
    if (own.group < 0) return step("rename", [&](World& world) { Rename(world, host); });
    step("restart", [&](World& world) { Restart(world, host); });
    for (int other = 0; other < size_; ++other) {
      const int8_t theirs = before.hosts[static_cast<size_t>(other)].group;
      if (other <= host || theirs < 0 || theirs == own.group) continue;
      step("join" + std::to_string(other) + "+", [&](World& world) { Join(world, host, other); });
    }
  }

  void Rename(World& world, int host) const {
    const auto peers = static_cast<uint8_t>(WithRole(RoleOf(host)) & ~Bit(host));
    Host& own = At(world, host);
    own = {.group = static_cast<int8_t>(host),
           .data = own.data,
           .stage = OriginStage::kPending,
           .origin = static_cast<int8_t>(cast_.find(RoleOf(host))),
           .mates = peers,
           .awaited = peers,
           .is_new = false};
  }

  void Restart(World& world, int host) const {
    Host& own = At(world, host);
    const bool is_alone = GroupOf(world, host).size() == 1;
    if (own.is_new && own.first_peer < 0 && is_alone && own.data == 0) return;
    if (own.stage == OriginStage::kNone && own.data == kOwn) world.has_second_cluster = true;
    own.is_new = false;
    own.first_peer = -1;
    for (Host& other : world.hosts) {
      if (other.first_peer == host) other.first_peer = -1, other.is_new = false;
    }
  }

  void Retire(World& world, int host) const {
    At(world, host) = {.is_retired = true};

    for (Host& other : world.hosts) {
      if (other.first_peer == host) other.first_peer = -1, other.is_new = false;
    }
  }

  void Join(World& world, int one, int other) const {
    bool has_origin = false;
    for (const auto& [host, peer] : {std::pair(one, other), std::pair(other, one)}) {
      Host& own = At(world, host);
      const bool is_first = own.first_peer < 0 && GroupOf(world, host).size() == 1;
      if (is_first && (own.is_new || own.is_pending())) own.first_peer = static_cast<int8_t>(peer);
      has_origin = has_origin || own.stage != OriginStage::kNone || (own.data & kOld) != 0;
    }
    world.has_second_cluster = world.has_second_cluster || !has_origin;
    const auto [group, gone] = std::minmax({At(world, one).group, At(world, other).group});
    for (Host& host : world.hosts) {
      if (host.group == gone) host.group = group;
    }
  }

  // ---- What the agents do ----

  Contact Ask(World& world, int asker, int asked) const {
    const Host& own = At(world, asker);
    const Host& other = At(world, asked);
    const auto knows = [this](const Host& host, int self, int whom) {
      const uint8_t former = host.is_invited ? 0 : WithRole(RoleOf(self));
      return ((former | Bit(self) | Bit(host.origin)) & Bit(whom)) != 0;
    };
    Contact contact{.id = IdOf(asked), .reply = Contact::Reply::kAnswer};
    if ((own.mates & Bit(asked)) != 0) contact.known = Contact::Known::kAccepted;
    if ((own.awaited & Bit(asked)) != 0) contact.known = Contact::Known::kFormerPeer;
    contact.is_origin_known = knows(own, asker, other.origin);
    contact.answer = {.stage = other.stage,
                      .origin = IdOf(other.origin),
                      .is_same_name = other.stage != OriginStage::kNone,
                      .knows_origin = knows(other, asked, own.origin),
                      .has_data = other.data != 0,
                      .has_journal = true,
                      .first_peer = IdOf(other.is_new ? other.first_peer : -1)};
    return contact;
  }

  // False: nothing has changed.
  bool LetDecide(World& world, int host) const {
    Host& own = At(world, host);
    if (!own.is_pending()) return false;
    std::vector<Contact> contacts;
    uint8_t present = 0;
    for (const int other : GroupOf(world, host)) {
      if (other == host) continue;
      contacts.push_back(Ask(world, host, other));
      present |= Bit(other);
    }
    const Verdict verdict =
        Decide({IdOf(host), own.stage == OriginStage::kShared, own.is_invited}, contacts);
    if (verdict.action == Action::kWait) return false;
    if (verdict.action == Action::kInvite) {
      for (const HostId& id : verdict.members) {
        Host& invited = At(world, static_cast<int>(id.hi) - 1);
        invited.stage = OriginStage::kShared;
        invited.origin = own.origin;
        invited.is_invited = true;
        invited.mates = Bit(host);
        invited.awaited = 0;
        invited.is_open = false;
      }
      return true;
    }
    if (verdict.action == Action::kArchive) {
      EXPECT_EQ(own.data & kProduction, 0) << "an established cluster loses its values";
      own.stage = OriginStage::kArchived;
      own.data &= kOwn;
      own.is_new = own.is_open = world.has_archived = true;
      return true;
    }
    const bool are_all_back = own.awaited != 0 && (own.awaited & ~present) == 0;
    const bool is_complete = are_all_back || verdict.action == Action::kComplete;
    own.mates |= present;
    own.awaited &= static_cast<uint8_t>(~present);
    own.stage = is_complete ? OriginStage::kRenamed : OriginStage::kShared;
    world.has_completed = world.has_completed || is_complete;
    return !std::exchange(own.is_open, true) || is_complete;
  }

  static void Exchange(World& world) {
    for (Host& host : world.hosts) {
      for (const Host& other : world.hosts) {
        const bool are_connected = host.group >= 0 && host.group == other.group;
        if (are_connected && host.is_open && other.is_open) host.data |= other.data;
      }
    }
  }

  World Settle(World world, bool is_reversed, const std::string& steps) const {
    for (Host& host : world.hosts) host.is_open = !host.is_pending();
    bool has_changed = true;
    for (int round = 0; has_changed && round < 20; ++round) {
      has_changed = false;
      for (int i = 0; i < size_; ++i) {
        Exchange(world);
        has_changed = LetDecide(world, is_reversed ? size_ - 1 - i : i) || has_changed;
      }
    }
    EXPECT_FALSE(has_changed) << cast_ << ":" << steps;
    return world;
  }

  // ---- Properties ----

  void Visit(World world, const std::string& steps) {
    if (!seen_.emplace(reinterpret_cast<const char*>(&world), sizeof world).second) return;
    const std::string story = cast_ + ":" + steps;
    if (cast_.find_first_of("px") == std::string::npos && !world.has_second_cluster) {
      EXPECT_FALSE(world.has_archived) << "a rename needs a further step; " << story;
    }
    for (int i = 0; i < size_; ++i) {
      const Host& host = At(world, i);
      const int clusters = host.data & (kOld | kOtherOld | kProduction);
      // After a completed rename, a join merges two clusters, as it does without any rename.
      if (!world.has_completed) {
        EXPECT_EQ(clusters & (clusters - 1), 0) << "the data of two clusters are mixed; " << story;
      }
      if (host.group < 0) continue;
      const std::vector<int> group = GroupOf(world, i);
      uint8_t present = 0;
      for (const int other : group) present |= Bit(other);
      EXPECT_TRUE(host.is_open || group.size() == 1) << "a host waits for ever; " << story;
      const uint8_t old = WithRole('o');
      if ((host.data & kOld) != 0 && (old & (old - 1)) != 0 && (present & old) == old) {
        EXPECT_FALSE(host.is_pending()) << "all are back, but the rename goes on; " << story;
      }
    }
    queue_.emplace_back(world, steps);
  }

  const std::string cast_;
  const int size_;
  std::unordered_set<std::string> seen_;
  std::deque<std::pair<World, std::string>> queue_;
};

// A smaller cast is a larger one in which some hosts never join.
TEST(OwnershipRuleTest, EveryOrderOfARenameKeepsTheData) {
  for (const char* const cast :
       {"oooo", "oooe", "oooj", "ooee", "ooej", "oojj", "oeee", "oeej", "oejj", "ojjj"}) {
    if (!HasFailure()) {
      EXPECT_GT(Play(cast).Explore(), 50u) << cast;
    }
  }
}

TEST(OwnershipRuleTest, NoOrderOfAMoveMixesTheDataOfTwoClusters) {
  for (const char* const cast : {"ooop", "oopp", "oppp", "oope", "oopj", "oppe", "oppj", "opee",
                                 "opej", "opjj", "ooxx", "ooox", "ooxe", "oxej", "ooxp", "oxpe"}) {
    if (!HasFailure()) {
      EXPECT_GT(Play(cast).Explore(), 50u) << cast;
    }
  }
}

// ---- What the model does not have ----

Action ActionFor(const std::vector<Contact>& contacts, Holder holder = {}) {
  holder.id = IdOf(0);
  return Decide(holder, contacts).action;
}

TEST(OwnershipRuleTest, WaitsForAnUnknownContactButNotForAFormerPeer) {
  EXPECT_EQ(ActionFor({{IdOf(1)}}), Action::kWait);
  EXPECT_EQ(ActionFor({{IdOf(1), Contact::Known::kFormerPeer}}), Action::kShare);
}

TEST(OwnershipRuleTest, DataIsSharedWithAnOlderAgentOnlyIfItIsAFormerPeerOrEmpty) {
  Contact older{IdOf(1), Contact::Known::kStranger, Contact::Reply::kOlderVersion};
  EXPECT_EQ(ActionFor({older}, {.id = {}, .is_shared = true}), Action::kShare);
  older.answer.has_data = true;
  EXPECT_EQ(ActionFor({older}, {.id = {}, .is_shared = true}), Action::kArchive);
  older.known = Contact::Known::kFormerPeer;
  EXPECT_EQ(ActionFor({older}), Action::kShare);
}

TEST(OwnershipRuleTest, DataIsArchivedOnJoiningAnEstablishedClusterWithoutData) {
  Contact one{IdOf(1), Contact::Known::kStranger, Contact::Reply::kAnswer};
  Contact other{IdOf(2), Contact::Known::kStranger, Contact::Reply::kAnswer};
  one.answer.first_peer = other.id;
  other.answer.first_peer = one.id;
  EXPECT_EQ(ActionFor({one, other}), Action::kArchive);
}

TEST(OwnershipRuleTest, DataIsArchivedIfAContactHasOwnValuesUnlessItIsAFormerPeer) {
  Contact other{IdOf(1), Contact::Known::kStranger, Contact::Reply::kAnswer};
  other.answer.has_data = other.answer.has_journal = other.answer.had_values = true;
  other.answer.first_peer = IdOf(0);
  EXPECT_EQ(ActionFor({other}), Action::kArchive);
  other.known = Contact::Known::kFormerPeer;
  EXPECT_EQ(ActionFor({other}), Action::kInvite);
}

TEST(OwnershipRuleTest, DataIsSharedIfAnotherContactRecognizesAnUnknownOrigin) {
  Contact invited{IdOf(1), Contact::Known::kStranger, Contact::Reply::kAnswer};
  invited.answer.stage = OriginStage::kShared;
  invited.answer.origin = IdOf(3);
  invited.answer.is_same_name = true;
  Contact peer = invited;
  peer.id = IdOf(2);
  peer.answer.knows_origin = true;
  EXPECT_EQ(ActionFor({invited}), Action::kArchive);
  EXPECT_EQ(ActionFor({invited, peer}), Action::kShare);
}

TEST(OwnershipRuleTest, ArchivedValuesNeedAReviewUnlessTheHostClearlyMoved) {
  EXPECT_FALSE(NeedsReview({}));
  EXPECT_FALSE(NeedsReview({.has_values = true, .is_replaced = true}));
  EXPECT_TRUE(NeedsReview({.has_values = true}));
  EXPECT_TRUE(NeedsReview({.has_values = true, .was_shared = true, .is_replaced = true}));
  EXPECT_TRUE(NeedsReview({.has_values = true, .was_last = true, .is_replaced = true}));
  EXPECT_TRUE(NeedsReview({.has_values = true, .is_replaced = true, .has_lone_host = true}));
}

// Other versions read these texts, so they never change.
TEST(OriginMessagesTest, TheWireFormatIsStableAndMalformedMessagesAreRejected) {
  const std::string one = "00000000000000010000000000000001";
  const std::string two = "00000000000000020000000000000001";
  const std::string question = "origin 1 " + one + " 612062 -";
  const std::string answer = "origin 2 " + one + " " + two + " 1 0 1 1 0";
  EXPECT_EQ(ToText(member::OriginQuestion{{"a b", IdOf(0)}, true}), question);
  EXPECT_EQ(
      ToText(member::OriginAnswer{OriginStage::kShared, IdOf(0), true, false, true, true, IdOf(1)}),
      answer);
  EXPECT_EQ(ToText(member::ParseOriginQuestion(question + " more").value()), question);
  EXPECT_EQ(ToText(member::ParseOriginAnswer(answer + " more").value()), answer);
  for (const std::string& text : {std::string(), question + "6", "origin 1 " + one + " xy -"}) {
    EXPECT_FALSE(member::ParseOriginQuestion(text)) << text;
  }
  for (const std::string& text : {question, answer + "1", "origin 9" + answer.substr(8)}) {
    EXPECT_FALSE(member::ParseOriginAnswer(text)) << text;
  }
}

}  // namespace
}  // namespace muster::agent::ownership
