#pragma once

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/stats.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/members/peer_cells.h"
#include "src/core/members/view.h"
#include "src/core/probing/prober.h"
#include "src/core/shown/shown_view.h"
#include "src/wire/message.h"

namespace muster::core {

// Compares our table with those of peers, by the view cells in pings and acks. It reports when a
// peer differs lastingly. After many changes it asks peers until all agree.
class Comparer : public Part {
 public:
  Comparer(Turn* turn, const View& view, PeerCells* peers, Gossip* gossip, Prober* prober,
           ShownView* shown)
      : Part(turn),
        view_(view),
        peers_(*peers),
        gossip_(*gossip),
        prober_(*prober),
        shown_(*shown) {
    turn->proofs.started = turn->started;
  }

  // Notes the view cell of a peer. `is_answer`: it came in an answer, so it is up to date. Returns
  // whether the tables differ.
  bool OnCell(const HostId& peer, const wire::ViewCell& theirs, bool is_answer);
  void OnChange(const Change& change);

  // Asks random peers for their cells until three in a row agree with us.
  void CompareUntilEqual();
  bool is_comparing() const { return tries_left_ > 0; }
  // Users wait for changes that are held back until peers agree. Asks peers sooner.
  void HurryForUsers();

  Agreement agreement(TimePoint now) const;

  // ---- Turn::proofs ----
  // `peer` has admitted us. Call it before its answer is merged.
  void OnWelcome(const HostId& peer);
  void OnProbeFrom(const HostId& peer);
  // We have all that a peer had a moment ago.
  void OnMatch() {
    if (turn_.now >= turn_.proofs.counts_from) turn_.proofs.list.at = turn_.now;
  }
  // What has waited in the sockets is as old as our list. So is a peer that stood still with us.
  void OnStall(Duration stall) {
    if (stall > turn_.options.tolerance)
      turn_.proofs.counts_from = turn_.now + turn_.options.period;
  }
  // Ends each call of the node, after users have been shown what is due.
  void UpdateProofs();

  TimePoint next() const { return ask_at_; }
  void Run();
  void Check() const;

 private:
  bool IsUrgent() const;
  void Report();

  const View& view_;
  PeerCells& peers_;
  Gossip& gossip_;
  Prober& prober_;
  ShownView& shown_;
  TimePoint ask_at_ = TimePoint::Never();
  int tries_left_ = 0;
  int agreed_in_a_row_ = 0;
  bool does_any_differ_ = false;  // lastingly, as last reported
};

}  // namespace muster::core
