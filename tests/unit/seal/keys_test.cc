#include <gtest/gtest.h>

#include <string>

#include "absl/status/status.h"
#include "src/seal/cluster_key.h"
#include "src/seal/host_key.h"

namespace muster::seal {
namespace {

TEST(ClusterKeyTest, TheTextIsTheWholeKey) {
  const ClusterKey key = ClusterKey::Make();
  const std::optional<ClusterKey> same = ClusterKey::FromText(key.ToText());
  ASSERT_TRUE(same.has_value());
  EXPECT_EQ(same->id(), key.id());
  EXPECT_EQ(same->packets().view(), key.packets().view());
  EXPECT_EQ(same->ToText(), key.ToText());
  EXPECT_NE(ClusterKey::Make().id(), key.id());
  EXPECT_EQ(KeyIdText(KeyId{0xab}), "000000ab");
}

TEST(ClusterKeyTest, EachUseHasAKeyOfItsOwn) {
  const ClusterKey key = ClusterKey::Make();
  EXPECT_NE(key.packets().view(), key.streams().view());
  EXPECT_NE(key.packets().view(), key.rows().view());
  EXPECT_NE(key.streams().view(), key.rows().view());
}

TEST(ClusterKeyTest, OtherTextIsNoKey) {
  const std::string text = ClusterKey::Make().ToText();
  for (const std::string& bad : {std::string(), text.substr(1), text + "=", text + "\n",
                                 text.substr(0, 40), std::string(44, '!')}) {
    EXPECT_FALSE(ClusterKey::FromText(bad).has_value()) << bad.size();
  }
}

TEST(KeyRingTest, TheFirstKeySends) {
  const ClusterKey a = ClusterKey::Make();
  const ClusterKey b = ClusterKey::Make();
  absl::StatusOr<KeyRing> ring = KeyRing::FromText("# ours\n" + a.ToText() + "\r\n\n" + b.ToText() +
                                                   " since=2027\n" + a.ToText());
  ASSERT_TRUE(ring.ok()) << ring.status();
  ASSERT_EQ(ring->keys().size(), 2u);
  EXPECT_EQ(ring->first().id(), a.id());
  EXPECT_TRUE(absl::IsFailedPrecondition(ring->Remove(a.id())));
  ASSERT_TRUE(ring->Use(b.id()).ok());
  EXPECT_EQ(ring->ToText(), b.ToText() + "\n" + a.ToText() + "\n");
  ASSERT_TRUE(ring->Remove(a.id()).ok());
  EXPECT_EQ(ring->Find(a.id()), nullptr);
  EXPECT_TRUE(absl::IsNotFound(ring->Use(a.id())));
  EXPECT_TRUE(absl::IsNotFound(ring->Remove(a.id())));
}

TEST(KeyRingTest, ErrorsNameTheLineButNotItsContent) {
  const std::string secret = ClusterKey::Make().ToText().substr(2);
  const absl::Status status = KeyRing::FromText("\n" + secret + "\n").status();
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  const std::string message(status.message());
  EXPECT_EQ(message, "line 2 is not a valid encryption key; generate one with 'muster keygen'");
  KeyRing full;
  for (size_t i = 0; i < KeyRing::kKeysMax; ++i) ASSERT_TRUE(full.Add(ClusterKey::Make()).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(full.Add(ClusterKey::Make())));
  EXPECT_TRUE(full.Add(*ClusterKey::FromText(full.first().ToText())).ok());
}

TEST(HostKeyTest, OnlyTheHolderOfTheSeedCanSign) {
  const HostKey key = HostKey::Make();
  const HostKey same = HostKey::FromSeed(Secret(key.seed().view()));
  EXPECT_EQ(same.id(), key.id());
  EXPECT_TRUE(key.id().is_whole());
  const Signature signature = same.Sign("challenge");
  EXPECT_TRUE(HostKey::IsSignedBy(key.public_key(), "challenge", signature));
  EXPECT_FALSE(HostKey::IsSignedBy(key.public_key(), "challenge!", signature));
  EXPECT_FALSE(HostKey::IsSignedBy(HostKey::Make().public_key(), "challenge", signature));
}

}  // namespace
}  // namespace muster::seal
