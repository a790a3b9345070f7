// T-6, T-23, T-24: peers that want memory, connections or files of an agent. It stays a healthy
// member, and afterwards it has given back everything.

#include <errno.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/seal/host_key.h"
#include "src/wire/codec.h"
#include "src/wire/limits.h"
#include "src/wire/message.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/raw_socket.h"
#include "tests/e2e/unchanged.h"
#include "tests/testing/forge.h"

namespace muster::hardening {
namespace {

using e2e::HoldsFor;
using e2e::RawTcp;
using e2e::WaitUntil;

constexpr char kStranger[] = "127.0.9.9";

// A value of /proc/PID/status, in bytes; such as VmHWM, the most memory that it ever had.
size_t MemoryOf(pid_t pid, const std::string& key) {
  const std::string text = e2e::ReadFile(absl::StrCat("/proc/", pid, "/status"));
  const size_t begin = text.find(key + ":");
  size_t kib = 0;
  if (begin == std::string::npos) return 0;
  const size_t value = begin + key.size() + 1;
  EXPECT_TRUE(absl::SimpleAtoi(text.substr(value, text.find(" kB", value) - value), &kib));
  return kib * 1024;
}

size_t OpenFiles(pid_t pid) {
  std::error_code gone;
  const std::filesystem::directory_iterator files(absl::StrCat("/proc/", pid, "/fd"), gone);
  return static_cast<size_t>(std::distance(begin(files), end(files)));
}

// A client of the agent's API that connects and says nothing. Does not wait for the agent.
class SilentClient {
 public:
  explicit SilentClient(const std::string& path)
      : fd_(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
    sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof(address.sun_path) - 1);
    is_connected_ = connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  }
  SilentClient(SilentClient&& other) noexcept
      : fd_(std::exchange(other.fd_, -1)), is_connected_(other.is_connected_) {}
  ~SilentClient() {
    if (fd_ >= 0) close(fd_);
  }
  bool is_connected() const { return is_connected_; }

 private:
  int fd_;
  bool is_connected_ = false;
};

class Exhaustion : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(cluster_.StartChain(3));
    ASSERT_OK(cluster_.WatchAll());
    before_.emplace(&cluster_);
  }
  e2e::Agent& target() { return cluster_[0]; }

  static const seal::HostKey& StrangerKey() {
    static const seal::HostKey key = seal::HostKey::Make();
    return key;
  }
  // A stream message that a stranger could send.
  static std::string Frame(wire::StreamType type) {
    wire::StreamMessage message;
    message.type = type;
    message.sender = StrangerKey().id();
    message.epoch = 1;
    message.boot = 1;
    message.cluster = "default";
    message.view = wire::ViewCell{1, 1u << 31};  // it claims so many members
    if (type == wire::StreamType::kJoin) {
      wire::Update self;
      self.id = message.sender;
      self.incarnation = Incarnation::Of(1, 0);
      self.attributes = testing::TestAttributes("stranger", Address::Parse(kStranger).value());
      self.attributes_hash = wire::AttributesHash(*self.attributes);
      message.updates = {self};
    }
    std::string bytes;
    wire::Codec("default").EncodeFrame(message, "", &bytes);
    return bytes;
  }

  e2e::Cluster cluster_;
  std::optional<e2e::Unchanged> before_;
};

