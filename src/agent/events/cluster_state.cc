#include "src/agent/events/cluster_state.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/runtime/event_log.h"

namespace muster::agent {
namespace {

// The new journal gets the cursors, so that their readers miss no event of the new cluster.
absl::Status ArchiveJournal(const std::string& folder, const std::string& cluster,
                            const store::JournalLimits& limits) {
  const store::JournalTime now = {runtime::UnixMicrosNow(), runtime::MonotonicNow()};
  store::Journal journal(folder, limits);
  store::JournalBatch kept;
  if (auto loaded = journal.Load(now); loaded.ok()) kept.cursors = std::move(loaded->state.cursors);
  MUSTER_RETURN_IF_ERROR(
      journal.BeginAnew([&] { return store::JournalShelf(folder).SetAside(cluster); }, now));
  journal.Write(kept, now).IgnoreError();  // the EventKeeper reports a failing disk
  journal.Close();
  return absl::OkStatus();
}

}  // namespace

std::string RestoreCommand(const std::string& cluster) {
  return "muster restart --restore='" + absl::StrReplaceAll(cluster, {{"'", "'\\''"}}) + "'";
}

void InsertSorted(const HostId& id, std::vector<std::string>* ids) {
  const std::string text = id.ToHex();
  const auto place = std::ranges::lower_bound(*ids, text);
  if (place == ids->end() || *place != text) ids->insert(place, text);
}

// ---- Before the journal is opened ----

ClusterState::ClusterState(member::Member* member, const FormerPeers& former_peers,
                           const store::JournalLimits& limits)
    : member_(*member),
      cluster_(member->identity().record.cluster),
      shelf_(member->folder().path()),
      note_file_(&member->folder(), "cluster.json"),
      last_file_(&member->folder(), "last-change.json") {
  ReadFiles();
  if (!has_choice()) note_.choice = {};
  is_restore_ordered_ = !note_.restore.empty();
  NoteChange(former_peers);
  note_file_.SaveAtStart(PendingChangeJson());
  member::SaveNewCluster(&member_.identity(), &member_.folder());
  if (has_choice()) ApplyChoice(limits);
  if (!note_.restore.empty()) Restore();
  if (!last_.unreviewed.empty() && !shelf_.Has(last_.unreviewed)) last_.unreviewed.clear();
}

void ClusterState::ReadFiles() {
  if (const auto text = last_file_.Read()) {
    last_ = model::ReadAnswer<LastChange>(*text).value_or(LastChange());
  }
  const std::optional<std::string> text = note_file_.Read();
  if (!text) return;
  note_ = model::ReadAnswer<PendingChange>(*text).value_or(PendingChange());
  if (note_.origin.empty()) {  // the file was written by 0.11.0
    std::ranges::sort(note_.awaited);
    note_.former = note_.mates;
  }
  if (!note_.cluster.empty()) return;
  LOG(WARNING) << runtime::DetailLine(
      "cluster.unknown", "cannot read " + note_file_.path() +
                             ", so the stored events are not shared with established members");
  note_ = {.cluster = "unknown"};
}

void ClusterState::NoteChange(const FormerPeers& former_peers) {
  const std::string& former = member_.identity().former_cluster;
  if (note_.cluster.empty()) note_.cluster = former.empty() ? cluster_ : former;
  // If the host returns to its old name during a change and the operator passed --cluster-data,
  // treat that as a new change, so that the data is still kept or archived as requested.
  if (has_choice() && note_.cluster == cluster_ && !former.empty()) {
    note_ = {.cluster = former, .choice = note_.choice};
  }
  if (note_.cluster == cluster_) return Settle();
  if (!former.empty() && note_.restore.empty() && shelf_.Has(cluster_)) note_.restore = cluster_;
  if (note_.is_shared && !former.empty() && former_peers.cluster() == former) {
    note_.via = former;
    note_.waited_ms = 0;
    for (const wire::Update& peer : former_peers.members()) InsertSorted(peer.id, &note_.former);
  }
  if (note_.cluster != former || !note_.since.empty()) return;
  note_.since = model::FormatTime(runtime::UnixMicrosNow());
  // Rename any existing archive of the cluster that we leave. It is older than the data in use, and
  // must not replace that data if the host returns to this name.
  if (note_.restore != former) {
    if (const auto moved = shelf_.MakeRoom(former); !moved.ok()) {
      news_ = absl::StrCat("cannot rename an outdated archive: ", Error::Of(moved.status()).Line());
    }
  }
  if (former_peers.cluster() != former) return;
  bool has_live_peer = false;
  for (const wire::Update& mate : former_peers.members()) {
    note_.mates.push_back(mate.id.ToHex());
    // Do not wait for a peer that has left: it may have moved to another cluster with the new name.
    if (wire::MayReturn(mate.state, mate.reason)) {
      note_.awaited.push_back(mate.id.ToHex());
      note_.names.emplace_back(mate.id.ToHex(), mate.attributes->name);
    }
    has_live_peer = has_live_peer || wire::IsUp(mate.state);
  }
  note_.was_last = !note_.mates.empty() && !has_live_peer;
  std::ranges::sort(note_.mates);
  std::ranges::sort(note_.awaited);
  note_.former = note_.mates;
  // All members choose the lowest ID as the origin, so that hosts invited by different members
  // recognize each other.
  note_.origin = member_.identity().record.id().ToHex();
  if (!note_.mates.empty()) note_.origin = std::min(note_.origin, note_.mates[0]);
}

void ClusterState::Restore() {
  // Skip the exchange if the archive is gone: the previous process exchanged the journals, but
  // exited before it recorded that.
  const absl::Status exchanged =
      shelf_.Has(note_.restore) ? shelf_.Exchange(note_.cluster, note_.restore) : absl::OkStatus();
  if (!exchanged.ok()) {
    news_ = absl::StrCat("the events, retained values and cursors of cluster '", note_.restore,
                         "' could not be restored, and the agent will retry at its next start: ",
                         Error::Of(exchanged).Line());
    return;
  }
  news_ = absl::StrCat("the events, retained values and cursors of cluster '", note_.restore,
                       "' were restored; the data that they replaced is archived in ",
                       shelf_.PathOf(note_.cluster));
  note_.restore.clear();
  Settle();
  last_ = {};
  last_file_.SaveAtStart(std::nullopt);
  note_file_.SaveAtStart(PendingChangeJson());
}

void ClusterState::ApplyChoice(const store::JournalLimits& limits) {
  const std::string data =
      absl::StrCat("the events, retained values and cursors of cluster '", note_.cluster, "'");
  note_.restore.clear();  // neither choice restores an archive of the new name
  if (note_.choice.archives) {
    const absl::Status moved = ArchiveJournal(member_.folder().path(), note_.cluster, limits);
    if (!moved.ok()) {
      note_.is_shared = false;
      news_ = absl::StrCat(data,
                           " could not be archived; the agent does not share them, and will "
                           "retry when it reaches a member: ",
                           Error::Of(moved).Line());
      return;
    }
    if (shelf_.Has(note_.cluster)) {
      news_ =
          absl::StrCat(data, " were archived in ", shelf_.PathOf(note_.cluster), ", as requested");
    }
  }
  NoteOutcome(note_.choice.archives);
  last_file_.SaveAtStart(LastText());
  Settle();
  note_file_.SaveAtStart(PendingChangeJson());
}

// ---- Events from before the change ----

bool ClusterState::Classify(const core::events::Start& start, bool lacks_past) {
  if (note_.cluster == cluster_) return false;
  if (!member_.identity().former_cluster.empty()) note_.last_old.clear();
  if (note_.last_old.empty() && !lacks_past) NoteLastOld(start);
  const auto is_old = [this](auto& each) { return !each->is_removal() && !IsOfPresentName(*each); };
  const auto is_own = [this](auto& each) { return each.sender == member_.identity().record.id(); };
  const bool has_values = lacks_past || std::ranges::any_of(start.retained, is_old);
  const bool was_alone = note_.mates.empty() && std::ranges::all_of(start.senders, is_own);
  const bool is_empty = start.senders.empty() && start.retained.empty();
  if (!has_values && !note_.is_invited && (was_alone || is_empty)) {
    if (!is_empty) {
      last_.last_local = note_.last_old;
      last_file_.SaveAtStart(LastText());
    }
    Settle();
  }
  note_file_.SaveAtStart(PendingChangeJson());
  return has_values;
}

void ClusterState::NoteLastOld(const core::events::Start& start) {
  // All of our stored events are normally from the old cluster name. If an older version changed
  // the name, it did not record `last_old`, so exclude the events sent after the time of the
  // change.
  TimePoint changed_at = TimePoint::Never();
  const std::optional<int64_t> since = model::ParseTime(note_.since);
  if (since && member_.identity().former_cluster.empty() && note_.via.empty()) {
    changed_at = runtime::MonotonicNow() - Duration::Micros(runtime::UnixMicrosNow() - *since);
  }
  Sequence last;
  for (const auto* events : {&start.history, &start.retained}) {
    for (const UserEventRef& event : *events) {
      if (event->sender != member_.identity().record.id() || event->sent_at > changed_at) continue;
      last = std::max(last, event->sequence);
    }
  }
  note_.last_old = last.ToString();
}

bool ClusterState::IsOfPresentName(const UserEvent& event) const {
  if (event.sender != member_.identity().record.id()) return false;
  const std::optional<Sequence> last = Sequence::FromString(note_.last_old);
  return last ? event.sequence.epoch > last->epoch : event.sent_at >= started_;
}

void ClusterState::WithholdLocalEvents(core::events::Start* start) const {
  const Sequence last = Sequence::FromString(last_.last_local).value_or(Sequence());
  const HostId self = member_.identity().record.id();
  const auto is_local = [&](auto& each) { return each->sender == self && each->sequence <= last; };
  std::erase_if(start->history, is_local);
  std::erase_if(start->retained, [&](auto& each) { return each->is_removal() && is_local(each); });
  std::erase_if(start->senders,
                [&](auto& each) { return each.sender == self && each.last <= last; });
}

// ---- Changes ----

void ClusterState::NoteOutcome(bool is_archived) {
  last_ = {.from = note_.cluster,
           .via = note_.via,
           .to = cluster_,
           .origin = note_.origin.empty() ? member_.identity().record.id().ToHex() : note_.origin,
           .former = note_.former,
           .is_archived = is_archived,
           .unreviewed = last_.unreviewed,
           .last_local = last_.last_local,
           .is_chosen = has_choice()};
}

void ClusterState::Settle() {
  note_ = {.cluster = cluster_,
           .restore = note_.restore,
           .choice = has_choice() ? DataChoice() : note_.choice};
}

std::optional<std::string> ClusterState::PendingChangeJson() const {
  if (note_.cluster == cluster_ && note_.restore.empty() && note_.choice.cluster.empty()) {
    return std::nullopt;
  }
  return model::DumpJson(model::ToJson(note_));
}

void ClusterState::OrderRestore(const std::string& cluster, member::FolderWriter::Done done) {
  if (cluster.empty() && note_.restore.empty()) return done(absl::OkStatus());
  note_.restore = cluster;
  const auto order = [shelf = shelf_, cluster,
                      save = note_file_.SaveJob(PendingChangeJson())]() -> absl::Status {
    if (cluster.empty() || shelf.Has(cluster)) return save();
    return Error(errors::kBadValue, "there is no archived data for cluster '" + cluster + "'",
                 "specify a cluster that has an archive, such as " + shelf.PathOf("NAME"));
  };
  member_.folder().Run(order, [this, done = std::move(done)](const absl::Status& status) {
    if (!status.ok()) note_.restore.clear();
    done(status);
  });
}

void ClusterState::OrderChoice(DataChoice choice, member::FolderWriter::Done done) {
  const DataChoice before = std::exchange(note_.choice, std::move(choice));
  const auto end = [this, before, done = std::move(done)](const absl::Status& saved) {
    if (!saved.ok()) note_.choice = before;
    done(saved);
  };
  member_.folder().Run(note_file_.SaveJob(PendingChangeJson()), end);
}

void ClusterState::Acknowledge() {
  if (last_.unreviewed.empty()) return;
  last_.unreviewed.clear();
  SaveLast();
}

}  // namespace muster::agent
