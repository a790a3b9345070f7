#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "src/agent/history/history_file.h"
#include "src/agent/history/history_index.h"
#include "src/agent/history/history_keeper.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/member/test_host.h"
#include "tests/unit/runtime/loop.h"

namespace muster::agent {
namespace {

constexpr int64_t kSecond = 1'000'000;
constexpr int64_t kDay = 24 * 3600 * kSecond;
constexpr int64_t kToday = 20'000 * kDay;  // 2024-10-04

std::string TimeText(int64_t unix_us) {
  char text[32];
  const time_t seconds = unix_us / kSecond;
  std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S.000Z", std::gmtime(&seconds));
  return text;
}

api::StreamEvent Event(uint64_t number, int64_t time_us = kToday,
                       const std::string& type = "member.failed") {
  api::StreamEvent event;
  event.place = {3, number};
  event.type = type;
  event.data = "{\"id\":\"3-" + std::to_string(number) + "\",\"time\":\"" + TimeText(time_us) +
               "\",\"type\":\"" + type + "\",\"member\":{\"name\":\"db-2\"}}";
  event.time_us = time_us;
  return event;
}

std::string Numbers(const std::vector<api::StreamEvent>& events) {
  std::string text;
  for (const api::StreamEvent& event : events) {
    text += (text.empty() ? "" : " ") + std::to_string(event.place.number);
  }
  return text;
}

class Folder : public testing::Test {
 protected:
  void Write(const std::string& text) const { std::ofstream(path_, std::ios::app) << text; }
  std::string Content() const { return temp_.Read("history.jsonl"); }

  const TempFolder temp_;
  const std::string folder_ = temp_.path();
  const std::string path_ = temp_ / "history.jsonl";
};

class HistoryFileTest : public Folder {
 protected:
  void Append(const api::StreamEvent& event) {
    const absl::Status status = file_.Append(event.data + "\n");
    ASSERT_TRUE(status.ok()) << status;
  }
  std::string Read(const api::HistoryQuery& query = {}) {
    HistorySearch search(query);
    const absl::Status status = file_.Read(&search);
    return status.ok() ? Numbers(search.Finish()) : status.ToString();
  }

