#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/ids.h"
#include "src/seal/cluster_key.h"

// What agents ask each other about their keys, and what they answer (src/core/asking).

namespace muster::member {

// What an agent does with its keys.
struct KeyChange {
  enum class Kind : uint8_t {
    kList,    // nothing: it only answers
    kAdd,     // has `key` too
    kUse,     // sends with the key `id`
    kRemove,  // forgets the key `id`
    // The steps after a leak. Only a holder of the key `id` can order them.
    kProve,   // shows that it has the key
    kSwitch,  // sends with it, and forgets all other keys
    kKeep,    // the same; agents before 0.10.0 forget the other keys only now
  };
  Kind kind = Kind::kList;
  seal::KeyId id = 0;
  std::shared_ptr<seal::ClusterKey> key = nullptr;  // kAdd
  std::string nonce = {};  // after a leak: makes the proofs in the answers new
  std::string proof = {};  // after a leak: of SignedText()

  static KeyChange Add(seal::ClusterKey key);
  static KeyChange AfterLeak(Kind kind, const seal::ClusterKey& key);
  bool is_after_leak() const { return kind >= Kind::kProve; }
  std::string SignedText() const;
  // What a member signs in its answer, if it has the key.
  std::string AnswerText(const HostId& member, bool is_done) const;
};

// An agent's keys after a change.
struct KeyState {
  seal::Encryption encryption = seal::Encryption::kOff;
  std::vector<seal::KeyId> keys;  // it sends with the first one
  seal::KeyId newest = 0;         // the one that it was given lately; 0: none
  std::string error;              // why the change failed; empty: it is done
  std::string proof = {};         // after a leak: of KeyChange::AnswerText()
  bool is_unsaved = false;        // its next start forgets all changes
};

// Longer errors are cut, so that an answer fits a datagram.
inline constexpr size_t kKeyErrorBytesMax = 500;

// With kAdd, the text has the key: never log it.
std::string ToText(const KeyChange& change);
std::string ToText(const KeyState& state);
// nullopt: the text is not exactly one valid message.
std::optional<KeyChange> ParseKeyChange(std::string_view text);
std::optional<KeyState> ParseKeyState(std::string_view text);

// Reads seal::KeyIdText.
std::optional<seal::KeyId> ParseKeyId(std::string_view text);

}  // namespace muster::member
