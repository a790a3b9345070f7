#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "src/agent/events/event_keeper.h"
#include "src/base/ids.h"
#include "src/core/guest_ports.h"
#include "src/member/member.h"
#include "src/member/model/findings.h"
#include "src/member/schema/json.h"
#include "src/runtime/loop/timer.h"
#include "src/store/journal/journal_shelf.h"

namespace muster::agent {

// Keeps stored events and values in the cluster that they came from. After a change of the
// cluster's name, it finds out whether the cluster was renamed or the host has moved (README.md).
class ClusterBinding {
 public:
  // Call it after Member::Open(), and before the journal is read. Blocks.
  explicit ClusterBinding(member::Member* member);

  // Confines the guest if its events may be of another cluster. `events` must outlive this object.
  core::events::Start TakeStart(EventKeeper* events);
  // Call it after Member::Bind(). `tell` shows users what has happened to the journal.
  void Start(std::function<void(const std::string&)> tell);
  // The members have changed.
  void OnChange();
  void Close() { timer_.Close(); }

  // The next start takes the journal of this cluster from the shelf. Empty: it does not.
  void OrderRestore(const std::string& cluster, member::FolderWriter::Done done);
  // For `muster doctor`: what this run has told.
  std::optional<model::Finding> Examine() const;

 private:
  // The file cluster.json. Without it, events.db belongs to the cluster in the identity.
  struct Note {
    std::string cluster;               // that events.db belongs to
    std::string since;                 // when this host got another name
    std::vector<std::string> mates;    // ids of the members that may get its events, sorted
    std::vector<std::string> awaited;  // those that were up, and have not been met again
    std::string restore;
    MUSTER_JSON_FIELDS(cluster, since, mates, awaited, restore)
  };

  void ReadNote();
  void NoteChange();
  void Restore();
  // Writes the note as it is now, or removes the file if it is not needed.
  member::FolderWriter::Job SaveJob() const;
  void SaveAtStart();
  void Save();
  void Settle() { note_ = {cluster_, "", {}, {}, note_.restore}; }
  void Decide();
  void Admit(const std::vector<HostId>& members);
  void SetAside(const std::string& stranger);
  void Tell(std::string news);

  member::Member& member_;
  const std::string cluster_;
  const std::string path_;
  const store::JournalShelf shelf_;
  Note note_;
  EventKeeper* events_ = nullptr;
  core::events::Confinement* confinement_ = nullptr;  // null: it is decided
  runtime::Timer timer_;
  std::function<void(const std::string&)> tell_;
  std::string news_;
};

}  // namespace muster::agent
