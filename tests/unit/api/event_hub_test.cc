#include "src/api/offer/event_hub.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "src/api/offer/event_filter.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class Hub : public testing::Test {
 protected:
  static constexpr size_t kEventsMax = 8;
  Hub() { hub_.set_backlog({kEventsMax}); }

  std::unique_ptr<EventReader> Read(std::vector<std::string> types = {},
                                    const std::string& name = "",
                                    std::optional<Sequence> after = std::nullopt) {
    return std::make_unique<EventReader>(
        &hub_, EventReader::Options{*EventFilter::Create(std::move(types), name), after,
                                    [this] { ++wakes_; }});
  }
  void User(const std::string& name = "any", const std::string& key = "") {
    backend_.events.Arrive(name, "", key);
  }
  void Fail(const std::string& member = "n2") {
    core::Event event;
    event.type = core::EventType::kMemberFailed;
    event.member = backend_.AddMember(member).id;
    hub_.Publish(backend_.time, event);
  }
  void AnswerDisk() { backend_.events.Run(); }
  // The places of all events that are there now.
  static std::string All(EventReader& reader) {
    std::string all;
    while (const std::optional<StreamEvent> event = reader.Next()) {
      all += (all.empty() ? "" : " ") + event->place.ToString();
      if (event->type == "reset") all += "!";
    }
    return all;
  }

  FakeBackend backend_;
  EventHub hub_{&backend_};
  int wakes_ = 0;
};

TEST_F(Hub, ReadersBeginAtNow) {
  User();
  EXPECT_FALSE(backend_.events.listener) << "nobody reads";
  EXPECT_EQ(hub_.kept_events(), 0u);
  const auto reader = Read();
  EXPECT_EQ(reader->place(), (Sequence{3, 1}));
  EXPECT_FALSE(reader->Next());
  User();
  Fail();
  EXPECT_EQ(wakes_, 1) << "once for each time that it waits";
  EXPECT_EQ(All(*reader), "3-2 3-3");
  EXPECT_EQ(backend_.events.reads, 0);
}

