#include "src/agent/events/batch_watch.h"

#include <algorithm>
#include <utility>

#include "src/runtime/loop/clock.h"

namespace muster::agent {

BatchWatch::BatchWatch(uv_loop_t* loop, const std::string& folder,
                       const store::JournalLimits& limits, uint64_t timeout_ms,
                       EventBacklog* backlog, Hooks hooks)
    : timeout_ms_(timeout_ms),
      backlog_(*backlog),
      hooks_(std::move(hooks)),
      pending_(loop, folder, limits),
      slow_timer_(loop, runtime::Timer::kBackground),
      late_timer_(loop, runtime::Timer::kBackground) {}

void BatchWatch::Add(const store::JournalEntry& entry, bool is_own) {
  added_.place = entry.place;
  if (!entry.event) return;
  ++added_.events;
  if (is_own) added_.own = std::max(added_.own, entry.event->sequence);
}

void BatchWatch::Check() {
  if (!backlog_.is_writing() || stored_.place == added_.place) return;
  if (!is_late_ && !late_timer_.is_active()) {
    late_timer_.Start(timeout_ms_, [this] {
      is_late_ = true;
      hooks_.on_late();
    });
  }
  if (!copies_ || is_moving_ || !pending_.can_write()) return;
  const store::JournalTime now = {runtime::UnixMicrosNow(), runtime::MonotonicNow()};
  pending_.Write(&backlog_, added_.place, link_, now, [this, mark = added_](bool is_written) {
    if (is_written) NoteStored(mark);
    Check();
  });
}

BatchWatch::Mark BatchWatch::BeginBatch(const store::PendingFile::Link& link, bool may_copy) {
  link_ = link;
  if (may_copy) {
    slow_timer_.Start(timeout_ms_ / 4, [this] {
      copies_ = true;
      Check();
    });
  }
  Check();
  return added_;
}

void BatchWatch::EndBatch(const Mark& mark, bool is_written) {
  copies_ = is_late_ = false;
  slow_timer_.Stop();
  late_timer_.Stop();
  if (!is_written) return;
  pending_.OnJournalWritten(mark.place);
  NoteStored(mark);
}

BatchWatch::Mark BatchWatch::BeginMove() {
  is_moving_ = true;
  return added_;
}

void BatchWatch::EndMove(const Mark& mark, bool is_written) {
  is_moving_ = false;
  if (is_written) {
    pending_.OnJournalWritten(mark.place);
    NoteStored(mark);
  }
  Check();
}

bool BatchWatch::AwaitCopy(std::function<void()> then) {
  if (!pending_.is_writing()) return false;
  pending_.WhenIdle(std::move(then));
  return true;
}

void BatchWatch::Close() {
  slow_timer_.Close();
  late_timer_.Close();
}

void BatchWatch::NoteStored(const Mark& mark) {
  if (mark.place <= stored_.place) return;
  stored_ = mark;
  is_late_ = false;
  late_timer_.Stop();
  hooks_.on_stored(mark);
}

}  // namespace muster::agent
