#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/joining/address_book.h"
#include "src/core/members/view.h"
#include "src/core/network/own_network.h"
#include "src/core/probing/prober.h"
#include "src/wire/message.h"

namespace muster::core {

// Tracks the members that this node knew before it restarted, and that have not reappeared in the
// member table (FORMER.md, "After a restart"). Members that do not reappear in time are declared
// failed, so that a restart does not hide an outage. The node must call OnChange() for each change
// to the member table, and Run() at the time that next() returns.
class Recall : public Part {
 public:
  // `former` holds the member records that the previous agent process saved (see MemoryOf()).
  Recall(Turn* turn, const View& view, OwnNetwork* network, Prober* prober, AddressBook* book,
         Claims* claims, const std::vector<wire::Update>& former);

  // Ids() lists the members to save for the next start, and MemoryOf() returns the record of each.
  std::vector<HostId> Ids() const;
  std::optional<wire::Update> MemoryOf(const HostId& id) const;
  // Returns the members that were known before our restart and have not reappeared. They will be
  // declared failed unless they reappear in time.
  std::vector<const wire::Update*> Awaited() const;
  // Returns how many members known before our restart have not reappeared, excluding those that had
  // already failed.
  size_t not_back() const { return not_back_; }
  // Returns whether a member saved before our restart may still be running, so that a local network
  // fault could explain why it does not respond.
  static bool IsMissed(const wire::Update& member);
  // Returns the member's start count (Incarnation::epoch()) according to its saved record, or 0 if
  // no record is saved.
  uint64_t EpochOf(const HostId& id) const;
  // Returns whether the host is a member now, or was one before the restart.
  bool Knows(const HostId& id) const { return view_.Has(id) || Find(id) != nullptr; }
  // Returns whether this node has no record of the host, not even as a removed member.
  bool IsNewHost(const HostId& id) const { return !Knows(id) && !book_.MemoryOf(id); }

  void OnChange(const Change& change);
  // Call this when a peer has accepted our join, before merging the updates in its response.
  void OnWelcome(const wire::StreamMessage& answer);
  // Call this when a member reports its uptime. Agents before 0.14.0 report 0.
  void OnUptime(const HostId& id, uint64_t running_ms);
  // Records that the host at this address is reachable, but runs no agent of our cluster.
  void OnRefusal(const Address& address);
  // Declares the member failed now, if it was known before our restart and has not reappeared.
  void GiveUp(const HostId& id);

  TimePoint next() const { return turn_.is_leaving() ? TimePoint::Never() : look_at_; }
  void Run();
  void Check() const;

 private:
  // Returns the saved record of a member that has not reappeared since our restart, or that left
  // recently and is not in the member table. Otherwise returns null.
  const wire::Update* Find(const HostId& id) const;
  void Count(const wire::Update& member, int sign);
  void ForgetAwaited();
  uint32_t AgeOf(const wire::Update& member) const;
  void State(const wire::Update& member, wire::State state, wire::Reason reason);
  void AskUptime();
  void AnnounceReplaced();
  bool HasLowestId() const;

  const View& view_;
  OwnNetwork& network_;
  Prober& prober_;
  AddressBook& book_;
  Claims& claims_;
  // The members that have not reappeared since our restart, with the failure reason to declare.
  std::map<HostId, wire::Update> former_;
  // The members known before our restart, including those that have reappeared. The value is true
  // if the member runs a version that also saves its member list, and so should still know us.
  std::map<HostId, bool> remembered_;
  // Members whose start time is long before ours. Clocks can be wrong, so each is asked for its
  // uptime. A long uptime shows that the cluster kept running without us and has a newer member
  // list than our saved one, so we then stop waiting for the saved members.
  std::vector<HostId> earlier_;
  size_t not_back_ = 0;
  size_t missed_ = 0;
  TimePoint look_at_ = TimePoint::Never();
};

}  // namespace muster::core
