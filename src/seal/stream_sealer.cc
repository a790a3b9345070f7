#include "src/seal/stream_sealer.h"

#include <sodium.h>

#include <algorithm>
#include <utility>

#include "src/base/check.h"
#include "src/wire/limits.h"

namespace muster::seal {
namespace {

using wire::limits::kFrameBytesMax;
using wire::limits::kFrameHeaderBytes;

// A hello: magic 3 | flags 1 | key ids, 4 each, 0 if there are fewer | public key 32.
constexpr std::string_view kMagic = "MU1";
constexpr std::string_view kLastMagic = "MU9";
constexpr size_t kGreetingFlagsAt = kMagic.size();
constexpr size_t kKeysAt = kGreetingFlagsAt + 1;
constexpr size_t kPublicAt = kKeysAt + sizeof(KeyId) * KeyRing::kKeysMax;
constexpr size_t kPublicBytes = crypto_scalarmult_BYTES;
static_assert(kPublicAt + kPublicBytes == StreamSealer::kHelloBytes);
constexpr uint8_t kTakesPlain = 1;
constexpr uint8_t kProves = 2;  // from openers: a proof of identity follows

// A proof: the public key of the host, and its signature of label and hellos.
constexpr std::string_view kProofLabel = "muster stream";
constexpr size_t kProofBytes = sizeof(PublicKey) + sizeof(Signature);

constexpr size_t kSealBytes = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr size_t kStartBytes = crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr uint8_t kMessage = crypto_secretstream_xchacha20poly1305_TAG_MESSAGE;
constexpr uint8_t kFinal = crypto_secretstream_xchacha20poly1305_TAG_FINAL;

uint8_t* WritableBytesOf(std::string* text) { return reinterpret_cast<uint8_t*>(text->data()); }

KeyId KeyAt(std::string_view hello, size_t index) {
  KeyId id = 0;
  for (size_t i = 0; i < sizeof(KeyId); ++i) {
    id = id << 8 | static_cast<uint8_t>(hello[kKeysAt + sizeof(KeyId) * index + i]);
  }
  return id;
}

bool HasFlag(std::string_view hello, uint8_t flag) {
  return (static_cast<uint8_t>(hello[kGreetingFlagsAt]) & flag) != 0;
}

// The first key of the opener that the accepter has, too. 0: there is none.
KeyId CommonKey(std::string_view opener, std::string_view accepter) {
  for (size_t i = 0; i < KeyRing::kKeysMax; ++i) {
    for (size_t j = 0; j < KeyRing::kKeysMax; ++j) {
      if (KeyAt(opener, i) != 0 && KeyAt(opener, i) == KeyAt(accepter, j)) return KeyAt(opener, i);
    }
  }
  return 0;
}

}  // namespace

struct StreamSealer::Handshake {
  uint8_t secret[crypto_scalarmult_SCALARBYTES] = {};
  std::string ours;
  std::string theirs;  // as far as it has arrived

  ~Handshake() { sodium_memzero(secret, sizeof secret); }
  // What the opener signs.
  std::string Signed(Side side) const {
    std::string text(kProofLabel);
    text += OpenersOf(side);
    text += AcceptersOf(side);
    return text;
  }
  std::string_view OpenersOf(Side side) const { return side == Side::kOpener ? ours : theirs; }
  std::string_view AcceptersOf(Side side) const { return side == Side::kOpener ? theirs : ours; }
};

struct StreamSealer::Ciphers {
  crypto_secretstream_xchacha20poly1305_state out;
  crypto_secretstream_xchacha20poly1305_state in;
  // For the opening frames.
  uint8_t start[kStartBytes];
  uint8_t in_key[crypto_secretstream_xchacha20poly1305_KEYBYTES];
  // The cluster key. Its id is not enough: a thief can make a key with a given id.
  KeyId key;
  char key_proof[32];

