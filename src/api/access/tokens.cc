#include "src/api/access/tokens.h"

#include <sodium.h>

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/schema/error_codes.h"
#include "src/base/strings.h"
#include "src/base/user_text.h"

namespace muster::api {
namespace {

absl::Status BadLine(size_t line, std::string_view fact, std::string_view remedy) {
  return Error(errors::kBadTokenFile, absl::StrCat("line ", line, " ", ToAbsl(fact)),
               std::string(remedy));
}

bool IsTokenCharacter(char c) { return c > ' ' && c < 0x7f; }

}  // namespace

absl::StatusOr<Tokens> Tokens::Parse(std::string_view text) {
  Tokens tokens;
  std::map<Hash, size_t> indexes;  // in entries_; Find() would compare with all of them
  const absl::StatusOr<std::string_view> plain = UserText(text);
  if (!plain.ok()) return plain.status();
  for (const UserLine& row : ContentLines(*plain)) {
    const auto line = static_cast<size_t>(row.number);
    std::vector<absl::string_view> words =
        absl::StrSplit(ToAbsl(row.text), absl::ByAnyChar(" \t"), absl::SkipEmpty());
    // The token itself can begin with '#'.
    if (words.size() > 2 && words[2].front() == '#') words.resize(2);
    const std::optional<Right> right = ParseRight(ToStd(words[0]));
    if (!right) {
      return BadLine(line, "does not begin with a permission",
                     "begin it with read, use or operate");
    }
    if (words.size() != 2) {
      return BadLine(line, "does not contain exactly one token",
                     "write a permission, a space and a token");
    }
    const std::string_view token = ToStd(words[1]);
    if (token.size() < kBytesMin) {
      return BadLine(line, absl::StrCat("has a token with fewer than ", kBytesMin, " characters"),
                     "generate a random token: head -c 32 /dev/urandom | base64");
    }
    if (!std::all_of(token.begin(), token.end(), IsTokenCharacter)) {
      return BadLine(line, "has a token with invalid characters",
                     "use only letters, digits and -._~+/=");
    }
    const Hash hash = HashOf(token);
    if (const auto [earlier, is_new] = indexes.emplace(hash, indexes.size()); !is_new) {
      return BadLine(
          line, absl::StrCat("has the same token as line ", tokens.entries_[earlier->second].line),
          "remove one of the two lines");
    }
    tokens.entries_.push_back({hash, *right, line});
  }
  return tokens;
}

Right Tokens::RightOf(std::string_view token) const {
  const Entry* const entry = Find(HashOf(token));
  return entry == nullptr ? Right::kNone : entry->right;
}

Tokens::Hash Tokens::HashOf(std::string_view token) {
  Hash hash{};
  crypto_generichash(hash.data(), hash.size(), reinterpret_cast<const unsigned char*>(token.data()),
                     token.size(), nullptr, 0);
  return hash;
}

// Compares with all entries, each in constant time.
const Tokens::Entry* Tokens::Find(const Hash& hash) const {
  const Entry* found = nullptr;
  for (const Entry& entry : entries_) {
    if (sodium_memcmp(entry.hash.data(), hash.data(), hash.size()) == 0) found = &entry;
  }
  return found;
}

}  // namespace muster::api
