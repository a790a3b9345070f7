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

// Writes a file that has some lines for each host. A short list is written whole. The changes of a
// long one go to PATH.changes, until that has outgrown the list:
//
//   base DIGEST    of the lines of PATH; without it, an older version has written PATH since
//   host ID        the lines up to "end" replace those of that host
//   end
//
// A long list takes several jobs, so that the loop never copies all of it at once.
class HostLines {
 public:
  static constexpr size_t kShortMax = 64;
  static constexpr size_t kHostsAtOnce = 2048;
  static constexpr size_t kChangesPerHost = 4;

  // The lines of one host, each with its end. It runs on the thread, and owns what it reads.
  using Text = std::function<std::string()>;
  struct Source {
    std::function<std::vector<HostId>()> hosts;
    std::function<Text(const HostId&)> text_of;  // null: that host has no lines
    bool is_optional = false;                    // an empty list makes no new file
  };

  HostLines(std::string path, Source source);

  void NoteChange(const HostId& host);
  // The next version is written whole, so that older programs read all of it.
  void WantWhole();
  // Jobs must run in this order.
  FolderWriter::Job NextJob();
  // The present version needs another job.
  bool has_more() const { return next_ < hosts_.size(); }

 private:
  class Disk;

  const Source source_;
  const std::shared_ptr<Disk> disk_;
  absl::btree_set<HostId> changed_;
  size_t listed_ = 0;          // hosts in PATH; 0: the next version is whole
  size_t changes_ = 0;         // in PATH.changes
  std::vector<HostId> hosts_;  // of the present version
  size_t next_ = 0;
};

// Keeps some such files up to date, which share one outcome.
class KeptLists {
 public:
  // `before` runs on the loop, ahead of each version.
  KeptLists(
      FolderWriter* folder, FolderWriter::File file, std::vector<HostLines> lists,
      std::function<void()> before = [] {});

  // `list`: its place in `lists`.
  void NoteChange(size_t list, const HostId& host, uint64_t within_ms);
  uint64_t DelayFor(size_t members) const { return file_.DelayFor(members); }
  // For a stop: begins to write all lists whole, at once.
  void WriteWhole();

 private:
  bool has_more() const;
  FolderWriter::Job NextJob();

  std::vector<HostLines> lists_;
  const std::function<void()> before_;
  KeptFile file_;
  uint64_t again_within_ms_ = 0;  // of a change during the present version; 0: there was none
};

// Reads such a file with its changes. `host_of` finds the host of a line. Waits for the disk.
absl::StatusOr<SavedLines> ReadHostLines(const std::string& path,
                                         const std::function<HostId(const std::string&)>& host_of);

}  // namespace muster::member
