#pragma once

#include <optional>
#include <string>
#include <vector>

#include "src/agent/events/cluster_files.h"
#include "src/agent/events/former_peers.h"
#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/member/member.h"
#include "src/runtime/loop/clock.h"
#include "src/store/journal/journal.h"
#include "src/store/journal/journal_shelf.h"

namespace muster::agent {

std::string RestoreCommand(const std::string& cluster);
// Inserts `id`, in hexadecimal, into the sorted list `ids`, unless the list already contains it.
void InsertSorted(const HostId& id, std::vector<std::string>* ids);

// Records on disk which cluster the event journal belongs to, so that a change of the cluster name
// survives a restart. At startup, it completes the change if that needs no information from other
// members; otherwise, ClusterBinding does. The Member must outlive this object.
class ClusterState {
 public:
  // Performs any restore or archiving that was requested before the restart. Construct this object
  // before the journal is read. Blocks on disk I/O.
  ClusterState(member::Member* member, const FormerPeers& former_peers,
               const store::JournalLimits& limits);

  // Returns a message for the operator if the constructor archived or restored the event journal,
  // or failed to do so. Otherwise, returns an empty string.
  const std::string& news() const { return news_; }
  bool is_restored_by_order() const { return is_restore_ordered_ && note_.restore.empty(); }
  // Returns whether a `muster restart --cluster-data` choice for the current cluster name has yet
  // to be applied.
  bool has_choice() const { return note_.choice.cluster == cluster_; }
  const store::JournalShelf& shelf() const { return shelf_; }

  // Completes a change of the cluster name if the event journal, whose contents are in `start`, has
  // no data that could leak into another cluster. `lacks_past` means that the journal was
  // unreadable. Returns whether the journal may hold retained values from before the change. Blocks
  // on disk I/O.
  bool Classify(const core::events::Start& start, bool lacks_past);
  void WithholdLocalEvents(core::events::Start* start) const;
  // Returns whether this host sent `event` under the current cluster name.
  bool IsOfPresentName(const UserEvent& event) const;

  // note() and last() return the contents of cluster.json and last-change.json. Modifications,
  // including those by NoteOutcome() and Settle(), stay in memory until the caller saves the
  // respective file with SavePendingChange() or SaveLast().
  PendingChange& note() { return note_; }
  LastChange& last() { return last_; }
  void NoteOutcome(bool is_archived);
  void Settle();  // records that the journal belongs to the current cluster name

  void SavePendingChange() const { note_file_.Save(PendingChangeJson()); }
  void SaveLast() const { last_file_.Save(LastText()); }

  // Requests that the agent restore the archived event journal of `cluster` at its next start. An
  // empty `cluster` cancels an earlier request.
  void OrderRestore(const std::string& cluster, member::FolderWriter::Done done);
  void OrderChoice(DataChoice choice, member::FolderWriter::Done done);
  // Marks the archived journal as reviewed, which clears the warning to the operator.
  void Acknowledge();

 private:
  void ReadFiles();
  void NoteChange(const FormerPeers& former_peers);
  void Restore();
  void ApplyChoice(const store::JournalLimits& limits);
  void NoteLastOld(const core::events::Start& start);
  // Returns the contents of cluster.json, or nullopt if the file is not needed.
  std::optional<std::string> PendingChangeJson() const;
  std::string LastText() const { return model::DumpJson(model::ToJson(last_)); }

  member::Member& member_;
  const std::string cluster_;
  const TimePoint started_ = runtime::MonotonicNow();
  const store::JournalShelf shelf_;
  const ClusterFile note_file_;
  const ClusterFile last_file_;
  PendingChange note_;
  LastChange last_;
  // True if the operator requested this start with `muster restart --restore`.
  bool is_restore_ordered_ = false;
  std::string news_;
};

}  // namespace muster::agent
