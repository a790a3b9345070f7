#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "src/api/offer/service_directory.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/dns/names.h"

namespace muster::agent {

// An index of services and members by lower-case name. It is updated incrementally, so that a DNS
// query reads only the instances of one name and allocates nothing. It does no I/O: the caller must
// report every change, and then call Settle(). README.md has the rules.
class NameTable : public dns::Names {
 public:
  // The freshness of the agent's member and service lists.
  struct Standing {
    bool is_complete = false;  // the service list is synchronized
    std::string warning = {};  // why the lists may be stale; empty if they are current
  };
  // A member's status. kAwaited means that it has not responded since this agent restarted.
  enum class Presence : uint8_t { kLive, kFailed, kAwaited };

  // If `was_member` is true, the instances saved before the restart are served until the lists are
  // synchronized.
  explicit NameTable(bool was_member) : has_list_(was_member) {}

  void SetMember(const HostId& id, const std::string& name, const Address& address,
                 Presence presence, std::string_view zone);
  void RemoveMember(const HostId& id);
  // Sets this host's address and zone, which `near` queries depend on.
  void SetSelf(const Address& address, std::string_view zone);
  // Applies a change of one member's services. Both sets must be sorted.
  void ChangeServices(const api::ServiceSet& before, const api::ServiceSet& after);
  void SetKept(const api::KeptServer& kept, bool is_listed);
  // Ends a batch of changes. If the member and service lists are current, it also stops serving the
  // instances that have disappeared.
  void Settle();
  void SetListFreshness(Standing standing) { standing_ = std::move(standing); }

  Found FindService(std::string_view name, std::string_view tag, dns::Reach reach) override;
  Found FindMember(std::string_view name) override;

  size_t failed_members() const { return failed_; }
  // Returns the sorted names that are invalid in DNS, such as "service a..b" or "member x".
  std::vector<std::string> InvalidDnsNames(std::string_view domain) const;
  // Returns the sorted groups that share one DNS name, such as "services Web and web".
  std::vector<std::string> CollidingDnsNames() const;

 private:
  struct Host {
    std::string name;  // in lower case
    std::string mark;  // the host ID prefix in a name such as "name~1a2b"
    Address address;
    std::string zone;
    Presence presence = Presence::kLive;
    bool is_answered = false;   // a query for the name without the '~' suffix returns this member
    bool is_sole = false;       // no other member is returned for the name without '~'
    std::string spelling = {};  // the name in its original case
  };
  // A DNS response contains only the service instances of the highest rank. Instances that
  // disappeared while the member or service list was possibly stale rank between kUnusable and
  // kDraining, the most recent highest. An odd rank means that the instance is up or has `is_kept`
  // set, or that this was so when it disappeared.
  static constexpr uint64_t kUnusable = 0;
  static constexpr uint64_t kDraining = UINT64_MAX - 1;
  static constexpr uint64_t kUp = UINT64_MAX;
  struct Server {
    std::vector<std::string> tag_values;  // in lower case
    std::vector<std::string> plain_tags;  // the keys that have no value, in lower case
    Address address;                      // the last known address of the instance's host
    std::string zone;                     // the last known zone of the instance's host
    api::ServiceStatus status = api::ServiceStatus::kDown;
    bool is_shown = false;  // `muster services` lists this instance
    bool is_kept = false;
    uint16_t weight = 0;  // 0 if no weight is set
    uint64_t rank = kUnusable;
  };
  // Identifies an instance by member, port, the service's own IP, and the name in its original
  // case.
  using Key = std::tuple<HostId, uint16_t, Address, std::string>;
  using Servers = std::map<Key, Server>;
  struct Candidate {
    dns::Instance instance;
    std::string_view zone;
    const Server* server = nullptr;
  };

  // A map keyed by name that also indexes the suffixes, such as "web" for "api.web".
  template <typename Value>
  struct Index {
    Value& Add(const std::string& name);
    void Remove(const std::string& name);
    const Value* Find(std::string_view name) const;
    bool IsSuffix(std::string_view name) const;

    absl::flat_hash_map<std::string, Value> values;
    absl::flat_hash_map<std::string, size_t> suffixes;
  };

  template <typename Change>
  void ChangeServer(const api::ServiceInstance& service, Change change);
  void DropIfUnused(const Key& key);
  void ResolveDuplicateNames(const std::string& name);
  void MakeRoom(size_t instances);
  Candidate CandidateOf(const Key& key, const Server& server) const;
  // Fills `candidates_` with the highest-ranked instances that have `tag`, or any tags if it is
  // empty.
  void Gather(const Servers& servers, std::string_view tag);
  void DropFarCandidates(dns::Reach reach);
  bool HasTagBelow(const Servers& servers, std::string_view tag) const;
  // Builds the result from `found_`. A non-empty `doubt` marks it as stale and gives the reason.
  Found Conclude(std::string_view doubt) const;
  bool is_sure() const { return standing_.is_complete && standing_.warning.empty(); }
  uint64_t lowest_rank() const { return is_sure() ? kDraining : kUnusable + 1; }

  absl::flat_hash_map<HostId, Host> hosts_;
  Index<std::vector<HostId>> members_;
  Index<Servers> services_;
  std::vector<Key> vanished_;
  std::vector<Candidate> candidates_;
  std::vector<dns::Instance> found_;
  std::string own_zone_;
  dns::Reach::Family own_family_ = dns::Reach::Family::kV4;
  Standing standing_;
  uint64_t group_ = 1;  // numbers the batches of changes; Settle() increments it
  size_t failed_ = 0;
  bool has_list_;  // a service list has been synchronized, now or before the restart
};

}  // namespace muster::agent
