#include "tests/testing/timing.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <map>
#include <mutex>
#include <sstream>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/base/check.h"

namespace muster {
namespace {

constexpr int kTimingAttempts = 3;
constexpr Duration kSleepProbePeriod = Duration::Millis(20);
constexpr Duration kFileProbePeriod = Duration::Millis(250);

TimePoint SteadyNow() {
  const auto since = std::chrono::steady_clock::now().time_since_epoch();
  return TimePoint::FromMicros(since / std::chrono::microseconds(1));
}

std::string SecondsText(Duration span) {
  return absl::StrFormat("%.1f s", static_cast<double>(span.micros()) / 1e6);
}

// Returns the bytes of a file in /proc, or nothing if its process has ended. `read_call` is
// SYS_read, or SYS_getdents64 for a directory.
// libuv closes descriptors by a raw system call, which the thread sanitizer does not see. If this
// thread got the same number from open(), that would be reported as a race with the event loop.
std::string ReadProc(const std::string& path, int read_call = SYS_read) {
  std::string bytes;
  const int64_t fd = syscall(SYS_openat, AT_FDCWD, path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return bytes;
  alignas(dirent64) char buffer[4096];
  for (int64_t size = 0; (size = syscall(read_call, fd, buffer, sizeof buffer)) > 0;) {
    bytes.append(buffer, static_cast<size_t>(size));
  }
  syscall(SYS_close, fd);
  return bytes;
}

std::vector<std::string> ListProc(const std::string& path) {
  const std::string entries = ReadProc(path, SYS_getdents64);
  std::vector<std::string> names;
  uint16_t size = 0;
  for (size_t at = 0; at < entries.size(); at += size) {
    std::memcpy(&size, &entries[at + offsetof(dirent64, d_reclen)], sizeof size);
    const char* const name = &entries[at + offsetof(dirent64, d_name)];
    if (name[0] != '.') names.emplace_back(name);
  }
  return names;
}

// Adds the run queue delay of each thread of `pid` and its descendants, by thread id.
void ReadQueueDelays(pid_t pid, std::map<std::string, Duration>& delays) {
  const std::string tasks = absl::StrCat("/proc/", pid, "/task/");
  for (const std::string& thread : ListProc(tasks)) {
    int64_t running_ns = 0;
    int64_t queued_ns = 0;
    if (std::istringstream(ReadProc(tasks + thread + "/schedstat")) >> running_ns >> queued_ns) {
      delays[thread] = Duration::Micros(queued_ns / 1000);
    }
    std::istringstream children(ReadProc(tasks + thread + "/children"));
    for (pid_t child = 0; children >> child;) ReadQueueDelays(child, delays);
  }
}

class RunQueueProbe {
 public:
  RunQueueProbe() { ReadQueueDelays(getpid(), delays_); }

  // Returns the longest of the stalls that were in progress since the previous call.
  Duration Sample() {
    std::map<std::string, Duration> delays;
    ReadQueueDelays(getpid(), delays);
    Duration longest;
    for (const auto& [thread, delay] : delays) {
      const Duration added = delay - delays_[thread];
      longest = std::max(longest, stalls_[thread] += added);
      if (added < kFileProbePeriod / 2) stalls_.erase(thread);
    }
    delays_ = std::move(delays);
    return longest;
  }

 private:
  std::map<std::string, Duration> delays_;
  std::map<std::string, Duration> stalls_;
};

Duration TimeSyncedWrite(int fd) {
  const TimePoint begin = SteadyNow();
  // Each write makes the file longer, so that the file system has to commit its journal.
  if (write(fd, "x", 1) == 1) fsync(fd);
  return SteadyNow() - begin;
}

// Runs each probe periodically in its own thread, and records the longest stall.
class StallProbes {
 public:
  void Start(Duration period, std::function<Duration()> probe) {
    // The thread inherits a full mask, so that it never receives a signal that the test expects.
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    threads_.emplace_back(&StallProbes::Repeat, this, SteadyNow(), period, std::move(probe));
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }

  Duration Stop() {
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      stopping_ = true;
    }
    stop_.notify_all();
    for (std::thread& thread : threads_) thread.join();
    return longest_;
  }

 private:
  void Repeat(TimePoint previous, Duration period, const std::function<Duration()>& probe) {
    std::unique_lock<std::mutex> lock(mutex_);
    for (bool is_last = false; !is_last;) {
      is_last = stop_.wait_for(lock, std::chrono::microseconds(period.micros()),
                               [this] { return stopping_; });
      const Duration late = SteadyNow() - previous - period;
      lock.unlock();
      const Duration measured = probe();
      previous = SteadyNow();
      lock.lock();
      longest_ = std::max({longest_, late, measured});
    }
  }

  std::mutex mutex_;
  std::condition_variable stop_;
  bool stopping_ = false;  // guarded by mutex_
  Duration longest_;       // guarded by mutex_
  std::vector<std::thread> threads_;
};

const ::testing::TestInfo& CurrentTest() {
  return *::testing::UnitTest::GetInstance()->current_test_info();
}

bool HasSafetyFailure() {
  const ::testing::TestResult& result = *CurrentTest().result();
  for (int i = 0; i < result.total_part_count(); ++i) {
    if (std::strstr(result.GetTestPartResult(i).message(), kNeverRetried) != nullptr) return true;
  }
  return false;
}

void (*check_after_attempt)() = nullptr;

}  // namespace

void SetCheckAfterAttempt(void (*check)()) { check_after_attempt = check; }

Duration MeasureStall(bool includes_disk, const std::function<void()>& work) {
  RunQueueProbe run_queues;
  StallProbes probes;
  probes.Start(kSleepProbePeriod, [] { return Duration::Zero(); });
  probes.Start(kFileProbePeriod, [&run_queues] { return run_queues.Sample(); });
  int fd = -1;
  if (includes_disk) {
    std::string path = "/tmp/muster-probe-XXXXXX";
    fd = mkostemp(path.data(), O_CLOEXEC);
    MUSTER_CHECK(fd >= 0);
    unlink(path.c_str());
    probes.Start(kFileProbePeriod, [fd] { return TimeSyncedWrite(fd); });
  }
  work();
  const Duration longest = probes.Stop();
  if (fd >= 0) close(fd);
  return longest;
}

// GoogleTest has no call for this. Intercepting the failures instead would hide them from
// HasFatalFailure(), which fixtures use to stop after a failed step.
std::vector<std::string> TakeTestFailures() {
  const ::testing::TestResult& result = *CurrentTest().result();
  std::vector<std::string> messages;
  for (int i = 0; i < result.total_part_count(); ++i) {
    auto& part = const_cast<::testing::TestPartResult&>(result.GetTestPartResult(i));
    if (!part.failed()) continue;
    messages.emplace_back(part.message());
    part = ::testing::TestPartResult(::testing::TestPartResult::kSuccess, nullptr, -1, "");
  }
  return messages;
}

void RunTimingTest(StallLimit limit, const std::function<void()>& attempt,
                   const std::function<decltype(MeasureStall)>& measure) {
  if (::testing::Test::HasFailure()) return;  // A retry must not discard an earlier failure.
  Duration longest;
  for (int number = 1; number <= kTimingAttempts; ++number) {
    const Duration stall = measure(limit.includes_disk, attempt);
    if (check_after_attempt != nullptr) check_after_attempt();
    if (!::testing::Test::HasFailure() || HasSafetyFailure()) return;
    if (stall <= limit.longest) {
      std::printf("The test is not repeated, because the longest stall (%d ms) is within %d ms.\n",
                  static_cast<int>(stall.millis()), static_cast<int>(limit.longest.millis()));
      return;
    }
    longest = std::max(longest, stall);
    if (number == kTimingAttempts) break;
    TakeTestFailures();
    std::printf("RETRY %s.%s: the machine stalled for %s (attempt %d of %d)\n",
                CurrentTest().test_suite_name(), CurrentTest().name(), SecondsText(stall).c_str(),
                number + 1, kTimingAttempts);
    std::fflush(stdout);
  }
  ADD_FAILURE() << "the machine stalled during all " << kTimingAttempts
                << " attempts (longest stall: " << SecondsText(longest)
                << "), so this failure is caused by the machine";
}

}  // namespace muster
