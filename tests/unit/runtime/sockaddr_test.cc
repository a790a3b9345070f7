#include "src/runtime/sockaddr.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <string>
#include <utility>

#include "src/runtime/host_addresses.h"

namespace muster::runtime {
namespace {

Address Parse(const char* text) { return *Address::Parse(text); }

TEST(SockaddrTest, RoundTripsOnBothKindsOfSockets) {
  for (const char* text : {"10.0.0.1:7946", "127.0.0.1:1", "[fd00::1]:65535", "[::1]:7946"}) {
    const Address address = Parse(text);
    for (const bool ipv6_socket : {false, true}) {
      const sockaddr_storage storage = ToSockaddr(address, ipv6_socket);
      const bool as_v4 = address.is_v4() && !ipv6_socket;
      EXPECT_EQ(storage.ss_family, as_v4 ? AF_INET : AF_INET6);
      EXPECT_EQ(FromSockaddr(reinterpret_cast<const sockaddr*>(&storage)), address) << text;
    }
  }
  sockaddr_storage other{};
  other.ss_family = AF_UNIX;
  EXPECT_FALSE(FromSockaddr(reinterpret_cast<const sockaddr*>(&other)).is_set());
}

TEST(SockaddrTest, WhoReachesWhom) {
  struct Row {
    const char* local;
    const char* remote;
    bool reaches;
  };
  for (const Row& row :
       {Row{"127.0.0.1", "10.0.0.1", true}, Row{"0.0.0.0", "10.0.0.1", true},
        Row{"0.0.0.0", "fd00::1", false}, Row{"::", "10.0.0.1", true}, Row{"::", "fd00::1", true},
        Row{"fd00::2", "fd00::1", true}, Row{"fd00::2", "10.0.0.1", false}}) {
    EXPECT_EQ(CanReach(Parse(row.local), Parse(row.remote)), row.reaches)
        << row.local << " to " << row.remote;
  }
}

TEST(HostAddressesTest, TheFlagsOfTheKernelGiveTheLifetime) {
  for (const auto& [flags, lifetime] : {std::pair{"80", Lifetime::kFixed},
                                        {"00", Lifetime::kLeased},
                                        {"01", Lifetime::kTemporary},
                                        {"a0", Lifetime::kDeprecated},
                                        {"c0", Lifetime::kTentative},
                                        {"c8", Lifetime::kDuplicate}}) {
    const auto found =
        ParseLifetimes(std::string("00000000000000000000000000000001 01 80 10 80       lo\n"
                                   "fd0000000000000000000000000000ab 1f 40 00 ") +
                       flags + "     eth0\n");
    ASSERT_EQ(found.size(), 2u);
    EXPECT_EQ(found.at(Parse("fd00::ab").WithPort(0)), lifetime) << flags;
  }
}

TEST(SockaddrTest, BindErrorsNameAddressAndRemedy) {
  const Address address = Parse("127.0.0.9:7946");
  for (const auto& [error, code] : {std::pair{UV_EADDRINUSE, absl::StatusCode::kAlreadyExists},
                                    std::pair{UV_EACCES, absl::StatusCode::kPermissionDenied},
                                    std::pair{UV_EADDRNOTAVAIL, absl::StatusCode::kInvalidArgument},
                                    std::pair{UV_ENOBUFS, absl::StatusCode::kUnavailable}}) {
    const absl::Status status = BindError("UDP", address, error);
    EXPECT_EQ(status.code(), code);
    EXPECT_EQ(Error::Of(status).what, "cannot listen on UDP 127.0.0.9:7946");
    EXPECT_NE(Error::Of(status).remedy, "") << status;
  }
}

TEST(SockaddrTest, TakesOverOnlyTheRightSocket) {
  const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_storage local = ToSockaddr(Address::V4(0x7f000001, 0), false);
  socklen_t size = sizeof(sockaddr_in);
  ASSERT_EQ(bind(fd, reinterpret_cast<const sockaddr*>(&local), size), 0);
  ASSERT_EQ(getsockname(fd, reinterpret_cast<sockaddr*>(&local), &size), 0);
  const Address bound = FromSockaddr(reinterpret_cast<const sockaddr*>(&local));
  EXPECT_EQ(TakeOverSocket(-1, SOCK_DGRAM, bound), -1);
  EXPECT_EQ(TakeOverSocket(fd, SOCK_DGRAM, bound), fd);
  EXPECT_EQ(TakeOverSocket(fd, SOCK_DGRAM, bound.WithPort(0)), fd);
  const int of_other_type = dup(fd);
  const int of_other_address = dup(fd);
  EXPECT_EQ(TakeOverSocket(of_other_type, SOCK_STREAM, bound), -1);
  EXPECT_EQ(TakeOverSocket(of_other_address, SOCK_DGRAM, Parse("127.0.0.9:7946")), -1);
  EXPECT_EQ(fcntl(of_other_type, F_GETFD), -1) << "closed";
  EXPECT_EQ(fcntl(of_other_address, F_GETFD), -1) << "closed";
  close(fd);
}

}  // namespace
}  // namespace muster::runtime
