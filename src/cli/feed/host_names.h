#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "src/cli/feed/formats.h"

namespace muster::cli {

// Formats the first few names for a warning, in the style "'a', 'b' and 7 more".
std::string QuotedNames(const std::set<std::string>& names);

// Filters the names for a generated hosts file, so that a member cannot override a name such as
// localhost. It collects the rejected names for a warning, so use a new object for each file.
class HostNames {
 public:
  // `own_name` is the host name of this machine, and `own_id` is the host id of the local agent.
  // The hosts file may map `own_name` only to instances of that agent.
  HostNames(std::string_view own_name, std::string own_id, bool allows_dots);

  bool IsOwnName(std::string_view name) const;
  // Returns whether the hosts file may map `name`, a member or service name, to `instance`.
  bool Admit(const std::string& name, const Instance& instance);
  // Returns a warning about the names that Admit() rejected, and about names that collide because
  // resolvers ignore case and trailing dots. Returns an empty string if there are none.
  std::string Warning() const;

 private:
  const std::string own_name_;
  const std::string own_id_;
  const bool allows_dots_;
  std::set<std::string> reserved_, dotted_;
  // The accepted names, in lower case and without trailing dots. Each maps to its original
  // spellings and their addresses, so that Warning() can report collisions.
  std::map<std::string, std::map<std::string, std::set<Address>>> admitted_;
};

}  // namespace muster::cli
