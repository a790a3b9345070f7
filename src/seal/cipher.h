#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "src/seal/cluster_key.h"

namespace muster::seal {

// Encrypts and authenticates bytes where they are. It has no state of its own.
class Cipher {
 public:
  static constexpr size_t kTagBytes = 16;
  using Nonce = std::array<uint8_t, 24>;  // never used for two texts with one key

  virtual ~Cipher() = default;
  // Encrypts the first `size` bytes at `text`, and writes the tag behind them. The tag also covers
  // `extra`.
  virtual void Seal(const Secret& key, const Nonce& nonce, std::string_view extra, char* text,
                    size_t size) const = 0;
  // The reverse. False: bytes, tag, nonce, key or `extra` are not as they were. `text` is then
  // unspecified.
  virtual bool Open(const Secret& key, const Nonce& nonce, std::string_view extra, char* text,
                    size_t size) const = 0;
};

// XChaCha20-Poly1305 of libsodium.
const Cipher& StrongCipher();

}  // namespace muster::seal
