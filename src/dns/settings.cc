#include "src/dns/settings.h"

#include <algorithm>
#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/dns/packet.h"
#include "src/dns/reserved_names.h"

namespace muster::dns {
namespace {

constexpr size_t kMaxDomain = 200;  // HEX.addr of an IPv6 address must fit in front of it

bool HasGoodLabels(std::string_view name) {
  size_t length = 0;
  for (const char c : name) {
    if (c == '\0' || (c == '.' && length == 0)) return false;
    length = c == '.' ? 0 : length + 1;
    if (length > kMaxLabel) return false;
  }
  return length != 0;
}

bool CanCarry(std::string_view name, std::string_view kind, std::string_view domain) {
  return name.size() + kind.size() + domain.size() <= kMaxName && HasGoodLabels(name);
}

// Returns why `domain` is invalid, or "" if it is valid.
std::string_view FaultOf(const std::string& domain) {
  if (domain.empty()) return "it is empty, and Muster cannot serve the root domain";
  const bool is_plain = std::ranges::all_of(domain, [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
  });
  if (domain.find_first_of(", ") != std::string::npos) {
    return "it has a comma or a space; for several domains, repeat the flag";
  }
  if (!is_plain) return "a domain may contain only ASCII letters, digits, '-', '_' and dots";
  if (!HasGoodLabels(domain))
    return "each label (the part between dots) must have 1 to 63 characters";
  if (domain.size() > kMaxDomain) return "it has more than 200 characters";
  if (domain.find_first_not_of("0123456789", domain.rfind('.') + 1) == std::string::npos) {
    return "it ends in a number, so applications would mistake its names for IP addresses";
  }
  const std::string dotted = absl::StrCat(".", domain);
  if (domain == "arpa" || dotted.ends_with(".in-addr.arpa") || dotted.ends_with(".ip6.arpa")) {
    return "it is reserved for reverse lookups, which Muster does not support";
  }
  return {};
}

}  // namespace

absl::StatusOr<std::string> ParseDomain(std::string_view text) {
  std::string_view bare = text;
  if (bare.starts_with('.')) bare.remove_prefix(1);
  if (bare.ends_with('.')) bare.remove_suffix(1);
  std::string domain = absl::AsciiStrToLower(ToAbsl(bare));
  const std::string_view fault = FaultOf(domain);
  if (fault.empty()) return domain;
  return Error(
      errors::kBadSetting,
      absl::StrCat("cannot use \"", absl::Utf8SafeCHexEscape(ToAbsl(text)), "\" as a DNS domain"),
      absl::StrCat(ToAbsl(fault)),
      absl::StrCat("use a domain name, for example --dns-domain ", kDefaultDomain));
}

bool CanCarryService(std::string_view name, std::string_view domain) {
  return CanCarry(name, ".service.", domain) &&
         !IsReservedName(absl::AsciiStrToLower(ToAbsl(name)));
}

bool CanCarryMember(std::string_view name, std::string_view domain) {
  return CanCarry(name, ".node.", domain);
}

}  // namespace muster::dns
