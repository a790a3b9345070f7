#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/events/batch_watch.h"
#include "src/agent/events/cursor_table.h"
#include "src/agent/events/event_backlog.h"
#include "src/agent/events/event_ids.h"
#include "src/agent/events/unread_past.h"
#include "src/agent/events/waiting_senders.h"
#include "src/api/offer/parts.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/member/common/folder_writer.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"
#include "src/store/journal/journal.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// Takes the node's reports on user events, has them written, and then shows them to readers. So a
// reader never saw an event that a crash can undo.
//
// Batches are written one at a time; what comes meanwhile is the next batch. A batch begins at once
// if somebody waits for it: the sender of an own event, or a member event behind it. So does a full
// one. Otherwise it begins kPauseMs after the last one. Without readers, it waits for
// kPauseWithoutReadersMs: after a crash, the node fetches these events again.
//
// A sync follows kSyncMs after the first batch that has none. So it does not delay the sender, and
// an idle keeper has nothing to sync.
//
// If the disk fails, or BatchWatch finds that it takes longer than kPatienceMs, events go on
// without being written, and their senders are told so. They wait in memory, and are written when
// the disk works again.
class EventKeeper : public api::UserEvents {
 public:
  static constexpr uint64_t kPauseMs = 100;
  // After a full batch, the pause ends early if no event arrives for this long.
  static constexpr uint64_t kBurstEndMs = 20;
  static constexpr uint64_t kPauseWithoutReadersMs = 1000;
  // With the longest pause, this leaves the disk 500 ms of the 2 s that the manual promises.
  static constexpr uint64_t kSyncMs = 500;
  static constexpr uint64_t kPatienceMs = 200;
  static constexpr uint64_t kRetryMs = 5000;
  // A batch of this size begins at once. With kBehindAfter times as much, senders wait for this
  // host.
  static constexpr size_t kFullEvents = 512;
  static constexpr size_t kFullBytes = size_t{256} * 1024;
  static constexpr size_t kBehindAfter = 4;
  // How often an idle agent notes that it is there. The next run must know how long it was away.
  static constexpr uint64_t kLifeSignMs = uint64_t{24} * 3600 * 1000;
  // Cursors are swept with the first batch after this time.
  static constexpr uint64_t kSweepMs = uint64_t{3600} * 1000;
  // No event reports that the level of the cluster has risen, so it is polled until then.
  static constexpr uint64_t kLevelPollMs = 1000;

  struct Options {
    member::FolderWriter* folder = nullptr;
    store::JournalLimits limits = {};
    HostId self;
    uint64_t epoch = 0;  // of this run
    uint64_t patience_ms = kPatienceMs;
    uint64_t first_number = 0;  // see event_ids.h
  };
  // Reads the file. Blocks, so call it before the loop runs. If the file cannot be used, the keeper
  // works without it, and tries again every kRetryMs.
  explicit EventKeeper(const Options& options);

  // What the node's guest needs. Call it once.
  core::events::Start TakeStart() { return std::move(start_); }
  // The node, as the driver offers it. Its functions must work until the loop has ended.
  struct Node {
    core::events::Port* port = nullptr;
    // Runs a command in which the port may be used. As runtime::Driver::Command.
    std::function<absl::Status(const std::function<void()>& command)> run;
    std::function<std::string(const HostId& id)> name_of;  // empty: unknown
  };
  // Call it before the loop runs.
  void Attach(Node node) { node_ = std::move(node); }
  // For the driver's configuration. Calls neither the driver nor a reader.
  void OnReports(const std::vector<core::EventReport>& reports);

  void ReserveForHandler(const std::string& cursor) { cursors_.ReserveForHandler(cursor); }
  void EndReservations() { cursors_.EndReservations(); }

