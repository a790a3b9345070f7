#include "src/store/datastore/url_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/address.h"
#include "src/base/strings.h"
#include "src/store/datastore/error_codes.h"

namespace muster::store {
namespace {

// Whether the text between brackets is an IPv6 address, with or without a scope ("%eth0").
bool IsIpv6(std::string_view text) {
  const std::string_view address = text.substr(0, text.find('%'));
  return address.find(':') != std::string_view::npos && address.front() != '[' &&
         Address::Parse(address, 1).ok();
}

}  // namespace

Error InvalidUrl(std::string_view fault, std::string_view remedy) {
  return {errors::kBadDatastoreUrl, std::string(fault), std::string(remedy)};
}

// Also knows the names that other drivers use, because users copy their URLs.
bool IsSecretParameter(std::string_view name) {
  const std::string lower = absl::AsciiStrToLower(ToAbsl(name));
  for (const char* word : {"password", "passwd", "pwd", "secret", "token"}) {
    if (absl::StrContains(lower, word)) return true;
  }
  return lower == "pass";
}

std::string ShownParameter(std::string_view query, size_t index) {
  const auto is_name_byte = [](char c) {
    return absl::ascii_isalpha(static_cast<uint8_t>(c)) || c == '_' || c == '-';
  };
  size_t at = 0;
  for (const absl::string_view parameter : absl::StrSplit(ToAbsl(query), '&')) {
    const absl::string_view name = parameter.substr(0, parameter.find('='));
    if (at++ == index && name != parameter && std::all_of(name.begin(), name.end(), is_name_byte)) {
      return absl::StrCat("'", name, "'");
    }
    // A secret with an unescaped '&' goes on in the next parameters.
    if (IsSecretParameter(ToStd(name))) break;
  }
  return absl::StrCat("number ", index + 1);
}

bool IsHostByte(char c) {
  return absl::ascii_isalnum(static_cast<uint8_t>(c)) || c == '-' || c == '.' || c == '_';
}

std::optional<std::string> PercentDecode(std::string_view text) {
  std::string decoded;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded.push_back(text[i]);
      continue;
    }
    const std::string_view hex = text.substr(i + 1, 2);
    if (std::count_if(hex.begin(), hex.end(), absl::ascii_isxdigit) != 2 || hex == "00") {
      return std::nullopt;
    }
    decoded += absl::HexStringToBytes(ToAbsl(hex));
    i += 2;
  }
  return decoded;
}

std::string PercentEncode(std::string_view text) {
  constexpr char kHex[] = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    if (IsHostByte(c) || c == '~') {
      encoded.push_back(c);
    } else {
      const auto byte = static_cast<uint8_t>(c);
      encoded += {'%', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  return encoded;
}

std::optional<int> ParseNumber(std::string_view text, int low, int high) {
  int value = 0;
  if (!std::all_of(text.begin(), text.end(), absl::ascii_isdigit)) return std::nullopt;
  if (!absl::SimpleAtoi(ToAbsl(text), &value) || value < low || value > high) return std::nullopt;
  return value;
}

absl::Status SplitHostPort(std::string_view text, std::string_view form, std::string_view* host,
                           std::string_view* port) {
  *port = {};
  std::string_view rest;
  if (!text.empty() && text.front() == '[') {
    const size_t end = text.find(']');
    if (end == std::string_view::npos)
      return InvalidUrl("the datastore URL has a '[' without a ']'", form);
    *host = text.substr(1, end - 1);
    if (!IsIpv6(*host)) {
      return InvalidUrl("the datastore URL has no IPv6 address between its brackets", form);
    }
    rest = text.substr(end + 1);
  } else {
    *host = text.substr(0, text.find(':'));
    rest = text.substr(host->size());
    if (std::count(text.begin(), text.end(), ':') > 1) {
      return InvalidUrl(
          "the datastore URL has too many ':'",
          absl::StrCat("put an IPv6 address in brackets ([::1]:PORT); ", ToAbsl(kHowToEscape)));
    }
  }
  if (rest.empty()) return absl::OkStatus();
  *port = rest.substr(1);
  if (rest.front() != ':' || !ParseNumber(*port, 1, 65535)) {
    return InvalidUrl("the datastore URL has a port that is not a number from 1 to 65535",
                      absl::StrCat(ToAbsl(form), "; ", ToAbsl(kHowToEscape)));
  }
  return absl::OkStatus();
}

}  // namespace muster::store
