#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "src/cli/feed/formats.h"

namespace muster::cli {

// For a warning: "'a', 'b' and 7 more".
std::string QuotedNames(const std::set<std::string>& names);

// Decides which names may stand in a hosts file, and remembers the others.
class HostNames {
 public:
  // `own_name` is the host name of this machine. Only the member `own_id` may have it.
  HostNames(std::string_view own_name, std::string own_id, bool allows_dots);

  bool IsOwnName(std::string_view name) const;
  // `name` is that of the instance's member, or of its service.
  bool Admit(const std::string& name, const Instance& instance);
  // Of the names that were left out, or that resolvers cannot tell apart. Empty: there are none.
  std::string Warning() const;

 private:
  const std::string own_name_;
  const std::string own_id_;
  const bool allows_dots_;
  std::set<std::string> reserved_, dotted_;
  // The addresses of each spelling, by the name that resolvers see.
  std::map<std::string, std::map<std::string, std::set<Address>>> admitted_;
};

}  // namespace muster::cli
