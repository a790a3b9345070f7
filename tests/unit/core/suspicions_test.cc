#include "src/core/judging/suspicions.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/testing/text_table.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using text_table::Text;

// All steps are about one suspect, member 1 until a step names another one.
class SuspicionsPlayer {
 public:
  void Do(const text_table::Step& step) {
    h_.turn.now = step.now();
    if (step.Is("member")) {
      id_ = IdOf(step.number(2));
    } else if (step.Is("accuse") || step.Is("hear")) {  // the silence began, the window ends
      suspicions_.Open(step.now(), id_, step.Is("accuse"), step.time(2), step.time(3));
    } else if (step.Is("trip")) {  // when it started
      Flight flight;
      flight.sent = step.time(2);
      h_.network.OnAnswer(flight, AnswerPath::kDatagram);
    } else if (step.Is("refusal")) {
      suspicions_.Find(id_)->path_proven = true;
    } else if (step.Is("look-again")) {
      suspicions_.LookAgain(step.now(), id_, step.span(2));
    } else if (step.Is("stall")) {
      suspicions_.Extend(step.span(2));
    } else {
      ASSERT_TRUE(step.Is("close"));
      suspicions_.Close(id_);
    }
  }

  std::string Ask(const text_table::Step& step) {
    h_.turn.now = step.now();
    if (step.Is("next")) return Text(suspicions_.next());
    if (step.Is("due")) return Due(step.now());
    const Suspicion* open = suspicions_.Find(id_);
    if (open == nullptr) return "none";
    if (step.Is("gate")) return suspicions_.IsGateMet(*open) ? "met" : "unmet";
    EXPECT_TRUE(step.Is("show"));
    return absl::StrCat(open->accuser ? "accuser " : "bystander ", Text(open->began), " ",
                        Text(open->window_end), open->looking ? " looking" : "");
  }

 private:
  std::string Due(TimePoint now) {
    constexpr const char* kNames[] = {"", "repeat", "ping", "poll", "ask", "look"};
    std::vector<std::string> steps;
    HostId subject;
    for (SuspicionStep due; suspicions_.PopDue(now, &subject, &due);) {
      EXPECT_EQ(subject, id_);
      if (due != SuspicionStep::kNothing) steps.push_back(kNames[static_cast<int>(due)]);
    }
    return Text(steps);
  }

  HostId id_ = IdOf(1);
  QuietHarness h_;
  Suspicions suspicions_{h_.network, Duration::Millis(250)};
};

TEST(SuspicionsTest, Table) {
  text_table::Run<SuspicionsPlayer>("tests/unit/core/testdata/suspicions.txt");
}

}  // namespace
}  // namespace muster::core