  ~Ciphers() { sodium_memzero(this, sizeof *this); }
};

StreamSealer::StreamSealer(Side side, const Credentials& credentials)
    : side_(side),
      credentials_(credentials),
      handshake_(std::make_unique<Handshake>()),
      reader_(kFrameBytesMax + kSealBytes) {
  MUSTER_CHECK(sodium_init() >= 0);
  std::string& hello = handshake_->ours;
  hello.assign(kHelloBytes, '\0');
  kMagic.copy(hello.data(), kMagic.size());
  uint8_t flags = credentials.encryption == Encryption::kOn ? 0 : kTakesPlain;
  if (side == Side::kOpener && credentials.host != nullptr) flags |= kProves;
  hello[kGreetingFlagsAt] = static_cast<char>(flags);
  if (credentials.encryption == Encryption::kOff) {
    randombytes_buf(hello.data() + kPublicAt, kPublicBytes);
  } else {
    char* to = hello.data() + kKeysAt;
    for (const ClusterKey& key : credentials.keys->keys()) {
      for (int shift = 24; shift >= 0; shift -= 8) *to++ = static_cast<char>(key.id() >> shift);
    }
    crypto_box_keypair(WritableBytesOf(&hello) + kPublicAt, handshake_->secret);
  }
  output_ = hello;
}

StreamSealer::~StreamSealer() = default;

// ---- The hellos ----

StreamSealer::Result StreamSealer::ReadHello() {
  const std::string_view theirs = handshake_->theirs;
  const size_t seen = std::min(theirs.size(), kMagic.size());
  const std::string_view magic = theirs.substr(0, seen);
  if (magic > kMagic && magic <= kLastMagic) return Result::kNewer;
  if (magic != kMagic.substr(0, seen)) return Result::kJunk;
  if (theirs.size() < kHelloBytes) return Result::kNeedMore;
  their_key_ = KeyAt(theirs, 0);
  const std::string_view opener = handshake_->OpenersOf(side_);
  if (const KeyId common = CommonKey(opener, handshake_->AcceptersOf(side_)); common != 0) {
    const ClusterKey* key = credentials_.keys->Find(common);
    if (key == nullptr) return Result::kWrongKey;  // removed since our hello
    if (!MakeCiphers(*key)) return Result::kJunk;
  } else if (!HasFlag(handshake_->ours, kTakesPlain) || !HasFlag(theirs, kTakesPlain)) {
    return Result::kWrongKey;
  }
  const bool is_accepter = side_ == Side::kAccepter;
  if (is_accepter && credentials_.host != nullptr && !HasFlag(opener, kProves)) {
    return Result::kJunk;
  }
  const bool has_opening = is_sealed() || (is_accepter && HasFlag(opener, kProves));
  stage_ = has_opening ? Stage::kOpening : Stage::kFrames;
  SendOpening();
  if (!has_opening) handshake_.reset();
  return Result::kAgreed;
}

// False: the other side's public key is none.
bool StreamSealer::MakeCiphers(const ClusterKey& key) {
  uint8_t shared[crypto_scalarmult_BYTES];
  const uint8_t* their_public = BytesOf(handshake_->theirs) + kPublicAt;
  if (crypto_scalarmult(shared, handshake_->secret, their_public) != 0) return false;
  const auto derive = [&](char direction, uint8_t* to) {
    crypto_generichash_state state;
    crypto_generichash_init(&state, key.streams().data(), kKeyBytes, kKeyBytes);
    crypto_generichash_update(&state, reinterpret_cast<const uint8_t*>(&direction), 1);
    crypto_generichash_update(&state, shared, sizeof shared);
    for (const std::string_view hello :
         {handshake_->OpenersOf(side_), handshake_->AcceptersOf(side_)}) {
      crypto_generichash_update(&state, BytesOf(hello), hello.size());
    }
    crypto_generichash_final(&state, to, kKeyBytes);
  };
  static_assert(crypto_secretstream_xchacha20poly1305_KEYBYTES == kKeyBytes);
  ciphers_ = std::make_unique<Ciphers>();
  ciphers_->key = key.id();
  key.Proof(kProofLabel).copy(ciphers_->key_proof, sizeof ciphers_->key_proof);
  const bool is_opener = side_ == Side::kOpener;
  uint8_t out_key[kKeyBytes];
  derive(is_opener ? 'o' : 'a', out_key);
  derive(is_opener ? 'a' : 'o', ciphers_->in_key);
  crypto_secretstream_xchacha20poly1305_init_push(&ciphers_->out, ciphers_->start, out_key);
  sodium_memzero(out_key, sizeof out_key);
  sodium_memzero(shared, sizeof shared);
  return true;
}

// ---- To the other side ----

// The opening frame: the start of the cipher, if the stream is sealed; then the opener's proof.
void StreamSealer::SendOpening() {
  std::string proof;
  if (side_ == Side::kOpener && credentials_.host != nullptr) {
    const HostKey& host = *credentials_.host;
    const Signature signature = host.Sign(handshake_->Signed(side_));
    proof.append(host.public_key().begin(), host.public_key().end());
    proof.append(signature.begin(), signature.end());
  }
  if (is_sealed()) {
    AppendFrame(proof, kMessage, {reinterpret_cast<char*>(ciphers_->start), kStartBytes});
  } else if (!proof.empty()) {
    AppendFrame(proof, kMessage);
  }
  Write(std::exchange(waiting_, {}));
  if (is_finishing_) Finish();
}

void StreamSealer::Write(std::string_view frames) {
  if (IsKeyGone()) stage_ = Stage::kFailed;  // a thief who sends nothing must not read on
  if (stage_ == Stage::kFailed) return;
  if (awaits_hello()) {
    waiting_ += frames;
    return;
  }
  if (!is_sealed()) {
    output_ += frames;
    return;
  }
  while (!frames.empty()) {
    size_t size = 0;
    for (size_t i = 0; i < kFrameHeaderBytes; ++i) {
      size = size << 8 | static_cast<uint8_t>(frames[i]);
    }
    AppendFrame(frames.substr(kFrameHeaderBytes, size), kMessage);
    frames.remove_prefix(kFrameHeaderBytes + size);
  }
}

void StreamSealer::Finish() {
  is_finishing_ = true;
  if (is_sealed() && stage_ != Stage::kFailed) AppendFrame({}, kFinal);
}

// `start` goes before the body.
void StreamSealer::AppendFrame(std::string_view body, uint8_t tag, std::string_view start) {
  const size_t size = start.size() + body.size() + (is_sealed() ? kSealBytes : 0);
  for (int shift = 24; shift >= 0; shift -= 8) output_ += static_cast<char>(size >> shift);
  output_ += start;
  if (!is_sealed()) {
    output_ += body;
    return;
  }
  const size_t at = output_.size();
  output_.resize(at + body.size() + kSealBytes);
  crypto_secretstream_xchacha20poly1305_push(&ciphers_->out, WritableBytesOf(&output_) + at,
                                             nullptr, BytesOf(body), body.size(), nullptr, 0, tag);
}

std::string StreamSealer::TakeOutput() { return std::exchange(output_, {}); }

// ---- From the other side ----

void StreamSealer::Append(std::string_view bytes) {
  if (stage_ == Stage::kHello) {
    std::string& theirs = handshake_->theirs;
    const size_t taken = std::min(bytes.size(), kHelloBytes - theirs.size());
    theirs += bytes.substr(0, taken);
    bytes.remove_prefix(taken);
  }
  if (!bytes.empty()) reader_.Append(bytes);
}

StreamSealer::Result StreamSealer::Next(std::string_view* body) {
  if (stage_ == Stage::kHello) {
    const Result result = ReadHello();
    if (result >= Result::kJunk) stage_ = Stage::kFailed;
    return result;
  }
  while (stage_ != Stage::kFailed) {
    std::string_view frame;
    const wire::FrameReader::Result read = reader_.Next(&frame);
    if (read == wire::FrameReader::Result::kNeedMore) {
      if (stage_ == Stage::kFinished && reader_.buffered_bytes() > 0) break;
      return Result::kNeedMore;
    }
    if (read == wire::FrameReader::Result::kBadLength || stage_ == Stage::kFinished) break;
    if (IsKeyGone()) break;
    if (stage_ == Stage::kOpening) {
      if (!ReadOpening(frame)) break;
      stage_ = Stage::kFrames;
      handshake_.reset();
      if (is_sealed() && credentials_.on_used) credentials_.on_used(ciphers_->key);
      continue;
    }
    uint8_t tag = kMessage;
    if (!OpenFrame(frame, &tag, body)) break;
    if (tag == kMessage && !body->empty()) return Result::kFrame;
    if (tag != kFinal || !body->empty()) break;
    stage_ = Stage::kFinished;
  }
  stage_ = Stage::kFailed;
  return IsKeyGone() ? Result::kKeyGone : Result::kJunk;
}

bool StreamSealer::IsKeyGone() const {
  if (!is_sealed()) return false;
  const ClusterKey* key = credentials_.keys->Find(ciphers_->key);
  return key == nullptr ||
         !key->IsProof({ciphers_->key_proof, sizeof ciphers_->key_proof}, kProofLabel);
}

bool StreamSealer::ReadOpening(std::string_view body) {
  if (is_sealed()) {
    if (body.size() < kStartBytes + kSealBytes) return false;
    crypto_secretstream_xchacha20poly1305_init_pull(&ciphers_->in, BytesOf(body), ciphers_->in_key);
    sodium_memzero(ciphers_->in_key, sizeof ciphers_->in_key);
    uint8_t tag = kMessage;
    if (!OpenFrame(body.substr(kStartBytes), &tag, &body) || tag != kMessage) return false;
  }
  const bool is_proof_due = side_ == Side::kAccepter && HasFlag(handshake_->theirs, kProves);
  return is_proof_due ? ReadProof(body) : body.empty();
}

bool StreamSealer::ReadProof(std::string_view proof) {
  if (proof.size() != kProofBytes) return false;
  PublicKey key;
  Signature signature;
  proof.copy(reinterpret_cast<char*>(key.data()), key.size());
  proof.copy(reinterpret_cast<char*>(signature.data()), signature.size(), key.size());
  if (!HostKey::IsSignedBy(key, handshake_->Signed(side_), signature)) return false;
  opener_ = HostKey::IdOf(key);
  return true;
}

bool StreamSealer::OpenFrame(std::string_view frame, uint8_t* tag, std::string_view* body) {
  if (!is_sealed()) {
    *body = frame;
    return frame.size() <= kFrameBytesMax;
  }
  if (frame.size() < kSealBytes) return false;
  opened_.resize(frame.size() - kSealBytes);
  *body = opened_;
  return crypto_secretstream_xchacha20poly1305_pull(&ciphers_->in, WritableBytesOf(&opened_),
                                                    nullptr, tag, BytesOf(frame), frame.size(),
                                                    nullptr, 0) == 0;
}

bool StreamSealer::IsWhole() const {
  if (stage_ == Stage::kHello) return handshake_->theirs.empty();
  return stage_ == Stage::kFinished || (!is_sealed() && reader_.buffered_bytes() == 0);
}

}  // namespace muster::seal
