#include "src/seal/cluster_key.h"

#include <sodium.h>

#include <utility>

#include "src/base/check.h"

namespace muster::seal {
namespace {

constexpr int kBase64 = sodium_base64_VARIANT_ORIGINAL;
constexpr size_t kTextBytes = sodium_base64_ENCODED_LEN(kKeyBytes, kBase64);  // with a zero

void Derive(const Secret& from, std::string_view label, uint8_t* to, size_t size) {
  MUSTER_CHECK(crypto_generichash(to, size, reinterpret_cast<const uint8_t*>(label.data()),
                                  label.size(), from.data(), kKeyBytes) == 0);
}

Secret Derive(const Secret& from, std::string_view label) {
  Secret derived;
  Derive(from, label, derived.data(), kKeyBytes);
  return derived;
}

}  // namespace

Secret::Secret() {
  MUSTER_CHECK(sodium_init() >= 0);
  bytes_.reset(static_cast<uint8_t*>(sodium_malloc(kKeyBytes)));
  MUSTER_CHECK(bytes_ != nullptr);
  sodium_memzero(bytes_.get(), kKeyBytes);
}

Secret::Secret(std::string_view bytes) : Secret() {
  MUSTER_CHECK(bytes.size() == kKeyBytes);
  bytes.copy(reinterpret_cast<char*>(bytes_.get()), kKeyBytes);
}

std::optional<Secret> Secret::FromText(std::string_view text) {
  Secret secret;
  size_t size = 0;
  const char* end = nullptr;
  const int result = sodium_base642bin(secret.data(), kKeyBytes, text.data(), text.size(), nullptr,
                                       &size, &end, kBase64);
  if (result != 0 || size != kKeyBytes || end != text.data() + text.size()) return std::nullopt;
  return secret;
}

std::string Secret::ToText() const {
  char text[kTextBytes];
  std::string result = sodium_bin2base64(text, sizeof text, bytes_.get(), kKeyBytes, kBase64);
  sodium_memzero(text, sizeof text);
  return result;
}

void Secret::Free::operator()(uint8_t* bytes) const { sodium_free(bytes); }

void Wipe(std::string* text) {
  sodium_memzero(text->data(), text->size());
  text->clear();
}

std::string KeyIdText(KeyId id) {
  const uint8_t bytes[] = {static_cast<uint8_t>(id >> 24), static_cast<uint8_t>(id >> 16),
                           static_cast<uint8_t>(id >> 8), static_cast<uint8_t>(id)};
  char text[2 * sizeof bytes + 1];
  return sodium_bin2hex(text, sizeof text, bytes, sizeof bytes);
}

ClusterKey::ClusterKey(Secret secret)
    : secret_(std::move(secret)),
      packets_(Derive(secret_, "muster packets")),
      streams_(Derive(secret_, "muster streams")),
      rows_(Derive(secret_, "muster datastore rows")),
      nonces_(Derive(secret_, "muster nonces")) {
  uint8_t digest[crypto_generichash_BYTES];
  Derive(secret_, "muster key id", digest, sizeof digest);
  for (int i = 0; i < 4; ++i) id_ = id_ << 8 | digest[i];
  id_ += id_ == 0 ? 1 : 0;
}

std::optional<ClusterKey> ClusterKey::FromText(std::string_view text) {
  std::optional<Secret> secret = Secret::FromText(text);
  if (!secret) return std::nullopt;
  return ClusterKey(*std::move(secret));
}

void ClusterKey::AppendTo(std::string* text) const {
  std::string line = ToText();
  *text += line;
  Wipe(&line);
}

bool ClusterKey::IsSameAs(const ClusterKey& other) const {
  return sodium_memcmp(secret_.data(), other.secret_.data(), kKeyBytes) == 0;
}

std::string ClusterKey::Proof(std::string_view text) const {
  uint8_t digest[crypto_generichash_BYTES_MIN];
  Derive(secret_, std::string("muster proof ").append(text), digest, sizeof digest);
  char hex[2 * sizeof digest + 1];
  return sodium_bin2hex(hex, sizeof hex, digest, sizeof digest);
}

bool ClusterKey::IsProof(std::string_view proof, std::string_view text) const {
  const std::string right = Proof(text);
  return proof.size() == right.size() &&
         sodium_memcmp(proof.data(), right.data(), right.size()) == 0;
}

ClusterKey ClusterKey::Make() {
  Secret secret;
  randombytes_buf(secret.data(), kKeyBytes);
  return ClusterKey(std::move(secret));
}

}  // namespace muster::seal
