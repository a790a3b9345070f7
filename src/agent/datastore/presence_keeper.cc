#include "src/agent/datastore/presence_keeper.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "src/base/check.h"
#include "src/base/error.h"
#include "src/base/lookup_map.h"
#include "src/base/strings.h"
#include "src/base/version.h"
#include "src/member/standing/lists.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"

namespace muster::agent {
namespace {

// Every agent removes rows of hosts that left. This limits how many it removes after one scan.
constexpr size_t kErasesPerLook = 32;

// Operators remove many hosts at a time. These share one scan.
constexpr Duration kLookAfterForget = Duration::Seconds(1);
// The age of a leave travels in whole seconds.
constexpr Duration kLeaveSlack = Duration::Seconds(2);

// Finds the rows of hosts that have left, for one scan.
class Leavers {
 public:
  Leavers(const core::Node& node, TimePoint now) : node_(node), now_(now) {}

  bool Has(const store::PresenceRow& row) {
    const store::PresenceRecord& record = row.record;
    const core::MemberView* const member = node_.member(record.id);
    if (member == nullptr) return node_.Knows(record.id) && HadLeftInLastRun(record);
    if (!member->has_left()) return false;
    if (record.incarnation <= member->incarnation) return true;
    // The list can have a lower incarnation than the row: the host raised it while it was cut off,
    // or the list is from disk. An operator means all that the host did before the command.
    const bool was_removed =
        member->reason == wire::Reason::kForced || member->reason == wire::Reason::kEvicted;
    return was_removed && now_ - row.age + kLeaveSlack < member->since();
  }

 private:
  // After a restart of all hosts, no list has such a member.
  bool HadLeftInLastRun(const store::PresenceRecord& record) const {
    const std::vector<wire::Update> memory = node_.MemoryOf(absl::MakeConstSpan(&record.id, 1));
    return !memory.empty() && memory[0].state >= wire::State::kLeft &&
           record.incarnation <= memory[0].incarnation;
  }

