#include "src/agent/events/cluster_binding.h"

#include <glog/logging.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/member/address/member_file.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/store/disk/durable_file.h"

namespace muster::agent {
namespace {

// No event tells that the member list has become whole.
constexpr uint64_t kAwaitListMs = 10;
// Each id twice, for a million members.
constexpr size_t kNoteBytesMax = size_t{80} << 20;

void WarnIfUnsaved(const absl::Status& status) {
  if (status.ok()) return;
  LOG(WARNING) << runtime::DetailLine("cluster.unsaved", Error::Of(status).Line());
}

std::string RestoreCommand(const std::string& cluster) {
  return "muster restart --restore='" + absl::StrReplaceAll(cluster, {{"'", "'\\''"}}) + "'";
}

}  // namespace

// ---- The start ----

ClusterBinding::ClusterBinding(member::Member* member)
    : member_(*member),
      cluster_(member->identity().record.cluster),
      path_(member->folder().path() + "/cluster.json"),
      shelf_(member->folder().path()),
      timer_(member->folder().loop()) {
  ReadNote();
  NoteChange();
  SaveAtStart();
  if (!note_.restore.empty()) Restore();
}

void ClusterBinding::ReadNote() {
  const auto text = store::ReadSmallFile(path_, kNoteBytesMax);
  if (text.ok() && !*text) return;
  if (text.ok()) note_ = model::ReadAnswer<Note>(**text).value_or(Note());
  if (!note_.cluster.empty()) return;
  LOG(WARNING) << runtime::DetailLine(
      "cluster.unknown", "cannot read " + path_ + ", so the stored events reach no other member");
  note_ = {"unknown", "", {}, {}, ""};
}

void ClusterBinding::NoteChange() {
  const member::OwnIdentity& identity = member_.identity();
  const std::string& former = identity.former_cluster;
  if (note_.cluster.empty()) note_.cluster = former.empty() ? cluster_ : former;
  if (note_.cluster == cluster_) return Settle();
  if (!former.empty() && note_.restore.empty() && shelf_.Has(cluster_)) note_.restore = cluster_;
  if (note_.cluster != former || !note_.since.empty()) return;
  note_.since = model::FormatTime(runtime::UnixMicrosNow());
  for (const wire::Update& mate :
       member::ReadFormerMembers(member_.folder().path(), identity.former_peers).members) {
    note_.mates.push_back(mate.id.ToHex());
    if (wire::IsUp(mate.state)) note_.awaited.push_back(mate.id.ToHex());
  }
  std::ranges::sort(note_.mates);
}

void ClusterBinding::Restore() {
  // If it is not there, the last start has ended after the exchange.
  const absl::Status exchanged =
      shelf_.Has(note_.restore) ? shelf_.Exchange(note_.cluster, note_.restore) : absl::OkStatus();
  const std::string what = "the events, values and cursors of the cluster '" + note_.restore + "'";
  if (!exchanged.ok()) {
    news_ = absl::StrCat(what, " return at the next start: ", Error::Of(exchanged).Line());
    return;
  }
  news_ = absl::StrCat(what, " are in use again; those until now are in ",
                       shelf_.PathOf(note_.cluster));
  note_.restore.clear();
  Settle();
  SaveAtStart();
}

core::events::Start ClusterBinding::TakeStart(EventKeeper* events) {
  events_ = events;
  core::events::Start start = events->TakeStart();
  if (note_.cluster == cluster_) return start;
  if (!events->lacks_past() && start.senders.empty() && start.retained.empty()) {
    Settle();
    SaveAtStart();
  } else {
    start.confinement = &confinement_;
  }
  return start;
}

void ClusterBinding::Start(std::function<void(const std::string&)> tell) {
  tell_ = std::move(tell);
  if (!news_.empty()) Tell(news_);
  if (confinement_ == nullptr) return;
  std::vector<HostId> mates;
  for (const std::string& id : note_.mates) mates.push_back(HostId::FromHex(id).value_or(HostId()));
  Admit(mates);
}

// ---- The note ----

member::FolderWriter::Job ClusterBinding::SaveJob() const {
  if (note_.cluster != cluster_ || !note_.restore.empty()) {
    return [path = path_, note = note_] {
      return store::ReplaceDurably(path, model::DumpJson(model::ToJson(note)) + "\n");
    };
  }
  return [path = path_] {
    const bool is_gone = access(path.c_str(), F_OK) != 0 || unlink(path.c_str()) == 0;
    return is_gone ? absl::OkStatus() : store::FileError("remove", path, errno);
  };
}

// If the disk hangs, the note is written when it answers, before all later writes.
void ClusterBinding::SaveAtStart() {
  WarnIfUnsaved(member_.folder().Await(SaveJob()).value_or(absl::OkStatus()));
}

void ClusterBinding::Save() { member_.folder().Run(SaveJob(), WarnIfUnsaved); }

void ClusterBinding::OrderRestore(const std::string& cluster, member::FolderWriter::Done done) {
  if (cluster.empty() && note_.restore.empty()) return done(absl::OkStatus());
  note_.restore = cluster;
  const auto order = [shelf = shelf_, cluster, save = SaveJob()]() -> absl::Status {
    if (cluster.empty() || shelf.Has(cluster)) return save();
    return Error(errors::kBadValue, "nothing is set aside of the cluster '" + cluster + "'",
                 "name a cluster that has a file like " + shelf.PathOf("NAME"));
  };
  member_.folder().Run(order, [this, done = std::move(done)](const absl::Status& status) {
    if (!status.ok()) note_.restore.clear();
    done(status);
  });
}

// ---- Renamed or moved ----

void ClusterBinding::OnChange() {
  if (confinement_ != nullptr && !timer_.is_active()) timer_.Start(0, [this] { Decide(); });
}

void ClusterBinding::Decide() {
  const core::Node& node = member_.driver().node();
  if (confinement_ == nullptr || node.own_state().proofs.met_at.is_never()) return;
  if (member_.facts().has_company && !node.own_state().proofs.list.is_whole) {
    return timer_.Start(kAwaitListMs, [this] { Decide(); });
  }
  bool has_mate = false;
  std::vector<HostId> strangers;
  for (const core::MemberView& other : node.members().all()) {
    if (other.has_left() || other.id() == node.id()) continue;
    const bool is_mate = std::ranges::binary_search(note_.mates, other.id().ToHex());
    has_mate = has_mate || is_mate;
    if (!is_mate) strangers.push_back(other.id());
  }
  // A renamed cluster can get new hosts. They start after the change, and come to it.
  const bool is_our_cluster = has_mate || node.own_state().proofs.welcomed_by.is_zero();
  const int64_t since_us = model::ParseTime(note_.since).value_or(INT64_MAX);
  for (const HostId& id : strangers) {
    const wire::Attributes& stranger = node.member(id)->attributes();
    if (!is_our_cluster || std::cmp_less(stranger.boot, since_us)) return SetAside(stranger.name);
  }
  for (const HostId& id : strangers) note_.mates.push_back(id.ToHex());
  std::ranges::sort(note_.mates);
  const size_t met = std::erase_if(note_.awaited, [&node](const std::string& id) {
    return node.member(HostId::FromHex(id).value_or(HostId())) != nullptr;
  });
  Admit(strangers);
  if (note_.awaited.empty()) {
    member_.driver()
        .Command([this] { std::exchange(confinement_, nullptr)->Lift(); })
        .IgnoreError();
    Settle();
  }
  if (met > 0 || !strangers.empty() || confinement_ == nullptr) Save();
}

// Here and below, a command fails only while the agent stops.
void ClusterBinding::Admit(const std::vector<HostId>& members) {
  const auto admit = [&] {
    for (const HostId& id : members) confinement_->Admit(id);
  };
  member_.driver().Command(admit).IgnoreError();
}

void ClusterBinding::SetAside(const std::string& stranger) {
  const auto forget = [this, confinement = std::exchange(confinement_, nullptr)] {
    const core::Node& node = member_.driver().node();
    const std::vector<UserEventRef> values = member_.user_events().retained();
    member_.driver().Command([&] { confinement->BeginAnew(); }).IgnoreError();
    // These were meant for the cluster with the new name.
    for (const UserEventRef& value : values) {
      if (value->sender == node.id() && value->sent_at >= node.own_state().proofs.started) {
        member_.user_events().Repeat(value);
      }
    }
  };
  events_->SetAside(note_.cluster, forget, [this, stranger](const absl::Status& moved) {
    const std::string what =
        absl::StrCat(stranger, " never was in the cluster '", note_.cluster,
                     "', so the events, values and cursors of that cluster are ");
    if (!moved.ok()) return Tell(what + "not in use: " + Error::Of(moved).Line());
    Tell(absl::StrCat(what, "set aside in ", shelf_.PathOf(note_.cluster),
                      "; to share them with this cluster, run: ", RestoreCommand(note_.cluster)));
    Settle();
    Save();
  });
}

void ClusterBinding::Tell(std::string news) {
  news_ = std::move(news);
  LOG(WARNING) << runtime::DetailLine("cluster.data", news_);
  tell_(news_);
}

std::optional<model::Finding> ClusterBinding::Examine() const {
  if (news_.empty()) return std::nullopt;
  return model::Finding{"events", "note: " + news_};
}

}  // namespace muster::agent
