#pragma once

#include <cstddef>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/judging/judge.h"
#include "src/core/members/peer_cells.h"
#include "src/core/members/view.h"
#include "src/core/syncing/comparer.h"
#include "src/core/syncing/sync.h"
#include "src/wire/message.h"

namespace muster::core {

// Makes two tables equal: exchanges what differs between ours and a peer's, over a stream. sync.h
// lists the steps.
class Reconciler : public Part {
 public:
  Reconciler(Turn* turn, const View& view, PeerCells* peers, Gossip* gossip, Streams* streams,
             Comparer* comparer, const Judge& judge, Claims* claims);

  // ---- When ----
  // A peer's live members differ from ours. Begins an exchange, unless gossip will bring the
  // difference soon or the last exchange changed nothing.
  void OnDifference(const HostId& peer);
  // The same for tombstones. Some pings carry their cell.
  void OnTombstoneCell(const Source& peer, const wire::ViewCell& theirs);
  // A probe over TCP has no such cell. So now and then one follows it, by the detour.
  void OfferTombstoneCell(const Source& peer);
  // Begins an exchange after a join, unless one is under way. `their_count`: members that the peer
  // has.
  void Begin(const HostId& peer, size_t their_count);
  // After a join: the peer has more tombstones than its answer had room for.
  void FetchTombstones(const HostId& peer);
  // There is more news than gossip can tell. Fetches tables until peers agree.
  void OnMass();
  void OnChange() { last_change_ = turn_.now; }

  // ---- Streams ----
  void OnStreamOpened(StreamId stream);
  void OnMessage(StreamId stream, const wire::StreamMessage& message);
  void OnStreamDrained(StreamId stream);
  void OnStreamEnded(StreamId stream, StreamEnd end);
  bool IsExchanging(StreamId stream) { return exchanges_.Find(stream) != nullptr; }

  void Check() const;

 private:
  // Notes a difference. True: gossip may still bring it.
  bool WaitsForGossip();
  void BeginWith(const HostId& peer, const Address& address, bool of_tombstones,
                 size_t their_count);
  SyncSession* Accept(StreamId stream, const wire::StreamMessage& message);
  void Break(StreamId stream, wire::Reject reason);
  void GiveUp(StreamId stream);
  bool IsFromPeer(const SyncSession& session, const wire::StreamMessage& message);
  // Whole tables are large, and any member can ask for them. Refuse if the bulk budget is
  // overdrawn. Also while a large table arrives: each peer would send the rest of it again.
  bool RefusesExchanges() const;

  void SendFrame(const SyncSession& session, wire::StreamMessage* frame, bool is_last);
  void SendSummary(SyncSession& session);
  // Sends the next slice of `owed`. After the last one, the exchange may be over.
  void SendOwed(SyncSession& session);
  // Puts the next wishes into the drafted frame, and sends it. True: it was the last one.
  bool SendWithWishes(SyncSession& session, wire::StreamMessage* frame, bool may_be_last);
  wire::CommonAttributes CommonFor(const SyncSession& session) const;
  void OnSummary(StreamId stream, const wire::StreamMessage& summary);
  void OnRecords(StreamId stream, const wire::StreamMessage& records);
  void EndRecords(SyncSession* session);
  void CollectDifference(const wire::Update& theirs, SyncSession* session);
  // Ends an exchange and its stream. `is_complete`: both sides have sent all that they had.
  void End(StreamId stream, bool is_complete);
  void TellOn(const SyncSession& session);

  // For large tables: find first what differs.
  void SendCells(SyncSession& session);
  void SendPrints(SyncSession& session);
  void OnCells(StreamId stream, const wire::StreamMessage& cells);
  void OnSplit(StreamId stream, const wire::StreamMessage& split);
  void OnPrints(StreamId stream, const wire::StreamMessage& prints);
  void PutOff(StreamId stream, const wire::StreamMessage& cells);

  const View& view_;
  PeerCells& peers_;
  Gossip& gossip_;
  Streams& streams_;
  Comparer& comparer_;
  const Judge& judge_;  // are many members suspected?
  Claims& claims_;
  Syncs exchanges_;
  // The last tombstone cell that a peer sent, and the pair of cells whose exchange changed nothing.
  wire::ViewCell tombstones_theirs_;
  wire::ViewCell futile_ours_;
  wire::ViewCell futile_theirs_;
  HostId tombstones_of_;  // the peer to fetch them from after the present exchange; zero: none
  TimePoint next_offer_;
  TimePoint last_begun_;
  TimePoint last_change_;  // when the table last changed
  TimePoint mass_until_;
  // A series of differences without an exchange: its start, and when it ends without another one.
  TimePoint differs_since_;
  TimePoint differs_until_;
};

}  // namespace muster::core
