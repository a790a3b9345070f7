#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace muster::seal {

inline constexpr size_t kKeyBytes = 32;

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

}  // namespace muster::seal
