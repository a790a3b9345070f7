#include "src/core/shown/batcher.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/testing/text_table.h"
#include "tests/unit/core/claims.h"

namespace muster::core {
namespace {

using text_table::Text;
using wire::State;

// `join`, `return` and `fail` hold a change of one member, or of all from a first to a last one.
class BatcherPlayer {
 public:
  void Do(const text_table::Step& step) {
    if (step.Is("period")) {
      batcher_.emplace(step.span(2));
    } else if (step.Is("change")) {  // a further change of a held member
      batcher_->AddVersions(batcher_->Find(IdOf(step.number(2))), 1);
    } else if (step.Is("take") || step.Is("undo")) {
      EXPECT_EQ(batcher_->Take(IdOf(step.number(2)), step.Is("undo")).id, IdOf(step.number(2)));
    } else {
      ASSERT_TRUE(step.Is("join") || step.Is("return") || step.Is("fail"));
      for (uint64_t n = step.number(2); n <= step.number(step.words.size() - 1); ++n) Hold(step, n);
    }
  }

  std::string Ask(const text_table::Step& step) {
    const Kind kind = step.Has("failures") ? Kind::kFailure : Kind::kArrival;
    if (step.Is("next")) return Text(batcher_->next());
    if (step.Is("since")) return Text(batcher_->since(kind));
    if (step.Is("within")) return Text(batcher_->verdict_within());
    if (step.Is("behind")) return absl::StrCat(batcher_->versions_behind());
    if (step.Is("due")) {  // the kind, the members that are up, and what else the node knows
      const Batcher::Outlook outlook{step.Has("expected"), step.Has("agreed")};
      return batcher_->IsDue(step.now(), kind, step.number(3), outlook) ? "yes" : "no";
    }
    if (step.Is("holds") || step.Is("keeps") || step.Is("surplus")) return States(step, kind);
    return Members(step, kind);
  }

 private:
  using Kind = Batcher::Kind;
  static constexpr const char* kStates[] = {"alive",   "away", "suspect", "failed",
                                            "leaving", "left", "pruned"};

  // Null: "unknown".
  static std::unique_ptr<MemberView> ViewIn(const std::string& state) {
    for (int i = 0; i < wire::kStateCount; ++i) {
      if (state != kStates[i]) continue;
      auto view = std::make_unique<MemberView>();
      view->state = static_cast<State>(i);
      return view;
    }
    return nullptr;
  }
  void Hold(const text_table::Step& step, uint64_t n) {
    Batcher::Held change;
    change.id = IdOf(n);
    change.shown = ViewIn(step.Is("join") ? "unknown" : step.Is("fail") ? "suspect" : "failed");
    change.state = step.Is("fail") ? State::kFailed : State::kAlive;
    change.versions = 1;
    EXPECT_TRUE(Batcher::KindOf(change.shown.get(), change.state, &change.kind));
    batcher_->Hold(step.now(), std::move(change));
  }
  // The states for which the step's question is true.
  std::string States(const text_table::Step& step, Kind kind) {
    std::vector<std::string> states;
    for (int i = 0; i < wire::kStateCount; ++i) {
      Batcher::Held held;
      held.kind = kind;
      held.state = static_cast<State>(i);
      if (step.Is("surplus")) {
        const int64_t surplus = batcher_->Surplus(held.state);
        if (surplus != 0) states.push_back(absl::StrCat(kStates[i], "=", surplus));
      } else if (step.Is("keeps")) {
        if (Batcher::IsStillHeld(held)) states.push_back(kStates[i]);
      } else if (Batcher::KindOf(ViewIn(step.words.at(4)).get(), held.state, &held.kind)) {
        if (held.kind == kind) states.push_back(kStates[i]);
      }
    }
    return Text(states);
  }
  // The members that are shown, announced or held, in their order: "1-3 7".
  std::string Members(const text_table::Step& step, Kind kind) {
    std::vector<Batcher::Held> shown;
    std::vector<const Batcher::Held*> changes;
    if (step.Is("announce")) {
      changes = batcher_->Announce();
    } else if (step.Is("show")) {
      batcher_->TakeAll(kind, &shown);
      for (const Batcher::Held& change : shown) changes.push_back(&change);
    } else {
      EXPECT_TRUE(step.Is("held"));
      for (uint64_t n = 1; n <= 1000; ++n) {
        if (const Batcher::Held* change = batcher_->Find(IdOf(n))) changes.push_back(change);
      }
      EXPECT_EQ(changes.size(), batcher_->size());
    }
    std::vector<std::string> runs;
    for (size_t first = 0, last = 0; first < changes.size(); first = ++last) {
      const auto number = [&](size_t i) { return changes[i]->id.hi - 1; };  // IdOf
      while (last + 1 < changes.size() && number(last + 1) == number(last) + 1) ++last;
      runs.push_back(absl::StrCat(number(first)));
      if (last > first) absl::StrAppend(&runs.back(), "-", number(last));
    }
    return Text(runs);
  }

  std::optional<Batcher> batcher_{kPeriod};
};

TEST(BatcherTest, Table) { text_table::Run<BatcherPlayer>("tests/unit/core/testdata/batcher.txt"); }

}  // namespace
}  // namespace muster::core
