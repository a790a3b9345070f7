#include "src/member/common/host_facts.h"

#include <grp.h>
#include <net/if.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <string_view>

#include "absl/strings/numbers.h"
#include "src/base/check.h"
#include "src/member/common/user_files.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/sockaddr.h"

namespace muster::member {

bool InterfaceAddress::is_on_container_bridge() const {
  static constexpr std::string_view kPrefixes[] = {
      "docker",  "podman", "nerdctl", "cni",     "cbr",   "nomad",        "lxcbr", "lxdbr",
      "incusbr", "virbr",  "flannel", "cilium_", "kube-", "vxlan.calico", "weave"};
  // Docker names its other networks "br-" and twelve digits of their id. "br-lan" is none.
  constexpr size_t kDockerNameSize = 15;
  const bool is_of_docker = interface.starts_with("br-") && interface.size() == kDockerNameSize &&
                            interface.find_first_not_of("0123456789abcdef", 3) == std::string::npos;
  return is_of_docker || std::ranges::any_of(kPrefixes, [this](std::string_view prefix) {
           return interface.starts_with(prefix);
         });
}

bool InterfaceAddress::IsOnLink(const Address& other) const {
  for (size_t i = 0; i < address.bytes().size(); ++i) {
    if (((address.bytes()[i] ^ other.bytes()[i]) & netmask.bytes()[i]) != 0) return false;
  }
  return address.is_v4() == other.is_v4();
}

HostFacts ReadHostFacts() {
  HostFacts facts;
  char name[UV_MAXHOSTNAMESIZE] = "";
  size_t size = sizeof name;
  if (uv_os_gethostname(name, &size) == 0) facts.host_name.assign(name, size);
  uv_interface_address_t* list = nullptr;
  int count = 0;
  if (uv_interface_addresses(&list, &count) == 0) {
    for (int i = 0; i < count; ++i) {
      const auto* address = reinterpret_cast<const sockaddr*>(&list[i].address);
      facts.addresses.push_back({list[i].name, runtime::FromSockaddr(address).WithPort(0)});
      facts.addresses.back().netmask =
          runtime::FromSockaddr(reinterpret_cast<const sockaddr*>(&list[i].netmask));
    }
    uv_free_interface_addresses(list, count);
  }
  const auto lifetimes = runtime::ReadLifetimes();
  for (InterfaceAddress& own : facts.addresses) {
    const auto found = lifetimes.find(own.address);
    if (found != lifetimes.end()) own.lifetime = found->second;
  }
  if (struct if_nameindex* const names = if_nameindex()) {
    for (const auto* each = names; each->if_index != 0; ++each)
      facts.interfaces.push_back(each->if_name);
    if_freenameindex(names);
  }
  facts.source_towards = runtime::SourceTowards;
  facts.data_base = DefaultDataBase();
  facts.run_base = SpareSocketBase();
  return facts;
}

std::optional<gid_t> FindGroup(const std::string& group) {
  gid_t number = 0;
  if (absl::SimpleAtoi(group, &number)) return number;
  // getgrnam() is not thread-safe, but only one thread at a time checks settings.
  const struct group* found = getgrnam(group.c_str());
  if (found == nullptr) return std::nullopt;
  return found->gr_gid;
}

std::string NameOfUser(uid_t user) {
  const passwd* const entry = getpwuid(user);
  return entry != nullptr ? entry->pw_name : std::to_string(user);
}

bool HasPackagedAgent() {
  struct stat info {};
  return stat(ServiceBases()[0].c_str(), &info) == 0 && NameOfUser(info.st_uid) == "muster";
}

ActingAsOwner::ActingAsOwner(const std::string& path) : group_(getegid()) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0 || info.st_uid == geteuid()) return;
  is_acting_ = geteuid() == 0;
  has_failed_ = true;
  if (!is_acting_) return;
  groups_.resize(static_cast<size_t>(getgroups(0, nullptr)));
  const passwd* const owner = getpwuid(info.st_uid);
  const gid_t group = owner != nullptr ? owner->pw_gid : info.st_gid;
  has_failed_ = getgroups(static_cast<int>(groups_.size()), groups_.data()) < 0 ||
                initgroups(NameOfUser(info.st_uid).c_str(), group) != 0 || setegid(group) != 0 ||
                seteuid(info.st_uid) != 0;
}

ActingAsOwner::~ActingAsOwner() {
  if (!is_acting_) return;
  MUSTER_CHECK(seteuid(0) == 0 && setegid(group_) == 0);
  setgroups(groups_.size(), groups_.data());
}

}  // namespace muster::member
