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

// The members of the last run that the table does not have yet (FORMER.md, "After a restart"). It
// waits for them, and then states them as failed.
class Recall : public Part {
 public:
  // `former`: what MemoryOf() returned in the last run.
  Recall(Turn* turn, const View& view, OwnNetwork* network, Prober* prober, AddressBook* book,
         Claims* claims, const std::vector<wire::Update>& former);

  // Of whom the next run should know, and what.
  std::vector<HostId> Ids() const;
  std::optional<wire::Update> MemoryOf(const HostId& id) const;
  // Those that will be stated as failed.
  std::vector<const wire::Update*> Awaited() const;
  // Those of them that had not failed before.
  size_t not_back() const { return not_back_; }
  // Whether an awaited member might answer if our network worked.
  static bool IsMissed(const wire::Update& member);
  // 0: the member is not remembered.
  uint64_t EpochOf(const HostId& id) const;
  // Whether it is a member, in this run or in the last one.
  bool Knows(const HostId& id) const { return view_.Has(id) || Find(id) != nullptr; }
  // Whether this node has no record of it, not even as a removed member.
  bool IsNewHost(const HostId& id) const { return !Knows(id) && !book_.MemoryOf(id); }

  void OnChange(const Change& change);
  // A peer has admitted us. Call it before the claims of the answer are merged.
  void OnWelcome(const wire::StreamMessage& answer);
  // A member has reported its uptime. Agents before 0.14.0 report 0.
  void OnUptime(const HostId& id, uint64_t running_ms);
  // A host answers at this address, but no agent of our cluster does.
  void OnRefusal(const Address& address);
  // Ends the wait for one member, if it is awaited.
  void GiveUp(const HostId& id);

  TimePoint next() const { return turn_.is_leaving() ? TimePoint::Never() : look_at_; }
  void Run();
  void Check() const;

 private:
  // Null if the last run did not know it, or if its leave is hidden.
  const wire::Update* Find(const HostId& id) const;
  void Count(const wire::Update& member, int sign);
  void ForgetAwaited();
  uint32_t AgeOf(const wire::Update& member) const;
  void State(const wire::Update& member, wire::State state, wire::Reason reason);
  void AskUptime();
  void StateReplaced();
  bool IsSpeaker() const;

  const View& view_;
  OwnNetwork& network_;
  Prober& prober_;
  AddressBook& book_;
  Claims& claims_;
  std::map<HostId, wire::Update> former_;  // `reason` is the one to state
  // All members of the last run, also those that are back. True: it should remember us, too.
  std::map<HostId, bool> remembered_;
  // By their own clocks, these members started long before us. Their uptime will decide.
  std::vector<HostId> earlier_;
  size_t not_back_ = 0;
  size_t missed_ = 0;
  TimePoint look_at_ = TimePoint::Never();
};

}  // namespace muster::core
