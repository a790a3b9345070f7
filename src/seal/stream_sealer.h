#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "src/base/ids.h"
#include "src/seal/cluster_key.h"
#include "src/seal/host_key.h"
#include "src/wire/framing.h"

namespace muster::seal {

// Both ends of a stream: encrypts frames, and proves who opened the stream. A state machine without
// sockets. Plain agents use it, too.
//
//   1. Both sides send a hello at once: the ids of their keys, and a public key for this stream.
//      So each can name the other's key, even if they have none in common.
//   2. They take the first key of the opener that the other one has. From it and the two public
//      keys follow the keys of the stream. A leaked cluster key does not open recorded streams.
//   3. The opener signs both hellos with its host key. Frames follow.
class StreamSealer {
 public:
  enum class Side : uint8_t { kOpener, kAccepter };
  static constexpr size_t kHelloBytes = 4 + 4 * KeyRing::kKeysMax + 32;

  // The objects that `credentials` names must outlive the sealer.
  StreamSealer(Side side, const Credentials& credentials);
  ~StreamSealer();
  StreamSealer(const StreamSealer&) = delete;
  StreamSealer& operator=(const StreamSealer&) = delete;

  // ---- To the other side ----
  // Adds whole frames, length included. They wait until both sides have agreed on a key.
  void Write(std::string_view frames);
  // No more frames follow.
  void Finish();
  // Bytes to send now, in order.
  std::string TakeOutput();
  // Bytes of frames that wait for the other side's hello.
  size_t waiting_bytes() const { return waiting_.size(); }

  // ---- From the other side ----
  enum class Result : uint8_t {
    kNeedMore,
    kAgreed,  // once, before all frames. Call TakeOutput().
    kFrame,
    // These are final.
    kJunk,
    kWrongKey,
    kKeyGone,  // this agent has removed the key of the stream
    kNewer,    // the hello of a later version of the protocol
  };
  void Append(std::string_view bytes);
  // kFrame: `*body` is the body of the next frame; valid until the next Append or Next.
  Result Next(std::string_view* body);
  bool awaits_hello() const { return stage_ == Stage::kHello; }
  // Whether the stream may end here. False: bytes are missing.
  bool IsWhole() const;
  bool is_sealed() const { return ciphers_ != nullptr; }
  // The host that has proved to be the opener. Zero: this side opened the stream, or asks for no
  // proof.
  const HostId& opener() const { return opener_; }
  // After its hello: the key that the other side sends with; 0: it is not sealed.
  KeyId their_key() const { return their_key_; }

 private:
  enum class Stage : uint8_t { kHello, kOpening, kFrames, kFinished, kFailed };
  struct Handshake;  // both hellos, until the first frame
  struct Ciphers;

  Result ReadHello();
  // These are false if the other side's bytes are wrong.
  bool MakeCiphers(const ClusterKey& key);
  bool ReadOpening(std::string_view body);
  bool ReadProof(std::string_view proof);
  bool OpenFrame(std::string_view frame, uint8_t* tag, std::string_view* body);
  bool IsKeyGone() const;
  void SendOpening();
  void AppendFrame(std::string_view body, uint8_t tag, std::string_view start = {});

  const Side side_;
  Stage stage_ = Stage::kHello;
  bool is_finishing_ = false;
  const Credentials credentials_;
  KeyId their_key_ = 0;
  HostId opener_;
  std::unique_ptr<Handshake> handshake_;
  std::unique_ptr<Ciphers> ciphers_;  // null: plain
  std::string waiting_;
  std::string output_;
  std::string opened_;
  wire::FrameReader reader_;
};

}  // namespace muster::seal
