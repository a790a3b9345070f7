// DatagramSealer. The input is used as a datagram from the network, as a sealed one behind a valid
// header, and as the body of a datagram that a member seals. The first byte chooses the mode.

#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/seal/datagram_sealer.h"
#include "src/wire/codec.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/unit/seal/agents.h"

namespace muster::seal {
namespace {

using wire::Reject;

constexpr uint8_t kModes = 3;
const Address kPeer = Address::V4(0x0a000001, 7946);

// Nobody without the key can make a datagram that opens.
void TryForged(DatagramSealer* sealer, std::string_view bytes, Encryption mode) {
  const DatagramSealer::Opened opened = sealer->Open(kPeer, bytes);
  if (mode == Encryption::kOn) MUSTER_CHECK(opened.reject != Reject::kNone);
  if (opened.reject == Reject::kNone) MUSTER_CHECK(opened.datagram == bytes);  // plain
}

void TryGenuine(const Holder& holder, std::string_view body) {
  DatagramSealer from(holder.credentials(), {"default", {1, 1}, 1, 1}, &StrongCipher());
  DatagramSealer to(holder.credentials(), {"default", {2, 2}, 1, 1}, &StrongCipher());
  from.VaryNonces(body.size() % 2 == 0);
  wire::Codec codec("default");
  std::string datagram;
  codec.EncodePacket(wire::Packet(), body, &datagram);
  const std::string sealed(from.Seal(kPeer, 2, datagram).bytes);
  MUSTER_CHECK(to.Open(kPeer, sealed).datagram == datagram);
  MUSTER_CHECK(to.Open(kPeer, sealed).reject == Reject::kReplayed);
}

}  // namespace
}  // namespace muster::seal

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using muster::seal::Encryption;
  static const muster::seal::Holder holder({1});
  if (size == 0) return 0;
  const auto mode = static_cast<Encryption>(data[0] % muster::seal::kModes);
  const std::string_view bytes(reinterpret_cast<const char*>(data + 1), size - 1);
  muster::seal::Credentials credentials = holder.credentials();
  credentials.encryption = mode;
  muster::seal::DatagramSealer sealer(credentials, {"default", {2, 2}, 1, 1},
                                      &muster::seal::StrongCipher());
  muster::seal::TryForged(&sealer, bytes, mode);
  // Behind the header and the key id of a genuine datagram.
  std::string plain;
  muster::wire::Codec("default").EncodePacket(muster::wire::Packet(), "", &plain);
  muster::seal::DatagramSealer member(holder.credentials(), {"default", {1, 1}, 1, 1},
                                      &muster::seal::StrongCipher());
  const std::string_view sealed = member.Seal(muster::seal::kPeer, 2, plain).bytes;
  std::string forged(sealed.substr(0, muster::wire::kHeaderBytes + sizeof(muster::seal::KeyId)));
  forged += bytes;
  muster::seal::TryForged(&sealer, forged, mode);
  if (size <= 1000) muster::seal::TryGenuine(holder, bytes);
  return 0;
}
