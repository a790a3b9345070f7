// The UDP socket on a link with dead hosts: see src/runtime/NEIGHBOURS.md.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/sockios.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/runtime/next_hop.h"
#include "src/runtime/udp_socket.h"
#include "tests/unit/runtime/loop.h"

namespace muster::runtime {
namespace {

struct Link {
  const char* name;
  const char* bind;
  const char* prefix;  // of all addresses on the link
  const char* length;
};

// The sender is host 1 and the receiver is host 2, each in its own network. No other address
// responds, and the kernel never gives up on one, so no result depends on time.
class DeadNeighboursTest : public testing::TestWithParam<Link> {
 protected:
  void SetUp() override {
    home_ = OpenNetwork();
    ASSERT_EQ(unshare(CLONE_NEWNET), 0) << "needs root";
    far_ = OpenNetwork();
    ASSERT_TRUE(receiver_.Open(loop_.get(), Address::V6({}, kDefaultPort)).ok());
    const auto receive = [this](const Address& from, std::string_view) {
      senders_.push_back(from);
    };
    ASSERT_TRUE(receiver_.StartReading(receive, nullptr).ok());

    ASSERT_EQ(unshare(CLONE_NEWNET), 0);
    near_ = OpenNetwork();
    Shell(absl::StrCat("ip link add eth0 type veth peer name eth0 netns /proc/self/fd/", far_));
    for (const int network : {far_, near_}) {
      AddHost(network, network == near_ ? 1 : 2);
      Shell("ip link set lo up; ip link set eth0 up", network);
    }
    Shell("for v in 4 6; do echo 9999 >/proc/sys/net/ipv$v/neigh/eth0/mcast_solicit; done");
    ASSERT_TRUE(sender_.Open(loop_.get(), *Address::Parse(GetParam().bind)).ok());
  }

  void TearDown() override {
    setns(home_, CLONE_NEWNET);
    for (const int network : {home_, near_, far_}) close(network);
  }

  static int OpenNetwork() { return open("/proc/thread-self/ns/net", O_RDONLY); }
  static Address Host(int number) {
    return *Address::Parse(absl::StrCat(GetParam().prefix, number));
  }
  void Shell(const std::string& script, int network = -1) const {
    if (network >= 0) setns(network, CLONE_NEWNET);
    EXPECT_EQ(std::system(("set -e; " + script).c_str()), 0) << script;
    setns(near_, CLONE_NEWNET);
  }
  void AddHost(int network, int number) const {
    Shell(absl::StrCat("ip address add ", Host(number).IpToString(), GetParam().length, " dev eth0",
                       Host(number).is_v4() ? "" : " nodad"),
          network);
  }
  void Send(const Address& to, size_t count) {
    for (size_t i = 0; i < count; ++i) sender_.Send(to, std::string(1200, 'x'), 0);
  }
  bool Received(size_t count) {
    return loop_.RunUntil([this, count] { return senders_.size() >= count; });
  }

