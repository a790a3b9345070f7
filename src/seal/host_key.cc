#include "src/seal/host_key.h"

#include <sodium.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "src/base/check.h"

namespace muster::seal {
namespace {

// The pair of a seed. The second half of the secret key is the public key.
struct Pair {
  uint8_t public_key[crypto_sign_PUBLICKEYBYTES];
  uint8_t secret_key[crypto_sign_SECRETKEYBYTES];

  explicit Pair(const Secret& seed) {
    MUSTER_CHECK(crypto_sign_seed_keypair(public_key, secret_key, seed.data()) == 0);
  }
  ~Pair() { sodium_memzero(secret_key, sizeof secret_key); }
  Pair(const Pair&) = delete;
  Pair& operator=(const Pair&) = delete;
};

}  // namespace

HostKey::HostKey(Secret seed) : seed_(std::move(seed)) {
  const Pair pair(seed_);
  std::copy(std::begin(pair.public_key), std::end(pair.public_key), public_key_.begin());
}

HostKey HostKey::Make() {
  Secret seed;
  randombytes_buf(seed.data(), kKeyBytes);
  return HostKey(std::move(seed));
}

HostKey HostKey::FromSeed(Secret seed) { return HostKey(std::move(seed)); }

Signature HostKey::Sign(std::string_view message) const {
  const Pair pair(seed_);
  Signature signature;
  crypto_sign_detached(signature.data(), nullptr, BytesOf(message), message.size(),
                       pair.secret_key);
  return signature;
}

HostId HostKey::IdOf(const PublicKey& key) {
  uint8_t digest[crypto_generichash_BYTES_MIN];
  static_assert(sizeof digest == 16);
  crypto_generichash(digest, sizeof digest, key.data(), key.size(), nullptr, 0);
  HostId id;
  for (int i = 0; i < 8; ++i) {
    id.hi = id.hi << 8 | digest[i];
    id.lo = id.lo << 8 | digest[8 + i];
  }
  return id;
}

bool HostKey::IsSignedBy(const PublicKey& key, std::string_view message,
                         const Signature& signature) {
  return crypto_sign_verify_detached(signature.data(), BytesOf(message), message.size(),
                                     key.data()) == 0;
}

}  // namespace muster::seal
