#include "src/seal/stream_sealer.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "src/seal/cluster_key.h"
#include "src/wire/limits.h"
#include "tests/unit/seal/agents.h"

namespace muster::seal {
namespace {

using Result = StreamSealer::Result;

std::string Frame(const std::string& body) {
  std::string frame;
  for (int shift = 24; shift >= 0; shift -= 8) frame += static_cast<char>(body.size() >> shift);
  return frame + body;
}

// One side of a stream, and what it has read.
struct End {
  End(StreamSealer::Side side, const Credentials& credentials) : sealer(side, credentials) {}

  void Read(std::string_view bytes) {
    sealer.Append(bytes);
    std::string_view body;
    while ((result = sealer.Next(&body)) == Result::kFrame || result == Result::kAgreed) {
      if (result == Result::kFrame) frames.emplace_back(body);
    }
  }

  StreamSealer sealer;
  Result result = Result::kNeedMore;
  std::vector<std::string> frames;
};

struct Stream {
  Stream(const Credentials& from, const Credentials& to)
      : opener(StreamSealer::Side::kOpener, from), accepter(StreamSealer::Side::kAccepter, to) {}

  // Carries bytes both ways until there are no more. `piece`: how many arrive at once.
  void Run(size_t piece = SIZE_MAX) {
    for (;;) {
      const std::string there = opener.sealer.TakeOutput();
      const std::string back = accepter.sealer.TakeOutput();
      if (there.empty() && back.empty()) return;
      for (size_t at = 0; at < there.size(); at += std::min(piece, there.size() - at)) {
        accepter.Read(std::string_view(there).substr(at, piece));
      }
      for (size_t at = 0; at < back.size(); at += std::min(piece, back.size() - at)) {
        opener.Read(std::string_view(back).substr(at, piece));
      }
      carried += there + back;
    }
  }

