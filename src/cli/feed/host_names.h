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
  // `own_name` is the host name of this machine. Only the member `own_id` may use that name.
  HostNames(std::string_view own_name, std::string own_id, bool allows_dots);

  bool IsOwnName(std::string_view name) const;
  // Returns whether the hosts file may map `name`, a member or service name, to `instance`.
  bool Admit(const std::string& name, const Instance& instance);
  // Returns a warning about the names that were rejected or that resolvers cannot tell apart, or an
  // empty string if there are none.
  std::string Warning() const;

 private:
  const std::string own_name_;
  const std::string own_id_;
  const bool allows_dots_;
  std::set<std::string> reserved_, dotted_;
  // Maps each normalized name to its original spellings and their addresses.
  std::map<std::string, std::map<std::string, std::set<Address>>> admitted_;
};

}  // namespace muster::cli
