#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/member/common/user_files.h"
#include "src/runtime/host_addresses.h"

namespace muster::member {

struct InterfaceAddress {
  std::string interface;  // "eth0"
  Address address;        // port 0
  runtime::Lifetime lifetime = runtime::Lifetime::kFixed;
  Address netmask = {};

  // It will go, or is not there yet, so it is no address at which to be found.
  bool is_passing() const { return lifetime > runtime::Lifetime::kLeased; }
  // By its name, the interface leads to the containers or virtual machines of this host.
  bool is_on_container_bridge() const;
  // Whether the other address has the same prefix, so that no router lies between them.
  bool IsOnLink(const Address& other) const;
};

// The facts about this host that the default settings need. Tests make up their own.
struct HostFacts {
  std::string host_name;
  std::vector<InterfaceAddress> addresses;   // of interfaces that are up, in the system's order
  std::string data_base;                     // DefaultDataBase()
  std::string run_base;                      // SpareSocketBase()
  std::vector<std::string> interfaces = {};  // all, also those that are down
  // As runtime::SourceTowards.
  std::function<Address(const Address& peer)> source_towards = [](const Address&) {
    return Address();
  };
};

HostFacts ReadHostFacts();

// The id of a group, by name or number. Unset if there is no group with this name.
std::optional<gid_t> FindGroup(const std::string& group);

// The name of a user, or the number if there is none.
std::string NameOfUser(uid_t user);

// Whether "/var/lib/muster" belongs to the user of Muster's package.
bool HasPackagedAgent();

// While it lives, root has only the rights of the owner of a path. So files are judged as the agent
// of that user would judge them. For commands: it holds for all threads.
class ActingAsOwner {
 public:
  explicit ActingAsOwner(const std::string& path);
  ~ActingAsOwner();
  ActingAsOwner(const ActingAsOwner&) = delete;
  ActingAsOwner& operator=(const ActingAsOwner&) = delete;

  // The path has another owner, and this user cannot act as that one.
  bool has_failed() const { return has_failed_; }

 private:
  const gid_t group_;
  std::vector<gid_t> groups_;
  bool is_acting_ = false;
  bool has_failed_ = false;
};

}  // namespace muster::member