  End opener;
  End accepter;
  std::string carried;
};

TEST(StreamSealerTest, FramesTravelSealedAndTheOpenerIsProven) {
  const Holder a({1});
  const Holder b({2, 1});
  for (const size_t piece : {size_t{1}, size_t{7}, SIZE_MAX}) {
    Stream stream(a.credentials(), b.credentials());
    const std::string longest(wire::limits::kFrameBytesMax, 'y');
    stream.opener.sealer.Write(Frame("a secret") + Frame(longest));
    EXPECT_EQ(stream.opener.sealer.waiting_bytes(), 8 + 8 + longest.size());
    stream.Run(piece);
    stream.accepter.sealer.Write(Frame("another"));
    stream.accepter.sealer.Finish();
    stream.Run(piece);
    EXPECT_EQ(stream.accepter.frames, (std::vector<std::string>{"a secret", longest}));
    EXPECT_EQ(stream.opener.frames, std::vector<std::string>{"another"});
    EXPECT_EQ(stream.carried.find("secret"), std::string::npos);
    EXPECT_EQ(stream.accepter.sealer.opener(), a.host.id());
    EXPECT_TRUE(stream.opener.sealer.opener().is_zero());
    EXPECT_TRUE(stream.opener.sealer.IsWhole());
    EXPECT_FALSE(stream.accepter.sealer.IsWhole()) << "the opener has not finished";
  }
}

TEST(StreamSealerTest, NothingCanBeChangedDroppedRepeatedOrCutOff) {
  const Holder a({1});
  const Holder b({1});
  // 0: the frames as they are. 1: without the first. 2: the first twice. 3: the order turned.
  for (int attack = 0; attack < 4; ++attack) {
    Stream stream(a.credentials(), b.credentials());
    stream.Run();
    stream.opener.sealer.Write(Frame("one"));
    const std::string one = stream.opener.sealer.TakeOutput();
    stream.opener.sealer.Write(Frame("two"));
    const std::string two = stream.opener.sealer.TakeOutput();
    const std::string sent[] = {one + two, two, one + one, two + one};
    stream.accepter.Read(sent[attack]);
    EXPECT_EQ(stream.accepter.result, attack == 0 ? Result::kNeedMore : Result::kJunk) << attack;
    EXPECT_FALSE(stream.accepter.sealer.IsWhole());
  }
  for (size_t bit = 0; bit < 8 * (4 + 3 + 17); ++bit) {
    Stream stream(a.credentials(), b.credentials());
    stream.Run();
    stream.opener.sealer.Write(Frame("one"));
    stream.opener.sealer.Finish();
    std::string sent = stream.opener.sealer.TakeOutput();
    sent[bit / 8] = static_cast<char>(sent[bit / 8] ^ 1 << bit % 8);
    stream.accepter.Read(sent);
    ASSERT_TRUE(stream.accepter.frames.empty()) << bit;
    ASSERT_FALSE(stream.accepter.sealer.IsWhole()) << bit;
  }
}

TEST(StreamSealerTest, AChangedHelloIsNoticed) {
  const Holder a({1});
  const Holder b({1});
  for (size_t bit = 0; bit < 8 * StreamSealer::kHelloBytes; ++bit) {
    Stream stream(a.credentials(), b.credentials());
    std::string hello = stream.opener.sealer.TakeOutput();
    hello[bit / 8] = static_cast<char>(hello[bit / 8] ^ 1 << bit % 8);
    stream.accepter.Read(hello);
    stream.opener.sealer.Write(Frame("one"));
    stream.Run();
    ASSERT_TRUE(stream.accepter.frames.empty()) << bit;
  }
}

TEST(StreamSealerTest, ModesThatFitUnderstandEachOther) {
  constexpr Encryption kModes[] = {Encryption::kOff, Encryption::kAccept, Encryption::kOn};
  for (const Encryption from : kModes) {
    for (const Encryption to : kModes) {
      const Holder a({1}, from);
      const Holder b({1}, to);
      Stream stream(a.credentials(), b.credentials());
      stream.opener.sealer.Write(Frame("one"));
      stream.opener.sealer.Finish();
      stream.Run();
      const bool is_plain = from == Encryption::kOff || to == Encryption::kOff;
      const bool do_fit = !is_plain || (from != Encryption::kOn && to != Encryption::kOn);
      EXPECT_EQ(stream.accepter.frames.size(), do_fit ? 1u : 0u);
      EXPECT_EQ(stream.accepter.sealer.is_sealed(), !is_plain);
      if (do_fit) {
        EXPECT_EQ(stream.accepter.sealer.opener(), a.host.id()) << "also without encryption";
        EXPECT_TRUE(stream.accepter.sealer.IsWhole());
      } else {
        EXPECT_EQ(stream.opener.result, Result::kWrongKey);
        EXPECT_EQ(stream.accepter.result, Result::kWrongKey);
      }
    }
  }
}

TEST(StreamSealerTest, BothSidesCanNameTheOthersKey) {
  const Holder a({1});
  const Holder b({2, 3});
  Stream stream(a.credentials(), b.credentials());
  stream.opener.sealer.Write(Frame("a secret"));
  stream.Run();
  EXPECT_EQ(stream.opener.result, Result::kWrongKey);
  EXPECT_EQ(stream.opener.sealer.their_key(), KeyNumber(2).id());
  EXPECT_EQ(stream.accepter.sealer.their_key(), KeyNumber(1).id());
  EXPECT_EQ(stream.carried.find("secret"), std::string::npos);
  EXPECT_EQ(KeyMismatch(a.credentials(), KeyNumber(2).id()).Line(),
            "the peer uses the key " + KeyIdText(KeyNumber(2).id()) + ", but this agent uses " +
                KeyIdText(KeyNumber(1).id()) +
                "; if this agent has the wrong key, copy the key file of a member to this host and "
                "run 'muster reload'. If the peer has the wrong key, do that on the peer instead");
}

TEST(KeyMismatchTest, AMemberOfAPlainClusterIsNotToldToRequireAKey) {
  for (const Holder& plain : {Holder({}, Encryption::kOff), Holder({1}, Encryption::kOff)}) {
    const Error of_member = KeyMismatch(plain.credentials(), 7, /*has_members=*/true);
    EXPECT_EQ(of_member.code, KeyMismatch(plain.credentials(), 7).code);
    EXPECT_NE(of_member.remedy.find("--encryption=accept"), std::string::npos);
    EXPECT_EQ(of_member.remedy.find("--encryption=on"), std::string::npos);
  }
  EXPECT_EQ(KeyMismatch({}, 7).remedy, "start it with --key-file") << "0.9.0 looks for this";
}

TEST(StreamSealerTest, AProofIsForOneStreamOnly) {
  for (const Encryption mode : {Encryption::kOff, Encryption::kOn}) {
    const Holder member({1}, mode);
    const Holder thief({1}, mode);
    const Holder victim({1}, mode);
    // The thief passes the hellos on, and gets a signature over those of its own stream.
    End signer(StreamSealer::Side::kOpener, member.credentials());
    End door(StreamSealer::Side::kAccepter, victim.credentials());
    End own(StreamSealer::Side::kAccepter, thief.credentials());
    const std::string hello = signer.sealer.TakeOutput();
    signer.Read(own.sealer.TakeOutput());
    door.Read(hello + signer.sealer.TakeOutput());
    EXPECT_EQ(door.result, Result::kJunk);
    EXPECT_TRUE(door.sealer.opener().is_zero());
  }
}

TEST(StreamSealerTest, WithoutAProofNobodyGetsIn) {
  const Holder a({1});
  const Holder b({1});
  Credentials nobody = a.credentials();
  nobody.host = nullptr;
  Stream stream(nobody, b.credentials());
  stream.opener.sealer.Write(Frame("one"));
  stream.Run();
  EXPECT_EQ(stream.accepter.result, Result::kJunk);
  Stream lenient(nobody, nobody);
  lenient.opener.sealer.Write(Frame("one"));
  lenient.Run();
  EXPECT_EQ(lenient.accepter.frames.size(), 1u);
}

TEST(StreamSealerTest, OtherProtocolsAreJunkAtOnce) {
  const Holder a({1});
  End end(StreamSealer::Side::kAccepter, a.credentials());
  EXPECT_TRUE(end.sealer.IsWhole()) << "nothing came";
  end.Read("G");
  EXPECT_EQ(end.result, Result::kJunk);
}

TEST(StreamSealerTest, TheHelloOfALaterProtocolIsNoJunk) {
  const Holder a({1});
  Stream stream(a.credentials(), a.credentials());
  stream.opener.Read("MU2");
  EXPECT_EQ(stream.opener.result, Result::kNewer);
  stream.accepter.Read("MUX");
  EXPECT_EQ(stream.accepter.result, Result::kJunk);
}

TEST(StreamSealerTest, AStreamEndsWithItsKey) {
  const Holder thief({1});
  Holder b({2, 1});
  Stream stream(thief.credentials(), b.credentials());
  stream.Run();
  ASSERT_TRUE(b.keys.Remove(KeyNumber(1).id()).ok());
  stream.opener.sealer.Write(Frame("add"));
  stream.Run();
  EXPECT_EQ(stream.accepter.result, Result::kKeyGone);
  EXPECT_TRUE(stream.accepter.frames.empty());
  stream.accepter.sealer.Write(Frame("news"));
  EXPECT_EQ(stream.accepter.sealer.TakeOutput(), "");
}

}  // namespace
}  // namespace muster::seal
