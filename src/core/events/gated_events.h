#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/core/events/events.h"
#include "src/core/events/port.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// Wraps Events so that events loaded from disk do not leak if this host has been moved to another
// cluster. Between Confine() and Lift(), it suspends all event traffic while the member list is not
// yet synchronized, or has a live member that was not passed to Admit(). The constructor stores
// `this` in `*start.confinement`, so that pointer must not be null.
class GatedEvents : public Guest, public Port, public Confinement {
 public:
  GatedEvents(const GuestTools& tools, const Start& start);

  // ---- Confinement interface: controls which members may receive the events ----
  void Confine() override;
  void Admit(const HostId& member) override;
  void Lift() override { is_lifted_ = true; }
  void BeginAnew() override;
  std::optional<bool> HasOtherValues(const HostId& member) override;

  // ---- Port interface: called by the application that publishes and reads events ----
  SendResult Send(Draft draft) override;
  void Written(const Sequence& last) override;
  void Drain() override { events_->Drain(); }
  void SetBehind(bool is_behind) override { events_->SetBehind(is_behind); }
  std::vector<UserEventRef> retained() const override { return events_->retained(); }
  Stats stats() const override { return events_->stats(); }
  Proof proof() const override { return events_->proof(); }

  // ---- Guest interface: called by the Node, which runs this class as a protocol extension ----
  void OnPacket(const Source& source, std::string_view body) override;
  void OnDigest(const Source& source, uint32_t theirs) override;
  void OnMember(const HostId& id) override { events_->OnMember(id); }
  TimePoint next() const override;
  void Run() override;
  void Check() const override { events_->Check(); }

 private:
  // The progress of HasOtherValues() for one member.
  struct Comparison {
    uint64_t after = 0;  // where the next page of the member's version vector starts (Ask::after)
    std::optional<bool> has_other_values;
  };

  bool IsSilent() const;
  bool IsAdmitted(const HostId& member) const { return is_lifted_ || admitted_.contains(member); }
  void Compare(const HostId& member, std::string_view body);

  GuestTools tools_;
  // The options with which BeginAnew() recreates `events_`: the original size limits, and no stored
  // events.
  Start as_new_;
  std::optional<Events> events_;
  LookupSet<HostId> admitted_;
  LookupMap<HostId, Comparison> comparisons_;
  bool is_lifted_;
  // The argument of the last Written() call made while event traffic was suspended. Run() forwards
  // it to `events_` when traffic resumes.
  Sequence written_;
  // The member table revision for which `has_stranger_` was computed, or 0 to force a
  // recomputation.
  mutable uint64_t revision_ = 0;
  // Whether any live peer has not been passed to Admit().
  mutable bool has_stranger_ = false;
};

}  // namespace muster::core::events
