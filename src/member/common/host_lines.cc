#include "src/member/common/host_lines.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <iterator>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/error.h"
#include "src/base/hash.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/runtime/loop/worker.h"
#include "src/store/disk/durable_file.h"

namespace muster::member {
namespace {

constexpr char kChangesSuffix[] = ".changes";
constexpr std::string_view kHostWord = "host ";

std::string BaseLine(const Digest& digest) {
  return absl::StrCat("base ", absl::Hex(digest.value()));
}

absl::Status AppendDurably(const std::string& path, std::string_view text) {
  const store::Descriptor file(open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW));
  if (file.get() < 0) return store::FileError("open", path, errno);
  MUSTER_RETURN_IF_ERROR(store::WriteAll(file.get(), path, text));
  return fdatasync(file.get()) == 0 ? absl::OkStatus() : store::FileError("sync", path, errno);
}

}  // namespace

// The state of the worker thread. After an error, it writes nothing until a full rewrite begins.
class HostLines::Disk {
 public:
  struct Piece {
    bool is_whole = false, is_first = false, is_last = false;
    std::vector<std::pair<HostId, Text>> hosts = {};
  };

  Disk(std::string path, bool is_optional) : path_(std::move(path)), is_optional_(is_optional) {}

  absl::Status Write(const Piece& piece) {
    if (!outcome_.ok() && !(piece.is_whole && piece.is_first)) return outcome_;
    std::string text;
    for (const auto& [host, make] : piece.hosts) {
      runtime::Worker::GiveWay();
      const std::string lines = make ? make() : "";
      text += piece.is_whole ? lines
                             : absl::StrCat(ToAbsl(kHostWord), host.ToHex(), "\n", lines, "end\n");
    }
    outcome_ = piece.is_whole ? WriteList(piece, text) : WriteChanges(text);
    if (!outcome_.ok()) has_failed_ = true;
    return outcome_;
  }

  bool TakeFailure() { return has_failed_.exchange(false); }  // called on the event loop

 private:
  absl::Status WriteList(const Piece& piece, const std::string& text) {
    if (piece.is_first) digest_ = Digest();
    const bool is_begun = digest_.value() != 0;
    for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty()))
      digest_.Add(ToStd(line));
    const std::string fresh = path_ + ".new";
    if (is_begun) {
      MUSTER_RETURN_IF_ERROR(AppendDurably(fresh, text));
      if (piece.is_last) MUSTER_RETURN_IF_ERROR(store::RenameDurably(fresh, path_));
    } else if (!piece.is_last) {
      if (!text.empty()) MUSTER_RETURN_IF_ERROR(store::WriteDurably(fresh, text));
    } else if (!text.empty() || !is_optional_ || access(path_.c_str(), F_OK) == 0) {
      MUSTER_RETURN_IF_ERROR(store::ReplaceDurably(path_, text));
    }
    if (piece.is_last) unlink((path_ + kChangesSuffix).c_str());
    has_changes_ = false;
    return absl::OkStatus();
  }

  absl::Status WriteChanges(const std::string& text) {
    if (text.empty()) return absl::OkStatus();
    const std::string path = path_ + kChangesSuffix;
    if (std::exchange(has_changes_, true)) return AppendDurably(path, text);
    return store::ReplaceDurably(path, absl::StrCat(BaseLine(digest_), "\n", text));
  }

  const std::string path_;
  const bool is_optional_;
  Digest digest_;  // of the lines of the list
  bool has_changes_ = false;
  absl::Status outcome_;
  std::atomic<bool> has_failed_ = false;
};

HostLines::HostLines(std::string path, Source source)
    : source_(std::move(source)),
      disk_(std::make_shared<Disk>(std::move(path), source_.is_optional)) {}

void HostLines::NoteChange(const HostId& host) {
  if (listed_ == 0) return;
  changed_.insert(host);
  if (changed_.size() > listed_ / 2) RequestFullRewrite();
}

void HostLines::RequestFullRewrite() {
  listed_ = 0;
  changed_.clear();
}

