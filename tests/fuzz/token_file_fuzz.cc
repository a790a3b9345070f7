// The token file of the HTTP API. A token has exactly the permission on its line, and no error
// message reveals one.

#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_split.h"
#include "src/api/access/tokens.h"
#include "src/base/check.h"
#include "src/base/user_text.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::api {
namespace {

std::vector<std::string> Words(std::string_view text) {
  return absl::StrSplit(std::string(text), absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty());
}

void Try(std::string_view text) {
  const absl::StatusOr<Tokens> tokens = Tokens::Parse(text);
  if (!tokens.ok()) {
    const std::string message(tokens.status().message());
    for (const std::string& word : Words(text)) {
      MUSTER_CHECK(word.size() < Tokens::kBytesMin || !message.contains(word));
    }
    return;
  }
  for (const UserLine& line : ContentLines(*UserText(text))) {
    const std::vector<std::string> words = Words(line.text);
    MUSTER_CHECK(words.size() >= 2 && RightName(tokens->RightOf(words[1])) == words[0]);
    MUSTER_CHECK(tokens->RightOf(words[1].substr(0, Tokens::kBytesMin - 1)) == Right::kNone);
  }
}

}  // namespace
}  // namespace muster::api

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::api::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
