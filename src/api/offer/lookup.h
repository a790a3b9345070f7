#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/service_directory.h"
#include "src/wire/message.h"

namespace muster::api {

// Finds a member by host id (32 hex digits), by "name~1a2b" (a name and the first digits of the
// id), or by name. If several members have the name, a live member comes first, then the member
// that failed or left last. Pruned members are not found. kNotFound: no such member.
// kFailedPrecondition: several live members match; the text lists their ids.
absl::StatusOr<size_t> FindMember(const Backend& backend, std::string_view text);

// The member of this agent's last run with this name, if it is not back yet. Else null.
const wire::Update* FindAwaited(const Backend& backend, std::string_view name);

struct Listed {
  core::MemberView member;
  std::string shown;  // the display name
};

// Walks over the members that users see, in the order of (name, id). The constructor copies the
// table, so all members are of one version. The sorting is split into steps, because a long list
// would block the loop.
class MemberWalk {
 public:
  explicit MemberWalk(const Backend& backend);

  // The members that Next has not returned yet, in no order.
  const std::vector<core::MemberView>& rest() const { return rest_; }
  // Does a part of the sorting. Call it until it returns true, then call Next.
  bool Sort();
  // The next member, valid until the next call. Null at the end.
  const Listed* Next();

 private:
  std::vector<core::MemberView> rest_;
  size_t sorted_ = 0;  // the first `sorted_` members of rest_ form a heap
  Listed current_;
  std::string live_name_;  // name of the last live member
};

// Walks over all services of the cluster, by member, as they are now. Later changes do not matter.
class ServiceWalk {
 public:
  explicit ServiceWalk(const Backend& backend) : sets_(backend.services()->all()) {}

  // Null at the end. Valid until the next call.
  const ServiceInstance* Next() {
    while (set_ < sets_.size()) {
      if (next_ < sets_[set_]->size()) {
        sets_[set_]->Unpack(next_++, &current_);
        return &current_;
      }
      ++set_;
      next_ = 0;
    }
    return nullptr;
  }

 private:
  std::vector<SharedServices> sets_;
  ServiceInstance current_;
  size_t set_ = 0;   // in sets_
  size_t next_ = 0;  // in that set
};

// Names the members that brought a verdict. The verdict carries only the first 32 bits of an id, so
// this keeps an index by them: thousands of members may fail at once.
class Accusers {
 public:
  // `backend` must outlive it.
  explicit Accusers(const Backend* backend) : backend_(backend) {}

  static uint32_t Begin(const HostId& id) { return static_cast<uint32_t>(id.hi >> 32); }
  // The display names of all members whose id begins with `by`. There is one, unless two ids
  // collide. None if `by` is 0 or the member is gone.
  std::vector<std::string> NamesOf(uint32_t by);

 private:
  std::vector<std::string> Find(uint32_t by) const;
  void Rebuild();

  const Backend* backend_;
  std::vector<std::pair<uint32_t, uint32_t>> index_;  // first 32 bits, position in the table
  uint64_t version_ = 0;                              // of the table, at the last Rebuild
};

}  // namespace muster::api
