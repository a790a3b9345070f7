#include "src/sim/checkers.h"

#include <iterator>

#include "absl/strings/str_cat.h"
#include "src/base/hash.h"
#include "src/wire/codec.h"

namespace muster::sim {
namespace {

using wire::State;
using ReportKind = core::EventReport::Kind;

std::string Text(const Checkers::Entry& entry) {
  return absl::StrCat(wire::StateName(entry.state), " at ", entry.incarnation.epoch(), ".",
                      entry.incarnation.counter());
}

bool IsTombstone(State state) { return state == State::kFailed || state >= State::kLeft; }

uint32_t Prefix32(const HostId& id) { return static_cast<uint32_t>(id.hi >> 32); }

// The item of `host`; grows `*items` if needed.
template <typename T>
T& At(std::vector<T>* items, int host) {
  const size_t i = static_cast<size_t>(host);
  if (items->size() <= i) items->resize(i + 1);
  return (*items)[i];
}

// A probe that is under way when the subject falls silent gets no answer. The observer rightly
// counts the silence from that probe. This share of the tolerance is the longest time of a probe;
// one over TCP alone needs the most.
constexpr int64_t kUnderWayShare = 7;

// A hash of all live entries that does not depend on their order. It is independent of the core's
// own sum.
uint64_t TableHash(const std::vector<Checkers::Entry>& table) {
  uint64_t sum = 0;
  for (const Checkers::Entry& entry : table) {
    if (IsTombstone(entry.state)) continue;
    uint64_t hash = HashCombine(entry.id.Hash(), entry.incarnation.raw());
    hash = HashCombine(hash, entry.attributes_hash);
    sum += Mix64(hash ^ 0x7461626c65ull);
  }
  return sum;
}

// What is wrong with a report, if anything is.
const char* Fault(const core::EventReport& report, const Checkers::EventObservation& seen) {
  const UserEvent* event = report.event.get();
  const UserEvent* old = seen.old_value.get();
  switch (report.kind) {
    case ReportKind::kEvent:
      if (event->sequence <= seen.latest) return "was delivered twice or out of order";
      if (!event->Follows(seen.latest)) return "was delivered without its predecessor";
      return nullptr;
    case ReportKind::kValue:
      if (old == nullptr || old->rank() < event->rank()) return nullptr;
      return event->is_removal() && !old->is_removal() ? nullptr : "is a value that is not newer";
    case ReportKind::kGap: {
      if (report.is_bypassed) return report.last < seen.latest ? nullptr : "was not bypassed";
      const Sequence first = seen.latest.is_set() ? seen.latest.Next() : Sequence{1, 1};
      return report.first == first && report.last > seen.latest ? nullptr
                                                                : "is a gap at the wrong position";
    }
    case ReportKind::kBegin:
      return seen.has_delivered ? "was skipped" : nullptr;
    case ReportKind::kReceipts:
      return nullptr;
  }
  return nullptr;
}

}  // namespace

const char* RuleName(Rule rule) {
  constexpr const char* kNames[] = {
      "incarnation", "transition",  "forgotten",  "self",        "datagram",
      "deadline",    "promise",     "thin-air",   "bounds",      "agreement",
      "convergence", "event-order", "event-lost", "same-events", "services",
      "query-once",  "query-bytes", "query-end",  "query-truth", "all-answer",
  };
  static_assert(std::size(kNames) == kRuleCount);
  return kNames[static_cast<size_t>(rule)];
}

Duration CalmBound(const core::Options& options) {
  constexpr Duration kFindEachOther = Duration::Seconds(5);
  return options.join_retry_max + options.tolerance * 2 + kFindEachOther + options.period * 10 +
         options.probation_max;
}

template <typename... Parts>
void Checkers::Report(TimePoint at, Rule rule, const Parts&... text) {
  if (disabled_[static_cast<size_t>(rule)]) return;
  ++violation_count_;
  if (violations_.size() < kViolationsKept) {
    violations_.push_back({at, rule, absl::StrCat(text...)});
  }
}

void Checkers::Compare(TimePoint at, int observer, const Entry& before, const Entry& after) {
  if (after.incarnation < before.incarnation) {
    Report(at, Rule::kIncarnation, "host ", observer + 1, ": ", after.id.ToHexPrefix(8),
           " fell from ", Text(before), " to ", Text(after));
  } else if (after.incarnation == before.incarnation && after.state < before.state) {
    Report(at, Rule::kTransition, "host ", observer + 1, ": ", after.id.ToHexPrefix(8),
           " went from ", Text(before), " to ", Text(after));
  }
}

void Checkers::ObserveTable(TimePoint at, int observer, uint32_t run,
                            const std::vector<Entry>& table, bool is_leaving) {
  Shadow& shadow = At(&shadows_, observer);
  if (shadow.run != run) {
    shadow.run = run;
    shadow.table.clear();
  }
  if (!table.empty()) {
    const Entry& self = table.front();
    if (IsTombstone(self.state) && !is_leaving && !self.incarnation.is_top()) {
      Report(at, Rule::kSelf, "host ", observer + 1, " lists itself as ", Text(self));
    }
  }
  // Entries usually keep their position. A removal moves the last entry into the gap.
  const auto find = [](const std::vector<Entry>& entries, size_t guess,
                       const HostId& id) -> const Entry* {
    if (guess < entries.size() && entries[guess].id == id) return &entries[guess];
    for (const Entry& entry : entries) {
      if (entry.id == id) return &entry;
    }
    return nullptr;
  };
  for (size_t i = 0; i < shadow.table.size(); ++i) {
    const Entry& before = shadow.table[i];
    const Entry* after = find(table, i, before.id);
    if (after != nullptr) {
      Compare(at, observer, before, *after);
    } else if (!IsTombstone(before.state)) {
      Report(at, Rule::kForgotten, "host ", observer + 1, " dropped ", before.id.ToHexPrefix(8),
             ", ", Text(before));
    }
  }
  shadow.table = table;
}

void Checkers::ObserveDatagram(TimePoint at, int host, size_t bytes, size_t limit) {
  if (bytes <= limit) return;
  Report(at, Rule::kDatagram, "host ", host + 1, " sent ", bytes, " bytes");
}

bool Checkers::ObserveDeadline(TimePoint at, int host, TimePoint due, TimePoint next) {
  if (at > due) {
    Report(at, Rule::kDeadline, "host ", host + 1, ": a deadline was served ",
           at.micros() - due.micros(), " us late");
  }
  Instant& instant = At(&instants_, host);
  if (instant.at != at) instant = {at, 0};
  if (++instant.calls <= kCallsAtOneInstantMax || next > at) return true;
  Report(at, Rule::kDeadline, "host ", host + 1, ": ", instant.calls, " deadlines at one instant");
  return false;
}

void Checkers::ObservePending(TimePoint at, int host, TimePoint due) {
  if (due >= at) return;
  Report(at, Rule::kDeadline, "host ", host + 1, ": a deadline was not served for ",
         (at - due).micros(), " us");
}

void Checkers::ObserveBounds(TimePoint at, int host, const Bounds& bounds) {
  const auto check = [this, at, host](const char* what, size_t is, size_t limit) {
    if (is <= limit) return;
    Report(at, Rule::kBounds, "host ", host + 1, ": ", is, " ", what, " of ", limit);
  };
  check("rumours", bounds.queue, bounds.members);
  check("members", bounds.live, bounds.live_max);
  check("tombstones", bounds.tombstones, bounds.tombstones_max);
}

void Checkers::ObserveCalm(TimePoint at, TimePoint calm_since, Duration bound, bool all_agree) {
  if (all_agree || at - calm_since <= bound) return;
  Report(at, Rule::kConvergence, "no agreement ", FormatDuration(at - calm_since),
         " after the last fault");
}

void Checkers::ObserveFailed(TimePoint at, const FailedReport& report) {
  const uint64_t key = VerdictKey(report.subject_id, report.incarnation);
  // This verdict was already checked when it was given. A restarted observer may hear its own.
  if (verdicts_.contains(key)) return;
  if (report.by != Prefix32(report.observer_id)) {
    Report(at, Rule::kThinAir, "host ", report.observer + 1, " shows ",
           report.subject_id.ToHexPrefix(8), " as failed, but no member declared it failed");
    return;
  }
  verdicts_[key] = true;
  if (report.is_lossy) return;
  // The end of the silence to check: now, or when the subject could answer again. If its process
  // has ended, check the time before that end.
  TimePoint end = report.ended_at.is_never() ? at : report.ended_at;
  const TimePoint able = silence_.AbleSince(report.observer, report.subject, end);
  if (end - able < kUnasked) end = able;
  const TimePoint from = (report.ended_at.is_never() ? end : at) -
                         report.tolerance * (kUnderWayShare - 1) / kUnderWayShare;
  const bool was_silent = report.subject < 0 || from >= end ||
                          silence_.Between(report.observer, report.subject, from, end, kRepeat,
                                           report.mutes) != SilenceLog::Answer::kAnswered;
  if (was_silent) return;
  Report(at, Rule::kPromise, "host ", report.observer + 1, " declared host ", report.subject + 1,
         " ", report.subject_id.ToHexPrefix(8), " failed, but it was unresponsive for less than ",
         FormatDuration(report.tolerance));
}

Checkers::Sent* Checkers::FindSent(const HostId& id) {
  const size_t* i = sent_index_.Find(id);
  return i == nullptr ? nullptr : &sent_[*i];
}

void Checkers::ObserveCell(TimePoint at, int host, const HostId& id, const wire::ViewCell& cell,
                           const std::vector<Entry>& table) {
  if (sent_index_.Insert(id, sent_.size())) sent_.push_back({id, cell, at});
  Sent& sent = *FindSent(id);
  sent = {id, cell, at};
  const uint64_t hash = TableHash(table);
  cell_of_table_.Insert(hash, cell.hash);
  table_of_cell_.Insert(cell.hash, hash);
  if (*cell_of_table_.Find(hash) != cell.hash) {
    Report(at, Rule::kAgreement, "host ", host + 1,
           " has a different cell from a host with the same table");
  } else if (*table_of_cell_.Find(cell.hash) != hash) {
    Report(at, Rule::kAgreement, "host ", host + 1,
           " has the same cell as a host with another table");
  }
}

void Checkers::ObserveCellEnd(TimePoint at, const HostId& id) {
  if (Sent* sent = FindSent(id)) sent->ended_at = at;
}

void Checkers::ObserveAgreement(TimePoint at, const AgreementReport& report) {
  const Sent* own = FindSent(report.id);
  const TimePoint since = report.heard_since - kTransit;
  // Only cells that did not change in all that time can be checked: a peer may have heard an older
  // one.
  if (own == nullptr || own->since >= since) return;
  const auto is_settled = [since](const Sent& sent) {
    return sent.since < since && sent.ended_at.is_never();
  };
  for (const HostId& id : report.differing) {
    const Sent* peer = FindSent(id);
    if (peer == nullptr || !is_settled(*peer) || peer->cell != own->cell) continue;
    Report(at, Rule::kAgreement, "host ", report.observer + 1, " reports that ", id.ToHexPrefix(8),
           " differs, but both tables are equal");
  }
  size_t possible = 0;
  for (const Sent& peer : sent_) {
    if (peer.id == report.id || peer.ended_at < since) continue;
    if (!is_settled(peer) || peer.cell == own->cell) ++possible;
  }
  if (report.agreeing > possible) {
    Report(at, Rule::kAgreement, "host ", report.observer + 1, " reports that ", report.agreeing,
           " peers agree, but only ", possible, " can");
  }
}

// The rules on user events and services.

void Checkers::ObserveEvent(TimePoint at, const core::EventReport& report,
                            const EventObservation& seen) {
  const HostId& sender = report.event ? report.event->sender : report.sender;
  const Sequence& sequence = report.event ? report.event->sequence : report.last;
  const auto text = [&](const char* fault) {
    return absl::StrCat("host ", seen.observer + 1, " after ", seen.latest.ToString(), ": event ",
                        sequence.ToString(), " of ", sender.ToHexPrefix(8), " ", fault);
  };
  if (const char* fault = Fault(report, seen)) Report(at, Rule::kEventOrder, text(fault));
  if (seen.holder >= 0) {
    Report(at, Rule::kEventLost, text("was abandoned"), ", but host ", seen.holder + 1, " has it");
  }
}

void Checkers::ObserveQueryFault(TimePoint at, Rule rule, const std::string& text) {
  Report(at, rule, text);
}

void Checkers::ObserveSettled(TimePoint at, Rule rule, TimePoint calm_since, bool all_agree) {
  if (all_agree) return;
  const char* what = rule == Rule::kServices ? "services" : "events";
  Report(at, rule, "members still have different ", what, " ", FormatDuration(at - calm_since),
         " after they agreed on the members");
}

}  // namespace muster::sim
