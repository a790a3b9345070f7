#include "src/sim/world/stand_in_cipher.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "src/base/hash.h"

namespace muster::sim {
namespace {

// Folds the bytes into `hash`, eight at a time.
uint64_t Fold(uint64_t hash, const void* bytes, size_t size) {
  const char* from = static_cast<const char*>(bytes);
  for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
    uint64_t word = 0;
    std::memcpy(&word, from + at, std::min(sizeof word, size - at));
    hash = HashCombine(hash, word);
  }
  return HashCombine(hash, size);
}

class MixingCipher : public seal::Cipher {
 public:
  void Seal(const seal::Secret& key, const Nonce& nonce, std::string_view extra, char* text,
            size_t size) const override {
    const uint64_t start = StartOf(key, nonce);
    Turn(start, text, size);
    WriteTag(start, extra, text, size, text + size);
  }
  bool Open(const seal::Secret& key, const Nonce& nonce, std::string_view extra, char* text,
            size_t size) const override {
    const uint64_t start = StartOf(key, nonce);
    char tag[kTagBytes];
    WriteTag(start, extra, text, size, tag);
    if (std::memcmp(tag, text + size, kTagBytes) != 0) return false;
    Turn(start, text, size);
    return true;
  }

 private:
  static uint64_t StartOf(const seal::Secret& key, const Nonce& nonce) {
    return Fold(Fold(0, key.data(), seal::kKeyBytes), nonce.data(), nonce.size());
  }
  // Applied twice, it changes nothing.
  static void Turn(uint64_t start, char* text, size_t size) {
    for (size_t i = 0; i < size; ++i) text[i] = static_cast<char>(text[i] ^ start >> 8 * (i % 8));
  }
  static void WriteTag(uint64_t start, std::string_view extra, const char* text, size_t size,
                       char* to) {
    const uint64_t hash = Fold(Fold(start, extra.data(), extra.size()), text, size);
    const uint64_t halves[] = {hash, Mix64(hash)};
    static_assert(sizeof halves == kTagBytes);
    std::memcpy(to, halves, sizeof halves);
  }
};

}  // namespace

const seal::Cipher& StandInCipher() {
  static const MixingCipher cipher;
  return cipher;
}

}  // namespace muster::sim
