#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/members/view.h"

namespace muster::core {

// Leaves the cluster with receipts from peers, and sends other members away for an operator.
class Leaving : public Part {
 public:
  Leaving(Turn* turn, const View& view, Gossip* gossip, Streams* streams, Claims* claims)
      : Part(turn), view_(view), gossip_(*gossip), streams_(*streams), claims_(*claims) {}

  absl::Status Leave();
  // `looks_failed`: users see the member as failed, whatever the table says.
  absl::Status ForceLeave(const HostId& id, bool prune, bool evict, bool looks_failed = false);

  void OnStreamOpened(StreamId stream);
  // A peer has confirmed that we left.
  void OnReceipt(StreamId stream);
  void OnStreamEnded();

  // When we stop waiting for receipts. Never, if we are not leaving or have left.
  TimePoint next() const { return deadline_; }
  void Run() {
    if (deadline_ <= turn_.now) Finish();
  }
  void Check() const;

 private:
  void TellNextPeer();
  void Finish();

  const View& view_;
  Gossip& gossip_;
  Streams& streams_;
  Claims& claims_;
  TimePoint deadline_ = TimePoint::Never();
  std::vector<HostId> tried_;
  uint64_t asked_ = 0;      // most peers asked at a time: open streams and receipts
  uint64_t confirmed_ = 0;  // receipts
  int open_ = 0;            // streams without a receipt yet
  bool is_done_ = false;
};

}  // namespace muster::core