  int home_ = -1;
  int near_ = -1;
  int far_ = -1;
  Loop loop_;
  UdpSocket sender_;
  UdpSocket receiver_;
  std::vector<Address> senders_;
};

TEST_P(DeadNeighboursTest, PacketsForDeadHostsFillLessThanAQuarterOfTheSendBuffer) {
  for (int host = 10; host < 210; ++host) Send(Host(host), 5);
  Send(Host(10), 1000);
  int held = 0;
  int buffer = 0;
  socklen_t size = sizeof buffer;
  ASSERT_EQ(ioctl(sender_.fd(), SIOCOUTQ, &held), 0);
  ASSERT_EQ(getsockopt(sender_.fd(), SOL_SOCKET, SO_SNDBUF, &buffer, &size), 0);
  EXPECT_GT(held, 0);
  EXPECT_LT(held, buffer / 4);

  Send(Host(2), 1);  // unresolved, like the dead hosts
  ASSERT_EQ(sender_.counters().packets_out, 2001u);
  ASSERT_TRUE(Received(1));
  Send(Host(2), 1);
  ASSERT_EQ(sender_.counters().packets_out, 2002u);
  ASSERT_TRUE(Received(2));
  EXPECT_EQ(senders_, std::vector(2, Host(1)));
}

TEST_P(DeadNeighboursTest, PacketsQueuedForADeadHostArriveFromTheConfiguredSourceIpOnItsReturn) {
  AddHost(near_, 3);
  sender_.set_source(Host(3));
  Send(Host(10), 100);
  Send(Host(11), 10);
  AddHost(far_, 11);
  ASSERT_TRUE(Received(10));
  EXPECT_EQ(senders_, std::vector(10, Host(3)));
}

TEST_P(DeadNeighboursTest, SendingToDeadHostsLeavesSoReuseportOff) {
  Send(Host(10), 100);
  int is_shared = 1;
  socklen_t size = sizeof is_shared;
  getsockopt(sender_.fd(), SOL_SOCKET, SO_REUSEPORT, &is_shared, &size);
  EXPECT_EQ(is_shared, 0);
}

TEST_P(DeadNeighboursTest, ASlowLinkStillFillsTheQueue) {
  Send(Host(2), 1);
  ASSERT_TRUE(Received(1));
  Shell("tc qdisc add dev eth0 root tbf rate 8bit burst 2000 limit 10000000");
  Send(Host(2), 5000);
  EXPECT_EQ(sender_.queued(), UdpSocket::kQueuedMax);
  const auto dropped = sender_.counters().send_dropped;
  EXPECT_GT(dropped, 0u);
  Send(Host(10), 1);
  EXPECT_EQ(sender_.counters().send_dropped, dropped) << "a dead host needs no place in the queue";
}

TEST_P(DeadNeighboursTest, AResolvedNextHopIsLookedUpOncePerLoopTurn) {
  Send(Host(2), 1);
  ASSERT_TRUE(Received(1));
  Shell("tc qdisc add dev eth0 root tbf rate 8bit burst 2000 limit 10000000");
  Send(Host(2), 5000);
  const auto dropped = sender_.counters().send_dropped;
  Shell("ip neighbour flush dev eth0");
  Send(Host(2), 1);
  EXPECT_EQ(sender_.counters().send_dropped, dropped + 1) << "it still takes the full queue";
  const uint64_t looked_up_at = uv_now(loop_.get());
  ASSERT_TRUE(loop_.RunUntil([&] { return uv_now(loop_.get()) != looked_up_at; }));
  ASSERT_EQ(sender_.queued(), UdpSocket::kQueuedMax);
  Send(Host(2), 1);
  EXPECT_EQ(sender_.counters().send_dropped, dropped + 1) << "it takes a temporary socket";
}

TEST_P(DeadNeighboursTest, TheNextHopOfARoutedAddressIsItsRouter) {
  const Address remote = *Address::Parse(Host(1).is_v4() ? "10.99.0.1" : "fd99::1");
  EXPECT_FALSE(IsNextHopUnresolved(Host(1), remote)) << "no route";
  Send(Host(2), 1);
  ASSERT_TRUE(Received(1));
  for (const int router : {2, 10}) {
    Shell(absl::StrCat("ip route replace ", remote.IpToString(), " via ",
                       Host(router).is_v4() ? "inet " : "inet6 ", Host(router).IpToString()));
    EXPECT_EQ(IsNextHopUnresolved(Host(1), remote), router == 10);
  }
}

TEST_P(DeadNeighboursTest, TheLoopbackInterfaceNeedsNoAddressResolution) {
  Send(Host(1), 1);  // through the loopback interface
  EXPECT_FALSE(IsNextHopUnresolved(Host(1), Host(1)));
}

INSTANTIATE_TEST_SUITE_P(, DeadNeighboursTest,
                         testing::Values(Link{"Ipv4", "0.0.0.0", "10.22.0.", "/24"},
                                         Link{"Ipv4Bound", "10.22.0.1", "10.22.0.", "/24"},
                                         Link{"Ipv4OnIpv6Socket", "::", "10.22.0.", "/24"},
                                         Link{"Ipv6", "::", "fd22::", "/64"}),
                         [](const auto& each) { return each.param.name; });

}  // namespace
}  // namespace muster::runtime
