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

// The members that this node has lost (FORMER.md). It knows where failed, forgotten and remembered
// ones may still run, and which ones have left.
class AddressBook : public Part {
 public:
  // `former`: the members of the last run.
  AddressBook(Turn* turn, const View& view, const std::vector<wire::Update>& former);

  // ---- Whom to dial ----
  // Zero: no remembered or forgotten member had this address.
  HostId IdAt(const Address& address) const;
  std::vector<Address> Remembered() const;
  std::vector<Address> Forgotten() const;
  bool has_forgotten() const { return !forgotten_.empty(); }
  // The failed members of the table, the most promising first.
  const MemberView& FailedOfRank(size_t rank) const;

  // ---- Who has left ----
  // Null if that is not known, or if the table has the member. The state is `pruned` for a leave
  // that users no longer see.
  const wire::Update* LeaveOf(const HostId& id) const;
  // Those leaves and the forgotten members, for the next run.
  void AppendIds(std::vector<HostId>* ids) const;
  std::optional<wire::Update> MemoryOf(const HostId& id) const;
  // Whether the claim only repeats the leave of a former self that was reaped.
  bool IsReaped(const wire::Update& claim) const;
  // For a claim that such a leave outranks: the leave. So an old list cannot bring a member back.
  std::optional<wire::Update> Overrule(const wire::Update& claim) const;

  void OnChange(const Change& change);
  // A tombstone has ended. If its member had failed, it may only be behind a long split.
  void OnExpired(const MemberView& tombstone);
  bool IsForgotten(const wire::Update& claim) const;

 private:
  struct Entry {
    wire::Update claim;
    TimePoint at;     // of its verdict
    int64_t ran = 0;  // higher if it ran longer
  };

  void AddForgotten(Entry entry);

  const View& view_;
  std::map<Address, HostId> remembered_;
  std::vector<Entry> forgotten_;  // in the order in which they were forgotten
  std::map<HostId, Entry> leaves_;
};

}  // namespace muster::core
