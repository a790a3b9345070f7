#include "src/agent/events/event_keeper.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "src/runtime/loop/clock.h"
#include "tests/testing/temp_folder.h"
#include "tests/testing/timing.h"
#include "tests/unit/agent/log_lines.h"
#include "tests/unit/member/test_host.h"
#include "tests/unit/runtime/loop.h"

namespace muster::agent {
namespace {

using core::EventReport;
using store::JournalEntry;
using Strings = std::vector<std::string>;

constexpr HostId kSelf = {1, 1};
constexpr HostId kPeer = {2, 2};

core::events::Draft Draft(const std::string& payload, size_t receipts = 0) {
  core::events::Draft draft;
  draft.name = "deploy";
  draft.payload = payload;
  draft.receipts = receipts;
  return draft;
}

// A node whose driver passes on reports after each command.
class FakeNode : public core::events::Port {
 public:
  explicit FakeNode(uint64_t epoch) : last_{epoch, 0} {}

  void Attach(EventKeeper* keeper) {
    keeper_ = keeper;
    keeper->Attach({this,
                    [this](const std::function<void()>& command) {
                      if (is_closed) return absl::UnavailableError("closing");
                      command();
                      Flush();
                      return absl::OkStatus();
                    },
                    [](const HostId& id) { return id == kSelf ? "self" : "peer"; }});
  }
  void Flush() {
    const std::vector<EventReport> reports = std::exchange(reports_, {});
    if (!reports.empty()) keeper_->OnReports(reports);
  }
  void Report(EventReport report) {
    reports_.push_back(std::move(report));
    Flush();
  }
  UserEventRef Event(const HostId& sender, const Sequence& sequence, const std::string& payload) {
    auto event = std::make_shared<UserEvent>();
    event->sender = sender;
    event->sequence = sequence;
    event->sent_at = runtime::MonotonicNow();
    event->name = "deploy";
    event->payload = payload;
    return event;
  }
  // The next event of the peer arrives.
  void Receive(const std::string& payload) {
    Report({.event = Event(kPeer, {7, ++received_}, payload)});
  }

  core::events::SendResult Send(core::events::Draft draft) override {
    core::events::SendResult result;
    if (draft.name.empty()) {
      result.status = absl::InvalidArgumentError("no name");
      return result;
    }
    last_ = last_.Next();
    result.sequence = last_;
    reports_.push_back({.event = Event(kSelf, last_, draft.payload)});
    if (draft.receipts > 0) {
      result.request = last_.number;
      // If nobody else is there, the receipts are complete at once.
      reports_.push_back({.kind = EventReport::Kind::kReceipts,
                          .request = result.request,
                          .expected = 2,
                          .missing = {kPeer}});
    }
    return result;
  }
  void Written(const Sequence& last) override { written = last; }
  std::vector<UserEventRef> retained() const override { return {}; }
  core::events::Stats stats() const override { return {}; }
  void Drain() override {}
  void SetBehind(bool now) override { is_behind = now; }
  bool is_behind = false;
  core::Proof proof() const override { return {}; }

  bool is_closed = false;
  Sequence written;

 private:
  EventKeeper* keeper_ = nullptr;
  std::vector<EventReport> reports_;
  Sequence last_;
  uint64_t received_ = 0;
};

class EventKeeperTest : public testing::Test {
 protected:
  void SetUp() override { Start(); }
  void TearDown() override { Stop(); }

  // By default the keeper waits for the disk, however busy the machine is.
  void Start(uint64_t patience_ms = runtime::Loop::kLimitMs) {
    ++epoch_;
    keeper_ = std::make_unique<EventKeeper>(EventKeeper::Options{
        .folder = &writer_, .self = kSelf, .epoch = epoch_, .patience_ms = patience_ms});
    start_ = keeper_->TakeStart();
    node_ = std::make_unique<FakeNode>(epoch_);
    node_->Attach(keeper_.get());
    seen_.clear();
    keeper_->Listen([this](const JournalEntry& entry) { seen_.push_back(TextOf(entry)); });
  }
  void Stop() {
    keeper_->Close();
    EXPECT_TRUE(member::Flush(loop_, writer_));
    uv_run(loop_.get(), UV_RUN_DEFAULT);  // the thread of the pending file can still work
  }
  // Returns why the event is not stored.
  std::string SendAndWait(const std::string& payload, size_t receipts = 0) {
    std::optional<std::string> unsaved;
    keeper_->Send(Draft(payload, receipts), [&](const auto& sent) { unsaved = sent.unsaved; });
    EXPECT_TRUE(loop_.RunUntil([&] { return unsaved.has_value(); }));
    return unsaved.value_or("no response");
  }

