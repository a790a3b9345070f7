#include "src/seal/cluster_key.h"

#include <sodium.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/user_text.h"

namespace muster::seal {
namespace {

constexpr int kBase64 = sodium_base64_VARIANT_ORIGINAL;
constexpr size_t kTextBytes = sodium_base64_ENCODED_LEN(kKeyBytes, kBase64);  // with a zero

void Derive(const Secret& from, std::string_view label, uint8_t* to, size_t size) {
  MUSTER_CHECK(crypto_generichash(to, size, BytesOf(label), label.size(), from.data(), kKeyBytes) ==
               0);
}

Secret Derive(const Secret& from, std::string_view label) {
  Secret derived;
  Derive(from, label, derived.data(), kKeyBytes);
  return derived;
}

absl::Status Unknown(KeyId id) {
  return Error(errors::kNoSuchKey, absl::StrCat("this agent has no key ", KeyIdText(id)),
               "'muster keys list' shows its keys");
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

std::string KeyIdText(KeyId id) { return absl::StrFormat("%08x", id); }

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

[[gnu::cold]] absl::StatusOr<KeyRing> KeyRing::FromText(std::string_view text) {
  KeyRing ring;
  const absl::StatusOr<std::string_view> plain = UserText(text);
  if (!plain.ok()) return plain.status();
  for (const UserLine& line : ContentLines(*plain)) {
    const std::string_view word = line.text.substr(0, line.text.find_first_of(" \t"));
    std::optional<ClusterKey> key = ClusterKey::FromText(word);
    if (!key) {
      return Error(errors::kBadKey,
                   absl::StrCat("line ", line.number, " is not a valid encryption key"),
                   "generate one with 'muster keygen'");
    }
    MUSTER_RETURN_IF_ERROR(ring.Add(*std::move(key)));
  }
  return ring;
}

std::string KeyRing::ToText() const {
  std::string text;
  text.reserve(keys_.size() * ClusterKey::kLineBytes);
  for (const ClusterKey& key : keys_) {
    key.AppendTo(&text);
    text += '\n';
  }
  return text;
}

const ClusterKey* KeyRing::Find(KeyId id) const {
  const auto found = std::find_if(keys_.begin(), keys_.end(),
                                  [id](const ClusterKey& key) { return key.id() == id; });
  return found == keys_.end() ? nullptr : &*found;
}

bool KeyRing::Has(const ClusterKey& key) const {
  const ClusterKey* held = Find(key.id());
  return held != nullptr && held->IsSameAs(key);
}

KeyRing KeyRing::Copy() const {
  KeyRing copy;
  for (const ClusterKey& key : keys_) copy.keys_.push_back(key.Copy());
  return copy;
}

absl::Status KeyRing::Add(ClusterKey key) {
  if (Find(key.id()) != nullptr) return absl::OkStatus();
  if (keys_.size() == kKeysMax) {
    return Error(errors::kTooManyKeys, absl::StrCat("there are already ", kKeysMax, " keys"),
                 "remove a key that no member uses");
  }
  keys_.push_back(std::move(key));
  return absl::OkStatus();
}

absl::Status KeyRing::Use(KeyId id) {
  const ClusterKey* key = Find(id);
  if (key == nullptr) return Unknown(id);
  std::rotate(keys_.begin(), keys_.begin() + (key - keys_.data()),
              keys_.begin() + (key - keys_.data()) + 1);
  return absl::OkStatus();
}

absl::Status KeyRing::Remove(KeyId id) {
  const ClusterKey* key = Find(id);
  if (key == nullptr) return Unknown(id);
  if (key == keys_.data()) {
    return Error(errors::kKeyInUse,
                 absl::StrCat("this agent encrypts its traffic with the key ", KeyIdText(id)),
                 "switch to another key first");
  }
  keys_.erase(keys_.begin() + (key - keys_.data()));
  return absl::OkStatus();
}

[[gnu::cold]] Error KeyMismatch(const Credentials& ours, KeyId theirs, bool has_members) {
  const bool has_key = ours.keys != nullptr && !ours.keys->empty();
  if (theirs == 0) {
    return {errors::kPeerNotSealed, "the peer does not use encryption, but this agent requires it",
            has_members
                ? "if the peer belongs to this cluster, copy the key file of this agent to it and "
                  "restart it with --encryption=on. If it has members that also lack the key, use "
                  "--encryption=accept on all agents until they have it"
                : "if the peer is a new host, copy the key file of this agent to it and restart "
                  "it. To enable encryption in a running cluster, use --encryption=accept on this "
                  "agent and the others until all of them have the key"};
  }
  constexpr char kAdmitPeer[] =
      "if the peer belongs to this cluster, restart it with --encryption=accept. To enable "
      "encryption, use that setting on each agent until all of them have the key";
  if (!has_key) {
    // `muster join` of 0.9.0 looks for the second remedy.
    return {errors::kKeyMissing, "the peer uses encryption, but this agent has no key",
            has_members ? kAdmitPeer : "start it with --key-file"};
  }
  if (ours.encryption == Encryption::kOff) {
    return {errors::kEncryptionOff, "the peer uses encryption, but this agent runs without it",
            has_members ? kAdmitPeer : "restart this agent with --encryption=on"};
  }
  return {errors::kKeyDiffers,
          absl::StrCat("the peer uses the key ", KeyIdText(theirs), ", but this agent uses ",
                       KeyIdText(ours.keys->first().id())),
          has_members
              ? "if the peer has the wrong key, copy the key file of this agent to it and run "
                "'muster reload' there. If this agent and its members have missed a key change, "
                "copy the key file of the peer to them instead"
              : "if this agent has the wrong key, copy the key file of a member to this host and "
                "run 'muster reload'. If the peer has the wrong key, do that on the peer instead"};
}

}  // namespace muster::seal
