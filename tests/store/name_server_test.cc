#include <gtest/gtest.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/presence_store.h"
#include "tests/store/contract/session.h"
#include "tests/store/servers/impostor.h"

// A name server that takes questions and never answers. The test has a network and a resolv.conf of
// its own.

namespace muster::store {
namespace {

using contract::MakeRecord;

class SilentNameServer : public ::testing::Test {
 protected:
  SilentNameServer() { session_.RunClocks(); }
  static void SetUpTestSuite() {
    ASSERT_EQ(unshare(CLONE_NEWNS | CLONE_NEWNET), 0) << "needs root";
    ASSERT_EQ(mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
    std::string settings = "/tmp/muster-resolv-XXXXXX";
    close(mkstemp(settings.data()));
    std::ofstream(settings) << "nameserver 127.0.0.1\n";
    ASSERT_EQ(mount(settings.c_str(), "/etc/resolv.conf", nullptr, MS_BIND, nullptr), 0);
    std::filesystem::remove(settings);
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(53);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    server_ = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ifreq loopback = {};
    std::strcpy(loopback.ifr_name, "lo");
    loopback.ifr_flags = IFF_UP;
    ASSERT_EQ(ioctl(server_, SIOCSIFFLAGS, &loopback), 0);
    ASSERT_EQ(bind(server_, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  }
  // Answers the questions that have arrived about `label`: its only address is 127.0.0.1.
  static void AnswerLate(const std::string& label) {
    while (true) {
      std::string packet(512, '\0');
      sockaddr_in peer = {};
      socklen_t length = sizeof(peer);
      auto* const from = reinterpret_cast<sockaddr*>(&peer);
      const ssize_t size =
          recvfrom(server_, packet.data(), packet.size(), MSG_DONTWAIT, from, &length);
      if (size < 0) return;
      if (packet.find(label) == std::string::npos) continue;
      packet.resize(packet.find('\0', 12) + 5);  // the header and the question
      const bool wants_ipv4 = packet[packet.size() - 3] == 1;
      packet.replace(2, 10, std::string("\x81\x80\0\1\0\0\0\0\0\0", 10));
      packet[7] = wants_ipv4 ? 1 : 0;
      if (wants_ipv4) packet.append("\xc0\x0c\0\1\0\1\0\0\0\5\0\4\x7f\0\0\1", 16);
      sendto(server_, packet.data(), packet.size(), 0, from, length);
    }
  }

  static inline int server_ = -1;
  contract::Session session_;
};

TIMING_TEST_F(SilentNameServer, ALateAnswerServesAllLaterTries, contract::kStoreStall) {
  const fixtures::Impostor impostor(session_.loop().get(), [](int, std::string_view bytes) {
    return std::string(bytes.empty() ? "" : "HTTP/1.1 400 Bad Request\r\n\r\n");
  });
  PresenceStore* store =
      session_.Open(absl::StrCat("postgresql://muster@late.example:", impostor.port(), "/x"));
  const Error slow = Error::Of(session_.Scan(store).status());
  EXPECT_TRUE(slow.Is(errors::kNameServerSilent)) << slow.Line();
  EXPECT_TRUE(slow.fact.starts_with("the DNS lookup of late.example is slow")) << slow.fact;
  AnswerLate("late");
  session_.loop().RunFor(Duration::Millis(200));
  for (int i = 0; i < 2; ++i) {
    const auto before = impostor.connections();
    const absl::Status status = session_.Scan(store).status();
    EXPECT_TRUE(HasCause(status, errors::kWrongServer)) << status;
    EXPECT_GT(impostor.connections(), before);
  }
}

TIMING_TEST_F(SilentNameServer, AnOperationThatWaitsBehindAnotherNamesItToo,
              contract::kStoreStall) {
  PresenceStore* store = session_.Open("redis://db.example");
  int ended = 0;
  for (int i = 0; i < 2; ++i) {
    store->Scan([&](const absl::StatusOr<PresenceScan>& scan) {
      EXPECT_TRUE(HasCause(scan.status(), errors::kNameServerSilent)) << scan.status();
      ++ended;
    });
    session_.loop().RunFor(Duration::Millis(20));
  }
  const TimePoint begin = session_.loop().Now();
  EXPECT_TRUE(session_.loop().RunUntil([&] { return ended == 2; }));
  EXPECT_LE(session_.loop().Now() - begin, Duration::Seconds(7));
}

TIMING_TEST_F(SilentNameServer, ClosingDoesNotWaitForIt, contract::kStoreStall) {
  for (const char* url : {"redis://db.example", "postgresql://muster@db.example/x"}) {
    PresenceStore* store = session_.Open(url);
    std::optional<absl::Status> ended;
    store->Scan([&](const absl::StatusOr<PresenceScan>& scan) { ended = scan.status(); });
    session_.loop().RunFor(Duration::Millis(200));
    EXPECT_FALSE(ended.has_value()) << *ended;
    const TimePoint begin = session_.loop().Now();
    EXPECT_TRUE(session_.Close(store));
    EXPECT_LE(session_.loop().Now() - begin, Duration::Millis(500));
    EXPECT_TRUE(ended.has_value() && absl::IsCancelled(*ended));
  }
}

// glibc gives up after 10 s: the second operation finds the question of the first one.
TIMING_TEST_F(SilentNameServer, TakesOneThreadAndTheBudgetAtMost, contract::kStoreStall) {
  const auto threads = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {});
  };
  std::thread([] {}).join();  // the thread sanitizer starts one of its own with the first
  const auto before = threads();
  PresenceStore* store = session_.Open("redis://db.example");
  for (int i = 0; i < 2; ++i) {
    const TimePoint begin = session_.loop().Now();
    EXPECT_TRUE(
        HasCause(session_.Upsert(store, MakeRecord(1)).status(), errors::kNameServerSilent));
    EXPECT_LT(session_.loop().Now() - begin,
              PresenceStore::kOperationBudget + Duration::Millis(700));
    EXPECT_TRUE(
        session_.loop().RunUntil([&] { return threads() <= before + 1; }, Duration::Seconds(1)));
  }
}

TIMING_TEST_F(SilentNameServer, HostsAfterItHaveTheirOwnTime, contract::kStoreStall) {
  const fixtures::Impostor impostor(session_.loop().get(), [](int, std::string_view bytes) {
    return std::string(bytes.empty() ? "" : "HTTP/1.1 400 Bad Request\r\n\r\n");
  });
  PresenceStore* store = session_.Open(
      absl::StrCat("postgresql://muster@db.example,127.0.0.1:", impostor.port(), "/x"));
  const absl::Status status = session_.Scan(store).status();
  EXPECT_TRUE(HasCause(status, errors::kWrongServer)) << status;
}

}  // namespace
}  // namespace muster::store
