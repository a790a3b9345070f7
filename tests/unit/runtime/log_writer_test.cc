#include "src/runtime/log_writer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace muster::runtime {
namespace {

// Writers are never destroyed.
LogWriter& NewWriter(int fd) {
  static auto* const all = new std::vector<LogWriter*>;
  all->push_back(new LogWriter(fd));
  return *all->back();
}

class Pipe {
 public:
  explicit Pipe(int flags = 0) { EXPECT_EQ(pipe2(ends_.data(), flags), 0); }
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;
  ~Pipe() { close(ends_[0]); }  // the writer owns the other end

  int writer() const { return ends_[1]; }
  // Waits for text that ends with `end`.
  std::string ReadUntil(const std::string& end) const {
    std::string text;
    while (!text.ends_with(end)) {
      std::array<char, 5000> part;
      pollfd readable = {ends_[0], POLLIN, 0};
      if (poll(&readable, 1, 20'000) <= 0) {
        ADD_FAILURE() << "no '" << end << "' after: " << text.substr(0, 1000);
        break;
      }
      const ssize_t size = read(ends_[0], part.data(), part.size());
      if (size > 0) text.append(part.data(), static_cast<size_t>(size));
    }
    return text;
  }

 private:
  std::array<int, 2> ends_ = {-1, -1};
};

void WaitForEnd(const LogWriter& writer) {
  while (writer.is_writing()) poll(nullptr, 0, 1);
}

// Writes lines that nobody reads, more than the writer keeps; then reads them all.
void FillAndRead(const Pipe& pipe) {
  constexpr size_t kLines = 200'000;
  LogWriter& writer = NewWriter(pipe.writer());
  for (size_t i = 0; i < kLines; ++i) writer.Write(absl::StrCat("line ", i, "\n"));
  EXPECT_TRUE(writer.is_writing());
  // If the thread starts late, it takes its first lines after some were dropped: two gaps.
  size_t next = 0;
  size_t bytes = 0;
  while (next < kLines) {
    const std::string text = pipe.ReadUntil("written in time\"\n");
    ASSERT_FALSE(text.empty());
    bytes += text.size();
    for (absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
      size_t count = 1;
      if (absl::ConsumePrefix(&line, "event=log.dropped lines=")) {
        ASSERT_TRUE(
            absl::ConsumeSuffix(&line, " detail=\"these log lines could not be written in time\""));
        ASSERT_TRUE(absl::SimpleAtoi(line, &count));
      } else {
        ASSERT_EQ(line, absl::StrCat("line ", next));
      }
      next += count;
    }
  }
  EXPECT_EQ(next, kLines);
  EXPECT_GT(bytes, LogWriter::kWaitingBytesMax);
  EXPECT_LT(bytes, 3 * LogWriter::kWaitingBytesMax);
  writer.Write("again\n");
  EXPECT_EQ(pipe.ReadUntil("again\n"), "again\n");
  WaitForEnd(writer);
}

TEST(LogWriterTest, DropsAndCountsWhatNobodyReads) { FillAndRead(Pipe()); }

// As if the shell that started the agent had set the flag.
TEST(LogWriterTest, ManagesWithANonBlockingPipe) {
  const Pipe pipe(O_NONBLOCK);
  FillAndRead(pipe);
  EXPECT_NE(fcntl(pipe.writer(), F_GETFL) & O_NONBLOCK, 0) << "the flag belongs to others, too";
}

TEST(LogWriterTest, CountsLinesThatFindNoRoomOnTheDisk) {
  const Pipe pipe;
  LogWriter& writer = NewWriter(open("/dev/full", O_WRONLY));
  for (const char* line : {"one\n", "two\nthree\n"}) {
    writer.Write(line);
    WaitForEnd(writer);
  }
  writer.SwitchTo([&] { return pipe.writer(); });
  WaitForEnd(writer);
  writer.Write("four\n");
  writer.SwitchTo([] { return -1; });
  writer.Write("five\n");
  EXPECT_EQ(pipe.ReadUntil("five\n"),
            "event=log.dropped lines=3 detail=\"these log lines could not be written in time\"\n"
            "four\nfive\n");
  WaitForEnd(writer);
}

TEST(LogWriterTest, KeepsTheLinesOfAllThreadsWhole) {
  const Pipe pipe;
  LogWriter& writer = NewWriter(pipe.writer());
  const std::string line = std::string(99, 'x') + "\n";
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] {
      for (int j = 0; j < 1000; ++j) writer.Write(line);
    });
  }
  for (std::thread& thread : threads) thread.join();
  writer.Write("end\n");
  const std::vector<std::string> lines = absl::StrSplit(pipe.ReadUntil("end\n"), '\n');
  ASSERT_EQ(lines.size(), 4002u);
  for (size_t i = 0; i < 4000; ++i) ASSERT_EQ(lines[i] + "\n", line);
  WaitForEnd(writer);
}

}  // namespace
}  // namespace muster::runtime
