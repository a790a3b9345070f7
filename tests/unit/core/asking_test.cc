#include "src/core/asking/asking.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/guests/fields.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core::asking {
namespace {

using ReportKind = AskReport::Kind;

constexpr uint8_t kPart = 2;
constexpr Duration kPatience = Duration::Seconds(10);

class AskingTest : public ::testing::Test {
 protected:
  // The questions that were sent in this call, each with its receiver.
  struct Sent {
    uint64_t to;
    Question question;
    std::string body;
  };
  std::vector<Sent> Questions() {
    std::vector<Sent> questions;
    for (const PartHarness::Sent& sent : h_.Packets(wire::PacketType::kPart)) {
      Question question;
      if (!Decode(h_.turn.now, sent.packet.body, &question)) continue;
      questions.push_back({sent.to, question, std::string(question.body)});
    }
    return questions;
  }
  std::vector<std::string> Answers() {
    std::vector<std::string> answers;
    for (const PartHarness::Sent& sent : h_.Packets(wire::PacketType::kPart)) {
      Answer answer;
      if (Decode(h_.turn.now, sent.packet.body, &answer)) answers.emplace_back(answer.body);
    }
    return answers;
  }
  template <typename Message>
  void Receive(uint64_t from, const Message& message) {
    std::string body;
    Encode(h_.turn.now, message, &body);
    asking_.OnPacket(h_.From(from), body);
  }
  // Runs each deadline within `span`. What was sent then stays in the effects.
  void Run(Duration span) {
    h_.effects.Clear();
    const TimePoint end = h_.turn.now + span;
    while (asking_.next() <= end) {
      h_.turn.now = std::max(h_.turn.now, asking_.next());
      asking_.Run();
      asking_.Check();
    }
    h_.turn.now = end;
  }
  const std::vector<AskReport>& reports() const { return h_.effects.ask_reports(); }