  // Whether this run has begun without its file.
  bool lacks_past() const { return unread_.has_value(); }
  // Moves the file to the shelf, as that of `cluster`, and goes on with a new one. Readers keep
  // their places. `forget` must make the node's guest begin anew. It runs when no batch is under
  // way.
  void SetAside(const std::string& cluster, std::function<void()> forget,
                member::FolderWriter::Done done);

  // Shows what waits. The next Flush() of the folder writes it, and closes the file. The keeper
  // must live until the loop has ended.
  void Close();
  // Both log the number of events that the disk has not taken. Call the first one when a stop
  // begins, because a frozen disk can block it, and the second one just before the process ends.
  void WarnOfUnsavedEvents() const;
  void WarnOfDroppedEvents() const;

  // ---- api::UserEvents ----
  Sequence newest() const override { return stream_.newest(); }
  bool IsOwnId(const Sequence& id) const override { return ids_.Contains(id, newest()); }
  void Publish(std::function<void(const Sequence& place)> publish) override;
  void Listen(std::function<void(const store::JournalEntry&)> listener) override;
  void Read(const Sequence& after, size_t max, ReadDone done) override;
  bool IsOfHandler(const std::string& name) const override { return cursors_.IsOfHandler(name); }
  const store::JournalCursor* FindCursor(const std::string& name) const override;
  absl::Status SetCursor(const std::string& name, const Sequence& after) override;
  void SetHandlerMatch(const std::string& cursor, const std::string& match) override;
  std::shared_ptr<void> HoldCursor(const std::string& name) override { return cursors_.Hold(name); }
  std::vector<api::CursorState> cursors() const override { return cursors_.List(); }
  void RemoveCursor(const std::string& name) override;
  void Send(core::events::Draft draft, std::function<void(const Sent&)> done) override;
  void SendAll(std::span<const core::events::Draft> drafts,
               std::function<void(const SentAll&)> done) override;
  std::vector<UserEventRef> retained() const override { return node_.port->retained(); }
  core::events::Stats stats() const override { return node_.port->stats(); }

 private:
  void Load(uint64_t epoch);
  void LoadLate();
  void TakePast(store::Journal::Contents past);
  void Take(const core::EventReport& report);
  void AddEntry(store::JournalEntry entry, TimePoint time);
  bool KeepsRemovals() const;
  void WatchLevel();
  bool HasChanges() const;
  store::Journal::Label NextLabel() const;
  bool HasBatches(size_t count);  // whether so many full ones wait
  void Plan();                    // sets the timer, or begins a batch at once
  void StartTimer(uint64_t delay_ms);
  void OnTimer();
  void BeginWrite();
  void EndWrite(const absl::Status& status, const BatchWatch::Mark& last);
  void Sync();
  void ShowUntil(const Sequence& last);
  void ShowAll();
  void Hurry();

  const HostId self_;
  member::FolderWriter& folder_;
  core::events::Start start_;
  Node node_;

  store::Journal journal_;  // only the jobs of the folder use it
  runtime::PostQueue posts_;
  runtime::Timer timer_;       // for the next batch, or for the report that the present one hangs
  runtime::Timer sync_timer_;  // active while a batch is written, but not synced
  runtime::Timer level_timer_;
  store::Journal::Label label_;       // of the last batch that was written
  bool had_peers_ = true;             // in an earlier run
  std::optional<UnreadPast> unread_;  // set if this run began without its file
  EventBacklog backlog_;
  BatchWatch watch_;
  bool is_urgent_ = false;   // somebody waits for the next batch
  bool is_failing_ = false;  // the last batch was not written
  bool was_full_ = false;    // the last batch reached kFullEvents or kFullBytes
  bool has_written_ = false;
  uint64_t last_write_ms_ = 0;

  EventStream stream_{Sequence()};
  CursorTable cursors_;
  uint64_t next_sweep_ms_ = 0;  // of the cursors
  EventIdRange ids_;
  Sequence released_;  // the last own event that may leave
  WaitingSenders senders_;
  bool is_closing_ = false;
};

}  // namespace muster::agent
