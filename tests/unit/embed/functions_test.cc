#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "src/embed/include/muster.h"
#include "src/embed/node.h"
#include "src/runtime/event_log.h"
#include "tests/unit/embed/guest.h"

namespace muster::embed {
namespace {

using ::testing::HasSubstr;

bool IsReadable(int fd) {
  pollfd wanted = {fd, POLLIN, 0};
  return poll(&wanted, 1, 0) == 1;
}

TEST(LibraryTest, AnEventArrivesByteForByteAndANewMemberGetsTheValue) {
  Guest first("first", {"zone=a"});
  const std::string payload("a\0b", 3);
  ASSERT_EQ(muster_send(first.get(), "config", "k", payload.data(), payload.size(), MUSTER_RETAIN,
                        nullptr),
            MUSTER_OK);
  Guest second("second", {"join=" + first.address()});
  const Owned<const muster_event*> values(muster_retained(second.get(), "config"));
  ASSERT_NE(values.get()[0], nullptr);
  const muster_event& value = *values.get()[0];
  EXPECT_EQ(std::string(value.payload, value.size), payload);
  EXPECT_STREQ(value.key, "k");
  EXPECT_EQ(value.is_retained, 1);
  EXPECT_STREQ(value.member->name, "first");
  EXPECT_STREQ(value.member->zone, "a");
  EXPECT_EQ(values.get()[1], nullptr);
}

TEST(LibraryTest, TagFiltersCanBeNegatedAndWarnIfTheyCannotMatch) {
  Guest guest("first", {"tag=app.track=stable"});
  const Owned<muster_list> list(muster_members(guest.get(), nullptr));
  for (const char* tag : {"app.track", "app.track!=canary", "other!=a", "!other"}) {
    EXPECT_EQ(muster_owner(list.get(), "key", tag), list->at[0]) << tag;
  }
  for (const char* tag : {"!app.track", "app.track!=stable", "app", "a:b", "a:b"}) {
    EXPECT_EQ(muster_owner(list.get(), "key", tag), nullptr) << tag;
  }
  const Owned<muster_list> servers(muster_members(guest.get(), "web-*"));
  for (const char* expected : {"'a:b' can never match", "'web-*' can never match"}) {
    std::string line;
    while (!line.contains("filter.invalid")) {
      const auto event = guest.SkipTo("log");
      ASSERT_NE(event, nullptr);
      line = event->detail;
    }
    EXPECT_NE(line.find(expected), std::string::npos) << line;
  }
}

TEST(LibraryTest, AServiceGoesUpDrainsAndIsWithdrawn) {
  Guest first("first");
  Guest second("second", {"join=" + first.address()});
  ASSERT_EQ(muster_offer(second.get(), "web:8080", "up", nullptr), MUSTER_OK);
  const auto up = first.SkipTo("service.up");
  ASSERT_NE(up, nullptr);
  EXPECT_STREQ(up->name, "web");
  EXPECT_STREQ(up->member->address, "127.0.0.1:8080");
  const Owned<muster_list> servers(muster_members(first.get(), "web"));
  ASSERT_EQ(servers->count, 1u);
  EXPECT_EQ(muster_owner(servers.get(), "key", nullptr), servers->at[0]);
  EXPECT_EQ(muster_owner(servers.get(), "key", "no=tag"), nullptr);
  ASSERT_EQ(muster_offer(second.get(), "web:8080", "draining", nullptr), MUSTER_OK);
  EXPECT_NE(first.SkipTo("service.draining"), nullptr);
  ASSERT_EQ(muster_offer(second.get(), "web:8080", nullptr, nullptr), MUSTER_OK);
  EXPECT_NE(first.SkipTo("service.down"), nullptr);
  EXPECT_EQ(muster_offer(second.get(), "web:8080", nullptr, nullptr), MUSTER_INVALID);
}

TEST(LibraryTest, NewTagsKeepTheZone) {
  Guest guest("one", {"zone=a", "tag=old=1"});
  const char* const tags[] = {"role=db", nullptr};
  ASSERT_EQ(muster_set_tags(guest.get(), tags, nullptr), MUSTER_OK);
  const Owned<muster_list> list(muster_members(guest.get(), nullptr));
  EXPECT_STREQ(list->at[0]->tags[0], "role=db");
  EXPECT_STREQ(list->at[0]->tags[1], "zone=a");
  EXPECT_EQ(list->at[0]->tags[2], nullptr);
}

TEST(LibraryTest, AfterALeaveFunctionsReportTheStopAndDoNotBlock) {
  Guest guest("one");
  ASSERT_EQ(muster_leave(guest.get(), kLongMs, nullptr), MUSTER_OK);
  EXPECT_TRUE(IsReadable(muster_fd(guest.get())));
  EXPECT_STREQ(guest.SkipTo("self.stopped")->detail, "it left the cluster");
  EXPECT_FALSE(IsReadable(muster_fd(guest.get())));
  EXPECT_EQ(muster_next(guest.get(), -1), nullptr);
  EXPECT_EQ(muster_leave(guest.get(), -1, nullptr), MUSTER_OK);
  EXPECT_EQ(muster_ready(guest.get(), -1, &guest.error), MUSTER_STOPPED);
  EXPECT_STREQ(guest.error.cause, "member_stopped");
  const Owned<muster_list> list(muster_members(guest.get(), nullptr));
  EXPECT_EQ(list->count, 0u);
  EXPECT_THAT(list->doubt, HasSubstr("it left the cluster"));
  EXPECT_EQ(muster_retained(guest.get(), nullptr), nullptr);
  EXPECT_EQ(muster_counters(guest.get()), nullptr);
}

TEST(LibraryTest, AMemberThatHasNotJoinedSaysWhy) {
  const std::string join = "join=" + Guest("gone").address();
  const char* const settings[] = {"name=one", "bind=127.0.0.2:0", join.c_str(), nullptr};
  muster_error error;
  muster_node* const node = muster_open(settings, &error);
  EXPECT_EQ(muster_join(node, join.c_str() + 5, kLongMs, &error), MUSTER_FAILED);
  EXPECT_STREQ(error.cause, "peer_refuses");
  EXPECT_EQ(muster_ready(node, 50, &error), MUSTER_TIMEOUT);
  EXPECT_STREQ(error.cause, "peer_refuses");
  EXPECT_THAT(Owned<muster_list>(muster_members(node, nullptr))->doubt, HasSubstr("not joined"));
  muster_close(node);
}

TEST(LibraryTest, WrongArgumentsAreErrors) {
  Guest guest("one");
  muster_node* const node = guest.get();
  const char* const bad_tags[] = {"no-value", nullptr};
  for (const int code :
       {muster_ready(nullptr, 0, nullptr), muster_join(node, nullptr, kLongMs, nullptr),
        muster_join(node, "exec:true", kLongMs, nullptr), muster_away(node, -1, nullptr),
        muster_set_tags(node, bad_tags, nullptr), muster_offer(node, nullptr, "up", nullptr),
        muster_offer(node, "web:65536", "up", nullptr), muster_offer(node, "a b:1", "up", nullptr),
        muster_offer(node, "web:1", "fine", nullptr),
        muster_send(node, nullptr, nullptr, "", 0, 0, nullptr),
        muster_send(node, "e", nullptr, nullptr, 1, 0, nullptr),
        muster_send(node, "e", nullptr, "", SIZE_MAX, 0, nullptr),
        muster_send(node, "e", nullptr, "x", 1, MUSTER_RETAIN, nullptr),
        muster_send(node, "e", nullptr, "x", 1, MUSTER_FORCE, nullptr),
        muster_replace_key(node, "", MUSTER_RETAIN, nullptr)}) {
    EXPECT_EQ(code, MUSTER_INVALID);
  }
  EXPECT_EQ(muster_open(nullptr, nullptr), nullptr);
  EXPECT_EQ(muster_next(nullptr, -1), nullptr);
  EXPECT_EQ(muster_members(nullptr, nullptr), nullptr);
  EXPECT_EQ(muster_owner(nullptr, "key", nullptr), nullptr);
  EXPECT_EQ(muster_fd(nullptr), -1);
  muster_close(nullptr);
  muster_free(nullptr);
}

TEST(LibraryTest, ALongErrorKeepsItsRemedy) {
  const std::string name = "name=" + std::string(2000, '!');
  const char* const settings[] = {name.c_str(), "bind=127.0.0.1:0", nullptr};
  muster_error error;
  EXPECT_EQ(muster_open(settings, &error), nullptr);
  EXPECT_EQ(error.code, MUSTER_INVALID);
  EXPECT_THAT(error.text, ::testing::EndsWith("\n  try: choose one with --name NAME"));
}

TEST(LibraryTest, AQueueOverflowReplacesUnreadEventsWithOneReset) {
  const std::shared_ptr<Node> node = *Node::Open({"name=one", "bind=127.0.0.1:0"});
  // Overflow the queue by the number of events, and then by their size.
  for (const auto& [count, bytes] :
       {std::pair<size_t, size_t>{Node::kQueue.count + 1, 1}, {17, Node::kQueue.bytes / 16}}) {
    while (node->Next(0)) continue;
    const absl::Status logged = node->Call([count = count, bytes = bytes](RunningMember&) {
      for (size_t i = 0; i < count; ++i) runtime::LogError(std::string(bytes, 'x'));
      return absl::OkStatus();
    });
    ASSERT_TRUE(logged.ok());
    EXPECT_STREQ(node->Next(0).value_or(LibraryEvent()).type, "reset");
    EXPECT_EQ(node->Next(0).value_or(LibraryEvent()).name, "error");
  }
  EXPECT_EQ(node->resets(), 2u);
  Node::Close(node);
}

}  // namespace
}  // namespace muster::embed
