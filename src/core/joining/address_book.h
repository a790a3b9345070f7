#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/wire/message.h"

namespace muster::core {

// Keeps the addresses of former members, so that the node can reconnect after a partition or
// restart (FORMER.md). In the method names, a "remembered" member is one that the previous agent
// process saved to disk. A "forgotten" member failed so long ago that it was removed from the
// member table.
//
// This class also records which members have left, so that stale membership updates cannot bring
// those members back. The node must call OnChange() for each change to the member table, and
// OnExpired() for each failed or left member that it removes from the table.
class AddressBook : public Part {
 public:
  // `former` holds the members that the previous process saved.
  AddressBook(Turn* turn, const View& view, const std::vector<wire::Update>& former);

  // ---- Addresses to reconnect to ----
  HostId IdAt(const Address& address) const;
  std::vector<Address> Remembered() const;
  std::vector<Address> Forgotten() const;
  bool has_forgotten() const { return !forgotten_.empty(); }
  // Returns the failed member at position `rank`, in an order that puts the best candidates for
  // reconnection first. Each call chooses at random between two orders: most recent failure first,
  // or longest uptime first. `rank` must be less than the number of failed members.
  const MemberView& FailedOfRank(size_t rank) const;

  // ---- Members that have left ----
  const wire::Update* LeaveOf(const HostId& id) const;
  // Appends the ids of the failed and left members that are recorded here instead of in the member
  // table, so that the caller can save those members for the next start.
  void AppendIds(std::vector<HostId>* ids) const;
  std::optional<wire::Update> MemoryOf(const HostId& id) const;
  // Returns whether the membership update `claim` can be ignored, because it repeats the leave of a
  // member that was already removed from the member table. This applies only if a later member with
  // the same name has also left, because the table keeps just the last one of each name.
  bool IsReaped(const wire::Update& claim) const;
  // If a leave or failure recorded here supersedes the membership update `claim`, returns the
  // update to apply instead. This keeps a peer's stale member list from bringing the member back.
  std::optional<wire::Update> Overrule(const wire::Update& claim) const;

  void OnChange(const Change& change);
  // Call this when a failed or left member is removed from the member table. The address of a
  // failed member is kept, because the member may still be running behind a long network partition.
  void OnExpired(const MemberView& tombstone);
  bool IsForgotten(const wire::Update& claim) const;

 private:
  struct Entry {
    wire::Update claim;
    TimePoint at;  // when the member failed or left
    // The member's uptime plus an offset that is equal for all members, so only comparisons are
    // meaningful.
    int64_t ran = 0;
  };

  void AddForgotten(Entry entry);

  const View& view_;
  std::map<Address, HostId> remembered_;
  std::vector<Entry> forgotten_;  // failed members no longer in the table, in order of removal
  std::map<HostId, Entry> leaves_;
};

}  // namespace muster::core
