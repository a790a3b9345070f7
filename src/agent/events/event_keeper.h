#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/folder_watch.h"
#include "src/agent/common/pool_queue.h"
#include "src/agent/events/cursor_table.h"
#include "src/agent/events/event_backlog.h"
#include "src/agent/events/event_sender.h"
#include "src/api/offer/parts.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/event_report.h"
#include "src/core/events/port.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"
#include "src/store/journal/journal.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// Takes the node's reports on user events, has them written, and then shows them to readers. So a
// reader never saw an event that a crash can undo.
//
// Batches are written on libuv's thread pool, one at a time; what comes meanwhile is the next
// batch. A batch begins at once if somebody waits for it: the sender of an own event, or a member
// event behind it. Otherwise it begins kPauseMs after the last one. Without readers, it waits for
// kPauseWithoutReadersMs: after a crash, the node fetches these events again.
//
// If the disk fails, or a batch takes longer than kPatienceMs, events go on without being written.
// They wait in memory, and are written when the disk works again.
class EventKeeper : public api::UserEvents {
 public:
  static constexpr uint64_t kPauseMs = 100;
  static constexpr uint64_t kPauseWithoutReadersMs = 1000;
  static constexpr uint64_t kPatienceMs = 200;
  static constexpr uint64_t kRetryMs = 5000;
  // How often an idle agent notes that it is there. The next run must know how long it was away.
  static constexpr uint64_t kLifeSignMs = uint64_t{24} * 3600 * 1000;
  static constexpr uint64_t kCloseMs = 1000;

  struct Options {
    uv_loop_t* loop = nullptr;
    std::string folder;
    store::JournalLimits limits = {};
    HostId self;
    uint64_t epoch = 0;            // of this run
    FolderWatch* watch = nullptr;  // must outlive the keeper
  };
  // Reads the file. Blocks, so call it before the loop runs. If the file cannot be used, the keeper
  // works without it.
  explicit EventKeeper(const Options& options);
  EventKeeper(const EventKeeper&) = delete;
  EventKeeper& operator=(const EventKeeper&) = delete;

  // What the node's guest needs. Call it once.
  core::events::Start TakeStart() { return std::move(start_); }
  // The node, as the driver offers it. Its functions must work until `closed` has run.
  struct Node {
    core::events::Port* port = nullptr;
    EventSender::Run run;
    std::function<std::string(const HostId& id)> name_of;  // empty: unknown
  };
  // Call it before the loop runs.
  void Attach(Node node);
  // For the driver's configuration. Calls neither the driver nor a reader.
  void OnReports(const std::vector<core::EventReport>& reports);

  // Writes all that waits now, for a restart. `flushed` runs later, on the loop: after kPatienceMs
  // at most, if the disk does not work.
  void Flush(std::function<void()> flushed);
  // Writes the last events. `closed` runs later, on the loop, after kCloseMs at most. clean ==
  // false means that the disk still hangs: then neither the keeper nor the loop can be destroyed.
  void Close(std::function<void(bool clean)> closed);

  // ---- api::UserEvents ----
  Sequence newest() const override { return stream_.newest(); }
  void Publish(std::function<void(const Sequence& place)> publish) override;
  void Listen(std::function<void(const store::JournalEntry&)> listener) override;
  void Read(const Sequence& after, size_t max, ReadDone done) override;
  const store::JournalCursor* FindCursor(const std::string& name) const override;
  absl::Status SetCursor(const std::string& name, const Sequence& after) override;
  void Send(core::events::Draft draft, std::function<void(const Sent&)> done) override {
    sender_.Send(std::move(draft), std::move(done));
  }
  std::vector<UserEventRef> retained() const override { return port_->retained(); }
  core::events::Stats stats() const override { return port_->stats(); }

 private:
  void Load(uint64_t epoch);
  void Take(const core::EventReport& report);
  void AddEntry(store::JournalEntry entry, TimePoint time);
  void Plan();  // sets the timer, or begins a batch at once
  void StartTimer(uint64_t delay_ms);
  void OnTimer();
  void BeginWrite();
  void EndWrite(const absl::Status& status);
  void ShowUntil(const Sequence& last);
  void ShowAll();
  void EndFlush();
  void WriteRest();  // then closes everything
  void Closed(bool clean);

  const HostId self_;
  FolderWatch& watch_;
  core::events::Start start_;
  core::events::Port* port_ = nullptr;
  std::function<std::string(const HostId& id)> name_of_;

  store::Journal journal_;  // only the pool uses it
  PoolQueue pool_;
  runtime::PostQueue posts_;
  runtime::Timer timer_;  // for the next batch, or for the patience with the present one
  EventBacklog backlog_;
  bool is_urgent_ = false;   // somebody waits for the next batch
  bool is_failing_ = false;  // the last batch was not written
  bool is_late_ = false;     // the present batch takes too long
  bool has_written_ = false;
  uint64_t last_write_ms_ = 0;

  EventStream stream_{Sequence()};
  CursorTable cursors_;
  Sequence own_shown_;
  EventSender sender_;
  std::function<void()> flushed_;
  bool is_closing_ = false;
  std::function<void(bool clean)> closed_;
};

}  // namespace muster::agent