TEST_F(Hub, AnEventHasTheTimeOfItsVerdict) {
  core::Event event;
  event.type = core::EventType::kMemberFailed;
  event.member = backend_.AddMember("n2").id;
  hub_.Publish(backend_.time - Duration::Millis(7), event);
  ASSERT_EQ(backend_.past.events.size(), 1u);
  EXPECT_EQ(backend_.past.events[0].time_us, backend_.now_us() - 7'000);
}

TEST_F(Hub, TheHistoryNeedsNoReaderAndEndsWithTheRun) {
  Fail();
  hub_.Publish(SelfEvent{"self.stopped", "it was stopped"});
  hub_.Close();
  Fail();
  ASSERT_EQ(backend_.past.events.size(), 2u);
  EXPECT_EQ(backend_.past.events[0].name, "n2");
  EXPECT_EQ(backend_.past.events[1].type, "self.stopped");
}

TEST_F(Hub, AFloodOfJoinsIsCutShortInTheHistoryButNotForReaders) {
  core::Event event;
  event.type = core::EventType::kMemberJoined;
  event.member = backend_.AddMember("n2").id;
  const std::vector<StreamEvent>& history = backend_.past.events;
  for (size_t i = 0; i < EventHub::kArrivalsMax + 3; ++i) hub_.Publish(backend_.time, event);
  ASSERT_EQ(history.size(), EventHub::kArrivalsMax + 1);
  EXPECT_EQ(history.back().type, "history.lost");

  const auto others = Read({"member.joined"}, "n3");
  hub_.Publish(backend_.time, event);
  EXPECT_EQ(history.back().type, "history.lost");
  auto reader = Read({"member.joined"}, "n2");
  hub_.Publish(backend_.time, event);
  EXPECT_TRUE(reader->Next());
  reader.reset();

  const size_t before = history.size();
  backend_.time += EventHub::kArrivalsWithin;
  hub_.Publish(backend_.time, event);
  EXPECT_EQ(history.size(), before + 1);
}

TEST_F(Hub, KeepsNothingThatEverybodyHasRead) {
  const auto fast = Read();
  auto slow = Read();
  for (int i = 0; i < 3; ++i) User();
  EXPECT_EQ(All(*fast), "3-1 3-2 3-3");
  EXPECT_EQ(hub_.kept_events(), 3u);
  slow.reset();
  EXPECT_EQ(hub_.kept_events(), 0u);
  EXPECT_EQ(hub_.kept_bytes(), 0u);
}

TEST_F(Hub, FiltersByTypeAndName) {
  const auto failures = Read({"member.failed"});
  const auto caches = Read({"user", "gap"}, "cache.*");
  const auto web = Read({}, "web-*");
  User("cache.drop");
  User("deploy");
  Fail("web-1");
  backend_.events.ArriveGap({9, 1}, {9, 2});
  hub_.Publish(StoreEvent::kFailed, "");
  EXPECT_EQ(All(*failures), "3-3");
  EXPECT_EQ(All(*caches), "3-1 3-4");
  EXPECT_EQ(All(*web), "3-3 3-4") << "a gap can concern every name";
}

TEST_F(Hub, AReaderHasNoShareInEventsThatItDoesNotWant) {
  const auto failures = Read({"member.failed"});
  const auto caches = Read({"user"}, "cache.*");
  EXPECT_EQ(All(*failures) + All(*caches), "");
  for (size_t i = 0; i < 3 * kEventsMax; ++i) User("cache");
  EXPECT_EQ(wakes_, 0);
  EXPECT_EQ(hub_.kept_events(), 0u);
  EXPECT_EQ(failures->place(), (Sequence{3, 24})) << "a cursor may pass them";
  Fail();
  EXPECT_EQ(failures->place(), (Sequence{3, 24}));
  EXPECT_EQ(All(*failures), "3-25");
  EXPECT_EQ(backend_.events.reads, 0) << "it has not fallen behind";
}

TEST_F(Hub, EachKindOfPatternFindsItsEventsOnce) {
  std::vector<std::unique_ptr<EventReader>> readers;
  for (const char* name : {"", "*", "a*", "a.b", "a.?", "a.[bc]", "a\\.b", "*.b"}) {
    readers.push_back(Read({"user", "user"}, name));
  }
  const auto others = {Read({}, "a"), Read({}, "a.bc"), Read({}, "b*")};
  User("a.b");
  for (const auto& reader : readers) EXPECT_EQ(All(*reader), "3-1");
  for (const auto& reader : others) EXPECT_EQ(All(*reader), "");
}

TEST_F(Hub, AllReadersShareOneText) {
  const auto first = Read();
  const auto second = Read({"user"});
  User();
  const auto event = first->NextShared();
  ASSERT_NE(event, nullptr);
  EXPECT_EQ(second->NextShared(), event);
}

TEST_F(Hub, WrongFiltersAreNamed) {
  EXPECT_NE(EventFilter::Create({"member.died"}, "").status().ToString().find("'member.died'"),
            std::string::npos);
  EXPECT_NE(EventFilter::Create({}, "[a").status().ToString().find("[a"), std::string::npos);
}

TEST_F(Hub, ALaterEventWithTheSameKeyReplacesAnUnreadOne) {
  const auto fast = Read();
  const auto slow = Read();
  User("config", "a");
  EXPECT_EQ(All(*fast), "3-1");
  User("config", "b");
  User("other", "a");
  User("config", "a");
  EXPECT_EQ(All(*fast), "3-2 3-3 3-4");
  EXPECT_EQ(All(*slow), "3-2 3-3 3-4");
  User("config", "a");
  EXPECT_EQ(All(*slow), "3-5");
}

TEST_F(Hub, OldEventsComeFromDiskAndThenNewOnes) {
  for (int i = 0; i < 70; ++i) User();
  const auto reader = Read({}, "", Sequence{3, 3});
  EXPECT_EQ(All(*reader), "");
  User();  // both on disk and in the hub
  Fail();
  size_t count = 0;
  Sequence last{3, 3};
  while (!backend_.events.later.empty()) {
    AnswerDisk();
    while (const std::optional<StreamEvent> event = reader->Next()) {
      EXPECT_EQ(event->place, last.Next()) << "each once, in order";
      last = event->place;
      ++count;
    }
  }
  EXPECT_EQ(count, 69u);
  EXPECT_EQ(last, (Sequence{3, 72}));
  EXPECT_EQ(backend_.events.reads, 3) << "in pages";
}

TEST_F(Hub, EventsOnDiskCanBeTooOld) {
  for (int i = 0; i < 4; ++i) Fail();
  for (int i = 0; i < 4; ++i) backend_.past.events[static_cast<size_t>(i)].time_us = 100 + i;
  EventReader reader(&hub_, {{}, Sequence{3, 0}, [] {}, 102});
  EXPECT_FALSE(reader.Next());
  AnswerDisk();
  User();  // new events are never too old
  EXPECT_EQ(All(reader), "3-3 3-4 3-5");
}

TEST_F(Hub, ASlowReaderOfAllEventsLosesNone) {
  const auto reader = Read();
  const auto of_users = Read({"user"});
  User();
  EXPECT_EQ(All(*reader), "3-1");
  EXPECT_EQ(All(*of_users), "3-1");
  User();
  for (size_t i = 0; i < kEventsMax; ++i) Fail();
  EXPECT_EQ(hub_.kept_events(), kEventsMax);
  EXPECT_EQ(All(*reader) + All(*of_users), "");
  AnswerDisk();
  EXPECT_EQ(All(*reader), "3-2 3-3 3-4 3-5 3-6 3-7 3-8 3-9 3-10");
  EXPECT_EQ(All(*of_users), "3-2");
  User();
  EXPECT_EQ(All(*reader), "3-11");
  EXPECT_EQ(All(*of_users), "3-11");
}

TEST_F(Hub, TheBacklogIsBoundedInBytesToo) {
  hub_.set_backlog({.bytes_max = 20'000});
  const auto slow = Read();
  for (int i = 0; i < 5; ++i) User(std::string(4000, 'x'));
  EXPECT_LE(hub_.kept_bytes(), 20'000u);
  EXPECT_EQ(All(*slow), "");
  AnswerDisk();
  EXPECT_EQ(All(*slow), "3-1 3-2 3-3 3-4 3-5");
}

TEST_F(Hub, AFailingDiskIsToldAndThenNewEventsCome) {
  for (int i = 0; i < 3; ++i) User();
  const auto reader = Read({"user"}, "", Sequence{3, 1});
  backend_.events.read_status = absl::UnavailableError("the disk is broken");
  EXPECT_FALSE(reader->Next());
  AnswerDisk();
  const std::optional<StreamEvent> reset = reader->Next();
  ASSERT_TRUE(reset);
  EXPECT_EQ(reset->type, "reset");
  EXPECT_EQ((*ParseJson(reset->data))["detail"], "the disk is broken");
  User();
  EXPECT_EQ(All(*reader), "3-4");
}

TEST_F(Hub, TheDiskMayAnswerTooLate) {
  User();
  auto reader = Read({}, "", Sequence{3, 0});
  EXPECT_FALSE(reader->Next());
  reader.reset();
  AnswerDisk();
  EXPECT_EQ(wakes_, 0);
}

TEST_F(Hub, AReaderGetsAGapThatEndsAfterItsStart) {
  User();
  const auto reader = Read({}, "", Sequence{3, 0});
  User();
  User();
  // The journal drops the first two events before the reader's first page.
  std::vector<store::JournalEntry>& journal = backend_.events.entries;
  journal.erase(journal.begin());
  journal[0].kind = store::JournalEntry::Kind::kGap;
  journal[0].event = nullptr;
  EXPECT_FALSE(reader->Next());
  AnswerDisk();
  User();
  EXPECT_EQ(reader->Next().value_or(StreamEvent()).type, "gap");
  EXPECT_EQ(All(*reader), "3-3 3-4");
}

}  // namespace
}  // namespace muster::api
