#include "src/seal/datagram_sealer.h"

#include <sodium.h>

#include <cstring>

#include "src/base/check.h"
#include "src/wire/codec.h"

namespace muster::seal {
namespace {

using wire::kChecksumBytes;
using wire::kFlagSealed;
using wire::kHeaderBytes;
using wire::Reject;

// Flags beside kFlagSealed.
constexpr uint8_t kFlagAnyReceiver = 0x02;  // the sender does not know the receiver's id
constexpr uint8_t kFlagCopy = 0x04;         // the same datagram was also sent plain
constexpr uint8_t kFlagVaried = 0x08;       // the nonce depends on the text

constexpr size_t kDatagramFlagsAt = 1;
constexpr size_t kTagAt = 2;
constexpr size_t kKeyAt = kHeaderBytes;
constexpr size_t kNonceAt = kKeyAt + sizeof(KeyId);
constexpr size_t kBodyAt = kNonceAt + sizeof(Cipher::Nonce);
static_assert(kChecksumBytes <= Cipher::kTagBytes, "an opened datagram fits in a sealed one");
constexpr size_t kReceiverBytes = 8;

// Big endian.
void Put(uint64_t value, size_t size, char* to) {
  while (size > 0) {
    to[--size] = static_cast<char>(value);
    value >>= 8;
  }
}

uint64_t Get(std::string_view bytes) {
  uint64_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

// The parts of the nonce.
constexpr size_t kSenderBytes = 8;
constexpr size_t kEpochBytes = 5;
constexpr size_t kRunBytes = 5;
constexpr size_t kCounterBytes = 6;
static_assert(kSenderBytes + kEpochBytes + kRunBytes + kCounterBytes == sizeof(Cipher::Nonce));
constexpr uint64_t kRunMask = (uint64_t{1} << (8 * kRunBytes)) - 1;

Cipher::Nonce NonceOf(const Stamp& stamp) {
  Cipher::Nonce nonce;
  auto* const to = reinterpret_cast<char*>(nonce.data());
  Put(stamp.sender, kSenderBytes, to);
  Put(stamp.epoch, kEpochBytes, to + kSenderBytes);
  Put(stamp.run, kRunBytes, to + kSenderBytes + kEpochBytes);
  Put(stamp.counter, kCounterBytes, to + kSenderBytes + kEpochBytes + kRunBytes);
  return nonce;
}

Stamp StampOf(std::string_view nonce) {
  return {.sender = Get(nonce.substr(0, kSenderBytes)),
          .epoch = Get(nonce.substr(kSenderBytes, kEpochBytes)),
          .run = Get(nonce.substr(kSenderBytes + kEpochBytes, kRunBytes)),
          .counter = Get(nonce.substr(kSenderBytes + kEpochBytes + kRunBytes))};
}

// The codec's own numbers are little endian.
void PutChecksum(std::string_view covered, char* to) {
  const uint64_t checksum = wire::Checksum(covered);
  for (size_t i = 0; i < kChecksumBytes; ++i) to[i] = static_cast<char>(checksum >> (8 * i));
}

bool IsChecksumSound(std::string_view bytes) {
  char checksum[kChecksumBytes];
  const std::string_view covered = bytes.substr(0, bytes.size() - kChecksumBytes);
  PutChecksum(covered, checksum);
  return bytes.substr(covered.size()) == std::string_view(checksum, sizeof checksum);
}

class XChaCha20Poly1305 : public Cipher {
 public:
  void Seal(const Secret& key, const Nonce& nonce, std::string_view extra, char* text,
            size_t size) const override {
    auto* bytes = reinterpret_cast<uint8_t*>(text);
    crypto_aead_xchacha20poly1305_ietf_encrypt_detached(bytes, bytes + size, nullptr, bytes, size,
                                                        BytesOf(extra), extra.size(), nullptr,
                                                        nonce.data(), key.data());
  }
  bool Open(const Secret& key, const Nonce& nonce, std::string_view extra, char* text,
            size_t size) const override {
    auto* bytes = reinterpret_cast<uint8_t*>(text);
    return crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
               bytes, nullptr, bytes, size, bytes + size, BytesOf(extra), extra.size(),
               nonce.data(), key.data()) == 0;
  }
};
static_assert(crypto_aead_xchacha20poly1305_ietf_ABYTES == Cipher::kTagBytes);
static_assert(crypto_aead_xchacha20poly1305_ietf_NPUBBYTES == sizeof(Cipher::Nonce));
static_assert(crypto_aead_xchacha20poly1305_ietf_KEYBYTES == kKeyBytes);

}  // namespace

const Cipher& StrongCipher() {
  static const XChaCha20Poly1305 cipher;
  return cipher;
}

DatagramSealer::DatagramSealer(const Credentials& credentials, const Identity& identity,
                               const Cipher* cipher)
    : credentials_(credentials),
      cipher_(*cipher),
      stamp_{.sender = identity.id.hi, .epoch = identity.epoch, .run = identity.run & kRunMask},
      extra_(kHeaderBytes + kReceiverBytes, '\0') {
  const bool has_key = credentials.keys != nullptr && !credentials.keys->empty();
  MUSTER_CHECK(has_key || credentials.encryption == Encryption::kOff);
  extra_[0] = static_cast<char>(wire::kWireVersion);
  const uint32_t tag = wire::ClusterTag(identity.cluster);
  for (size_t i = 0; i < sizeof tag; ++i) extra_[kTagAt + i] = static_cast<char>(tag >> (8 * i));
  extra_ += identity.cluster;
}

uint64_t DatagramSealer::HalfAt(const Address& peer) const {
  const Peer* found = peers_.Find(peer);
  return found == nullptr ? 0 : found->half;
}

bool DatagramSealer::IsOfOurCluster(std::string_view bytes) const {
  const std::string_view ours(extra_);
  return bytes.size() > kHeaderBytes + kChecksumBytes && bytes[0] == ours[0] &&
         bytes.substr(kTagAt, sizeof(uint32_t)) == ours.substr(kTagAt, sizeof(uint32_t));
}

std::string_view DatagramSealer::Extra(uint8_t flags, uint64_t receiver) {
  extra_[kDatagramFlagsAt] = static_cast<char>(flags);
  Put(receiver, kReceiverBytes, extra_.data() + kHeaderBytes);
  return extra_;
}

void DatagramSealer::BeginRun(uint64_t run) { stamp_.run = run & kRunMask; }

void DatagramSealer::VaryNonces(bool varies) {
  // An older agent has taken each varied nonce for a new run, and the true run for an ended one.
  if (varies_ && !varies) BeginRun(stamp_.run + 1);
  varies_ = varies;
}

uint64_t DatagramSealer::Variation(const ClusterKey& key, uint64_t counter, std::string_view body) {
  hashed_.resize(kCounterBytes);
  Put(counter, kCounterBytes, hashed_.data());
  hashed_.append(extra_, 0, kHeaderBytes + kReceiverBytes);
  hashed_ += body;
  char hash[crypto_shorthash_siphash24_BYTES];
  crypto_shorthash_siphash24(reinterpret_cast<uint8_t*>(hash), BytesOf(hashed_), hashed_.size(),
                             key.nonces().data());
  return Get({hash, kRunBytes});
}

// ---- To the network ----

DatagramSealer::Outgoing DatagramSealer::Seal(const Address& to, uint64_t receiver,
                                              std::string_view datagram) {
  if (credentials_.encryption == Encryption::kOff) return {datagram, {}};
  const uint64_t half = HalfAt(to);
  if (receiver == 0) receiver = half;
  if (credentials_.encryption == Encryption::kOn || half != 0) {
    return {SealOne(receiver, 0, datagram), {}};
  }
  Peer* peer = peers_.Find(to);
  if (peer == nullptr) peer = &peers_.Set(to, {});
  if (peer->plain_sent++ % kCopyEvery != 0) return {datagram, {}};
  return {datagram, SealOne(receiver, kFlagCopy, datagram)};
}

std::string_view DatagramSealer::SealOne(uint64_t receiver, uint8_t flags,
                                         std::string_view datagram) {
  MUSTER_CHECK(datagram.size() > kHeaderBytes + kChecksumBytes);
  const std::string_view body =
      datagram.substr(kHeaderBytes, datagram.size() - kHeaderBytes - kChecksumBytes);
  const ClusterKey& key = credentials_.keys->first();
  flags |= kFlagSealed | (receiver == 0 ? kFlagAnyReceiver : 0) | (varies_ ? kFlagVaried : 0);
  ++stamp_.counter;
  sealed_.resize(kBodyAt + body.size() + Cipher::kTagBytes);
  char* const to = sealed_.data();
  const std::string_view extra = Extra(flags, receiver);
  extra.copy(to, kHeaderBytes);
  Put(key.id(), sizeof(KeyId), to + kKeyAt);
  Stamp stamp = stamp_;
  if (varies_) stamp.run ^= Variation(key, stamp.counter, body);
  const Cipher::Nonce nonce = NonceOf(stamp);
  std::memcpy(to + kNonceAt, nonce.data(), nonce.size());
  body.copy(to + kBodyAt, body.size());
  cipher_.Seal(key.packets(), nonce, extra, to + kBodyAt, body.size());
  return sealed_;
}

// ---- From the network ----

DatagramSealer::Opened DatagramSealer::Open(const Address& from, std::string_view bytes) {
  const auto flags =
      bytes.size() > kDatagramFlagsAt ? static_cast<uint8_t>(bytes[kDatagramFlagsAt]) : uint8_t{0};
  if ((flags & kFlagSealed) == 0) return OpenPlain(from, bytes);
  const bool is_off = credentials_.encryption == Encryption::kOff;
  if (bytes.size() <= kBodyAt + Cipher::kTagBytes) return {{}, Reject::kTooShort};
  if (bytes.size() > wire::limits::kDatagramBytesMax) return {{}, Reject::kTooLong};
  if (!IsOfOurCluster(bytes)) return {{}, Reject::kCluster};
  if (is_off && (flags & kFlagCopy) != 0) return {{}, Reject::kFlags};  // the plain one comes, too
  const auto id = static_cast<KeyId>(Get(bytes.substr(kKeyAt, sizeof(KeyId))));
  const ClusterKey* key = is_off ? nullptr : credentials_.keys->Find(id);
  if (key == nullptr) return {{}, Reject::kWrongKey, id};
  const std::string_view nonce = bytes.substr(kNonceAt, sizeof(Cipher::Nonce));
  Stamp stamp = StampOf(nonce);
  if (!replays_.IsNew(stamp)) return {{}, Reject::kReplayed};  // costs no decryption

  const uint64_t receiver = (flags & kFlagAnyReceiver) != 0 ? 0 : stamp_.sender;
  const std::string_view extra = Extra(flags, receiver);
  const size_t body_bytes = bytes.size() - kBodyAt - Cipher::kTagBytes;
  opened_.assign(extra.substr(0, kHeaderBytes));
  opened_ += bytes.substr(kBodyAt);
  if (!cipher_.Open(key->packets(), NonceOf(stamp), extra, opened_.data() + kHeaderBytes,
                    body_bytes)) {
    return {{}, Reject::kChecksum};
  }
  if ((flags & kFlagVaried) != 0) {
    stamp.run ^= Variation(*key, stamp.counter, {opened_.data() + kHeaderBytes, body_bytes});
    if (!replays_.IsNew(stamp)) return {{}, Reject::kReplayed};
  }
  replays_.Add(stamp);
  if (Peer* peer = peers_.Find(from); peer != nullptr && peer->half == stamp.sender) {
    peer->plain_heard = 0;
  } else {
    peers_.Set(from, {.half = stamp.sender});
  }

  opened_[kDatagramFlagsAt] = 0;
  const size_t covered = kHeaderBytes + body_bytes;
  opened_.resize(covered + kChecksumBytes);
  PutChecksum({opened_.data(), covered}, opened_.data() + covered);
  if (credentials_.on_used) credentials_.on_used(id);
  return {opened_, Reject::kNone, id};
}

DatagramSealer::Opened DatagramSealer::OpenPlain(const Address& from, std::string_view bytes) {
  if (credentials_.encryption == Encryption::kOff) return {bytes};
  const bool is_sound = IsOfOurCluster(bytes) && IsChecksumSound(bytes);
  const bool has_sealed = HalfAt(from) != 0;
  if (credentials_.encryption == Encryption::kOn) {
    if (!is_sound) return {{}, Reject::kChecksum};
    return {{}, has_sealed ? Reject::kFlags : Reject::kWrongKey};  // the sealed copy came first
  }
  if (is_sound && has_sealed) {
    Peer* peer = peers_.Find(from);
    if (++peer->plain_heard == kPlainMax) *peer = {};
  }
  return {bytes};
}

}  // namespace muster::seal
