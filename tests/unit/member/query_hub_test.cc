#include "src/member/queries/query_hub.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "src/api/offer/pattern.h"
#include "src/member/queries/query_taker.h"
#include "src/member/queries/query_texts.h"
#include "tests/unit/member/query_hub_fixture.h"

namespace muster::member {
namespace {

using Ids = std::vector<uint64_t>;

// Answers "quick" within the call, and never answers "slow".
struct FixedQueryHandler : QueryTaker {
  bool Take(const model::Queries::Incoming& query, Reply reply) override {
    if (query.name == "quick") reply({.data = "fixed"});
    if (query.name == "slow") last_reply = reply;
    return query.name == "quick" || query.name == "slow";
  }
  void Drop(uint64_t id) override { dropped.push_back(id); }

  Reply last_reply;
  Ids dropped;
};

class QueryHubTest : public QueryHubFixture {
 protected:
  QueryHubTest() { MakeHub({&fixed_}); }

  model::Queries::Handle Serve(const std::string& name, Ids* taken) {
    return hub_->Serve(*api::Pattern::Glob(name), [taken](const model::Queries::Incoming& query) {
      taken->push_back(query.id);
    });
  }

  FixedQueryHandler fixed_;
  Ids first_, second_;
};

TEST_F(QueryHubTest, DeliversResultsAsynchronouslyAndInOrder) {
  std::string seen;
  const auto handle =
      hub_->Ask({}, {[&](const HostId&, const core::QueryResult& result) { seen += result.data; },
                     [&] { seen += "."; }});
  ASSERT_TRUE(handle.ok());
  Report({.kind = Kind::kResult, .id = last_id_, .result = {.data = "a"}});
  Report({.kind = Kind::kResult, .id = last_id_, .result = {.data = "b"}});
  Report({.kind = Kind::kEnd, .id = last_id_});
  EXPECT_EQ(seen, "");
  Turn();
  EXPECT_EQ(seen, "ab.");
}

TEST_F(QueryHubTest, AListenerCanEndItsQuery) {
  model::Queries::Handle handle;
  int calls = 0;
  const auto on_result = [&](const HostId&, const core::QueryResult&) {
    handle.reset();
    ++calls;
  };
  handle = *hub_->Ask({}, {on_result, [&] { ++calls; }});
  for (const Kind kind : {Kind::kResult, Kind::kResult, Kind::kEnd}) {
    Report({.kind = kind, .id = last_id_});
  }
  Turn(2);
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(cancelled_, Ids{last_id_});
}

TEST_F(QueryHubTest, ReturnsTheErrorOfARejectedQuery) {
  refusal_ = absl::ResourceExhaustedError("too many");
  EXPECT_EQ(hub_->Ask({}, {}).status(), refusal_);
}

TEST_F(QueryHubTest, HandlesOutliveTheHub) {
  model::Queries::Handle asked = *hub_->Ask({}, {});
  model::Queries::Handle served = Serve("*", &first_);
  hub_.reset();
  asked.reset();
  served.reset();
  Turn();
  EXPECT_TRUE(cancelled_.empty());
}

TEST_F(QueryHubTest, AnswersTheBuiltInSummaryQueryEvenWhileSuspended) {
  const auto all = Serve("*", &first_);
  const std::string name(model::Queries::kSummary);
  EXPECT_EQ(
      hub_->ReadSummary(AnswerTo(Arrive(name)).data).value_or(model::MemberSummary()).members_up,
      7u);
  hub_->Suspend("it stops");
  EXPECT_EQ(AnswerTo(Arrive(name)).status, Status::kAnswered);
  EXPECT_TRUE(first_.empty());
  EXPECT_EQ(hub_->stats().answered, 0u);
}

TEST_F(QueryHubTest, ReportsNoHandlerForUnmatchedAndInvalidNames) {
  hub_->Open(Duration::Zero());
  EXPECT_EQ(AnswerTo(Arrive("other")).status, Status::kNoHandler);
  const auto all = Serve("*", &first_);
  for (const char* const name : {"", "(later)", "a b", "\xff"}) {
    EXPECT_EQ(AnswerTo(Arrive(name)).status, Status::kNoHandler) << name;
  }
  EXPECT_TRUE(first_.empty());
  EXPECT_EQ(hub_->stats().no_handler, 5u);
  EXPECT_EQ(hub_->stats().bytes.answering, 22u);
}

TEST_F(QueryHubTest, AConfiguredHandlerTakesPrecedenceAndOnlyItCanRespond) {
  hub_->Open(Duration::Zero());
  const auto all = Serve("*", &first_);
  const uint64_t slow = Arrive("slow");
  EXPECT_EQ(AnswerTo(Arrive("quick")).data, "fixed");
  EXPECT_FALSE(hub_->Answer(slow, {.data = "forged"}));
  EXPECT_TRUE(first_.empty());
}

TEST_F(QueryHubTest, TheProgramWithTheFewestOpenQueriesGetsTheNext) {
  hub_->Open(Duration::Zero());
  const auto one = Serve("a*", &first_);
  const auto two = Serve("ab", &second_);
  for (const char* const name : {"ac", "ac", "ab", "ab"}) Arrive(name);
  Turn();
  EXPECT_EQ(first_, (Ids{1, 2}));
  EXPECT_EQ(second_, (Ids{3, 4}));
  for (const uint64_t id : Ids{1, 2, 3, 4}) EXPECT_TRUE(hub_->Answer(id, {}));
  EXPECT_FALSE(hub_->Answer(1, {}));
  for (int i = 0; i < 2; ++i) {
    const uint64_t id = Arrive("ab");
    Turn();
    EXPECT_TRUE(hub_->Answer(id, {}));
  }
  EXPECT_EQ(first_.back(), 5u);
  EXPECT_EQ(second_.back(), 6u) << "equal ones take turns";
  EXPECT_EQ(hub_->stats().answered, 6u);
}

TEST_F(QueryHubTest, AClientThatDisconnectsFailsOnlyItsOwnQueries) {
  hub_->Open(Duration::Zero());
  model::Queries::Handle leaving;
  leaving = hub_->Serve(*api::Pattern::Glob("a"), [&](const auto&) { leaving.reset(); });
  const auto staying = Serve("*", &first_);
  const uint64_t kept = Arrive("b");
  const core::QueryResult result = AnswerTo(Arrive("a"));
  EXPECT_EQ(result.status, Status::kFailed);
  EXPECT_EQ(result.detail, "its application disconnected before responding");
  EXPECT_EQ(first_, Ids{kept}) << "no query runs twice";
  EXPECT_TRUE(hub_->Answer(kept, {}));
}

TEST_F(QueryHubTest, ForgetsQueriesThatAreOver) {
  hub_->Open(Duration::Zero());
  const auto all = Serve("*", &first_);
  const uint64_t slow = Arrive("slow");
  const uint64_t served = Arrive("a");
  for (const uint64_t id : {slow, served}) Report({.kind = Kind::kOver, .id = id});
  Turn();
  EXPECT_EQ(fixed_.dropped, Ids{slow});
  fixed_.last_reply({});
  EXPECT_FALSE(hub_->Answer(served, {}));
  EXPECT_TRUE(answers_.empty());
  EXPECT_EQ(hub_->stats().late, 2u);
}

TEST_F(QueryHubTest, FailsAnOversizedResponseAndTruncatesALongDetail) {
  hub_->Open(Duration::Zero());
  const auto all = Serve("*", &first_);
  Arrive("a");
  Arrive("a");
  Turn();
  hub_->Answer(1, {.data = std::string(65'537, 'x')});
  EXPECT_EQ(answers_[1].status, Status::kFailed);
  EXPECT_EQ(answers_[1].detail, "its response has 65537 bytes; the limit is 65536");
  hub_->Answer(2, {.status = Status::kFailed, .detail = std::string(254, 'x') + "\xe2\x82\xac"});
  EXPECT_EQ(answers_[2].detail, std::string(254, 'x'));
}

TEST_F(QueryHubTest, AQueryWaitsUntilStartupHasFinished) {
  const uint64_t id = Arrive("quick");
  Turn(2);
  EXPECT_TRUE(answers_.empty());
  hub_->Open(Duration::Zero());
  EXPECT_EQ(AnswerTo(id).data, "fixed");
}

TEST_F(QueryHubTest, AfterARestartAQueryWaitsForItsProgram) {
  hub_->Open(Duration::Seconds(600));
  const uint64_t id = Arrive("a");
  Arrive("b");
  EXPECT_EQ(AnswerTo(Arrive("quick")).data, "fixed");
  const auto back = Serve("a", &first_);
  EXPECT_TRUE(first_.empty()) << "never within the call";
  Turn(2);
  EXPECT_EQ(first_, Ids{id});
  EXPECT_EQ(answers_.size(), 1u);
}

TEST_F(QueryHubTest, AQueryGetsNoHandlerOnceTheReconnectGracePeriodEnds) {
  hub_->Open(Duration::Millis(20));
  EXPECT_EQ(AnswerTo(Arrive("a")).status, Status::kNoHandler);
}

TEST_F(QueryHubTest, ASuspensionFailsOpenQueriesAndNewOnes) {
  hub_->Open(Duration::Seconds(600));
  const auto served = Serve("a", &first_);
  for (const char* const name : {"slow", "a", "waits"}) Arrive(name);
  Turn();
  hub_->Suspend("it restarts");
  EXPECT_EQ(answers_.size(), 3u) << "at once";
  EXPECT_EQ(fixed_.dropped, Ids{1});
  AnswerTo(Arrive("other"));
  for (const auto& [id, result] : answers_) {
    EXPECT_EQ(result.status, Status::kFailed) << id;
    EXPECT_EQ(result.detail, "it restarts") << id;
  }
  EXPECT_EQ(hub_->stats().failed, 4u);
  hub_->Open(Duration::Zero());
  EXPECT_EQ(AnswerTo(Arrive("quick")).data, "fixed");
}

TEST(QueryTextsTest, ASummaryArrivesAsItWasSent) {
  const std::string data =
      EncodeSummary({Duration::Millis(300), "away", 1, 2, 4, 3, uint64_t{1} << 40, 6});
  EXPECT_EQ(data,
            std::string("\x01\xac\x02\x04") + "away\x01\x02\x04\x03\x80\x80\x80\x80\x80\x20\x06");
  const model::MemberSummary read =
      DecodeSummary(data + "later fields").value_or(model::MemberSummary());
  EXPECT_EQ(EncodeSummary(read), data);
  for (size_t size = 0; size < data.size(); ++size) {
    EXPECT_FALSE(DecodeSummary(data.substr(0, size))) << size;
  }
}

TEST(QueryTextsTest, ASummaryWithALongReasonDecodesButInvalidFieldsAreRejected) {
  EXPECT_TRUE(DecodeSummary(EncodeSummary({.not_ready = std::string(1000, 'x')})));
  EXPECT_FALSE(DecodeSummary(EncodeSummary({.not_ready = "\xff"})));
  EXPECT_FALSE(DecodeSummary(EncodeSummary({.uptime = Duration::Max()})));
}

TEST(QueryTextsTest, ALabelIsTruncatedAtACharacterBoundary) {
  const std::string whole = std::string(253, 'x') + "\xe2\x82\xac";
  EXPECT_EQ(TruncateLabel(whole + "y"), whole);
  EXPECT_EQ(TruncateLabel("x" + whole).size(), 254u);
  EXPECT_EQ(TruncateLabel(std::string(300, '\x80')).size(), 256u);
}

}  // namespace
}  // namespace muster::member
