#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <latch>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "src/base/check.h"
#include "src/embed/include/muster.h"
#include "src/embed/node.h"
#include "src/runtime/embedding/error_codes.h"
#include "src/runtime/loop/worker.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/embed/guest.h"

namespace muster::embed {
namespace {

// Returns whether the member still runs.
bool CallEachFunction(muster_node* node, const std::string& peer, int thread) {
  const std::string tag = "thread=" + std::to_string(thread);
  const char* const tags[] = {tag.c_str(), nullptr};
  const std::string service = "web:" + std::to_string(1 + thread);
  muster_error error;
  EXPECT_STRNE(muster_version(), "");
  EXPECT_GE(muster_fd(node), 0);
  muster_join(node, peer.c_str(), 20, &error);
  muster_away(node, thread % 2, &error);
  muster_set_tags(node, tags, &error);
  muster_offer(node, service.c_str(), "up", &error);
  muster_offer(node, service.c_str(), nullptr, &error);
  muster_send(node, "value", tag.c_str(), "x", 1, MUSTER_RETAIN, &error);
  EXPECT_NE(muster_replace_key(node, "no key", 0, &error), MUSTER_OK);
  for (const char* of : {static_cast<const char*>(nullptr), "web"}) {
    const Owned<muster_list> list(muster_members(node, of));
    muster_owner(list.get(), "key", nullptr);
  }
  muster_free(muster_next(node, 1));
  muster_free(muster_retained(node, nullptr));
  muster_free(muster_counters(node));
  return muster_ready(node, 1, &error) != MUSTER_STOPPED;
}

TEST(LibraryThreadsTest, EightThreadsCallAllFunctionsAlsoDuringALeave) {
  constexpr int kThreads = 8;
  constexpr int kRoundsBefore = 20;
  constexpr int kRoundsMax = 100'000;
  const TempFolder folder;
  Guest peer("peer");
  const std::string address = peer.address();
  Guest guest("busy", {"join=" + address, "data-dir=" + folder.path(), "log-level=debug"});
  std::latch all_busy(kThreads);
  std::atomic<int> stopped = 0;
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (int thread = 0; thread < kThreads; ++thread) {
    threads.emplace_back([&, thread] {
      { const Guest own("own-" + std::to_string(thread)); }
      for (int round = 0; round < kRoundsMax; ++round) {
        if (round == kRoundsBefore) all_busy.count_down();
        if (round == kRoundsBefore && thread < 2) {
          all_busy.wait();
          EXPECT_EQ(muster_leave(guest.get(), kLongMs, nullptr), MUSTER_OK);
        }
        if (CallEachFunction(guest.get(), address, thread) || round < kRoundsBefore) continue;
        ++stopped;
        return;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(stopped, kThreads);
}

TEST(LibraryThreadsTest, ACloseWakesTheCallsThatWait) {
  const std::shared_ptr<Node> node = *Node::Open({"name=one", "bind=127.0.0.1:0"});
  std::latch waits(1);
  std::thread reader([&] {
    while (node->Next(-1)) continue;
  });
  std::thread caller([&] {
    const absl::Status status = node->Await([&](auto&, const auto&) { waits.count_down(); });
    EXPECT_TRUE(HasCause(status, errors::kMemberStopped));
  });
  waits.wait();
  Node::Close(node);
  reader.join();
  caller.join();
}

// After `fault`, the member must stop and release its port, while the process keeps running.
void ExpectOnlyTheMemberEnds(const std::function<void(RunningMember&)>& fault, const char* text) {
  const TempFolder folder;
  const std::string data_dir = "data-dir=" + folder.path();
  const std::shared_ptr<Node> node = *Node::Open({"name=one", "bind=127.0.0.1:0", data_dir});
  std::string address;
  const absl::Status status = node->Await([&](RunningMember& running, const auto&) {
    address = running.member().driver().bound().ToString();
    fault(running);
  });
  EXPECT_TRUE(HasCause(status, errors::kMemberBroken)) << status;
  LibraryEvent last;
  while (const std::optional<LibraryEvent> notice = node->Next(-1)) last = *notice;
  EXPECT_STREQ(last.type, "self.stopped");
  EXPECT_THAT(last.detail, ::testing::HasSubstr(text));
  Node::Close(node);
  const auto again = Node::Open({"name=one", "bind=" + address, data_dir});
  ASSERT_TRUE(again.ok()) << again.status();
  Node::Close(*again);
}

TEST(LibraryThreadsTest, AFailedAssertionStopsTheMemberButNotTheProcess) {
  ExpectOnlyTheMemberEnds([](RunningMember&) { MUSTER_CHECK(1 + 1 == 3); }, "1 + 1 == 3");
}

TEST(LibraryThreadsTest, AFailedAssertionOnTheDiskThreadStopsOnlyTheMember) {
  const auto fault = [](RunningMember& running) {
    static auto* const worker = new runtime::Worker(running.member().driver().loop());
    worker->Push([] { MUSTER_CHECK(2 + 2 == 5); }, [] {});
  };
  ExpectOnlyTheMemberEnds(fault, "2 + 2 == 5");
}

TEST(LibraryThreadsTest, AFailedAllocationStopsTheMemberButNotTheProcess) {
  ExpectOnlyTheMemberEnds([](RunningMember&) { throw std::bad_alloc(); }, "bad_alloc");
}

TEST(LibraryThreadsTest, ACloseDoesNotWaitForEverForADiskThatHangs) {
  static std::latch disk(1);
  const std::shared_ptr<Node> node = *Node::Open({"name=one", "bind=127.0.0.1:0"});
  const absl::Status pushed = node->Call([](RunningMember& running) {
    static auto* const worker = new runtime::Worker(running.member().driver().loop());
    worker->Push([] { disk.wait(); }, [] {});
    return absl::OkStatus();
  });
  ASSERT_TRUE(pushed.ok());
  Node::Close(node);
  EXPECT_TRUE(HasCause(node->Leave(-1), errors::kMemberStopped));
}

TEST(StopTest, EndsAReadLoopAndKeepsTheHandleValid) {
  Guest guest("a");
  std::string last;
  std::thread reader([&] {
    while (const Owned<muster_event> event{muster_next(guest.get(), -1)}) last = event->type;
  });
  muster_stop(guest.get());
  reader.join();
  EXPECT_EQ(last, "self.stopped");
  muster_stop(guest.get());
  EXPECT_EQ(muster_ready(guest.get(), -1, nullptr), MUSTER_STOPPED);
}

}  // namespace
}  // namespace muster::embed