// Each liar says that it knows 2^31 members, and then begins the longest frame, without its end.
TIMING_TEST_F(Exhaustion, AThousandLiarsGetLittleMemory, e2e::kSuspicionStall) {
  constexpr size_t kLiars = 1000;
  constexpr size_t kAtOnce = 125;  // the agent takes 128 connections with messages
  constexpr size_t kGrowthMax = 64u << 20;
  const size_t resident = MemoryOf(target().pid(), "VmRSS");
  const std::string claim = Frame(wire::StreamType::kPing);
  const std::string length("\x00\x01\x00\x00", wire::limits::kFrameHeaderBytes);  // 64 KiB
  const std::string part(wire::limits::kFrameBytesMax - 1, 'x');
  for (size_t sent = 0; sent < kLiars; sent += kAtOnce) {
    std::vector<RawTcp> liars;
    for (size_t i = 0; i < kAtOnce; ++i) {
      absl::StatusOr<RawTcp> liar = RawTcp::Open(kStranger, target().ip());
      ASSERT_OK(liar.status());
      ASSERT_TRUE(liar->Greet(StrangerKey()));
      ASSERT_TRUE(liar->Send(claim));
      ASSERT_TRUE(liar->ReadExactly(4, kTestDeadline).has_value())
          << "a sound ping must be answered";
      ASSERT_TRUE(liar->Send(length + part));
      liars.push_back(*std::move(liar));
    }
    ASSERT_TRUE(target().Get("/v1/status").ok());
  }
  const size_t growth = MemoryOf(target().pid(), "VmHWM") - resident;
  std::cout << "memory grew by " << growth / 1024 << " KiB at most\n";
  EXPECT_LT(growth, kGrowthMax);
  before_->Expect();
}

TIMING_TEST_F(Exhaustion, AJoinThatIsCutAtAnyByteLeavesNothing, e2e::kSuspicionStall) {
  const std::string join = Frame(wire::StreamType::kJoin);
  const size_t files = OpenFiles(target().pid());
  for (size_t size = 0; size < join.size(); ++size) {
    absl::StatusOr<RawTcp> stranger = RawTcp::Open(kStranger, target().ip());
    ASSERT_OK(stranger.status());
    ASSERT_TRUE(stranger->Greet(StrangerKey()));
    ASSERT_TRUE(size == 0 || stranger->Send(join.substr(0, size)));
    if (size % 2 == 0) continue;  // it hangs up at once
    stranger->FinishSending();
    const std::optional<std::string> answer = stranger->ReadToEnd(kTestDeadline);
    ASSERT_TRUE(answer.has_value()) << "the connection stays open after " << size << " bytes";
    EXPECT_TRUE(answer->empty()) << size;
  }
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return OpenFiles(target().pid()) <= files; }))
      << OpenFiles(target().pid()) << " files are open, " << files << " before";
  before_->Expect();
}

// The agent may open only a few more files. Clients of its API and strangers want many more.
TIMING_TEST_F(Exhaustion, WithoutFreeFilesTheAgentStaysAMember, e2e::kSuspicionStall) {
  constexpr size_t kClients = 500;
  constexpr Duration kSpan = Duration::Seconds(10);  // more than twice the tolerance
  const rlimit few = {64, 64};
  ASSERT_EQ(prlimit(target().pid(), RLIMIT_NOFILE, &few, nullptr), 0) << errno;
  const Duration busy = target().ProcessorTime();
  {
    std::vector<SilentClient> clients;
    for (size_t i = 0; i < kClients; ++i) clients.emplace_back(target().socket());
    const auto connected = std::count_if(clients.begin(), clients.end(),
                                         [](const auto& client) { return client.is_connected(); });
    EXPECT_GT(connected, 64);
    const e2e::TcpFlood flood(kStranger, target().ip(), 200);
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return OpenFiles(target().pid()) >= 60; }))
        << "only " << OpenFiles(target().pid()) << " files are open";
    EXPECT_TRUE(HoldsFor(kSpan, [&] {
      for (size_t i = 1; i < cluster_.size(); ++i) {
        if (cluster_.watcher(i).CountType("member.suspected") != 0) return false;
      }
      return true;
    })) << cluster_.Describe();
  }
  const Duration used = target().ProcessorTime() - busy;
  std::cout << "the agent used " << used.millis_ceil() << " ms of processor time\n";
  EXPECT_LT(used, kSpan / 2) << "it must not turn round a listener that it cannot serve";
  EXPECT_TRUE(WaitUntil(Duration::Seconds(5), [&] { return target().Get("/v1/status").ok(); }));
  ASSERT_OK(cluster_.StartAgent(cluster_.Add({0})));
  EXPECT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
}

}  // namespace
}  // namespace muster::hardening
