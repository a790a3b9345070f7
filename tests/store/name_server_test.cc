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
#include "src/store/presence_store.h"
#include "tests/store/contract/session.h"
#include "tests/store/servers/impostor.h"

// A name server that takes questions and never answers. The test has a network and a resolv.conf of
// its own.

namespace muster::store {
namespace {

using contract::MakeRecord;

class SilentNameServer : public ::testing::Test {
 protected:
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
    const int server = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ifreq loopback = {};
    std::strcpy(loopback.ifr_name, "lo");
    loopback.ifr_flags = IFF_UP;
    ASSERT_EQ(ioctl(server, SIOCSIFFLAGS, &loopback), 0);
    ASSERT_EQ(bind(server, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  }
  contract::Session session_;
};

TEST_F(SilentNameServer, ClosingDoesNotWaitForIt) {
  for (const char* url : {"redis://db.example", "postgresql://muster@db.example/x"}) {
    PresenceStore* store = session_.Open(url);
    std::optional<absl::Status> ended;
    store->Scan([&](const absl::StatusOr<PresenceScan>& scan) { ended = scan.status(); });
    session_.loop().RunFor(Duration::Millis(200));
    EXPECT_FALSE(ended.has_value()) << *ended;
    EXPECT_TRUE(session_.Close(store, Duration::Millis(500)));
    EXPECT_TRUE(ended.has_value() && absl::IsCancelled(*ended));
  }
}

// glibc gives up after 10 s: the second operation finds the question of the first one.
TEST_F(SilentNameServer, TakesOneThreadAndTheBudgetAtMost) {
  const auto threads = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {});
  };
  std::thread([] {}).join();  // the thread sanitizer starts one of its own with the first
  const auto before = threads();
  PresenceStore* store = session_.Open("redis://db.example");
  for (int i = 0; i < 2; ++i) {
    const TimePoint begin = session_.loop().Now();
    EXPECT_TRUE(absl::IsDeadlineExceeded(session_.Upsert(store, MakeRecord(1)).status()));
    EXPECT_LT(session_.loop().Now() - begin,
              PresenceStore::kOperationBudget + Duration::Millis(700));
    EXPECT_TRUE(
        session_.loop().RunUntil([&] { return threads() <= before + 1; }, Duration::Seconds(1)));
  }
}

TEST_F(SilentNameServer, HostsAfterItGetTheirShare) {
  const fixtures::Impostor impostor(session_.loop().get(), [](int, std::string_view bytes) {
    return std::string(bytes.empty() ? "" : "HTTP/1.1 400 Bad Request\r\n\r\n");
  });
  PresenceStore* store = session_.Open(
      absl::StrCat("postgresql://muster@db.example,127.0.0.1:", impostor.port(), "/x"));
  const TimePoint begin = session_.loop().Now();
  EXPECT_FALSE(session_.Scan(store).ok());
  EXPECT_GT(impostor.connections(), 0);
  EXPECT_LT(session_.loop().Now() - begin, PresenceStore::kConnectBudget + Duration::Millis(500));
}

}  // namespace
}  // namespace muster::store