  PartHarness h_;
  Streams streams_{&h_.turn};
  Asking asking_{{kPart, h_.turn, h_.view, streams_}};
};

TEST_F(AskingTest, ReportsEachAnswerOnceAndThenTheEnd) {
  h_.Meet(2);
  const uint64_t id = *asking_.Ask("how are you?", kPatience);
  Run(Duration());
  const std::vector<Sent> sent = Questions();
  ASSERT_EQ(sent.size(), 2u);
  EXPECT_EQ(sent[0].body, "how are you?");
  const uint64_t number = sent[0].question.number;

  h_.Pass(Duration::Millis(1));
  Receive(1, Answer{number, "well"});
  Receive(1, Answer{number, "well"});
  Receive(2, Answer{number + 1, "to another question"});
  ASSERT_EQ(reports().size(), 1u);
  EXPECT_EQ(reports()[0].kind, ReportKind::kAnswer);
  EXPECT_EQ(reports()[0].number, id);
  EXPECT_EQ(reports()[0].member, IdOf(1));
  EXPECT_EQ(reports()[0].body, "well");

  Receive(2, Answer{number, "so so"});
  Run(Duration());
  ASSERT_EQ(reports().size(), 1u);
  EXPECT_EQ(reports()[0].kind, ReportKind::kEnd);
  EXPECT_TRUE(reports()[0].missing.empty());
  EXPECT_TRUE(asking_.next().is_never());
}

TEST_F(AskingTest, AsksAgainLessAndLessOftenAndNamesTheMissing) {
  h_.Meet(2);
  ASSERT_TRUE(asking_.Ask("?", kPatience).ok());
  Run(Duration());
  Receive(2, Answer{Questions()[0].question.number, ""});
  Run(kPatience);
  for (const Sent& sent : Questions()) EXPECT_EQ(sent.to, 1u);
  EXPECT_GE(Questions().size(), 10u);
  EXPECT_LE(Questions().size(), 20u);
  ASSERT_EQ(reports().size(), 1u);
  EXPECT_EQ(reports()[0].missing, std::vector<HostId>{IdOf(1)});
}

TEST_F(AskingTest, AsksOnlySomeMembers) {
  h_.Meet(3);
  ASSERT_TRUE(asking_.AskSome({IdOf(2)}, "?", kPatience).ok());
  h_.Meet(4);
  Run(Duration());
  ASSERT_EQ(Questions().size(), 1u);
  EXPECT_EQ(Questions()[0].to, 2u);
  Receive(2, Answer{Questions()[0].question.number, ""});
  Run(Duration());
  ASSERT_EQ(reports().size(), 1u);
  EXPECT_EQ(reports()[0].kind, ReportKind::kEnd);
  EXPECT_TRUE(reports()[0].missing.empty());
}

TEST_F(AskingTest, AsksMembersThatJoinMeanwhileButNotThoseThatLeave) {
  h_.Meet(2);
  ASSERT_TRUE(asking_.Ask("?", kPatience).ok());
  Run(Duration());
  const uint64_t number = Questions()[0].question.number;
  Receive(2, Answer{number, ""});
  h_.Meet(3);
  h_.Merge(Full(1, PartHarness::kFirst, wire::State::kLeft));
  Run(Duration::Millis(500));
  ASSERT_FALSE(Questions().empty());
  for (const Sent& sent : Questions()) EXPECT_EQ(sent.to, 3u);
  Receive(3, Answer{number, ""});
  Run(Duration());
  ASSERT_EQ(reports().size(), 1u);
  EXPECT_TRUE(reports()[0].missing.empty());
}

TEST_F(AskingTest, AMemberThatFailsIsMissingAtOnce) {
  h_.Meet(1);
  ASSERT_TRUE(asking_.Ask("?", kPatience).ok());
  Run(Duration());
  h_.Merge(Full(1, PartHarness::kFirst, wire::State::kFailed));
  Run(Duration::Seconds(1));
  ASSERT_EQ(reports().size(), 1u);
  EXPECT_EQ(reports()[0].missing, std::vector<HostId>{IdOf(1)});
}

TEST_F(AskingTest, ManyMembersAreAskedInBursts) {
  h_.Meet(3 * Asking::kBurst);
  ASSERT_TRUE(asking_.Ask("?", kPatience).ok());
  Run(Duration());
  EXPECT_EQ(Questions().size(), Asking::kBurst);
  EXPECT_EQ(asking_.next(), h_.turn.now + Asking::kPause);
  Run(Asking::kPause);
  EXPECT_EQ(Questions().size(), Asking::kBurst);
}

TEST_F(AskingTest, OnlyAFewQuestionsAreOpenAtATime) {
  h_.Meet(1);
  for (size_t i = 0; i < Asking::kOpenMax; ++i) {
    EXPECT_TRUE(asking_.Ask("?", kPatience).ok());
  }
  EXPECT_EQ(asking_.Ask("?", kPatience).status().code(), absl::StatusCode::kResourceExhausted);
  Run(kPatience);
  EXPECT_TRUE(asking_.Ask("?", kPatience).ok());
}

TEST_F(AskingTest, TheHostGetsAQuestionOnceAndTheAnswerIsRepeated) {
  h_.Meet(2);
  Receive(1, Question{77, "who?"});
  ASSERT_EQ(reports().size(), 1u);
  const AskReport asked = reports()[0];
  EXPECT_EQ(asked.kind, ReportKind::kQuestion);
  EXPECT_EQ(asked.member, IdOf(1));
  EXPECT_EQ(asked.body, "who?");

  h_.Pass(Duration::Seconds(1));
  Receive(1, Question{77, "who?"});
  EXPECT_TRUE(reports().empty());
  EXPECT_TRUE(Answers().empty());
  asking_.Answer(asked.number, "me");
  EXPECT_EQ(Answers(), std::vector<std::string>{"me"});

  h_.Pass(Duration::Seconds(1));
  Receive(1, Question{77, "who?"});
  EXPECT_TRUE(reports().empty());
  EXPECT_EQ(Answers(), std::vector<std::string>{"me"});
  Receive(2, Question{77, "another member's question"});
  EXPECT_EQ(reports().size(), 1u);
}

TEST_F(AskingTest, MemoryOfQuestionsIsBounded) {
  h_.Meet(1);
  for (uint64_t number = 0; number < OthersQuestions::kHeldMax; ++number) {
    Receive(1, Question{number, "?"});
  }
  const std::vector<AskReport> asked = reports();
  ASSERT_EQ(asked.size(), OthersQuestions::kHeldMax);
  h_.Pass(Duration());
  Receive(1, Question{1'000, "one too many"});
  EXPECT_TRUE(reports().empty());
  asking_.Answer(asked[3].number, "");
  Receive(1, Question{1'000, "one too many"});
  EXPECT_EQ(reports().size(), 1u);
  Run(OthersQuestions::kMemory);
  EXPECT_TRUE(asking_.next().is_never());
}

TEST_F(AskingTest, JunkIsCounted) {
  h_.Meet(1);
  for (const char* junk : {"", "\x01short", "\x03 is no message"}) {
    asking_.OnPacket(h_.From(1), junk);
  }
  EXPECT_EQ(h_.Rejected(wire::Reject::kMalformed), 3u);
  EXPECT_TRUE(reports().empty());
}

}  // namespace
}  // namespace muster::core::asking
