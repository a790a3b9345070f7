#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/token_bucket.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/rumour_queue.h"
#include "src/core/members/view.h"
#include "src/wire/message.h"

namespace muster::core {

// Tells other members the news, and requests records that short claims left out.
class Gossip : public Part {
 public:
  Gossip(Turn* turn, const View& view, PiecePool* pieces);

  // ---- Rumours out ----
  // Gossips a change of the table, but not to `source`, which told us. Changes of live members go
  // to `untold` instead, if it is given. False: more rumours wait than gossip can tell in time.
  bool TellChange(const Change& change, const wire::Update& claim, const HostId& source,
                  std::vector<RecordToSend>* untold);
  // Gossips the record of a live member. False as above.
  bool TellRecord(const RecordToSend& record, const HostId& source);
  void TellOwnRecord() {
    Tell(view_.table().self(), RumourClass::kRefutation, true, turn_.identity.id);
  }
  void Forget(const HostId& id) {
    rumours_.Drop(id);
    of_second_level_.erase(id);
  }
  // Three peers in a row have the same table. Drops joins and refutations that were told at least
  // once.
  void DropTold() { rumours_.DropTold(); }
  // Appends rumours to the draft of a packet to `to`. Leaves room for `reserved` other pieces.
  void Fill(const HostId& to, size_t reserved);
  // Sends rumours to a few members now, or to all in a small cluster.
  void Push();
  size_t size() const { return rumours_.size(); }
  // Whether one push reaches every member.
  bool ReachesAll() const;

  // ---- Records in and out ----
  // Requests a record from the sender of a claim, at the end of the call.
  void WantRecord(const HostId& id, const Source& holder);
  // Requests the record from the member itself, if an older agent has dropped a part of it.
  void WantMore(const HostId& id);
  void Flush();
  void OnPull(const Source& source, const wire::Packet& pull);
  // Whether this packet has records that we requested from its sender.
  bool IsAnswer(const Source& source, const wire::Packet& packet) const;

  // ---- Corrections ----
  // Corrects the sender of a packet: it is failed or left here, or it is wrong about us. A stranger
  // gets no more bytes than it sent.
  void Correct(const Source& source, uint64_t its_epoch, size_t request_bytes);

  TimePoint next() const { return push_at_; }
  void Run() {
    if (push_at_ <= turn_.now) Push();
  }
  void Check() const;

 private:
  // A requested record: the member is unknown, or its attributes are. After a while another member
  // that makes such a claim is asked.
  struct Pull {
    HostId id;  // or its first half
    HostId from;
    Address address;
    TimePoint at;
    uint32_t sequence = 0;  // of the request; 0: not sent yet
  };
  bool Tell(const MemberView& member, RumourClass rumour_class, bool is_full, const HostId& source);
  // Rumours wait in encoded form, so an older member may have come since.
  void DropUnreadable(const HostId& reader);

  const View& view_;
  RumourQueue rumours_;
  TokenBucket bytes_;
  std::vector<Pull> pulls_;
  std::set<HostId> of_second_level_;  // subjects of rumours that older members cannot read
  std::string encoded_;               // the rumour being queued
  TimePoint push_at_ = TimePoint::Never();
  TimePoint last_push_;
};

}  // namespace muster::core