  const core::Node& node_;
  const TimePoint now_;
};

core::Doubt SharedAddress(const core::Node& node, const standing::Sightings& rows) {
  return standing::SharedAddress("this agent", node.identity().attributes.address, rows);
}

}  // namespace

PresenceKeeper::PresenceKeeper(Options options)
    : options_(std::move(options)),
      plan_(options_.driver->now(), options_.ttl, options_.seed),
      timer_(options_.driver->loop()) {
  status_.kind = options_.kind;
  status_.url = options_.url;
  status_.since = options_.driver->now();
  if (!options_.open) return;
  status_.state = store::PresenceStatus::State::kStarting;
  store::PresenceOptions wanted;
  wanted.loop = options_.driver->loop();
  wanted.cluster = options_.driver->node().identity().cluster;
  wanted.wall_us = runtime::UnixMicrosNow;
  wanted.monotonic = runtime::MonotonicNow;
  wanted.on_notice = [this](const std::string& text) {
    ++status_.notices;
    Announce(api::StoreEvent::kReplaced, text);
  };
  store_ = options_.open(std::move(wanted));
  last_url_ = store_->shown();
  Arm();
}

PresenceKeeper::~PresenceKeeper() { MUSTER_CHECK(store_ == nullptr || store_closed_); }

// ---- The timetable ----

void PresenceKeeper::Arm() {
  if (closing_ || stopped_ || store_ == nullptr) return;
  const TimePoint next = plan_.next();
  if (next.is_never()) return timer_.Stop();
  const Duration wait = std::max(next - options_.driver->now(), Duration::Zero());
  timer_.Start(static_cast<uint64_t>(wait.millis_ceil()), [this] { RunDue(); });
}

void PresenceKeeper::RunDue() {
  // An agent that is leaving only removes its own record.
  if (closing_ || stopped_ || options_.driver->node().own_state().is_leaving) return;
  const TimePoint now = options_.driver->now();
  if (plan_.IsLookDue(now)) Look();
  if (plan_.IsRefreshDue(now)) Refresh();
  Arm();
}

void PresenceKeeper::OnEvent(const core::Event& event) {
  if (closing_ || stopped_ || store_ == nullptr) return;
  if (event.type == core::EventType::kStopRefused || event.type == core::EventType::kStopConflict ||
      event.type == core::EventType::kStopEvicted) {
    // Another agent may own this identity now. Its record has the same key, so leave it alone.
    stopped_ = true;
    timer_.Stop();
    return;
  }
  const TimePoint now = options_.driver->now();
  if (event.batch != 0) outsiders_.DropMembers();
  const bool is_cut_off = event.type == core::EventType::kSelfIsolated && event.value == 1;
  const core::Node& node = options_.driver->node();
  const bool is_last = event.type == core::EventType::kMemberFailed &&
                       !node.own_state().is_isolated && node.members().up_count() == 1;
  if (is_cut_off || is_last) plan_.Lonely(now);
  if (plan_.is_first_refresh()) {
    if (options_.driver->join_state() != core::JoinState::kJoining) plan_.Settled(now);
  } else if (options_.driver->node().members().self().incarnation != written_) {
    plan_.Changed(now);  // every change of tags raises the incarnation
  }
  Arm();
}

void PresenceKeeper::RefreshSoon() {
  plan_.Changed(options_.driver->now());
  Arm();
}

PresencePlan::Known PresenceKeeper::Count() const {
  const core::MemberTable& members = options_.driver->node().members();
  PresencePlan::Known known;
  known.rows = status_.rows;
  // An incomplete scan cannot show which members are missing here.
  known.matched = is_cut_ ? status_.rows : matched_;
  known.members =
      members.size() - members.count(wire::State::kLeft) - members.count(wire::State::kPruned);
  known.up = members.up_count();
  return known;
}

// ---- Looking ----

void PresenceKeeper::Look() {
  plan_.LookStarted();
  store_->Scan([this](absl::StatusOr<store::PresenceScan> scan) { Looked(std::move(scan)); });
}

bool PresenceKeeper::IsStranger(const store::PresenceRow& row) {
  const core::Node& node = options_.driver->node();
  const store::PresenceRecord& record = row.record;
  bool is_stranger = false;
  if (record.id == node.id()) {
    // This agent's own row. Another address can mean a copied data folder, unless this run wrote
    // it.
    is_stranger =
        record.created_us != created_us_ && record.address != node.identity().attributes.address;
  } else {
    const core::MemberView* member = node.member(record.id);
    // The host started again after it failed or left. No member knows where it is now.
    is_stranger = member == nullptr || (member->is_tombstone() &&
                                        record.incarnation.epoch() > member->incarnation.epoch());
  }
  matched_ += is_stranger ? 0 : 1;
  return is_stranger;
}

void PresenceKeeper::Looked(absl::StatusOr<store::PresenceScan> scan) {
  if (closing_) return;
  NoteOutcome(kLook, scan.status());
  const TimePoint now = options_.driver->now();
  if (!scan.ok()) {
    ++status_.look_errors;
    plan_.LookFailed(now);
    return Arm();
  }
  ++status_.looks;
  status_.last_look = now;
  is_cut_ = scan->is_cut;
  status_.rows = is_cut_ ? std::max(status_.rows, scan->rows.size()) : scan->rows.size();
  status_.damaged_rows += scan->damaged;
  status_.unsealed_rows = scan->unsealed.size();
  const core::Node& node = options_.driver->node();
  const bool was_shared = !SharedAddress(node, outsiders_.At(now)).finding.empty();
  outsiders_.TakeScan(now, *scan);
  matched_ = 0;
  std::vector<Address> hints;
  size_t erases = 0;
  Leavers leavers(node, now);
  for (const store::PresenceRow& row : scan->rows) {
    if (leavers.Has(row)) {
      --status_.rows;
      if (erases++ < kErasesPerLook) Erase(row.record.id, row.record.incarnation);
    } else if (IsStranger(row)) {
      hints.push_back(row.record.address);
    }
  }
  if (erases == 0) NoteOutcome(kErase, absl::OkStatus());  // nothing had to be removed
  const bool has_strangers = !hints.empty();
  if (has_strangers || has_hints_) options_.driver->SetHints(std::move(hints));
  has_hints_ = has_strangers;
  plan_.LookDone(now, Count(), has_strangers);
  // This agent may be the one that is left out. It must see whether the rows stay fresh, and
  // whether a new key opens them.
  const standing::Sightings rows = outsiders_.At(now);
  if (const core::Doubt shared = SharedAddress(node, rows);
      !was_shared && !shared.finding.empty()) {
    LOG(WARNING) << runtime::DetailLine("address.shared", shared.ToText());
  }
  if (rows.count() >= std::max<size_t>(Count().up, 1)) {
    plan_.LookBy(now + PresencePlan::kLookEvery);
  } else if (status_.unsealed_rows > 0 && Count().up <= 1) {
    plan_.LookBy(now + PresencePlan::kLookLater);
  }
  if (options_.driver->join_state() != core::JoinState::kJoining) plan_.Settled(now);
  Arm();
}

// ---- This agent's own record ----

store::PresenceRecord PresenceKeeper::OwnRecord() {
  const core::Node& node = options_.driver->node();
  const wire::Attributes& attributes = node.identity().attributes;
  store::PresenceRecord record;
  record.cluster = node.identity().cluster;
  record.id = node.id();
  record.name = attributes.name;
  record.address = attributes.address;
  record.incarnation = node.members().self().incarnation;
  record.tags = attributes.tags;
  record.agent = attributes.agent;
  record.refreshed_us = runtime::UnixMicrosNow();
  if (created_us_ == 0) created_us_ = record.refreshed_us;
  record.created_us = created_us_;
  record.expires_us = record.refreshed_us + options_.ttl.micros();
  return record;
}

void PresenceKeeper::Refresh() {
  plan_.RefreshStarted();
  const store::PresenceRecord record = OwnRecord();
  written_ = record.incarnation;
  store_->Upsert(record, options_.ttl,
                 [this](const absl::StatusOr<size_t>& live) { Refreshed(live); });
}

void PresenceKeeper::Refreshed(const absl::StatusOr<size_t>& live) {
  if (closing_) return;
  NoteOutcome(kRefresh, live.status());
  const TimePoint now = options_.driver->now();
  if (live.ok()) {
    ++status_.refreshes;
    status_.last_refresh = now;
    status_.rows = *live;
    plan_.RefreshDone(now, Count());
    if (options_.driver->node().members().self().incarnation != written_) plan_.Changed(now);
  } else {
    ++status_.refresh_errors;
    plan_.RefreshFailed(now);
  }
  Arm();
}

// ---- Removing ----

void PresenceKeeper::Erase(const HostId& id, Incarnation upto) {
  store_->Erase(id, upto, [this](const absl::StatusOr<bool>& removed) { Erased(removed); });
}

void PresenceKeeper::Erased(const absl::StatusOr<bool>& removed) {
  if (closing_) return;
  NoteOutcome(kErase, removed.status());
  if (!removed.ok()) {
    ++status_.erase_errors;
    // The row can also disappear without this agent. The next look finds that out, and clears the
    // error.
    plan_.LookBy(options_.driver->now() + PresencePlan::kLookLater);
  } else if (*removed) {  // false if another agent was faster
    ++status_.erases;
  }
  Arm();
}

void PresenceKeeper::Forget(const HostId& id) {
  if (closing_ || store_ == nullptr) return;
  const core::MemberView* member = options_.driver->node().member(id);
  // A pruned member is still in the table. Its incarnation tells which rows are old.
  if (member == nullptr) return;
  store_->Erase(id, member->incarnation, [this](const absl::StatusOr<bool>& removed) {
    // The row may have a higher incarnation. Only a look shows whether it is older than the leave.
    if (removed.ok() && !*removed) plan_.LookBy(options_.driver->now() + kLookAfterForget);
    Erased(removed);
  });
}

void PresenceKeeper::List(Listed listed) {
  MUSTER_CHECK(store_ != nullptr && !closing_);
  store_->Scan([this, listed = std::move(listed)](absl::StatusOr<store::PresenceScan> scan) {
    if (!closing_) {
      NoteOutcome(kLook, scan.status());
      if (!scan.ok()) plan_.LookBy(options_.driver->now() + PresencePlan::kRetryFirst);
      Arm();
    }
    if (!scan.ok()) return listed(Named(scan.status()));
    listed(std::move(scan->rows));
  });
}

void PresenceKeeper::Purge(const HostId& id, Incarnation upto, Purged purged) {
  MUSTER_CHECK(store_ != nullptr && !closing_);
  store_->Erase(id, upto, [this, purged = std::move(purged)](const absl::StatusOr<bool>& removed) {
    Erased(removed);
    if (!removed.ok()) return purged(Named(removed.status()));
    purged(removed);
  });
}

// ---- Status and events for users ----

const store::PresenceStatus& PresenceKeeper::status() const {
  // The URL can change while the agent runs, with --datastore-file.
  if (store_ != nullptr) status_.url = store_->shown();
  const TimePoint next = plan_.next_refresh(options_.driver->now());
  status_.next_refresh = store_ == nullptr || next.is_never() ? TimePoint() : next;
  return status_;
}

standing::Sightings PresenceKeeper::sightings() const {
  standing::Sightings rows = outsiders_.At(options_.driver->now());
  const bool has_no_scan = store_ != nullptr && status_.looks == 0;
  rows.is_first_look = has_no_scan && status_.look_errors == 0;
  if (store_ == nullptr || status_.kind == "sqlite") return rows;
  rows.is_unread = has_no_scan;
  rows.is_unwritten = status_.refreshes == 0;
  if (rows.is_unread || rows.is_unwritten) rows.error = status_.error;
  return rows;
}

absl::Status PresenceKeeper::Named(const absl::Status& error) const {
  return status().WithUrl(Error::Of(error));
}

void PresenceKeeper::NoteOutcome(Part part, const absl::Status& status) {
  using State = store::PresenceStatus::State;
  if (const std::string url = store_->shown(); std::exchange(last_url_, url) != url) {
    LOG(INFO) << runtime::DetailLine("note", "the datastore URL has changed to " + url);
    // The new server lacks this host's record, and may have those of unknown hosts.
    plan_.Changed(options_.driver->now());
    plan_.Lonely(options_.driver->now());
  }
  const bool is_mended = status.ok() && !outcomes_[part].ok();
  outcomes_[part] = status;
  if (is_mended) plan_.TryAgain(options_.driver->now());
  const auto failing = std::find_if(outcomes_.begin(), outcomes_.end(),
                                    [](const absl::Status& outcome) { return !outcome.ok(); });
  const State state = failing == outcomes_.end() ? State::kOk : State::kFailing;
  status_.error = failing == outcomes_.end() ? Error() : Error::Of(*failing);
  if (state == status_.state) return;
  const State before = status_.state;
  status_.state = state;
  status_.since = options_.driver->now();
  if (state == State::kFailing) {
    Announce(api::StoreEvent::kFailed, this->status().WithUrl(status_.error).Line());
  } else if (before == State::kFailing) {
    Announce(api::StoreEvent::kRecovered, store_->shown());
  }
}

void PresenceKeeper::Announce(api::StoreEvent event, const std::string& detail) {
  const char* const name = event == api::StoreEvent::kFailed      ? "store.failed"
                           : event == api::StoreEvent::kRecovered ? "store.recovered"
                                                                  : "store.replaced";
  const std::string line = runtime::DetailLine(name, detail);
  if (event == api::StoreEvent::kRecovered) {
    LOG(INFO) << line;
  } else {
    LOG(WARNING) << line;
  }
  if (options_.on_event) options_.on_event(event, detail);
}

// ---- The end ----

void PresenceKeeper::Close(bool goodbye, std::function<void(bool clean)> closed) {
  MUSTER_CHECK(!closing_);
  closing_ = true;
  closed_ = std::move(closed);
  if (store_ == nullptr || !goodbye) return CloseStore();
  // A hanging store must not delay the stop. Other agents remove the record of a host that left.
  timer_.Start(kCloseMs, [this] { CloseStore(); });
  store_->Erase(options_.driver->node().id(),
                options_.driver->node().members().self().incarnation.Evicted(),
                [this](const absl::StatusOr<bool>&) { CloseStore(); });
}

void PresenceKeeper::CloseStore() {
  if (std::exchange(is_store_closing_, true)) return;
  const auto tell = [this](bool clean) {
    if (const auto closed = std::exchange(closed_, nullptr)) closed(clean);
  };
  const auto end = [this, tell] {
    store_closed_ = true;
    timer_.Close([tell] { tell(true); });
  };
  if (store_ == nullptr) return end();
  timer_.Start(kCloseMs, [tell] { tell(false); });
  store_->Close(end);
}

}  // namespace muster::agent
