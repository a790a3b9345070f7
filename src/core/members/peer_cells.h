#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/lists.h"
#include "src/wire/message.h"

namespace muster::core {

// The last view cell of each peer. It answers two questions: do all peers heard lately have the
// same table, and is an exchange with this peer worthwhile (../syncing/README.md, "View cells")?
// The size is limited: the peer heard longest ago goes first.
class PeerCells {
 public:
  static constexpr size_t kMax = 64;
  // Tables differ for a moment whenever there is news. After this time it is more than that.
  static constexpr Duration kLastingAfter = Duration::Seconds(15);

  struct Peer {
    HostId id;
    TimePoint heard_at;
    wire::ViewCell cell;
    bool agrees = false;
    // If it does not agree: since when we know its present table, from whichever peer, and have
    // another one.
    TimePoint differs_since;
    // The pair of cells whose exchange changed nothing. It is not tried again while both stay the
    // same.
    std::optional<std::pair<wire::ViewCell, wire::ViewCell>> futile;  // ours, and theirs
    // Range comparisons in a row that the peer closed without an answer. Until `whole_until`, whole
    // tables are exchanged instead.
    int refused = 0;
    TimePoint whole_until;

    // The table that it had when we last heard it had differed from ours for long.
    bool differs_lastingly() const { return !agrees && heard_at - differs_since >= kLastingAfter; }
  };

  // Notes the cell `theirs` of a ping or ack from `id`. `ours` is our own cell.
  void Note(TimePoint now, const HostId& id, const wire::ViewCell& theirs,
            const wire::ViewCell& ours);
  // Our own cell changed. Compares all peers with it.
  void OwnCellChanged(TimePoint now, const wire::ViewCell& ours);
  // Whether the peer's table differs and an exchange could change that.
  bool WorthReconciling(const HostId& id, const wire::ViewCell& ours) const;
  // How many members the peer has; 0 if unknown.
  uint32_t CountOf(const HostId& id) const;
  // By how many members the two tables differ in size; 0 if the peer is unknown.
  uint32_t CountApart(const HostId& id, const wire::ViewCell& ours) const;
  void MarkFutile(const HostId& id, const wire::ViewCell& ours);
  void Forget(const HostId& id) { TakeBy(peers_, &Peer::id, id); }

  // The peer closed a range comparison without an answer. Once may be a lack of streams. Twice in a
  // row means a release that cannot compare: it gets whole tables for a minute, then we try again.
  void NoteRefusal(TimePoint now, const HostId& id);
  void NoteComparison(const HostId& id);  // it answered
  bool WantsWholeTables(TimePoint now, const HostId& id) const;

  // Peers heard at or after `since`, and how many of them agree.
  size_t CountSince(TimePoint since, size_t* agreeing) const;
  bool DoesAnyDifferLastingly() const;
  // Whether the last `count` peers heard have the same table as we do.
  bool LastAgree(size_t count) const;
  const std::vector<Peer>& all() const { return peers_; }
  void Check() const;

 private:
  Peer* Find(const HostId& id) { return FindBy(peers_, &Peer::id, id); }
  const Peer* Find(const HostId& id) const { return FindBy(peers_, &Peer::id, id); }
  TimePoint DiffersSince(TimePoint now, const wire::ViewCell& theirs) const;
  std::vector<Peer> peers_;
};

}  // namespace muster::core