  static std::string TextOf(const JournalEntry& entry) {
    return entry.sender_name + ":" + (entry.event ? entry.event->payload : "gap");
  }
  // What a new run would find now.
  // Reads a copy, because a journal expects to be alone with its file. It sets damaged ones aside.
  Strings OnDisk(bool with_pending = false) const {
    const TempFolder copy;
    std::error_code ignored;
    for (const char* file : {"/events.db", "/events.db-wal", "/events.db-pending"}) {
      if (!with_pending && std::string_view(file).ends_with("pending")) continue;
      std::filesystem::copy_file(folder_ + file, copy.path() + file, ignored);
    }
    store::Journal journal(copy.path(), {});
    Strings found;
    if (!journal.Load({runtime::UnixMicrosNow(), runtime::MonotonicNow()}).ok()) return {"error"};
    const std::vector<JournalEntry> entries = *journal.Read({}, 1000);
    for (const JournalEntry& entry : entries) found.push_back(TextOf(entry));
    return found;
  }
  Strings Read(const Sequence& after, size_t max = 100) {
    Strings found = {"no answer"};
    keeper_->Read(after, max, [&](const absl::StatusOr<std::vector<JournalEntry>>& entries) {
      found.clear();
      if (!entries.ok()) found.push_back(std::string(entries.status().message()));
      if (entries.ok())
        for (const JournalEntry& entry : *entries) found.push_back(TextOf(entry));
    });
    EXPECT_EQ(found, Strings{"no answer"}) << "never within the call";
    EXPECT_TRUE(loop_.RunUntil([&] { return found != Strings{"no answer"}; }));
    return found;
  }
  bool WaitSeen(const Strings& wanted) {
    return loop_.RunUntil([&] { return seen_ == wanted; });
  }