FolderWriter::Job HostLines::NextJob() {
  if (disk_->TakeFailure()) {
    RequestFullRewrite();
    // End the current pass with the error. If the next pass began here, a caller that takes all
    // jobs at once would never finish on a disk that keeps failing.
    if (has_more()) {
      next_ = hosts_.size();
      return [disk = disk_] { return disk->Write({}); };
    }
  }
  if (!has_more()) {
    next_ = 0;
    if (listed_ <= kShortMax || changes_ > listed_ * kChangesPerHost) {
      hosts_ = source_.hosts();
      listed_ = hosts_.size();
      changes_ = 0;
    } else if (changed_.empty()) {
      hosts_ = {};
      return [] { return absl::OkStatus(); };
    } else {
      hosts_.assign(changed_.begin(), changed_.end());
      changes_ += hosts_.size();
    }
    changed_.clear();
  }
  Disk::Piece piece{.is_whole = changes_ == 0, .is_first = next_ == 0};
  for (; has_more() && piece.hosts.size() < kHostsAtOnce; ++next_) {
    piece.hosts.emplace_back(hosts_[next_], source_.text_of(hosts_[next_]));
  }
  piece.is_last = !has_more();
  if (piece.is_last) hosts_ = std::vector<HostId>();
  return [disk = disk_, piece = std::move(piece)] { return disk->Write(piece); };
}

KeptLists::KeptLists(FolderWriter* folder, FolderWriter::File file, std::vector<HostLines> lists,
                     std::function<void()> before)
    : lists_(std::move(lists)),
      before_(std::move(before)),
      file_(folder, file, [this] { return NextJob(); }) {}

bool KeptLists::has_more() const { return std::ranges::any_of(lists_, &HostLines::has_more); }

void KeptLists::NoteChange(size_t list, const HostId& host, uint64_t within_ms) {
  lists_[list].NoteChange(host);
  if (has_more()) again_within_ms_ = within_ms;
  file_.Save(within_ms);
}

FolderWriter::Job KeptLists::NextJob() {
  const bool is_first = !has_more();
  if (is_first) before_();
  std::vector<FolderWriter::Job> jobs;
  for (HostLines& list : lists_) {
    if (is_first || list.has_more()) jobs.push_back(list.NextJob());
  }
  if (has_more()) {
    file_.Save(0);
  } else if (again_within_ms_ != 0) {
    file_.Save(std::exchange(again_within_ms_, 0));
  }
  return [jobs = std::move(jobs)] {
    absl::Status status;
    for (const FolderWriter::Job& job : jobs) status.Update(job());
    return status;
  };
}

void KeptLists::SaveWhole() {
  for (HostLines& list : lists_) list.RequestFullRewrite();
  if (has_more()) again_within_ms_ = KeptFile::kPauseMs;
  file_.Save(0);
}

void KeptLists::WriteWhole() {
  while (has_more()) file_.Write();
  for (HostLines& list : lists_) list.RequestFullRewrite();
  file_.Write();
  while (has_more()) file_.Write();
}

absl::StatusOr<SavedLines> ReadHostLines(const std::string& path,
                                         const std::function<HostId(const std::string&)>& host_of) {
  MUSTER_ASSIGN_OR_RETURN(SavedLines list, ReadSavedLines(path));
  MUSTER_ASSIGN_OR_RETURN(const SavedLines changes, ReadSavedLines(path + kChangesSuffix));
  if (changes.lines.empty()) return list;
  Digest digest;
  for (const std::string& line : list.lines) digest.Add(line);
  if (changes.lines.front() != BaseLine(digest)) return list;
  // Ignore a change without its "end" line, which a crash can leave behind.
  std::map<HostId, std::vector<std::string>> latest;
  auto head = changes.lines.begin();
  for (auto line = head; line != changes.lines.end(); ++line) {
    if (line->starts_with(kHostWord)) head = line;
    if (*line != "end") continue;
    if (const auto host = HostId::FromHex(head->substr(kHostWord.size())))
      latest[*host].assign(head + 1, line);
  }
  std::erase_if(list.lines,
                [&](const std::string& line) { return latest.contains(host_of(line)); });
  for (auto& [host, lines] : latest) std::ranges::move(lines, std::back_inserter(list.lines));
  list.saved_us = changes.saved_us;
  return list;
}

}  // namespace muster::member
