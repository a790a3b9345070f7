#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/error.h"

namespace muster::seal {

inline constexpr size_t kKeyBytes = 32;

// For libsodium.
inline const uint8_t* BytesOf(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

// 32 secret bytes in memory that is never swapped or dumped, and is overwritten at the end.
class Secret {
 public:
  Secret();                                 // zeros
  explicit Secret(std::string_view bytes);  // exactly kKeyBytes
  // Base64, as in files. nullopt: the text is not that of a secret.
  static std::optional<Secret> FromText(std::string_view text);
  std::string ToText() const;

  const uint8_t* data() const { return bytes_.get(); }
  uint8_t* data() { return bytes_.get(); }
  std::string_view view() const { return {reinterpret_cast<const char*>(bytes_.get()), kKeyBytes}; }

 private:
  struct Free {
    void operator()(uint8_t* bytes) const;
  };
  std::unique_ptr<uint8_t[], Free> bytes_;
};

// Overwrites a text that held secrets, and empties it.
void Wipe(std::string* text);

// Names a key in packets and for people. It reveals nothing of the key. 0: there is no key.
using KeyId = uint32_t;
std::string KeyIdText(KeyId id);  // 8 hex digits

// The secret that all members of a cluster share, and the keys that follow from it.
class ClusterKey {
 public:
  // A line of a key file: base64 of 32 bytes. nullopt for anything else.
  static std::optional<ClusterKey> FromText(std::string_view text);
  static ClusterKey Make();  // a new random key
  std::string ToText() const { return secret_.ToText(); }
  // Leaves no copy behind, if `*text` has reserved kLineBytes more.
  void AppendTo(std::string* text) const;
  static constexpr size_t kLineBytes = 45;

  KeyId id() const { return id_; }
  const Secret& packets() const { return packets_; }
  const Secret& streams() const { return streams_; }
  const Secret& rows() const { return rows_; }  // of a datastore
  const Secret& nonces() const { return nonces_; }

  bool IsSameAs(const ClusterKey& other) const;  // two keys can have the same id
  // 32 hex digits that only holders of this key can compute. They reveal nothing of it.
  std::string Proof(std::string_view text) const;
  bool IsProof(std::string_view proof, std::string_view text) const;
  ClusterKey Copy() const { return ClusterKey(Secret(secret_.view())); }

 private:
  explicit ClusterKey(Secret secret);

  Secret secret_;
  KeyId id_ = 0;
  Secret packets_;
  Secret streams_;
  Secret rows_;
  Secret nonces_;
};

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

class HostKey;

// What an agent needs to talk to its cluster. The objects outlive their users. The ring can change
// at any time on the loop's thread.
struct Credentials {
  const KeyRing* keys = nullptr;  // null or empty: only kOff works
  const HostKey* host = nullptr;  // null: streams prove no identity
  Encryption encryption = Encryption::kOff;
  // Called when a datagram or a stream proves that a peer uses this key, before anybody reads its
  // content. It may change the ring.
  std::function<void(KeyId)> on_used = nullptr;
};

// Why this agent and a peer cannot talk, with the remedy. The caller shows the address of the peer
// before it. `theirs`: the key that the peer sends with; 0: it is not sealed. `has_members`: other
// members are up, which the remedy must not cut off from this agent.
Error KeyMismatch(const Credentials& ours, KeyId theirs, bool has_members = false);

}  // namespace muster::seal
