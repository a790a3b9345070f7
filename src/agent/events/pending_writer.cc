#include "src/agent/events/pending_writer.h"

#include <memory>
#include <utility>

namespace muster::agent {

void PendingWriter::Write(EventBacklog* backlog, const Sequence& last,
                          const store::PendingFile::Link& link, const store::JournalTime& now,
                          std::function<void(bool is_written)> done) {
  const bool appends = std::exchange(appends_, true);
  store::JournalBatch batch = backlog->CopyAfter(appends ? last_ : Sequence());
  last_ = last;
  is_writing_ = true;
  const auto is_written = std::make_shared<bool>(false);
  worker_.Push(
      [this, appends, batch = std::move(batch), link, now, is_written] {
        *is_written =
            (appends ? file_.Append(batch, link, now, bytes_max_) : file_.Replace(batch, link, now))
                .ok();
      },
      [this, is_written, done = std::move(done)] {
        is_writing_ = false;
        has_failed_ = !*is_written && appends_;
        done(*is_written);
      });
}

void PendingWriter::OnJournalWritten(const Sequence& last) {
  appends_ = has_failed_ = false;
  if (!last_.is_set() || last < last_) return;
  last_ = Sequence();
  worker_.Push([this] { file_.Remove(); }, [] {});
}

void PendingWriter::WhenIdle(std::function<void()> done) {
  worker_.Push([] {}, std::move(done));
}

}  // namespace muster::agent
