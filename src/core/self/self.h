#pragma once

#include <algorithm>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/members/view.h"
#include "src/core/network/own_network.h"
#include "src/wire/message.h"

namespace muster::core {

// How long a barred member stays away: until its own probes have been answered for a while. Another
// bar soon after doubles that time (README.md, "Probation").
class Probation {
 public:
  // `shortest` and `longest`: Options::probation_min and probation_max.
  Probation(Duration shortest, Duration longest) : shortest_(shortest), longest_(longest) {}

  bool on() const { return on_; }
  // False if it is on already.
  bool Begin(TimePoint now) {
    if (on_) return false;
    const bool again = !ended_at_.is_never() && now - ended_at_ < longest_;
    length_ = again ? std::min(length_ * 2, longest_) : shortest_;
    on_ = true;
    return true;
  }
  // When it ends, if we have been well since `well_since` and stay well.
  TimePoint EndsAt(TimePoint well_since) const {
    return on_ && !well_since.is_never() ? well_since + length_ : TimePoint::Never();
  }
  void End(TimePoint now) {
    on_ = false;
    ended_at_ = now;
  }

 private:
  Duration shortest_;
  Duration longest_;
  Duration length_;
  TimePoint ended_at_ = TimePoint::Never();
  bool on_ = false;
};

// Speaks for this member: refutes false claims about us, raises our incarnation, and ends a bar.
class Self : public Part {
 public:
  Self(Turn* turn, View* view, OwnNetwork* network, Gossip* gossip, Streams* streams,
       Claims* claims);

  void BeginCall();
  // Another member's claim about us.
  void OnClaim(const wire::Update& claim, const Source& source);
  // Whether a claim in this call was wrong about us.
  bool IsMisheld() const { return is_misheld_; }
  // A peer knows this epoch of us, so ours must be higher.
  void RaiseEpochAbove(uint64_t known);
  // Makes all news worthless that we have sent so far (../freshness/README.md).
  void RenewEpoch();
  absl::Status SetTags(wire::Tags tags);
  absl::Status SetAddress(const Address& address);
  // Begins a planned absence of this length. It ends after that time, with a new run of the agent,
  // or with a length of zero.
  absl::Status SetAway(Duration length);
  // Tells the others about our network: bits of wire::Note.
  void SetNotes(uint32_t notes);
  bool is_on_probation() const { return probation_.on(); }

  // ---- Another agent that may run with our id ----
  void OnStreamOpened(StreamId stream);
  void OnStreamAck(StreamId stream, const wire::StreamMessage& ack);
  void OnStreamEnded() { conflict_stream_ = 0; }

  TimePoint next() const;
  // Ends the absence in time, and the probation if we are well.
  void Run();
  void Check() const;

 private:
  absl::Status ChangeAttributes(wire::Attributes attributes);
  absl::StatusOr<Incarnation> NextIncarnation() const;
  absl::StatusOr<Incarnation> NextEpoch() const;
  void Raise(Incarnation incarnation, bool is_full);
  void EndProbation();
  void Refute(const wire::Update& claim);
  void AskWhoHasOurId(const Address& address);
  bool HasStartedAfter(const wire::StreamMessage& ack) const;

  View& view_;
  OwnNetwork& network_;
  Gossip& gossip_;
  Streams& streams_;
  Claims& claims_;
  Probation probation_;
  TimePoint back_at_ = TimePoint::Never();  // the end of our absence
  StreamId conflict_stream_ = 0;            // 0: none
  TimePoint renew_at_ = TimePoint::Never();
  TimePoint last_conflict_probe_;
  TimePoint last_epoch_forced_;
  bool is_misheld_ = false;
  bool has_refuted_ = false;  // at most one refutation per call
};

}  // namespace muster::core
