#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/seal/cluster_key.h"
#include "src/seal/host_key.h"

namespace muster::seal {

// The keys of one agent. It sends with the first one, and accepts all of them. Empty: this agent
// cannot seal. Whoever holds a pointer to a ring sees its changes.
class KeyRing {
 public:
  static constexpr size_t kKeysMax = 8;

  // The text of a key file: one key a line. Skips empty lines, lines that begin with '#', and what
  // follows a key after a blank. Errors name the line, never its content.
  static absl::StatusOr<KeyRing> FromText(std::string_view text);
  std::string ToText() const;

  bool empty() const { return keys_.empty(); }
  const std::vector<ClusterKey>& keys() const { return keys_; }
  const ClusterKey& first() const { return keys_.front(); }
  // Null: this agent does not have it.
  const ClusterKey* Find(KeyId id) const;
  bool Has(const ClusterKey& key) const;
  KeyRing Copy() const;

  // Adds a key behind the others. kResourceExhausted: there are kKeysMax.
  absl::Status Add(ClusterKey key);
  // Sends with this key from now on. kNotFound: this agent does not have it.
  absl::Status Use(KeyId id);
  // kFailedPrecondition: it sends with this key.
  absl::Status Remove(KeyId id);

 private:
  std::vector<ClusterKey> keys_;
};

// How an agent talks to the others.
enum class Encryption : uint8_t {
  kOff,     // plain
  kAccept,  // sealed to all members that can open it, plain to the others; accepts both
  kOn,      // sealed only
};

// What an agent needs to talk to its cluster. The objects outlive their users. The ring can change
// at any time on the loop's thread.
struct Credentials {
  const KeyRing* keys = nullptr;  // null or empty: only kOff works
  const HostKey* host = nullptr;  // null: streams prove no identity
  Encryption encryption = Encryption::kOff;
};

// Why this agent and another one cannot talk, with the remedy: "uses the key 3f9a12bc, ...". The
// text goes behind the address of the other one. `theirs`: the key that it sends with; 0: it is not
// sealed.
std::string MismatchText(const Credentials& ours, KeyId theirs);

}  // namespace muster::seal
