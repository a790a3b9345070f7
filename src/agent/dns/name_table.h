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

// The data from which the DNS server responds: an index of services and members by lower-case name.
// It is updated incrementally, so that a DNS query reads only the instances of one name and
// allocates nothing. It does no I/O: the caller must report every change of a member or service,
// and then call Settle(). README.md describes which instances a response contains.
class NameTable : public dns::Names {
 public:
  // The freshness of the agent's member and service lists.
  struct Standing {
    // True once the agent has synchronized its service list with the cluster.
    bool is_complete = false;
    // Why the member and service lists may be stale, or empty if they are current.
    std::string warning = {};
  };
  // A member's status. kAwaited means that it has not responded since this agent restarted.
  enum class Presence : uint8_t { kLive, kFailed, kAwaited };

  // Pass true for `was_member` if the agent has restarted with a saved member list. The table then
  // serves the saved service instances without waiting for the initial synchronization.
  explicit NameTable(bool was_member) : has_list_(was_member) {}

  void SetMember(const HostId& id, const std::string& name, const Address& address,
                 Presence presence, std::string_view zone);
  void RemoveMember(const HostId& id);
  // Sets this host's address and zone, for `near` queries, which prefer service instances in the
  // local zone.
  void SetSelf(const Address& address, std::string_view zone);
  // Replaces one member's service instances `before` with `after`. Each list must be sorted by
  // ServiceInstance::IsBefore().
  void ChangeServices(const api::ServiceSet& before, const api::ServiceSet& after);
  // Adds (`is_listed`) or removes a fallback: a service instance that still accepts connections
  // although its member is unreachable.
  void SetKept(const api::KeptServer& kept, bool is_listed);
  // Ends a batch of changes. Service instances that went down or were removed remain available as a
  // last resort while the agent's lists may be stale; this call discards them if the lists are
  // current.
  void Settle();
  void SetListFreshness(Standing standing) { standing_ = std::move(standing); }

  Found FindService(std::string_view name, std::string_view tag, dns::Reach reach) override;
  Found FindMember(std::string_view name) override;

  size_t failed_members() const { return failed_; }
  // Returns the sorted names that are invalid in DNS, such as "service a..b" or "member x".
  std::vector<std::string> InvalidDnsNames(std::string_view domain) const;
  // Describes each group of services or members that share one DNS name, such as "services Web and
  // web". The result is sorted.
  std::vector<std::string> CollidingDnsNames() const;

 private:
  struct Host {
    // The member's name in lower case.
    std::string name;
    // The start of the host ID, which distinguishes members of equal name, as in "web~1a2b".
    std::string mark;
    Address address;
    std::string zone;
    Presence presence = Presence::kLive;
    // True if a DNS query for `name` returns this member. A live member hides members of equal name
    // that are not live.
    bool is_answered = false;
    // True if a DNS query for `name` returns this member and no other.
    bool is_sole = false;
    std::string spelling = {};  // the name in its original case
  };
  // Values of Server::rank, the priority of a service instance. A DNS response contains only the
  // instances with the highest rank. An instance that stops being usable while the agent's lists
  // may be stale gets a rank between kUnusable and kDraining; the later that happens, the higher
  // the rank. That rank is odd if the previous rank was kUp, and even if it was kDraining.
  static constexpr uint64_t kUnusable = 0;
  static constexpr uint64_t kDraining = UINT64_MAX - 1;
  static constexpr uint64_t kUp = UINT64_MAX;
  struct Server {
    // The values of the instance's tags, in lower case.
    std::vector<std::string> tag_values;
    // The keys of the instance's tags that have no value, in lower case.
    std::vector<std::string> plain_tags;
    Address address;   // the last known address of the instance's host
    std::string zone;  // the last known zone of the instance's host
    api::ServiceStatus status = api::ServiceStatus::kDown;
    bool is_shown = false;  // `muster services` lists this instance
    bool is_kept = false;
    // The instance's load balancing weight, or 0 if none is configured.
    uint16_t weight = 0;
    uint64_t rank = kUnusable;
  };
  // Identifies a service instance by its member, its port, its IP address (unset if it uses the
  // member's), and the service name in its original case.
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
  // Fills `candidates_` with the instances in `servers` that have `tag`, keeping only those with
  // the highest Server::rank. An empty `tag` matches every instance.
  void Gather(const Servers& servers, std::string_view tag);
  void DropFarCandidates(dns::Reach reach);
  bool HasTagBelow(const Servers& servers, std::string_view tag) const;
  // Builds a query result from the instances in `found_`. `doubt` is the reason why those instances
  // may be stale, or empty if the caller knows of none.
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
  // True if the service list has been synchronized at least once, or if the agent restarted with a
  // saved member list.
  bool has_list_;
};

}  // namespace muster::agent