  const TempFolder temp_;
  const std::string folder_ = temp_.path();
  runtime::Loop loop_;
  member::FolderWriter writer_{loop_.get(), folder_};
  uint64_t epoch_ = 4;
  std::unique_ptr<EventKeeper> keeper_;
  std::unique_ptr<FakeNode> node_;
  core::events::Start start_;
  Strings seen_;
};

TEST_F(EventKeeperTest, AnOwnEventIsOnDiskBeforeItLeavesAndBeforeAnybodySeesIt) {
  Strings on_disk;
  keeper_->Listen([&](const JournalEntry&) {
    on_disk = OnDisk();
    EXPECT_FALSE(node_->written.is_set());
  });
  bool is_done = false;
  ASSERT_EQ(uv_loop_alive(loop_.get()), 0);
  keeper_->Send(Draft("1"), [&](const EventKeeper::Sent& sent) {
    is_done = true;
    EXPECT_TRUE(sent.result.status.ok());
    EXPECT_EQ(sent.result.sequence, (Sequence{5, 1}));
    EXPECT_EQ(node_->written, (Sequence{5, 1}));
  });
  EXPECT_FALSE(is_done);
  EXPECT_FALSE(node_->written.is_set());
  EXPECT_NE(uv_loop_alive(loop_.get()), 0) << "the write begins at once";
  ASSERT_TRUE(loop_.RunUntil([&] { return is_done; }));
  EXPECT_EQ(on_disk, Strings{"self:1"});
}

TEST_F(EventKeeperTest, ARefusalAndReceiptsComeLater) {
  Strings answers;
  keeper_->Send({}, [&](const EventKeeper::Sent& sent) {
    answers.push_back(std::string(sent.result.status.message()));
  });
  keeper_->Send(Draft("", 2), [&](const EventKeeper::Sent& sent) {
    answers.push_back(std::to_string(sent.expected) + "-" + std::to_string(sent.missing.size()));
  });
  EXPECT_TRUE(answers.empty());
  EXPECT_TRUE(loop_.RunUntil([&] { return answers == (Strings{"no name", "2-1"}); }));
  node_->is_closed = true;
  keeper_->Send(Draft(""), [&](const EventKeeper::Sent& sent) {
    answers.push_back(std::string(sent.result.status.message()));
  });
  EXPECT_TRUE(loop_.RunUntil([&] { return answers.back() == "closing"; }));
}

TEST_F(EventKeeperTest, TheNextRunGoesOnWhereThisOneEnded) {
  node_->Receive("1");
  node_->Report(
      {.kind = EventReport::Kind::kGap, .sender = {3, 3}, .first = {1, 1}, .last = {1, 4}});
  node_->Report({.kind = EventReport::Kind::kBegin, .sender = {4, 4}, .last = {1, 9}});
  keeper_->Send(Draft("2"), [](const EventKeeper::Sent&) {});
  ASSERT_TRUE(WaitSeen({"peer:1", "peer:gap", "self:2"}));
  node_->Receive("3");  // still waits when the agent stops
  Stop();
  EXPECT_EQ(OnDisk(), (Strings{"peer:1", "peer:gap", "self:2", "peer:3"}));

  Start();
  EXPECT_LT(start_.away, Duration::Seconds(60));
  EXPECT_EQ(start_.history.size(), 3u);
  Strings marks;
  for (const core::events::SenderMark& mark : start_.senders) {
    marks.push_back(std::to_string(mark.sender.lo) + ":" + mark.last.ToString());
  }
  std::sort(marks.begin(), marks.end());
  EXPECT_EQ(marks, (Strings{"1:5-1", "2:7-2", "3:1-4", "4:1-9"}));
  EXPECT_EQ(keeper_->newest(), (Sequence{6, 0}));
  EXPECT_EQ(Read({}), (Strings{"peer:1", "peer:gap", "self:2", "peer:3"}));
  EXPECT_EQ(Read({}, 1), Strings{"peer:1"});
  EXPECT_EQ(Read(keeper_->newest()), Strings());
}

TEST_F(EventKeeperTest, RetainedEventsAreThereAtTheNextStart) {
  const auto retain = [this](uint64_t number, const std::string& payload, bool is_shown,
                             EventReport::Kind kind) {
    auto event = std::make_shared<UserEvent>(*node_->Event(kPeer, {7, number}, payload));
    event->key = "key";
    event->version = 100 + number;
    node_->Report({.kind = kind, .event = event, .is_shown = is_shown});
  };
  retain(1, "first", true, EventReport::Kind::kEvent);
  retain(5, "newest", true, EventReport::Kind::kValue);
  retain(2, "late", false, EventReport::Kind::kEvent);
  ASSERT_TRUE(WaitSeen({"peer:first", "peer:newest"}));
  Stop();
  Start();
  ASSERT_EQ(start_.retained.size(), 1u);
  EXPECT_EQ(start_.retained[0]->payload, "newest");
  ASSERT_EQ(start_.senders.size(), 1u);
  EXPECT_EQ(start_.senders[0].last, (Sequence{7, 2})) << "a value by itself is in no order";
  EXPECT_EQ(Read({}), Strings{"peer:newest"});
}

TEST_F(EventKeeperTest, PlacesRiseEvenIfAnEpochWasNotSaved) {
  node_->Receive("1");
  Stop();
  epoch_ = 1;
  Start();
  EXPECT_EQ(keeper_->newest(), (Sequence{6, 0}));
}

TEST_F(EventKeeperTest, AMemberEventComesBehindTheEventsBeforeIt) {
  keeper_->Publish([&](const Sequence& place) { seen_.push_back(place.ToString()); });
  EXPECT_EQ(seen_, Strings{"5-1"}) << "within the call";
  node_->Receive("1");
  keeper_->Publish([&](const Sequence& place) { seen_.push_back(place.ToString()); });
  EXPECT_EQ(seen_.size(), 1u);
  EXPECT_TRUE(WaitSeen({"5-1", "peer:1", "5-3"}));
  EXPECT_EQ(keeper_->newest(), (Sequence{5, 3}));
}

TEST_F(EventKeeperTest, WithoutReadersEventsWaitForCompany) {
  keeper_->Listen(nullptr);
  node_->Receive("1");
  EXPECT_FALSE(
      loop_.RunUntil([&] { return !OnDisk().empty(); }, EventKeeper::kPauseWithoutReadersMs / 2));
  node_->Receive("2");
  EXPECT_TRUE(loop_.RunUntil([&] { return OnDisk() == (Strings{"peer:1", "peer:2"}); }));
}

TEST_F(EventKeeperTest, TheLastEventsOfABurstDoNotWaitForTheEntirePause) {
  SendAndWait("creates the journal");
  // The burst queues behind this write, so it forms one batch even if the pause has ended.
  keeper_->Send(Draft("starts a write", 0), [](const auto&) {});
  for (size_t i = 0; i < EventKeeper::kFullEvents; ++i) node_->Receive("x");
  ASSERT_TRUE(member::Flush(loop_, writer_));
  node_->Receive("last");
  // Timers and jobs both run in order, so the speed of the machine does not matter.
  Strings written;
  runtime::Timer timer(loop_.get());
  timer.Start(EventKeeper::kBurstEndMs + 1, [&] {
    writer_.Run([this] { return OnDisk(); }, [&](Strings events) { written = std::move(events); });
  });
  ASSERT_TRUE(loop_.RunUntil([&] { return !written.empty(); }));
  EXPECT_EQ(written.back(), "peer:last");
}

TEST_F(EventKeeperTest, ARestartWaitsUntilEverythingIsWritten) {
  keeper_->Listen(nullptr);
  for (const bool is_writing : {false, true}) {
    const Strings before = OnDisk();
    node_->Receive("1");
    if (is_writing) {
      keeper_->Send(Draft("2"), [](const EventKeeper::Sent&) {});
      node_->Receive("3");
    }
    ASSERT_TRUE(member::Flush(loop_, writer_));
    EXPECT_EQ(OnDisk().size(), before.size() + (is_writing ? 3 : 1));
  }
}

TEST_F(EventKeeperTest, AnIdleKeeperDoesNothing) {
  node_->Receive("1");
  ASSERT_TRUE(WaitSeen({"peer:1"}));
  EXPECT_EQ(uv_loop_alive(loop_.get()), 0);
  const auto written = std::filesystem::last_write_time(folder_ + "/events.db-wal");
  EXPECT_FALSE(loop_.RunUntil(
      [&] { return std::filesystem::last_write_time(folder_ + "/events.db-wal") != written; },
      3 * EventKeeper::kPauseWithoutReadersMs));
}

TEST_F(EventKeeperTest, AnAgentWithoutEventsStillNotesThatItWasThere) {
  EXPECT_EQ(start_.away, Duration::Max());
  ASSERT_TRUE(loop_.RunUntil([&] { return std::filesystem::exists(folder_ + "/events.db"); }));
  Stop();
  Start();
  EXPECT_LT(start_.away, Duration::Seconds(60));
}

TEST_F(EventKeeperTest, CursorsOutliveTheAgent) {
  EXPECT_EQ(keeper_->FindCursor("cache"), nullptr);
  node_->Receive("1");
  ASSERT_TRUE(WaitSeen({"peer:1"}));
  EXPECT_TRUE(keeper_->SetCursor("cache", keeper_->newest()).ok());
  const absl::Status refused = keeper_->SetCursor("cache", keeper_->newest().Next());
  EXPECT_EQ(refused.message(), "there is no event 5-2 yet; the newest one is 5-1");
  Stop();
  Start();
  ASSERT_NE(keeper_->FindCursor("cache"), nullptr);
  EXPECT_EQ(keeper_->FindCursor("cache")->after, (Sequence{5, 1}));
}

TEST_F(EventKeeperTest, ARemovedCursorStaysAway) {
  ASSERT_TRUE(keeper_->SetCursor("written", {}).ok());
  Stop();
  Start();
  for (const char* name : {"unwritten", "again"}) ASSERT_TRUE(keeper_->SetCursor(name, {}).ok());
  for (const char* name : {"written", "unwritten", "again"}) keeper_->RemoveCursor(name);
  ASSERT_TRUE(keeper_->SetCursor("again", {}).ok());
  Stop();
  Start();
  ASSERT_EQ(keeper_->cursors().size(), 1u);
  EXPECT_EQ(keeper_->cursors()[0].name, "again");
}

TEST_F(EventKeeperTest, TheDaysOfACursorPassAcrossRunsUnlessTheClockWasWrong) {
  for (const auto& [days_ago, stays] : {std::pair(29, true), {31, false}, {15'000, true}}) {
    Stop();
    std::filesystem::remove(folder_ + "/events.db");
    const store::JournalTime then = {
        runtime::UnixMicrosNow() - int64_t{days_ago} * 24 * 3600 * 1'000'000,
        runtime::MonotonicNow()};
    store::Journal journal(folder_, {});
    ASSERT_TRUE(journal.Load(then).ok());
    store::JournalBatch batch;
    batch.cursors = {{"job", {}, then.monotonic}};
    ASSERT_TRUE(journal.Write(batch, then).ok());
    journal.Close();
    Start();
    EXPECT_EQ(keeper_->FindCursor("job") != nullptr, stays) << days_ago;
  }
}

// ---- Disks that fail ----

TEST_F(EventKeeperTest, EventsGoOnWithoutADisk) {
  std::filesystem::create_directory(folder_ + "/events.db");
  keeper_->Send(Draft("1"), [](const EventKeeper::Sent&) {});
  ASSERT_TRUE(WaitSeen({"self:1"}));
  EXPECT_EQ(node_->written, (Sequence{5, 1}));
  EXPECT_NE(writer_.state().error.Line().find(folder_ + "/events.db"), std::string::npos)
      << writer_.state().error.Line();
  node_->Receive("2");
  ASSERT_TRUE(WaitSeen({"self:1", "peer:2"}));
  std::filesystem::remove(folder_ + "/events.db");
  EXPECT_EQ(Read({}), (Strings{"self:1", "peer:2"})) << "from memory";
  EXPECT_TRUE(loop_.RunUntil([&] { return writer_.state().error.Line().empty(); }));
  EXPECT_EQ(OnDisk(), (Strings{"self:1", "peer:2"})) << "written later";
  EXPECT_EQ(Read({}), (Strings{"self:1", "peer:2"})) << "and not twice";
}

// Holds up the thread of the folder, so that writes wait.
class Blockade {
 public:
  explicit Blockade(member::FolderWriter* folder) {
    folder->Run([end = end_.get_future().share()] { return end.get(); }, [](bool) {},
                runtime::Worker::kUrgent);
  }
  ~Blockade() { end_.set_value(true); }

 private:
  std::promise<bool> end_;
};

TEST_F(EventKeeperTest, EventsDoNotWaitForASlowDisk) {
  Stop();
  Start(EventKeeper::kPatienceMs);
  node_->Receive("1");
  ASSERT_TRUE(WaitSeen({"peer:1"}));
  ASSERT_TRUE(member::Flush(loop_, writer_));
  {
    const Blockade blockade(&writer_);
    keeper_->Send(Draft("2"), [](const EventKeeper::Sent&) {});
    ASSERT_TRUE(WaitSeen({"peer:1", "self:2"}));
    EXPECT_EQ(node_->written, (Sequence{epoch_, 1}));
    node_->Receive("3");
    ASSERT_TRUE(WaitSeen({"peer:1", "self:2", "peer:3"}));
    EXPECT_EQ(OnDisk(), Strings{"peer:1"});
    EXPECT_FALSE(member::Flush(loop_, writer_, member::FolderWriter::kPatienceMs))
        << "a stop or a restart does not wait either";
  }
  EXPECT_TRUE(loop_.RunUntil([&] { return OnDisk().size() == 3; }));
  EXPECT_EQ(OnDisk(), (Strings{"peer:1", "self:2", "peer:3"}));
  EXPECT_EQ(seen_.size(), 3u) << "nobody sees an event twice";
}

TIMING_TEST_F(EventKeeperTest, EventsBehindAnFsyncAreStoredInThePendingFile,
              CpuOrDiskStall(Duration::Seconds(1))) {
  Stop();
  Start(2000);
  {
    const Blockade blockade(&writer_);
    ASSERT_EQ(SendAndWait("1"), "");
    node_->Receive("2");
    ASSERT_EQ(SendAndWait("3", 2), "");
    EXPECT_EQ(OnDisk(), Strings());
    EXPECT_EQ(OnDisk(/*with_pending=*/true), (Strings{"self:1", "peer:2", "self:3"}))
        << kNeverRetried;
  }
  EXPECT_TRUE(
      loop_.RunUntil([&] { return !std::filesystem::exists(folder_ + "/events.db-pending"); }));
  EXPECT_EQ(OnDisk(), (Strings{"self:1", "peer:2", "self:3"})) << kNeverRetried;
  EXPECT_EQ(seen_, OnDisk());
}

TEST_F(EventKeeperTest, AHiddenRemovalIsStoredButReachesNoReader) {
  auto removal = std::make_shared<UserEvent>(*node_->Event(kPeer, {6, 1}, ""));
  removal->key = "gone";
  removal->version = 2;
  node_->Report({.kind = EventReport::Kind::kValue, .event = removal, .is_shown = false});
  node_->Receive("1");
  EXPECT_TRUE(WaitSeen({"peer:1"}));
  Stop();
  Start();
  EXPECT_EQ(Read({}), Strings{"peer:1"});
  ASSERT_EQ(start_.retained.size(), 1u);
  EXPECT_EQ(start_.retained[0]->key, "gone");
}

TEST_F(EventKeeperTest, EachResponseSaysSoUntilTheWritesHaveCaughtUp) {
  Stop();
  Start(EventKeeper::kPatienceMs);
  std::filesystem::create_directory(folder_ + "/events.db-pending.new");
  {
    const Blockade blockade(&writer_);
    EXPECT_NE(SendAndWait("1"), "");
    EXPECT_NE(SendAndWait("2", 2), "");
    std::optional<std::string> of_batch;
    keeper_->SendAll(std::vector{Draft("3")}, [&](const auto& all) { of_batch = all.unsaved; });
    ASSERT_TRUE(loop_.RunUntil([&] { return of_batch.has_value(); }));
    EXPECT_NE(of_batch, "");
    const LogLines log;
    keeper_->WarnOfDroppedEvents();
    EXPECT_EQ(log.Count("event=events.dropped events=3"), 1);
  }
  EXPECT_TRUE(loop_.RunUntil([&] { return SendAndWait("4").empty(); }));
  const LogLines log;
  keeper_->WarnOfDroppedEvents();
  EXPECT_EQ(log.Count("events.dropped"), 0);
}

TEST(EventIds, OfAnotherDataFolderAreNotOwnOnes) {
  const uint64_t own = FirstEventNumber(kSelf);
  const uint64_t other = FirstEventNumber(kPeer);
  const EventIdRange range{own, {}};
  const Sequence newest{3, own + 50};
  for (const Sequence id : {newest, {3, own}, {2, own + 900}, {2, 17}, {3, 1}, Sequence()}) {
    EXPECT_TRUE(range.Contains(id, newest)) << id.ToString();
  }
  for (const Sequence id :
       {newest.Next(), {4, own}, {4, 17}, {3, 17}, {3, other + 17}, {1, other + 17}}) {
    EXPECT_FALSE(range.Contains(id, newest)) << id.ToString();
  }
  EXPECT_TRUE((EventIdRange{own, {2, other + 20}}.Contains({1, other + 17}, newest)))
      << "the identity was deleted, but not the events";
  EventIdRange upgraded{own, {}};
  upgraded.NoteStored({1, 5});
  upgraded.NoteStored({2, own + 5});
  EXPECT_TRUE(upgraded.Contains({1, 17}, newest));
  EXPECT_FALSE(upgraded.Contains({2, 17}, newest));
  const Sequence end_of_long_run{2, own + 5'000'000'000};
  EXPECT_TRUE((EventIdRange{own, end_of_long_run}.Contains(end_of_long_run.Next(), newest)));
}

TEST_F(EventKeeperTest, AnUnreadableFileIsToldAtTheStart) {
  Stop();
  std::filesystem::remove_all(folder_ + "/events.db");
  std::filesystem::create_directory(folder_ + "/events.db");
  Start();
  EXPECT_NE(writer_.state().error.Line().find("; then run `muster restart`"), std::string::npos)
      << writer_.state().error.Line();
  node_->Receive("1");
  EXPECT_TRUE(WaitSeen({"peer:1"}));
}

TEST_F(EventKeeperTest, AFileThatIsReadLateGivesGapsAndNoOldEventBehindNewerOnes) {
  for (const char* name : {"idle", "eager"}) ASSERT_TRUE(keeper_->SetCursor(name, {}).ok());
  node_->Receive("stored");
  Stop();
  const std::string file = folder_ + "/events.db";
  std::filesystem::rename(file, file + ".away");
  std::filesystem::create_directory(file);
  Start();
  ASSERT_TRUE(keeper_->SetCursor("eager", keeper_->newest()).ok());
  node_->Report({.kind = EventReport::Kind::kBegin, .sender = kPeer, .last = {7, 4}});
  node_->Report({.event = node_->Event(kPeer, {7, 5}, "new")});
  ASSERT_TRUE(WaitSeen({"peer:new"}));

  Strings gaps;
  keeper_->Listen([&](const JournalEntry& gap) {
    gaps.push_back(gap.first.ToString() + ".." + gap.last.ToString());
  });
  std::filesystem::remove(file);
  std::filesystem::rename(file + ".away", file);
  ASSERT_TRUE(loop_.RunUntil([&] { return writer_.state().error.ok(); }));
  EXPECT_EQ(gaps, (Strings{"7-1..7-1", "7-2..7-4"}));
  EXPECT_EQ(Read(keeper_->FindCursor("eager")->after), (Strings{"peer:new", "peer:gap"}))
      << "the journal unites neighbouring gaps";
  ASSERT_NE(keeper_->FindCursor("idle"), nullptr);
  EXPECT_EQ(Read(keeper_->FindCursor("idle")->after, 2), (Strings{"peer:stored", "peer:new"}));

  node_->Report({.kind = EventReport::Kind::kBegin, .sender = {3, 3}, .last = {2, 9}});
  EXPECT_TRUE(loop_.RunUntil([&] { return gaps.size() == 3 && gaps[2] == "1-1..2-9"; }));
  keeper_->Listen(nullptr);
}

TEST_F(EventKeeperTest, PlacesRiseAboveEachCursor) {
  ASSERT_TRUE(keeper_->SetCursor("job", keeper_->newest()).ok());
  Stop();
  epoch_ = 1;
  Start();
  EXPECT_EQ(keeper_->newest(), (Sequence{6, 0}));
}

TEST_F(EventKeeperTest, ManyEventsShareOneWaitForTheDisk) {
  std::vector<core::events::Draft> drafts(4);
  for (const size_t i : {0u, 1u, 3u})
    drafts[i] = {.name = "deploy", .key = "", .payload = std::to_string(i)};
  std::optional<EventKeeper::SentAll> sent;
  keeper_->SendAll(drafts, [&](const EventKeeper::SentAll& all) {
    sent = all;
    EXPECT_EQ(OnDisk(), (Strings{"self:0", "self:1"}));
  });
  EXPECT_FALSE(sent);
  ASSERT_TRUE(member::Flush(loop_, writer_));
  ASSERT_TRUE(sent);
  EXPECT_EQ(sent.value_or(EventKeeper::SentAll()).taken,
            (std::vector<Sequence>{{epoch_, 1}, {epoch_, 2}}));
  EXPECT_FALSE(sent.value_or(EventKeeper::SentAll()).refusal.status.ok());
}

TEST_F(EventKeeperTest, TheNodeLearnsWhenTheDiskIsBehind) {
  // The loop does not run, so the first batch does not end.
  for (size_t i = 0; i < (EventKeeper::kBehindAfter + 1) * EventKeeper::kFullEvents; ++i)
    node_->Receive("x");
  EXPECT_TRUE(node_->is_behind);
  ASSERT_TRUE(member::Flush(loop_, writer_));
  EXPECT_FALSE(node_->is_behind);
}

}  // namespace
}  // namespace muster::agent
