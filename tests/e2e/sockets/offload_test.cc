// UDP segmentation offload and its fallback: see src/runtime/OFFLOAD.md.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/udp.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "src/runtime/udp_socket.h"
#include "tests/unit/runtime/loop.h"

namespace {

// The two functions below replace those of libc, in order to imitate other kernels and devices.
struct Kernel {
  bool knows_offload = true;
  int batch_error = 0;
  int batches_tried = 0;
  int batches_sent = 0;
} kernel;

}  // namespace

// NOLINTBEGIN(readability-*)
extern "C" int getsockopt(int fd, int level, int name, void* value, socklen_t* size) noexcept {
  if (level == IPPROTO_UDP && !kernel.knows_offload) {
    errno = ENOPROTOOPT;
    return -1;
  }
  return static_cast<int>(syscall(SYS_getsockopt, fd, level, name, value, size));
}

extern "C" ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  const cmsghdr* const option = CMSG_FIRSTHDR(message);
  const bool is_batch = option != nullptr && option->cmsg_level == IPPROTO_UDP;
  if (is_batch) ++kernel.batches_tried;
  if (is_batch && kernel.batch_error != 0) {
    errno = kernel.batch_error;
    return -1;
  }
  const ssize_t sent = syscall(SYS_sendmsg, fd, message, flags);
  if (is_batch && sent >= 0) ++kernel.batches_sent;
  return sent;
}
// NOLINTEND(readability-*)

namespace muster::runtime {
namespace {

class OffloadTest : public testing::Test {
 protected:
  void SetUp() override {
    kernel = {};
    ASSERT_EQ(unshare(CLONE_NEWNET), 0) << "needs root";
    ASSERT_EQ(std::system("ip link set lo up"), 0);
    ASSERT_TRUE(receiver_.Open(loop_.get(), Address::V6({}, kDefaultPort)).ok());
    const auto receive = [this](const Address& from, std::string_view bytes) {
      from_ = from.IpToString();
      received_.emplace_back(bytes);
    };
    ASSERT_TRUE(receiver_.StartReading(receive, nullptr).ok());
    Bind("127.0.0.2");
  }

  void TearDown() override {
    kernel = {};
    setns(home_, CLONE_NEWNET);
    close(home_);
  }

  void Bind(const char* ip) {
    ASSERT_TRUE(sender_.Open(loop_.get(), Address::Parse(ip)->WithPort(0)).ok());
  }
  const std::string& Next(size_t size) {
    return sent_.emplace_back(size, static_cast<char>('A' + sent_.size()));
  }
  void Burst(const std::vector<size_t>& sizes) {
    sender_.BeginBurst();
    for (const size_t size : sizes) sender_.Send(to_, Next(size), 0);
    sender_.EndBurst();
  }
  void ExpectAllInOrder() {
    ASSERT_TRUE(loop_.RunUntil(
        [this] { return received_.size() >= sent_.size() && sender_.queued() == 0; }));
    EXPECT_EQ(received_, sent_);
    EXPECT_EQ(sender_.counters().packets_out, sent_.size());
    EXPECT_EQ(sender_.counters().bytes_out, receiver_.counters().bytes_in);
  }

  int home_ = open("/proc/thread-self/ns/net", O_RDONLY);
  Loop loop_;
  UdpSocket sender_;
  UdpSocket receiver_;
  Address to_ = Address::V4(0x7f000001, kDefaultPort);
  std::string from_;
  std::vector<std::string> sent_;
  std::vector<std::string> received_;
};

TEST_F(OffloadTest, DatagramsKeepTheirSizesAndOrder) {
  Burst({50, 50, 1100, 1100, 30, 30, 1100, 1101, 1101, 0, 1200});
  EXPECT_EQ(kernel.batches_sent, 2);
  Burst(std::vector<size_t>(20, 1200));
  EXPECT_EQ(kernel.batches_sent, 5);
  ExpectAllInOrder();
  EXPECT_EQ(from_, "127.0.0.2");
}

TEST_F(OffloadTest, ADualStackSocketKeepsItsSourceAddress) {
  Bind("::");
  Burst({1200, 1200});
  sender_.set_source(Address::V4(0x7f000003, kDefaultPort));
  Burst({1200, 1200});
  ExpectAllInOrder();
  EXPECT_EQ(from_, "127.0.0.3");
  to_ = *Address::Parse("::1");
  Burst({1200, 1200});
  ExpectAllInOrder();
  EXPECT_EQ(kernel.batches_sent, 3);
}

TEST_F(OffloadTest, ProbesAndOtherAddressesAndOrdinaryTrafficAreNotBatched) {
  sender_.BeginBurst();
  sender_.Send(Address::V4(0x7f000009, kDefaultPort), Next(1200), 0);
  sender_.Send(to_, Next(1200), 0);
  sender_.Send(to_, Next(1200), 7);
  sender_.EndBurst();
  for (int i = 0; i < 2; ++i) sender_.Send(to_, Next(1200), 0);
  ExpectAllInOrder();
  EXPECT_EQ(kernel.batches_tried, 0);
}

TEST_F(OffloadTest, ABatchDoesNotOvertakeQueuedDatagrams) {
  for (int i = 0; i < 3; ++i) sender_.QueueForTest(to_, Next(10), 0);
  Burst({1200, 1200});
  ExpectAllInOrder();
  EXPECT_EQ(kernel.batches_tried, 0);
}

TEST_F(OffloadTest, AnOldKernelGetsNoBatch) {
  kernel.knows_offload = false;
  Bind("127.0.0.2");
  Burst({1200, 1200, 7});
  ExpectAllInOrder();
  EXPECT_EQ(kernel.batches_tried, 0);
}

TEST_F(OffloadTest, ARejectedBatchIsSentOneByOne) {
  for (const int error : {EIO, EINVAL, EMSGSIZE, EPERM, EAGAIN, ENOBUFS}) {
    kernel.batch_error = error;
    Burst({1200, 1200, 7, 8});
  }
  ExpectAllInOrder();
  EXPECT_EQ(kernel.batches_tried, 6);
  EXPECT_EQ(sender_.counters().send_errors, 0u);
}

TEST_F(OffloadTest, ASmallMtuStopsOnlyTheDatagramsThatExceedIt) {
  ASSERT_EQ(std::system("ip link set lo mtu 1150"), 0);
  Burst({1200, 1200, 7, 1100, 1100});
  sent_.erase(sent_.begin(), sent_.begin() + 2);
  ExpectAllInOrder();
  EXPECT_EQ(kernel.batches_sent, 1);
  EXPECT_EQ(sender_.counters().send_errors, 2u);
}

}  // namespace
}  // namespace muster::runtime
