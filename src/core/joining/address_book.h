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

// Keeps the addresses of lost members, so that the node can reconnect after a partition or restart
// (FORMER.md). A *remembered* member was saved by the previous process; a *forgotten* one has
// failed, and its tombstone has expired. It also records who has left, so that stale updates cannot
// revive them. The node must report all table changes and expired tombstones.
class AddressBook : public Part {
 public:
  // `former` holds the members that the previous process saved.
  AddressBook(Turn* turn, const View& view, const std::vector<wire::Update>& former);

  // ---- Addresses to reconnect to ----
  HostId IdAt(const Address& address) const;
  std::vector<Address> Remembered() const;
  std::vector<Address> Forgotten() const;
  bool has_forgotten() const { return !forgotten_.empty(); }
  // Returns a failed member; lower ranks are more likely to be still running. `rank` must be less
  // than the number of failed members.
  const MemberView& FailedOfRank(size_t rank) const;

  // ---- Members that have left ----
  const wire::Update* LeaveOf(const HostId& id) const;
  // Appends the members that have left, and failed members whose tombstones have expired, so that
  // they can be saved for a restart.
  void AppendIds(std::vector<HostId>* ids) const;
  std::optional<wire::Update> MemoryOf(const HostId& id) const;
  // Returns whether the update repeats the leave of a member that was removed from the table, and
  // whose name belongs to a later member that has also left.
  bool IsReaped(const wire::Update& claim) const;
  // If a recorded leave or failure supersedes `claim`, returns the update to apply instead, so that
  // a stale list cannot bring the member back.
  std::optional<wire::Update> Overrule(const wire::Update& claim) const;

  void OnChange(const Change& change);
  // Records an expired tombstone. A failed member may still be running behind a long partition.
  void OnExpired(const MemberView& tombstone);
  bool IsForgotten(const wire::Update& claim) const;

 private:
  struct Entry {
    wire::Update claim;
    TimePoint at;     // when the member failed or left
    int64_t ran = 0;  // orders members by their uptime; not a duration
  };

  void AddForgotten(Entry entry);

  const View& view_;
  std::map<Address, HostId> remembered_;
  std::vector<Entry> forgotten_;  // failed members, in the order in which their tombstones expired
  std::map<HostId, Entry> leaves_;
};

}  // namespace muster::core
