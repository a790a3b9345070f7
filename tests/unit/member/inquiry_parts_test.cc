#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "src/core/asking/port.h"
#include "src/member/queries/inquiry_messages.h"
#include "src/member/queries/path_check.h"

namespace muster::member {
namespace {

using core::Evidence;
using core::PingPath;

constexpr TimePoint kAsked = TimePoint::FromMicros(100'000'000);
constexpr HostId kSubject = {0xabcdef0123456789, 7};

Evidence Example() {
  Evidence evidence;
  evidence.subject = kSubject;
  evidence.is_accuser = true;
  evidence.end = Evidence::End::kFailed;
  evidence.tcp = Evidence::Tcp::kRefused;
  evidence.began = kAsked - Duration::Seconds(9);
  evidence.last_try = kAsked - Duration::Millis(4250);
  evidence.last_answer = kAsked - Duration::Seconds(10);
  evidence.pings = 14;
  evidence.streams = 4;
  evidence.votes = {3, 1, 2, 5};
  evidence.relays = {{{1, 0}, true}, {{2, 0}, false}};
  evidence.reached_by = {{3, 0}};
  return evidence;
}

TEST(InquiryMessagesTest, EvidenceArrivesAsItWasSent) {
  Evidence other = Example();
  other.subject = {9, 9};
  const std::string text = EvidenceText({Example(), other}, kSubject, kAsked);
  const TimePoint later = kAsked + Duration::Seconds(5);  // by the clock of another host
  const auto read = ParseEvidence(text, kSubject, later);
  ASSERT_TRUE(read) << text;
  ASSERT_EQ(read->size(), 1u) << "only that member's";
  const Evidence& evidence = read->front();
  EXPECT_EQ(evidence.subject, kSubject);
  EXPECT_EQ(later - evidence.began, Duration::Seconds(9));
  EXPECT_EQ(later - evidence.last_try, Duration::Millis(4250));
  EXPECT_EQ(evidence.ended, TimePoint()) << "not set";
  EXPECT_EQ(evidence.votes.missing, 5u);
  ASSERT_EQ(evidence.relays.size(), 2u);
  EXPECT_EQ(evidence.relays[0].id, (HostId{1, 0}));
  EXPECT_EQ(evidence.reached_by, std::vector<HostId>({{3, 0}}));
  EXPECT_EQ(EvidenceText(*read, kSubject, later), text);
}

TEST(InquiryMessagesTest, TheNewestRecordsFitIntoAnAnswer) {
  std::vector<Evidence> all(40, Example());
  all.back().pings = 99;
  const std::string text = EvidenceText(all, kSubject, kAsked);
  EXPECT_LE(text.size(), core::asking::kBodyBytesMax);
  const auto read = ParseEvidence(text, kSubject, kAsked);
  ASSERT_TRUE(read);
  EXPECT_GT(read->size(), 3u);
  EXPECT_EQ(read->front().pings, 99u);
}

TEST(InquiryMessagesTest, RefusesWhatIsNoEvidence) {
  const std::string good = EvidenceText({Example()}, kSubject, kAsked);
  EXPECT_TRUE(ParseEvidence("", kSubject, kAsked)->empty());
  for (size_t size = 1; size < good.size(); ++size) {
    EXPECT_FALSE(ParseEvidence(good.substr(0, size), kSubject, kAsked)) << size;
  }
  EXPECT_FALSE(ParseEvidence("on 00000000\n", kSubject, kAsked));
  EXPECT_FALSE(ParseEvidence("+" + good, kSubject, kAsked));
}

TEST(InquiryMessagesTest, Questions) {
  const auto why = ParseInquiry(ToText({Inquiry::Kind::kEvidence, kSubject}));
  ASSERT_TRUE(why);
  EXPECT_EQ(why->subject, kSubject);
  EXPECT_EQ(ParseInquiry(ToText(Inquiry()))->kind, Inquiry::Kind::kReach);
  for (const char* text : {"", "list", "why", "why 12", "reach ", "add KEY"}) {
    EXPECT_FALSE(ParseInquiry(text)) << text;
  }
  const auto reach = ParseReachAnswer(ToText(ReachAnswer{true, false, 1'795'176'000'000'000}));
  ASSERT_TRUE(reach);
  EXPECT_TRUE(reach->has_udp);
  EXPECT_FALSE(reach->has_tcp);
  EXPECT_EQ(reach->unix_us, 1'795'176'000'000'000);
  EXPECT_FALSE(ParseReachAnswer("1 0"));
  EXPECT_FALSE(ParseReachAnswer("1 2 3"));
}

// A link in virtual time. Each ping that gets no response fails as late as in the core.
struct Link {
  Duration rtt = Duration::Millis(1);
  int lost_udp = 0;  // the first pings
  int lost_tcp = 0;
  bool is_gone = false;

  struct Result {
    bool has_udp, has_tcp;
    int64_t ms;
    bool operator==(const Result&) const = default;
  };
  Result Check() {
    std::multimap<Duration, std::function<void()>> due;
    Duration now;
    const auto after = [&](Duration delay, std::function<void()> action) {
      due.emplace(now + delay, std::move(action));
    };
    const auto ping = [&](const HostId&, PingPath path, const PathCheckTools::Pinged& done) {
      if (is_gone) return absl::NotFoundError("gone");
      const int trips = path == PingPath::kStream ? 3 : 1;
      const bool is_answered = (path == PingPath::kStream ? lost_tcp : lost_udp)-- <= 0;
      after((is_answered ? rtt : Duration::Seconds(1)) * trips,
            [=, this] { done(is_answered, rtt); });
      return absl::OkStatus();
    };
    std::vector<Result> results;
    CheckPaths({ping, after}, kSubject, [&](const PathsFound& found) {
      results.push_back({found.has_udp, found.has_tcp, now.millis()});
    });
    while (!due.empty()) {
      const auto next = due.extract(due.begin());
      now = next.key();
      next.mapped()();
    }
    EXPECT_EQ(results.size(), 1U);
    return results.at(0);
  }
};

TEST(PathCheckTest, OneResponseOnEachPathEndsTheCheck) {
  EXPECT_EQ(Link().Check(), (Link::Result{true, true, 3}));
  EXPECT_EQ((Link{.lost_udp = 2, .lost_tcp = 2}.Check()), (Link::Result{true, true, 401}));
}

TEST(PathCheckTest, APathFailsAfterThreePings) {
  EXPECT_EQ(Link{.lost_udp = 3}.Check(), (Link::Result{false, true, 603}));
  EXPECT_EQ((Link{.lost_udp = 3, .lost_tcp = 3}.Check()), (Link::Result{false, false, 3000}));
}

TEST(PathCheckTest, TheWaitFollowsTheRoundTripOnTheOtherPath) {
  EXPECT_EQ(Link{.lost_tcp = 3}.Check(), (Link::Result{true, false, 1504}));
  EXPECT_EQ(Link{.rtt = Duration::Millis(900)}.Check(), (Link::Result{true, true, 2700}));
  EXPECT_EQ((Link{.rtt = Duration::Millis(900), .lost_udp = 2}.Check()),
            (Link::Result{true, true, 2700}));
}

TEST(PathCheckTest, AMemberThatCannotBePingedAnswersNothing) {
  EXPECT_EQ(Link{.is_gone = true}.Check(), (Link::Result{false, false, 400}));
}

}  // namespace
}  // namespace muster::member
