// What agents say to each other about their keys. A text that is accepted must come back as it was.

#include <optional>
#include <string_view>

#include "src/base/check.h"
#include "src/member/keys/key_messages.h"
#include "src/seal/cluster_key.h"
#include "tests/fuzz/fuzz_target.h"

int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using muster::member::ParseKeyChange;
  using muster::member::ParseKeyState;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto change = ParseKeyChange(text)) {
    const std::string again = ToText(*change);
    const auto twice = ParseKeyChange(again);
    MUSTER_CHECK(twice && twice->kind == change->kind && twice->id == change->id);
  }
  if (const auto state = ParseKeyState(text)) {
    MUSTER_CHECK(state->keys.size() <= muster::seal::KeyRing::kKeysMax);
    const std::string again = ToText(*state);
    const auto twice = ParseKeyState(again);
    MUSTER_CHECK(twice && ToText(*twice) == again);
  }
  return 0;
}
