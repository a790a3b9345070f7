#include "src/seal/datagram_sealer.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "src/wire/codec.h"
#include "src/wire/limits.h"
#include "src/wire/message.h"
#include "tests/unit/seal/agents.h"

namespace muster::seal {
namespace {

using wire::Reject;

constexpr uint64_t kRun = 77;

Address AddressOf(uint32_t n) { return Address::V4(0x0a000000 + n, 7946); }

// An agent with a number: its address, its host id and its sealer.
struct Agent : Holder {
  Agent(uint32_t number, std::initializer_list<char> key_numbers, Encryption mode = Encryption::kOn,
        uint64_t epoch = 5, uint64_t run = kRun, const std::string& cluster = "default")
      : Holder(key_numbers, mode),
        n(number),
        sealer({&keys, nullptr, mode}, {cluster, {number, number}, epoch, run}, &StrongCipher()) {}

  std::string Seal(const Agent& to, std::string_view datagram, bool names_receiver = true) {
    const auto sent = sealer.Seal(AddressOf(to.n), names_receiver ? to.n : 0, datagram);
    return std::string(sent.bytes);
  }
  DatagramSealer::Opened Open(const Agent& from, std::string_view bytes) {
    return sealer.Open(AddressOf(from.n), bytes);
  }

  uint32_t n;
  DatagramSealer sealer;
};

std::string Datagram(const std::string& cluster = "default") {
  wire::Codec codec(cluster);
  wire::Packet packet;
  packet.sender = {1, 1};
  packet.epoch = 5;
  packet.sequence = 9;
  std::string bytes;
  codec.EncodePacket(packet, "", &bytes);
  return bytes;
}

TEST(CipherTest, OnlyTheSameKeyNonceAndExtraOpen) {
  constexpr size_t kSize = 20;
  const ClusterKey key = KeyNumber(1);
  const ClusterKey other_key = KeyNumber(2);
  const Cipher::Nonce nonce = {1, 2, 3};
  const Cipher::Nonce other_nonce = {1, 2, 4};
  const std::string text(kSize, 't');
  std::string sealed = text + std::string(Cipher::kTagBytes, '\0');
  StrongCipher().Seal(key.packets(), nonce, "extra", sealed.data(), kSize);
  EXPECT_NE(sealed.substr(0, kSize), text);
  const auto opens = [&](const ClusterKey& with, const Cipher::Nonce& at, const char* extra) {
    std::string copy = sealed;
    return StrongCipher().Open(with.packets(), at, extra, copy.data(), kSize) &&
           copy.substr(0, kSize) == text;
  };
  EXPECT_TRUE(opens(key, nonce, "extra"));
  EXPECT_FALSE(opens(other_key, nonce, "extra"));
  EXPECT_FALSE(opens(key, other_nonce, "extra"));
  EXPECT_FALSE(opens(key, nonce, "Extra"));
}

TEST(DatagramSealerTest, TheReceiverGetsTheDatagramOfTheNode) {
  Agent a(1, {1});
  Agent b(2, {2, 1});
  const std::string plain = Datagram();
  const std::string sealed = a.Seal(b, plain);
  EXPECT_EQ(sealed.size(), plain.size() + DatagramSealer::kOverheadBytes);
  EXPECT_EQ(sealed.find(plain.substr(wire::kHeaderBytes, 8)), std::string::npos);
  const auto opened = b.Open(a, sealed);
  EXPECT_EQ(opened.reject, Reject::kNone);
  EXPECT_EQ(opened.datagram, plain);
  EXPECT_TRUE(b.sealer.IsSealed(AddressOf(1)));
}

TEST(DatagramSealerTest, AFlippedBitOrACutIsNoticed) {
  Agent a(1, {1});
  Agent b(2, {1});
  const std::string sealed = a.Seal(b, Datagram());
  for (size_t bit = 0; bit < 8 * sealed.size(); ++bit) {
    std::string damaged = sealed;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ 1 << bit % 8);
    ASSERT_NE(b.Open(a, damaged).reject, Reject::kNone) << bit;
  }
  for (size_t size = 0; size < sealed.size(); ++size) {
    ASSERT_NE(b.Open(a, sealed.substr(0, size)).reject, Reject::kNone) << size;
  }
  EXPECT_EQ(b.Open(a, sealed).reject, Reject::kNone) << "none of them counted as opened";
}

TEST(DatagramSealerTest, AnotherHostOrClusterCannotOpenIt) {
  Agent a(1, {1});
  Agent b(2, {1});
  Agent c(3, {1});
  EXPECT_EQ(c.Open(a, a.Seal(b, Datagram())).reject, Reject::kChecksum);
  Agent other(2, {1}, Encryption::kOn, 5, kRun, "other");
  EXPECT_EQ(other.Open(a, a.Seal(other, Datagram())).reject, Reject::kCluster);
  // Before it has heard the receiver, the sender may not know its id.
  EXPECT_EQ(b.Open(a, a.Seal(b, Datagram(), false)).reject, Reject::kNone);
  EXPECT_EQ(a.Open(b, b.Seal(a, Datagram(), false)).reject, Reject::kNone);
  EXPECT_EQ(c.Open(a, a.Seal(b, Datagram(), false)).reject, Reject::kChecksum);
}

TEST(DatagramSealerTest, EachDatagramOpensOnceAndMayBeLate) {
  Agent a(1, {1});
  Agent b(2, {1});
  std::vector<std::string> sent;
  for (uint64_t i = 0; i < ReplayTable::kWindow + 1; ++i) sent.push_back(a.Seal(b, Datagram()));
  EXPECT_EQ(b.Open(a, sent.back()).reject, Reject::kNone);
  EXPECT_EQ(b.Open(a, sent.front()).reject, Reject::kReplayed) << "too old to tell";
  for (size_t i = sent.size() - 2; i > 0; --i) {
    ASSERT_EQ(b.Open(a, sent[i]).reject, Reject::kNone) << i;
  }
  for (const std::string& again : sent) ASSERT_EQ(b.Open(a, again).reject, Reject::kReplayed);
}

TEST(DatagramSealerTest, AnEarlierRunIsOver) {
  Agent b(2, {1});
  Agent first(1, {1}, Encryption::kOn, 5, 100);
  const std::string old = first.Seal(b, Datagram());
  const std::string unheard = first.Seal(b, Datagram());
  ASSERT_EQ(b.Open(first, old).reject, Reject::kNone);
  // This host could not store its epoch, and used it twice.
  Agent second(1, {1}, Encryption::kOn, 5, 200);
  ASSERT_EQ(b.Open(second, second.Seal(b, Datagram())).reject, Reject::kNone);
  EXPECT_EQ(b.Open(first, old).reject, Reject::kReplayed);
  EXPECT_EQ(b.Open(first, unheard).reject, Reject::kReplayed);
  const std::string before = second.Seal(b, Datagram());
  second.sealer.set_epoch(6);
  EXPECT_EQ(b.Open(second, second.Seal(b, Datagram())).reject, Reject::kNone);
  EXPECT_EQ(b.Open(second, before).reject, Reject::kReplayed);
  EXPECT_EQ(b.Open(first, unheard).reject, Reject::kReplayed);
}

TEST(DatagramSealerTest, StrangersAreNamedByTheirKey) {
  Agent ours(1, {1});
  Agent other(2, {2});
  Agent plain(3, {}, Encryption::kOff);
  const auto sealed = ours.Open(other, other.Seal(ours, Datagram()));
  EXPECT_EQ(sealed.reject, Reject::kWrongKey);
  EXPECT_EQ(sealed.key, KeyNumber(2).id());
  const auto open = ours.Open(plain, plain.Seal(ours, Datagram()));
  EXPECT_EQ(open.reject, Reject::kWrongKey);
  EXPECT_EQ(open.key, 0u);
  EXPECT_EQ(plain.Open(ours, ours.Seal(plain, Datagram())).key, KeyNumber(1).id());
  EXPECT_EQ(ours.Open(plain, Datagram("other")).reject, Reject::kChecksum) << "not of this cluster";
  EXPECT_EQ(ours.Open(plain, std::string(300, 'x')).reject, Reject::kChecksum) << "junk";
}

// What `from` sends to `to` in so many datagrams; how many of them arrive, and how many twice.
struct Heard {
  int once = 0;
  int twice = 0;
  bool operator==(const Heard&) const = default;
};
Heard SendMany(Agent& from, Agent& to, int count) {
  Heard heard;
  const std::string datagram = Datagram();
  for (int i = 0; i < count; ++i) {
    const auto sent = from.sealer.Seal(AddressOf(to.n), to.n, datagram);
    const bool first = !sent.copy.empty() && to.Open(from, sent.copy).reject == Reject::kNone;
    const auto opened = to.Open(from, sent.bytes);
    EXPECT_NE(opened.reject, Reject::kReplayed);
    const bool second = opened.reject == Reject::kNone;
    heard.once += first || second ? 1 : 0;
    heard.twice += first && second ? 1 : 0;
  }
  return heard;
}

TEST(DatagramSealerTest, ModesThatFitUnderstandEachOther) {
  constexpr Encryption kOff = Encryption::kOff;
  constexpr Encryption kAccept = Encryption::kAccept;
  constexpr Encryption kOn = Encryption::kOn;
  for (const Encryption from : {kOff, kAccept, kOn}) {
    for (const Encryption to : {kOff, kAccept, kOn}) {
      SCOPED_TRACE(static_cast<int>(from) * 3 + static_cast<int>(to));
      Agent a(1, {1}, from);
      Agent b(2, {1}, to);
      const int way = SendMany(a, b, 32).once;
      const int back = SendMany(b, a, 32).once;
      const bool do_fit = from == to || from == kAccept || to == kAccept;
      if (!do_fit) {
        EXPECT_EQ(way + back, 0);
        continue;
      }
      EXPECT_EQ(back, 32) << "after the first datagrams, all arrive";
      EXPECT_EQ(SendMany(a, b, 32), (Heard{32, 0}));
      EXPECT_EQ(a.sealer.IsSealed(AddressOf(2)), from != kOff && to != kOff);
    }
  }
}

TEST(DatagramSealerTest, APeerThatWentBackToPlainIsHeard) {
  Agent a(1, {1}, Encryption::kAccept);
  Agent b(2, {1}, Encryption::kAccept);
  SendMany(a, b, 1);
  SendMany(b, a, 1);
  ASSERT_TRUE(a.sealer.IsSealed(AddressOf(2)));
  Agent plain(2, {}, Encryption::kOff);
  EXPECT_EQ(SendMany(a, plain, 1).once, 0);
  SendMany(plain, a, DatagramSealer::kPlainMax);
  EXPECT_EQ(SendMany(a, plain, 20), (Heard{20, 0}));
}

TEST(DatagramSealerTest, ALongDatagramStaysWithinTheLimit) {
  Agent a(1, {1});
  Agent b(2, {1});
  const size_t room = wire::limits::kDatagramBytesMax - DatagramSealer::kOverheadBytes;
  std::string longest = Datagram();
  longest.insert(wire::kHeaderBytes, std::string(room - longest.size(), 'x'));
  const std::string sealed = a.Seal(b, longest);
  EXPECT_EQ(sealed.size(), wire::limits::kDatagramBytesMax);
  EXPECT_EQ(b.Open(a, sealed).reject, Reject::kNone);
}

TEST(RecentMapTest, TheOldestMakesRoom) {
  RecentMap<int, int> map(3);
  for (int i = 0; i < 5; ++i) map.Set(i, 10 * i);
  map.Set(4, 1);
  EXPECT_EQ(map.size(), 3u);
  EXPECT_EQ(map.Find(1), nullptr);
  ASSERT_NE(map.Find(2), nullptr);
  EXPECT_EQ(*map.Find(4), 1);
}

TEST(DatagramSealerTest, TwoCopiesOfASnapshotUseDifferentNonces) {
  Agent a(1, {1});
  Agent copy(1, {1});
  Agent b(2, {1});
  a.sealer.VaryNonces(true);
  copy.sealer.VaryNonces(true);
  std::string other = Datagram();
  other[wire::kHeaderBytes + 3] ^= 1;
  const std::string first = a.Seal(b, Datagram());
  const std::string second = copy.Seal(b, other);
  EXPECT_NE(first.substr(10, 24), second.substr(10, 24));
  EXPECT_EQ(b.Open(a, first).datagram, Datagram());
  EXPECT_EQ(b.Open(a, first).reject, Reject::kReplayed);
  EXPECT_EQ(b.Open(a, second).reject, Reject::kReplayed) << "its counter is behind";
  for (int i = 0; i < 5; ++i) b.Open(a, a.Seal(b, Datagram()));
  copy.sealer.BeginRun(kRun + 9);
  EXPECT_EQ(b.Open(a, copy.Seal(b, Datagram())).reject, Reject::kNone);
}

}  // namespace
}  // namespace muster::seal
