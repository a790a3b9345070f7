#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/member/common/folder_writer.h"

namespace muster::member {

// Creates the jobs that write a file with a few lines for each host. A short list is rewritten on
// each save. To reduce I/O, changes to a long list are appended to the log PATH.changes instead,
// until the log has outgrown the list. The log has this format:
//
//   base DIGEST    the digest of PATH; the log is ignored if PATH has been rewritten since
//   host ID        the lines up to "end" replace those of that host
//   end
//
// A long list is split into several jobs, so that the event loop never copies all of it at once.
class HostLines {
 public:
  // A file with at most this many hosts is always rewritten, and has no change log.
  static constexpr size_t kShortMax = 64;
  static constexpr size_t kHostsAtOnce = 2048;
  // The main file is rewritten once the change log has more than this many entries per host.
  static constexpr size_t kChangesPerHost = 4;

  // Returns one host's lines, each with its newline. It runs on the worker thread, so it must own
  // the data that it reads.
  using Text = std::function<std::string()>;
  struct Source {
    std::function<std::vector<HostId>()> hosts;
    std::function<Text(const HostId&)> text_of;  // returns null if the host has no lines
    bool is_optional = false;                    // if true, an empty list creates no file
  };

  HostLines(std::string path, Source source);

  void NoteChange(const HostId& host);
  // Makes the next save rewrite the main file instead of appending to the change log. This is
  // needed before a shutdown, because the next start may run an older release that ignores the log.
  void RequestFullRewrite();
  // Returns the next write job. The caller must run the jobs in the order of their creation.
  FolderWriter::Job NextJob();
  // Whether the current save is incomplete, so that the caller must call NextJob() again.
  bool has_more() const { return next_ < hosts_.size(); }

 private:
  class Disk;

  const Source source_;
  const std::shared_ptr<Disk> disk_;
  absl::btree_set<HostId> changed_;
  size_t listed_ = 0;          // the number of hosts in the main file; 0 forces a full rewrite
  size_t changes_ = 0;         // the number of entries in the change log
  std::vector<HostId> hosts_;  // the hosts that the save in progress writes
  size_t next_ = 0;
};

// Schedules the writes of a group of HostLines files, which FolderWriter treats as one file when it
// reports errors. The owner must call NoteChange() whenever the lines of a host change.
class KeptLists {
 public:
  // Write results for all `lists` are recorded in `folder` under `file`. `before` runs on the event
  // loop at the start of each save.
  KeptLists(
      FolderWriter* folder, FolderWriter::File file, std::vector<HostLines> lists,
      std::function<void()> before = [] {});

  // Records that the lines of `host` have changed, and schedules a save within `within_ms`. `list`
  // is an index into the constructor's `lists`.
  void NoteChange(size_t list, const HostId& host, uint64_t within_ms);
  uint64_t DelayFor(size_t members) const { return file_.DelayFor(members); }
  // Schedules a full rewrite of all lists, which FolderWriter::Flush() completes piece by piece.
  void SaveWhole();
  // Immediately queues a full rewrite of all lists. Call it if their sources are about to close.
  void WriteWhole();

 private:
  bool has_more() const;
  FolderWriter::Job NextJob();

  std::vector<HostLines> lists_;
  const std::function<void()> before_;
  KeptFile file_;
  // If a list changed during the save in progress, this is the delay of the next save; otherwise 0.
  uint64_t again_within_ms_ = 0;
};

// Reads a HostLines file and applies its change log. `host_of` returns the host that a line belongs
// to. It blocks on disk I/O.
absl::StatusOr<SavedLines> ReadHostLines(const std::string& path,
                                         const std::function<HostId(const std::string&)>& host_of);

}  // namespace muster::member
