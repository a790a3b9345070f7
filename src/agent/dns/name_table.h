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

// Services and members by their names in lower case. Changes keep it up to date, so a query reads
// only the instances of one name, and allocates nothing. README.md has the rules. It is pure.
class NameTable : public dns::Names {
 public:
  // How far the agent trusts its lists.
  struct Standing {
    bool is_complete = false;  // it knows all services
    std::string warning = {};  // why the lists may be wrong; empty: nothing speaks against them
  };
  // A member that users see as failed, or one of the last run that is not back yet.
  enum class Presence : uint8_t { kLive, kFailed, kAwaited };

  // `was_member`: the servers of the last run stand in until the lists are complete.
  explicit NameTable(bool was_member) : has_list_(was_member) {}

  void SetMember(const HostId& id, const std::string& name, const Address& address,
                 Presence presence, std::string_view zone);
  void RemoveMember(const HostId& id);
  // Where this host stands.
  void SetSelf(const Address& address, std::string_view zone);
  // The services of one member. Both sets are sorted.
  void ChangeServices(const api::ServiceSet& before, const api::ServiceSet& after);
  void SetKept(const api::KeptServer& kept, bool is_listed);
  // Ends a group of changes that readers see as one.
  void Settle();
  void SetStanding(Standing standing) { standing_ = std::move(standing); }

  Found FindService(std::string_view name, std::string_view tag, dns::Reach reach) override;
  Found FindMember(std::string_view name) override;

  size_t failed_members() const { return failed_; }
  // Sorted, such as "service a..b" or "member x".
  std::vector<std::string> NamesNotCarried(std::string_view domain) const;
  // Those that share one DNS name. Sorted, such as "services Web and web".
  std::vector<std::string> NamesMerged() const;

 private:
  struct Host {
    std::string name;  // in lower case
    std::string mark;  // what follows the '~' in "name~1a2b"
    Address address;
    std::string zone;
    Presence presence = Presence::kLive;
    bool is_answered = false;   // under its plain name
    bool is_sole = false;       // and no other member is
    std::string spelling = {};  // the name in its own case
  };
  // An answer has the servers of the highest rank. Those that vanished in doubt rank between
  // kUnusable and kDraining, in the order in which they vanished. An odd rank means that the
  // server is up or kept, or was when it vanished.
  static constexpr uint64_t kUnusable = 0;
  static constexpr uint64_t kDraining = UINT64_MAX - 1;
  static constexpr uint64_t kUp = UINT64_MAX;
  struct Server {
    std::vector<std::string> tag_values;  // in lower case
    std::vector<std::string> plain_tags;  // the keys that have no value, in lower case
    Address address;                      // of its member, unless that speaks for it
    std::string zone;                     // of its member, in case that is unknown
    api::ServiceStatus status = api::ServiceStatus::kDown;
    bool is_shown = false;  // by `muster services`
    bool is_kept = false;
    uint16_t weight = 0;  // 0: it has none
    uint64_t rank = kUnusable;
  };
  // Member, port, the service's own IP, and the name in its own case.
  using Key = std::tuple<HostId, uint16_t, Address, std::string>;
  using Servers = std::map<Key, Server>;
  struct Candidate {
    dns::Instance instance;
    std::string_view zone;
    const Server* server = nullptr;
  };

  // A map from names, which also knows "web" as the end of "api.web".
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
  void JudgeNamesakes(const std::string& name);
  void MakeRoom(size_t instances);
  Candidate CandidateOf(const Key& key, const Server& server) const;
  // Fills `candidates_` with the best servers that have the tag.
  void Gather(const Servers& servers, std::string_view tag);
  void DropFarCandidates(dns::Reach reach);
  bool HasTagBelow(const Servers& servers, std::string_view tag) const;
  // `doubt`: why these instances may be wrong, even if the agent does not warn.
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
  uint64_t group_ = 1;  // of changes
  size_t failed_ = 0;
  bool has_list_;  // of this run or of the last one
};

}  // namespace muster::agent