  HistoryFile file_{folder_};
};

TEST_F(HistoryFileTest, ReadsWhatWasAppended) {
  EXPECT_EQ(Read(), "") << "there is no file";
  EXPECT_FALSE(file_.ReadEnd().event);
  for (uint64_t i = 1; i <= 5; ++i) Append(Event(i, kToday + static_cast<int64_t>(i) * kSecond));
  EXPECT_EQ(Read(), "1 2 3 4 5");
  api::HistoryQuery query;
  query.max = 2;
  EXPECT_EQ(Read(query), "1 2");
  query.after = {3, 2};
  EXPECT_EQ(Read(query), "3 4") << "the next page";
  query.after = {3, 4};
  EXPECT_EQ(Read(query), "5");
  Append(Event(6));
  query.after = {3, 5};
  EXPECT_EQ(Read(query), "6");
  query.after = {3, 1};
  EXPECT_EQ(Read(query), "2 3") << "another reader";
  query.after = {};
  query.wants_last = true;
  EXPECT_EQ(Read(query), "5 6");
  query = {};
  query.since_us = kToday + 2 * kSecond;
  query.until_us = kToday + 4 * kSecond;
  EXPECT_EQ(Read(query), "2 3 4");
  EXPECT_EQ(file_.ReadEnd().event->place, (Sequence{3, 6}));
  struct stat info {};
  ASSERT_EQ(stat(path_.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0600u);
}

TEST_F(HistoryFileTest, ReadsOnlyWhatTheQuestionNeeds) {
  std::string text;
  for (uint64_t i = 1; i <= 1000; ++i) {
    text += Event(i, kToday + static_cast<int64_t>(i) * kSecond).data + "\n";
  }
  Write(text);
  ASSERT_TRUE(file_.Tidy(kToday).ok());
  Append(Event(1001, kToday + 1001 * kSecond));
  const std::pair<api::HistoryQuery, std::string> cases[] = {
      {{.since_us = kToday + 1000 * kSecond, .wants_last = true}, "1000 1001"},
      {{.max = 2, .wants_last = true}, "1000 1001"},
      {{.until_us = kToday + 65 * kSecond, .max = 2, .wants_last = true}, "64 65"},
      {{.after = {3, 511}, .max = 2}, "512 513"},
      {{.since_us = kToday + kDay}, ""}};
  for (const auto& [query, found] : cases) {
    const uint64_t before = file_.lines_read();
    EXPECT_EQ(Read(query), found);
    EXPECT_LE(file_.lines_read() - before, 2u * HistoryIndex::kBlockLines) << found;
  }
}

TEST_F(HistoryFileTest, StepsOfTheClockHideNoEvent) {
  for (uint64_t i = 1; i <= 200; ++i) {
    Append(Event(i, i == 7 || i == 199 ? kToday + kDay : i == 100 ? 0 : kToday));
  }
  for (const bool is_tidied : {false, true}) {
    if (is_tidied) {
      ASSERT_TRUE(file_.Tidy(kToday).ok());
    }
    EXPECT_EQ(Read({.since_us = kToday + 1, .wants_last = true}), "7 199");
    EXPECT_EQ(Read({.until_us = kToday - 1, .wants_last = true}), "100");
  }
}

TEST_F(HistoryFileTest, AFileThatWasCutOrReplacedIsReadAnew) {
  Append(Event(1));
  EXPECT_EQ(Read(), "1");
  std::filesystem::resize_file(path_, 0);
  Append(Event(2, kToday + kDay));
  EXPECT_EQ(Read({.since_us = kToday + 1}), "2");
  std::filesystem::rename(path_, path_ + ".1");
  Write(Event(3, kToday + 2 * kDay).data + "\n");
  EXPECT_EQ(Read({.since_us = kToday + 2 * kDay}), "3");
}

TEST_F(HistoryFileTest, UnwrittenLinesAreTheLastOnes) {
  for (uint64_t i = 1; i <= 3; ++i) Append(Event(i));
  HistorySearch search({.max = 2, .wants_last = true});
  ASSERT_TRUE(file_.Read(&search).ok());
  EXPECT_EQ(Numbers(search.Finish(Event(4).data + "\n")), "3 4");
}

TEST_F(HistoryFileTest, ATornLineHarmsNoOther) {
  Append(Event(1));
  Write(Event(2).data.substr(0, 40));
  EXPECT_EQ(file_.ReadEnd().event->place, (Sequence{3, 1}));
  Append(Event(3));
  EXPECT_EQ(Read(), "1 3");
  const absl::StatusOr<size_t> damaged = file_.Tidy(kToday);
  ASSERT_TRUE(damaged.ok());
  EXPECT_EQ(*damaged, 1u);
  EXPECT_EQ(Content(), Event(1).data + "\n" + Event(3).data + "\n");
}

TEST_F(HistoryFileTest, DamageIsSkippedAndRemoved) {
  Append(Event(1));
  Write(std::string(3000, '\0') + "\n{}\n[1]\nnull\n" + std::string(200'000, 'x') + "\n");
  Append(Event(2));
  Write("\xff\xfe\n");
  EXPECT_EQ(Read(), "1 2");
  EXPECT_EQ(*file_.Tidy(kToday), 6u);
  EXPECT_EQ(*file_.Tidy(kToday), 0u);
  EXPECT_EQ(Read(), "1 2");
}

TEST_F(HistoryFileTest, LinesOfALaterVersionStayBesideTheirNeighbour) {
  const std::string later = "{\"summary\":{\"failed\":3}}\n";
  Append(Event(1, kToday - 8 * kDay));
  Write(later);
  Append(Event(2));
  Write(later + "half\n");
  Append(Event(3));
  EXPECT_EQ(Read(), "1 2 3");
  EXPECT_EQ(*file_.Tidy(kToday), 1u);
  EXPECT_EQ(Content(), Event(2).data + "\n" + later + Event(3).data + "\n");
}

TEST_F(HistoryFileTest, AFullDiskLeavesNoHalfLine) {
  Append(Event(1));
  const auto old_handler = std::signal(SIGXFSZ, SIG_IGN);
  rlimit before{};
  getrlimit(RLIMIT_FSIZE, &before);
  const rlimit full = {Content().size() + 50, before.rlim_max};
  setrlimit(RLIMIT_FSIZE, &full);
  const absl::Status status = file_.Append(Event(2).data + "\n");
  setrlimit(RLIMIT_FSIZE, &before);
  std::signal(SIGXFSZ, old_handler);
  EXPECT_FALSE(status.ok());
  EXPECT_NE(status.ToString().find(path_), std::string::npos) << status;
  EXPECT_EQ(Content(), Event(1).data + "\n");
  Append(Event(2));
  EXPECT_EQ(Read(), "1 2");
}

TEST_F(HistoryFileTest, ForgetsWhatIsOlderThanAWeek) {
  Append(Event(1, kToday - 8 * kDay));
  Append(Event(2, kToday - 6 * kDay));
  Append(Event(3, 0));  // the host had no time yet
  Append(Event(4, kToday));
  EXPECT_EQ(*file_.Tidy(kToday), 0u);
  EXPECT_EQ(Read(), "2 3 4") << "a wrong clock costs no other entry";
}

TEST_F(HistoryFileTest, JoinsGoFirstIfThereAreTooMany) {
  std::string text = Event(1).data + "\n";
  for (uint64_t i = 2; i <= HistoryFile::kEntriesMax; ++i) {
    text += Event(i, kToday, "member.joined").data + "\n";
  }
  ASSERT_TRUE(file_.Append(text).ok());
  EXPECT_FALSE(file_.is_full());
  Append(Event(20'000));
  EXPECT_TRUE(file_.is_full());
  ASSERT_TRUE(file_.Tidy(kToday).ok());
  EXPECT_EQ(Read(), "1 20000");
  text.clear();
  for (uint64_t i = 1; i <= HistoryFile::kEntriesMax; ++i) text += Event(30'000 + i).data + "\n";
  ASSERT_TRUE(file_.Append(text).ok());
  ASSERT_TRUE(file_.Tidy(kToday).ok());
  const std::string left = Read();
  EXPECT_TRUE(left.starts_with("31001 31002 ")) << left.substr(0, 40);
  EXPECT_TRUE(left.ends_with(" 40000"));
}

TEST_F(HistoryFileTest, ServicesFillHalfOfItAtMost) {
  const auto service = [](uint64_t number, const std::string& from) {
    std::string text = Event(number, kToday, from == "null" ? "service.up" : "service.down").data;
    text.pop_back();
    return text + R"(,"service":{"name":"web"},"from":)" + from + "}\n";
  };
  // A member fails, an agent finds services, and then one of them fails all the time.
  std::string text = Event(1).data + "\n";
  for (uint64_t i = 2; i <= 5000; ++i) text += service(i, "null");
  for (uint64_t i = 5001; i <= 10'001; ++i) text += service(i, "\"up\"");
  ASSERT_TRUE(file_.Append(text).ok());
  ASSERT_TRUE(file_.Tidy(kToday).ok());
  const std::string left = Read();
  EXPECT_TRUE(left.starts_with("1 5502 5503 ")) << left.substr(0, 40);
  EXPECT_TRUE(left.ends_with(" 10001"));
}

TEST(RunWatchTest, SaysHowTheLastRunEnded) {
  const Clocks now = {kToday, 5 * kDay, 5 * kDay};
  const auto started = [&](const std::string& type, int64_t touched_us, bool is_restart = false) {
    const HistoryFile::End end = {Event(1, kToday - 100 * kSecond, type), touched_us};
    const api::SelfEvent event = RunWatch::Started(end, is_restart, now);
    EXPECT_EQ(event.type, "self.started");
    return event.reason + ", " + std::to_string((now.wall_us - event.last_ran_us) / kSecond);
  };
  EXPECT_EQ(started("self.stopped", kToday), "it had been stopped, 100");
  EXPECT_EQ(started("member.failed", kToday - 20 * kSecond), "it was killed, or it crashed, 20");
  EXPECT_EQ(started("member.failed", kToday - 20 * kSecond, true), "muster restart, 20");
  EXPECT_EQ(started("member.failed", kToday - 6 * kDay), "the host restarted, 100");
  const api::SelfEvent first = RunWatch::Started({}, false, now);
  EXPECT_EQ(first.reason, "first start");
  EXPECT_EQ(first.last_ran_us, 0);
  const HistoryFile::End future = {Event(1, kToday + kDay), kToday + kDay};
  EXPECT_EQ(RunWatch::Started(future, false, now).last_ran_us, 0) << "the clock was set back";
}

TEST(RunWatchTest, NoticesPausesAndStepsOfTheClock) {
  RunWatch watch({kToday, 100 * kSecond, 100 * kSecond});
  EXPECT_TRUE(watch.Look({kToday + kSecond, 101 * kSecond, 101 * kSecond}, 101 * kSecond).empty());
  const auto frozen =
      watch.Look({kToday + 11 * kSecond, 111 * kSecond, 111 * kSecond}, 102 * kSecond);
  ASSERT_EQ(frozen.size(), 1u);
  EXPECT_EQ(frozen[0].type, "self.paused");
  EXPECT_EQ(frozen[0].last_ran_us, kToday + kSecond);
  EXPECT_NE(frozen[0].reason.find("frozen"), std::string::npos);
  const auto slept =
      watch.Look({kToday + 3611 * kSecond, 3711 * kSecond, 112 * kSecond}, 112 * kSecond);
  ASSERT_EQ(slept.size(), 1u);
  EXPECT_EQ(slept[0].reason, "the host was suspended");
  const auto set_back =
      watch.Look({kToday + 12 * kSecond, 3712 * kSecond, 113 * kSecond}, 113 * kSecond);
  ASSERT_EQ(set_back.size(), 1u);
  EXPECT_EQ(set_back[0].type, "self.clock");
  EXPECT_EQ(set_back[0].reason, "the clock of the host was set 1h00m back");
}

TEST(RunWatchTest, APlannedSleepIsNoPause) {
  const auto at = [](int64_t seconds) {
    return Clocks{kToday + seconds * kSecond, seconds * kSecond, seconds * kSecond};
  };
  RunWatch watch(at(100));
  EXPECT_TRUE(watch.Look(at(110), 110 * kSecond).empty());
  EXPECT_TRUE(watch.Look(at(115), 120 * kSecond).empty()) << "input has woken it early";
  const auto late = watch.Look(at(124), 120 * kSecond);
  ASSERT_EQ(late.size(), 1u);
  EXPECT_EQ(late[0].last_ran_us, kToday + 119 * kSecond);
  const auto suspended = watch.Look({at(130).wall_us, 130 * kSecond, 125 * kSecond}, 134 * kSecond);
  ASSERT_EQ(suspended.size(), 1u) << "also if no deadline was missed";
  EXPECT_EQ(suspended[0].reason, "the host was suspended");
}

class HistoryKeeperTest : public Folder {
 protected:
  static constexpr size_t kEntriesMax = 200;

  // A job may write a file at this moment.
  void RemoveFolder() const {
    std::error_code error;
    for (int i = 0; i < 1000 && std::filesystem::exists(folder_); ++i) {
      std::filesystem::remove_all(folder_, error);
    }
    ASSERT_FALSE(std::filesystem::exists(folder_)) << error.message();
  }
  void TearDown() override { Drain(); }
  void Start(bool is_restart = false) {
    keeper_ = std::make_unique<HistoryKeeper>(&writer_, kEntriesMax);
    keeper_->Start(
        is_restart,
        [this](const api::SelfEvent& event) {
          told_.push_back(event.type + ": " + event.reason);
          keeper_->Add(Event(++number_, TimeNow(), event.type));
        },
        [] { return TimePoint::Never(); });
  }
  void Drain() {
    EXPECT_TRUE(member::Flush(loop_, writer_));
    uv_run(loop_.get(), UV_RUN_DEFAULT);
  }
  static int64_t TimeNow() { return Clocks::Now().wall_us; }
  std::string Read() {
    std::string found = "nothing";
    keeper_->Read({}, [&](absl::StatusOr<std::vector<api::StreamEvent>> events) {
      found = events.ok() ? Numbers(*events) : events.status().ToString();
    });
    EXPECT_EQ(found, "nothing") << "never within the call";
    EXPECT_TRUE(loop_.RunUntil([&] { return found != "nothing"; }));
    return found;
  }

  runtime::Loop loop_;
  member::FolderWriter writer_{loop_.get(), folder_};
  std::unique_ptr<HistoryKeeper> keeper_;
  std::vector<std::string> told_;
  uint64_t number_ = 0;
};

TEST_F(HistoryKeeperTest, KeepsEventsAcrossRuns) {
  Start();
  for (int i = 0; i < 100; ++i) keeper_->Add(Event(++number_, TimeNow()));
  const std::string all = Read();
  EXPECT_TRUE(all.starts_with("1 2 3 ") && all.ends_with(" 99 100 101")) << all;
  keeper_->Add(Event(++number_, TimeNow()));
  Drain();  // without a last word
  Start();
  EXPECT_EQ(told_, (std::vector<std::string>{"self.started: first start",
                                             "self.started: it was killed, or it crashed"}));
  EXPECT_TRUE(Read().ends_with(" 101 102 103"));
  keeper_->Add(Event(++number_, TimeNow(), "self.stopped"));
  Drain();
  Start(true);
  EXPECT_EQ(told_.back(), "self.started: muster restart");
}

TEST_F(HistoryKeeperTest, ItsOnlyTimerIsThatOfTheTouch) {
  Start();
  std::vector<uint64_t> periods_ms;
  uv_walk(
      loop_.get(),
      [](uv_handle_t* handle, void* periods) {
        if (handle->type != UV_TIMER || uv_is_active(handle) == 0) return;
        static_cast<std::vector<uint64_t>*>(periods)->push_back(
            uv_timer_get_repeat(reinterpret_cast<uv_timer_t*>(handle)));
      },
      &periods_ms);
  EXPECT_EQ(periods_ms, std::vector<uint64_t>{HistoryKeeper::kTouchEveryMs});
}

TEST_F(HistoryKeeperTest, EventsWaitWhileTheDiskFails) {
  Start();
  EXPECT_EQ(Read(), "1");
  RemoveFolder();
  keeper_->Add(Event(++number_, TimeNow()));
  ASSERT_TRUE(loop_.RunUntil([&] { return !writer_.state().error.Line().empty(); }));
  keeper_->Add(Event(++number_, TimeNow()));
  EXPECT_EQ(Read(), "2 3") << "from memory";
  std::filesystem::create_directory(folder_);
  Drain();
  EXPECT_EQ(writer_.state().error.Line(), "");
  EXPECT_EQ(Read(), "2 3");
  const std::string content = Content();
  EXPECT_EQ(std::count(content.begin(), content.end(), '\n'), 2);
}

TEST_F(HistoryKeeperTest, NoEventIsWrittenTwiceIfTheFileCannotBeCut) {
  std::string lines;
  const int64_t now_us = TimeNow();
  while (number_ < kEntriesMax) lines += Event(++number_, now_us).data + "\n";
  Write(lines);
  // In the place of the shorter copy.
  std::filesystem::create_directory(folder_ + "/history.jsonl.new");
  Start();
  Drain();
  keeper_->Add(Event(++number_, TimeNow()));
  Drain();
  EXPECT_FALSE(writer_.state().error.ok());
  EXPECT_EQ(static_cast<uint64_t>(std::ranges::count(Content(), '\n')), number_);
  std::filesystem::remove(folder_ + "/history.jsonl.new");
  Drain();
  EXPECT_TRUE(writer_.state().error.ok());
  EXPECT_LT(static_cast<size_t>(std::ranges::count(Content(), '\n')), kEntriesMax);
}

TEST_F(HistoryKeeperTest, LossIsAPartOfTheHistory) {
  Write("half a li\n");
  Start();
  ASSERT_TRUE(loop_.RunUntil([&] { return told_.size() == 2; }));
  EXPECT_EQ(told_[1], "history.lost: 1 event is missing here: the file was damaged");
  Drain();  // an earlier write that still succeeds would report the loss without the error
  RemoveFolder();
  api::StreamEvent large = Event(++number_, TimeNow());
  large.data.insert(
      1, "\"detail\":\"" + std::string(HistoryKeeper::kWaitingBytesMax / 3, 'x') + "\",");
  for (int i = 0; i < 4; ++i) keeper_->Add(large);
  ASSERT_TRUE(loop_.RunUntil([&] { return !writer_.state().error.Line().empty(); }));
  keeper_->Add(large);
  std::filesystem::create_directory(folder_);
  Drain();
  // It tells of a loss in parts if a batch ends in between.
  std::string losses;
  for (size_t i = 2; i < told_.size(); ++i) {
    EXPECT_TRUE(told_[i].starts_with("history.lost: ")) << told_[i];
    losses += told_[i];
  }
  EXPECT_NE(losses.find(folder_), std::string::npos) << "the error of the disk: " << losses;
}

}  // namespace
}  // namespace muster::agent
