#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/seal/cluster_key.h"
#include "src/seal/replay_table.h"
#include "src/wire/message.h"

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

// Encrypts the datagrams between a node and its socket. It has no clock, and draws no random
// numbers. Layout of a sealed datagram:
//   header 6 | key id 4 | nonce 24 | sealed body | tag 16
// The header is that of wire/codec.h, with flags. The nonce has the sender's id half 8, start epoch
// 5, run 5 and counter 6. The tag also covers the header, the cluster's name, and the first half of
// the receiver's id. The plain checksum is left out, and computed again by the receiver.
class DatagramSealer {
 public:
  // Bytes that a seal adds to a datagram. The host sets core::Options::reserved_bytes to it.
  static constexpr size_t kOverheadBytes = 4 + 24 + 16 - 8;
  // With Encryption::kAccept, the first of so many plain datagrams to a peer is also sent sealed.
  static constexpr uint32_t kCopyEvery = 8;
  // After so many plain datagrams in a row, a peer can no longer open sealed ones. It may have been
  // restarted without a key. Two lost copies are no reason.
  static constexpr uint32_t kPlainMax = 2 * kCopyEvery;
  static constexpr size_t kPeersMax = size_t{1} << 15;

  struct Identity {
    std::string cluster;
    HostId id;
    uint64_t epoch = 0;
    uint64_t run = 0;  // random for each run of the agent
  };

  // All objects that `credentials` names, and `cipher`, must outlive the sealer.
  DatagramSealer(const Credentials& credentials, const Identity& identity, const Cipher* cipher);
  DatagramSealer(const DatagramSealer&) = delete;
  DatagramSealer& operator=(const DatagramSealer&) = delete;

  // The node has raised its start epoch.
  void set_epoch(uint64_t epoch) { stamp_.epoch = epoch; }
  // The machine may have returned to a snapshot, and the counter with it. `run` is random.
  void BeginRun(uint64_t run);
  // Whether nonces also depend on the text. Only members of the second level understand that.
  void VaryNonces(bool varies);

  // What to send for one datagram of the node. Valid until the next call.
  struct Outgoing {
    std::string_view bytes;
    std::string_view
        copy;  // mostly empty: `bytes` is plain, and this is the same, sealed; goes first
  };
  // `receiver`: first half of the receiver's id. 0: the node does not say it.
  Outgoing Seal(const Address& to, uint64_t receiver, std::string_view datagram);

  struct Opened {
    std::string_view datagram;  // for the node; valid until the next call
    // Not kNone: the datagram is dropped. kWrongKey: `key` is missing here.
    wire::Reject reject = wire::Reject::kNone;
    KeyId key = 0;  // with kNone and kWrongKey: the key of the sender; 0: the datagram was plain
  };
  Opened Open(const Address& from, std::string_view bytes);

  // Whether the peer at this address sends sealed datagrams.
  bool IsSealed(const Address& peer) const { return HalfAt(peer) != 0; }

 private:
  struct Peer {
    uint64_t half = 0;         // of its id; 0: it sends no sealed datagrams
    uint32_t plain_sent = 0;   // to it
    uint32_t plain_heard = 0;  // from it, since the last sealed one
  };
  uint64_t HalfAt(const Address& peer) const;
  std::string_view SealOne(uint64_t receiver, uint8_t flags, std::string_view datagram);
  // What a nonce that varies has in its run, by xor.
  uint64_t Variation(const ClusterKey& key, uint64_t counter, std::string_view body);
  Opened OpenPlain(const Address& from, std::string_view bytes);
  // By the clear header.
  bool IsOfOurCluster(std::string_view bytes) const;
  // What the tag also covers; valid until the next call.
  std::string_view Extra(uint8_t flags, uint64_t receiver);

  const Credentials credentials_;
  const Cipher& cipher_;
  Stamp stamp_;  // of the last datagram sent
  bool varies_ = false;
  ReplayTable replays_;
  RecentMap<Address, Peer> peers_{kPeersMax};
  std::string extra_;  // header 6, receiver 8, name of the cluster
  std::string sealed_;
  std::string opened_;
  std::string hashed_;
};

}  // namespace muster::seal
