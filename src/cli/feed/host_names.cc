#include "src/cli/feed/host_names.h"

#include <arpa/inet.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/base/strings.h"
#include "src/dns/reserved_names.h"

namespace muster::cli {
namespace {

constexpr size_t kNamesInWarningMax = 5;

// Resolvers ignore case and trailing dots.
std::string AsResolversReadIt(std::string_view name) {
  return absl::AsciiStrToLower(ToAbsl(name.substr(0, name.find_last_not_of('.') + 1)));
}

std::string_view FirstLabel(std::string_view name) { return name.substr(0, name.find('.')); }

// Whether the name has a domain that sets its host apart from others with this first label.
bool HasRealDomain(std::string_view name) {
  const std::string_view domain = name.substr(FirstLabel(name).size());
  return !domain.empty() && domain != ".local" && domain != ".localdomain";
}

bool IsReservedOrAddress(std::string_view spelling) {
  const std::string name = AsResolversReadIt(spelling);
  // inet_aton also takes "127.1" and "0x7f000001", as resolvers do.
  in_addr ip{};
  if (inet_aton(name.c_str(), &ip) != 0 || name.contains(':')) return true;
  // A resolver can add its search domain to a reserved name.
  const std::string_view first = FirstLabel(name);
  return first.empty() || dns::IsReservedName(name) || dns::IsReservedName(first);
}

}  // namespace

std::string QuotedNames(const std::set<std::string>& names) {
  const size_t shown = std::min(names.size(), kNamesInWarningMax);
  const auto end = std::next(names.begin(), static_cast<ptrdiff_t>(shown));
  const size_t more = names.size() - shown;
  return absl::StrCat("'", absl::StrJoin(names.begin(), end, "', '"), "'",
                      more > 0 ? absl::StrCat(" and ", more, " more") : "");
}

HostNames::HostNames(std::string_view own_name, std::string own_id, bool allows_dots)
    : own_name_(AsResolversReadIt(own_name)),
      own_id_(std::move(own_id)),
      allows_dots_(allows_dots) {}

bool HostNames::IsOwnName(std::string_view name) const {
  const std::string other = AsResolversReadIt(name);
  if (HasRealDomain(other) && HasRealDomain(own_name_)) return other == own_name_;
  return FirstLabel(other) == FirstLabel(own_name_);
}

bool HostNames::Admit(const std::string& name, const Instance& instance) {
  if (IsReservedOrAddress(name) || (IsOwnName(name) && instance.member_id != own_id_)) {
    reserved_.insert(name);
    return false;
  }
  if (!allows_dots_ && name.contains('.')) {
    dotted_.insert(name);
    return false;
  }
  admitted_[AsResolversReadIt(name)][name].insert(instance.address.WithPort(0));
  return true;
}

std::string HostNames::Warning() const {
  std::vector<std::string> parts;
  if (!reserved_.empty()) {
    parts.push_back(absl::StrCat(
        "these names are omitted, because they are reserved on this host or look like IP "
        "addresses: ",
        QuotedNames(reserved_), "; rename these members or services"));
  }
  if (!dotted_.empty()) {
    parts.push_back(
        absl::StrCat("names such as '", *dotted_.begin(),
                     "' are omitted, because they could override the names of other hosts; use "
                     "--allow-dots to include them"));
  }
  std::set<std::string> merged;
  for (const auto& [name, spellings] : admitted_) {
    const std::set<Address>& first = spellings.begin()->second;
    const auto is_same = [&first](const auto& each) { return each.second == first; };
    if (std::ranges::all_of(spellings, is_same)) continue;
    for (const auto& [spelling, addresses] : spellings) merged.insert(spelling);
  }
  if (!merged.empty()) {
    parts.push_back(absl::StrCat(
        "resolvers ignore case and trailing dots, so these names share their addresses: ",
        QuotedNames(merged), "; rename these members or services"));
  }
  return absl::StrJoin(parts, ". Also, ");
}

}  // namespace muster::cli
