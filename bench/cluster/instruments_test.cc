// Tests the code that measures. An error in it would make every figure wrong.

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

#include "bench/cluster/agent_log.h"
#include "bench/cluster/event_traffic.h"
#include "bench/cluster/order_statistics.h"
#include "bench/cluster/serf_log.h"
#include "bench/cluster/usage.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

constexpr char kFailed[] =
    "time=2026-01-31T23:59:59.123Z level=warning event=member.failed member=n2 "
    "id=000102030405060708090a0b0c0d0e0f from=suspect to=failed reason=\"no answer\"";

TEST(ParseLogLine, ReadsTimeTypeAndMember) {
  LoggedEvent event;
  ASSERT_TRUE(ParseLogLine(kFailed, &event));
  EXPECT_EQ(event.wall_us, int64_t{1769903999} * 1'000'000 + 123'000);
  EXPECT_EQ(event.type, "member.failed");
  EXPECT_EQ(event.member, "n2");
}

TEST(ParseLogLine, IgnoresOtherLines) {
  LoggedEvent event;
  for (const char* line :
       {"", "muster 0.1.0 listening: name=n1", "time=2026-01-31T23:59:59.123Z level=info a=b",
        "event=member.failed member=n2"}) {
    EXPECT_FALSE(ParseLogLine(line, &event)) << line;
  }
}

TEST(LogFollower, TakesWholeLinesAndFindsTheFirstAfter) {
  char path[] = "/tmp/muster-log-XXXXXX";
  const int fd = mkstemp(path);
  ASSERT_GE(fd, 0);
  close(fd);
  std::ofstream file(path);
  LogFollower log(path);
  file << kFailed << "\n" << std::string(kFailed).substr(0, 30) << std::flush;
  log.Poll();
  ASSERT_EQ(log.events().size(), 1u);
  file << std::string(kFailed).substr(30) << "\nnoise\n" << std::flush;
  log.Poll();
  ASSERT_EQ(log.events().size(), 2u);
  const int64_t at_us = log.events()[0].wall_us;
  EXPECT_EQ(log.FirstAfter(at_us - 1, {"member.failed"}, "n2"), at_us);
  EXPECT_EQ(log.FirstAfter(at_us, {"member.failed"}, "n2"), 0);
  EXPECT_EQ(log.FirstAfter(0, {"member.left"}, "n2"), 0);
  EXPECT_EQ(log.FirstAfter(0, {"member.failed"}, "n3"), 0);
  EXPECT_EQ(log.Count(0, at_us, [](const LoggedEvent& e) { return e.member == "n2"; }), 2);
  EXPECT_EQ(log.Count(at_us, at_us + 1, [](const LoggedEvent&) { return true; }), 0);
  unlink(path);
}

TEST(SerfLog, RecordsMembershipEventsWithTheirArrivalTime) {
  const std::string output =
      "    2026/01/31 23:59:59 [INFO] serf: EventMemberJoin: n12 127.0.9.12\n"
      "    2026/01/31 23:59:59 [INFO] memberlist: Suspect n2 has failed, no acks received\n"
      "    2026/01/31 23:59:59 [INFO] serf: EventMemberFailed: n2 127.0.9.2\n"
      "    2026/01/31 23:59:59 [INFO] agent: Received event: member-failed\n"
      "    2026/01/31 23:59:59 [INFO] serf: EventMemberLeave (forced): n2 127.0.9.2\n"
      "    2026/01/31 23:59:59 [INFO] serf: EventMemberLeave: n3 127.0.9.3\n";
  const std::vector<std::string> expected = {"member.joined n12", "member.failed n2",
                                             "member.left n2", "member.left n3"};
  SerfLog log;
  const int64_t before_us = e2e::WallMicros();
  ASSERT_EQ(write(log.write_fd(), output.data(), output.size()), std::ssize(output));
  std::vector<std::string> seen;
  e2e::WaitUntil(kTestDeadline, [&] {
    for (const LoggedEvent& event : log.Take()) {
      EXPECT_GE(event.wall_us, before_us);
      seen.push_back(event.type + " " + event.member);
    }
    return seen.size() >= expected.size();
  });
  EXPECT_EQ(seen, expected);
}

TEST(Samples, OrderStatistics) {
  Samples samples;
  for (const double value : {5.0, 1.0, 4.0}) samples.Add(value);
  EXPECT_EQ(samples.Text(1), "1.0 / 4.0 / 5.0");
  samples.Add(2);
  EXPECT_DOUBLE_EQ(samples.Median(), 3);
  EXPECT_DOUBLE_EQ(samples.Quantile(0.5), 2);
  EXPECT_DOUBLE_EQ(samples.Quantile(0.99), 5);
}

TEST(EventScanner, FindsNumbersThatArriveInPieces) {
  std::vector<size_t> found;
  EventScanner scanner;
  const std::string stream = "##12#" + PayloadOf(17) + "{#}" + PayloadOf(123456) + "#";
  for (const char byte : stream) {
    scanner.Scan(std::string_view(&byte, 1), [&](size_t event) { found.push_back(event); });
  }
  EXPECT_EQ(found, (std::vector<size_t>{17, 123456}));
  EXPECT_EQ(PayloadOf(17).size(), 100u);
}

TEST(EventScanner, FindsTheNumbersOfServices) {
  const EventDialect dialect = ServiceDialect("service.down");
  std::vector<size_t> found;
  EventScanner(dialect.before, dialect.after)
      .Scan(R"({"type":"service.down","member":{"name":"n17"},"service":{"name":")" +
                ServiceOf(42) + "\"},\"version\":\"123456\"}",
            [&](size_t event) { found.push_back(event); });
  EXPECT_EQ(found, std::vector<size_t>{42});
}

TEST(Usage, SeesTheWorkOfAProcess) {
  const UsageMeter meter({getpid()});
  // Uses 50 ms of CPU time, measured with the clock under test.
  const int64_t begin_ns = ReadUsage(getpid()).cpu_ns;
  const TimePoint begin = e2e::Now();
  while (ReadUsage(getpid()).cpu_ns - begin_ns < 50'000'000) {
    ASSERT_LT(e2e::Now() - begin, kTestDeadline);
  }
  const UsageRates rates = meter.Finish();
  ASSERT_EQ(rates.cpu_percent.size(), 1u);
  EXPECT_GE(rates.cpu_percent[0] * rates.seconds, 5.0);  // percent seconds: 50 ms are 5
  EXPECT_LE(rates.cpu_percent[0], 101.0);
}

TEST(Usage, SeesPrivateMemoryGrow) {
  const int64_t before_kib = ReadPrivateKib(getpid());
  ASSERT_GT(before_kib, 0);
  std::vector<char> block(8 << 20, 'x');
  EXPECT_GE(ReadPrivateKib(getpid()), before_kib + 8 * 1024 - 64);
  EXPECT_EQ(block.back(), 'x');
}

}  // namespace
}  // namespace muster::bench
