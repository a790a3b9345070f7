#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "src/member/keys/key_settings.h"

namespace muster::embed {

// The settings `key` and `key-secret`. At most one is set.
struct GivenKeys {
  std::string text;  // as in a key file
  std::string path;  // of a file that is only read; it may be a link, and open to other users
};

// Those, or else the key file. Wipes the text. Waits for the disk.
absl::StatusOr<member::StartKeys> TakeKeys(const member::KeySettings& settings, GivenKeys* given);

}  // namespace muster::embed
