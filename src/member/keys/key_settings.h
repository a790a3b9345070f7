#pragma once

#include <sys/stat.h>
#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/member/common/config.h"
#include "src/seal/cluster_key.h"

namespace muster::member {

// --key-file and --encryption.
struct KeySettings {
  std::string file;  // absolute
  bool is_default_file = true;
  std::optional<seal::Encryption> encryption;  // unset: on with a key, else off
  bool is_in_memory = false;  // a program has given the keys, so no file keeps their changes
};

// The errors of both functions have three lines, see ../common/start_failure.h. kInvalidArgument: a
// value is wrong.
absl::StatusOr<KeySettings> ResolveKeys(const Config& config, const std::string& data_dir);

// What an agent starts with.
struct StartKeys {
  seal::KeyRing ring;
  seal::Encryption encryption = seal::Encryption::kOff;
  seal::KeyId replacement = 0;  // the key of `ring` that waits to replace a leaked one; 0: none
};
// Reads the key file. Waits for the disk.
absl::StatusOr<StartKeys> ReadKeys(const KeySettings& settings);

const char* EncryptionName(seal::Encryption encryption);  // "off", "accept", "on"
std::optional<seal::Encryption> ParseEncryption(std::string_view name);

// An error if anybody but `user` and root can read or change this file.
absl::Status CheckKeyFile(const std::string& path, const struct stat& info, uid_t user);

// The file that holds the keys of the cluster, one a line.
// They never quote the content. Both functions wait for the disk.
//
// Refuses a file that other users can read or change. Without keys only if the file is missing and
// `is_default`: nobody has named it.
//
// A key that waits to replace a leaked one is in a comment, because a version that does not know
// its rule must not accept both keys. With `replacement`, the ring has that key, too.
absl::StatusOr<seal::KeyRing> ReadKeyFile(const std::string& path, bool is_default = false,
                                          seal::KeyId* replacement = nullptr);
// Replaces the file. A crash leaves the old or the new version.
absl::Status WriteKeyFile(const std::string& path, const seal::KeyRing& ring,
                          seal::KeyId replacement = 0);

}  // namespace muster::member
