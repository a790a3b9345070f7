#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/member/common/host_facts.h"
#include "src/member/keys/key_settings.h"
#include "src/member/settings.h"

namespace muster::embed {

// The encryption keys from the setting `key` or `key-secret`. At most one field is set.
struct GivenKeys {
  std::string text;  // the value of the `key` setting, in the format of a key file
  // The file named by the `key-secret` setting. Unlike a `key-file`, it is never written, and may
  // be a symlink or readable by other users.
  std::string path;
};

// The parsed `events` setting, which selects the event types that are queued for the application.
class EventTypeFilter {
 public:
  // Accepts "none" or comma-separated globs, such as "member.*,log".
  static absl::StatusOr<EventTypeFilter> Parse(const std::string& text);

  bool Wants(const char* type) const;

 private:
  std::vector<std::string> globs_ = {"*"};
};

// The settings of a member, plus those that only the library has.
struct Settings : member::Settings {
  static constexpr size_t kTextBytesMax = 4096;

  size_t log_level = 0;  // the lowest level to log, as an index into member::kLogLevels
  GivenKeys given_keys;
  EventTypeFilter events;
};

// Parses and validates the settings of muster_open(), and returns the first error. Each text is
// "KEY=VALUE", or an agent flag with its value.
absl::StatusOr<Settings> ReadSettings(const std::vector<std::string>& texts,
                                      const member::HostFacts& host);

// Loads the encryption keys from `given`, or from the key file if none were given. It wipes
// `given->text` from memory, and blocks on disk I/O.
absl::StatusOr<member::StartKeys> TakeKeys(const member::KeySettings& settings, GivenKeys* given);

}  // namespace muster::embed
