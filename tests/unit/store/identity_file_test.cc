#include "src/store/disk/identity_file.h"

#include <errno.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "src/store/disk/durable_file.h"
#include "src/store/disk/error_codes.h"
#include "tests/testing/temp_folder.h"

namespace muster::store {
namespace {

class IdentityFileTest : public testing::Test {
 protected:
  std::string Path(const std::string& suffix = "") const { return folder_ + "/identity" + suffix; }
  static std::string Read(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {});
  }
  static void Write(const std::string& path, const std::string& text) {
    std::ofstream(path, std::ios::binary | std::ios::trunc) << text;
  }
  // What a new process would read.
  absl::StatusOr<IdentityFile::Loaded> Load() const { return IdentityFile(folder_).Load(); }

  const TempFolder temp_;
  const std::string folder_ = temp_.path();
};

IdentityRecord Sample(uint64_t epoch, size_t peers) {
  IdentityRecord record;
  record.key = std::make_shared<const seal::HostKey>(
      seal::HostKey::FromSeed(seal::Secret(std::string(seal::kKeyBytes, 'k'))));
  record.epoch = epoch;
  record.cluster = "blue / eu";
  record.tags = {{"note", "a = b"}, {"role", ""}};
  record.set_tags = {{"zone", "b"}};
  for (size_t i = 0; i < peers; ++i) {
    record.peers.push_back(Address::V4(0x7f000701u + static_cast<uint32_t>(i), 7946));
  }
  return record;
}

std::string WithChecksum(const std::string& lines) {
  char checksum[32];
  std::snprintf(checksum, sizeof checksum, "checksum %016llx\n",
                static_cast<unsigned long long>(XXH3_64bits(lines.data(), lines.size())));
  return lines + checksum;
}

TEST_F(IdentityFileTest, TextIsReadable) {
  EXPECT_TRUE(EncodeIdentity(Sample(17, 1))
                  .starts_with("muster-identity 1\n"
                               "key a2tra2tra2tra2tra2tra2tra2tra2tra2tra2tra2s=\n"
                               "epoch 17\n"
                               "cluster blue / eu\n"
                               "tag note=a = b\n"
                               "tag role=\n"
                               "set-tag zone=b\n"
                               "peer 127.0.7.1:7946\n"
                               "checksum "));
}

TEST_F(IdentityFileTest, RoundTrip) {
  std::array<uint8_t, 16> ip{0xfd};
  for (IdentityRecord record : {Sample(1, 0), Sample(uint64_t{1} << 39, 1), Sample(7, 64)}) {
    if (!record.peers.empty()) record.peers[0] = Address::V6(ip, 65535);
    const absl::StatusOr<IdentityRecord> decoded = DecodeIdentity(EncodeIdentity(record));
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    EXPECT_EQ(*decoded, record);
  }
}

TEST_F(IdentityFileTest, TheIdFollowsFromTheKey) {
  const absl::StatusOr<IdentityRecord> decoded = DecodeIdentity(EncodeIdentity(Sample(1, 0)));
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(decoded->id(), seal::HostKey::IdOf(Sample(1, 0).key->public_key()));
  EXPECT_TRUE(IdentityRecord().id().is_zero());
  EXPECT_FALSE(DecodeIdentity(EncodeIdentity(IdentityRecord())).ok()) << "it has no key";
}

TEST_F(IdentityFileTest, PeersBeyondTheLimitAreLeftOut) {
  const absl::StatusOr<IdentityRecord> decoded =
      DecodeIdentity(EncodeIdentity(Sample(1, IdentityRecord::kPeersMax + 1)));
  ASSERT_TRUE(decoded.ok());
  EXPECT_EQ(*decoded, Sample(1, IdentityRecord::kPeersMax));
}

TEST_F(IdentityFileTest, EveryTruncationIsSeen) {
  const std::string text = EncodeIdentity(Sample(3, 2));
  for (size_t size = 0; size < text.size(); ++size) {
    EXPECT_EQ(DecodeIdentity(text.substr(0, size)).status().code(), absl::StatusCode::kDataLoss)
        << size;
  }
}

TEST_F(IdentityFileTest, EveryBitFlipIsSeen) {
  const std::string text = EncodeIdentity(Sample(3, 2));
  for (size_t bit = 0; bit < text.size() * 8; ++bit) {
    std::string flipped = text;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_EQ(DecodeIdentity(flipped).status().code(), absl::StatusCode::kDataLoss) << bit;
  }
  EXPECT_FALSE(DecodeIdentity(text + "x").ok());
}

// ---- Other versions of Muster ----

TEST_F(IdentityFileTest, LinesOfALaterVersionAreKept) {
  std::string text = EncodeIdentity(Sample(3, 1));
  text.resize(text.rfind("checksum "));
  text.insert(text.find("epoch "), "zone-key c2VjcmV0\n");
  text += "peer db-1.example:7946 quic\ntag flag\n\n";
  Write(Path(), WithChecksum(text));
  IdentityFile file(folder_);
  absl::StatusOr<IdentityFile::Loaded> loaded = file.Load();
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->warning, "");
  EXPECT_EQ(loaded->record.peers, Sample(3, 1).peers);
  EXPECT_EQ(loaded->record.more, "zone-key c2VjcmV0\npeer db-1.example:7946 quic\ntag flag\n\n");
  loaded->record.epoch = 4;
  ASSERT_TRUE(file.Save(loaded->record).ok());
  EXPECT_EQ(Load()->record, loaded->record);
  EXPECT_TRUE(absl::StrContains(Read(Path()), "\nzone-key c2VjcmV0\n"));
}

TEST_F(IdentityFileTest, ANewerFormatIsNeitherDamagedNorReplaced) {
  const std::string ours = EncodeIdentity(Sample(3, 1));
  const std::string rest = ours.substr(ours.find('\n') + 1);
  const std::string newer[] = {
      WithChecksum("muster-identity 2\nkey=abc\n"),
      "muster-identity 2\nkey=abc\n",
      "muster-identity 10 sha256\nkey=abc\nsha256 00\n",
      WithChecksum("muster-identity 1\nseed abc\nepoch 3\n"),
  };
  for (const std::string& text : newer) {
    for (const char* suffix : {"", ".bak"}) {
      std::filesystem::remove(Path());
      Write(Path(".bak"), ours);
      Write(Path(suffix), text);
      const absl::Status status = Load().status();
      const std::string message(status.message());
      EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << text;
      EXPECT_TRUE(message.starts_with(Path(suffix) + ": the file ")) << message;
      EXPECT_TRUE(message.ends_with("; install the newer version of Muster again")) << message;
    }
  }
  Write(Path(".bak"), ours);
  Write(Path(), "muster-identity 3\n" + rest);
  EXPECT_TRUE(Load().ok()) << "our format with a flipped bit, so the previous version is used";
}

TEST_F(IdentityFileTest, VersionsBeforeTheFirstReleaseAreNamed) {
  Write(Path(), WithChecksum("muster-identity 1\nid 0123456789abcdef0123456789abcdef\nepoch 2\n"));
  EXPECT_EQ(Load().status().message(),
            Path() +
                ": the file was written by Muster aa407cb or older, which was never released; "
                "choose another directory with --data-dir DIR");
}

TEST_F(IdentityFileTest, NewTagsOutliveDamageToTheFile) {
  IdentityFile file(folder_);
  ASSERT_TRUE(file.Load().ok());
  IdentityRecord record = Sample(4, 1);
  ASSERT_TRUE(file.Save(record).ok());
  record.set_tags = {{"zone", "c"}};
  ASSERT_TRUE(file.Save(record).ok());
  Write(Path(), "scribble");
  EXPECT_EQ(Load()->record.set_tags, record.set_tags);
}

// ---- Damage ----

TEST_F(IdentityFileTest, NothingThereIsNoError) {
  const auto loaded = Load();
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_TRUE(loaded->record.key == nullptr);
  EXPECT_EQ(loaded->warning, "");
}

TEST_F(IdentityFileTest, SaveKeepsThePreviousVersion) {
  IdentityFile file(folder_);
  ASSERT_TRUE(file.Load().ok());
  ASSERT_TRUE(file.Save(Sample(1, 0)).ok());
  ASSERT_TRUE(file.Save(Sample(2, 3)).ok());
  EXPECT_EQ(Read(Path()), EncodeIdentity(Sample(2, 3)));
  EXPECT_EQ(Read(Path(".bak")), EncodeIdentity(Sample(1, 0)));
  EXPECT_FALSE(std::filesystem::exists(Path(".new")));
  struct stat info {};
  ASSERT_EQ(stat(Path().c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0600u);
}

TEST_F(IdentityFileTest, SpaceIsReservedUntilThereArePeers) {
  IdentityFile file(folder_);
  ASSERT_TRUE(file.Save(Sample(1, 0)).ok());
  EXPECT_TRUE(std::filesystem::exists(Path(".reserve")));
  EXPECT_FALSE(std::filesystem::exists(Path(".bak"))) << "older versions would read it";
  ASSERT_TRUE(file.Save(Sample(2, 3)).ok());
  EXPECT_FALSE(std::filesystem::exists(Path(".reserve")));
}

TEST_F(IdentityFileTest, DamagedVersionGivesWayToThePreviousOne) {
  IdentityFile file(folder_);
  ASSERT_TRUE(file.Load().ok());
  ASSERT_TRUE(file.Save(Sample(4, 1)).ok());
  ASSERT_TRUE(file.Save(Sample(5, 2)).ok());
  const std::string whole = Read(Path());
  for (size_t size = 0; size < whole.size(); ++size) {
    Write(Path(), whole.substr(0, size));
    const auto loaded = Load();
    ASSERT_TRUE(loaded.ok()) << size;
    EXPECT_EQ(loaded->record.id(), Sample(4, 1).id());
    EXPECT_EQ(loaded->record.epoch, 5u) << "raised by one for the start that was lost";
    EXPECT_NE(loaded->warning.find(Path() + " is damaged"), std::string::npos);
    EXPECT_NE(loaded->warning.find(Path(".bak")), std::string::npos);
  }
}

TEST_F(IdentityFileTest, DamagedVersionNeverReplacesTheSoundOne) {
  IdentityFile first(folder_);
  ASSERT_TRUE(first.Load().ok());
  ASSERT_TRUE(first.Save(Sample(4, 1)).ok());
  ASSERT_TRUE(first.Save(Sample(5, 1)).ok());
  Write(Path(), "scribble");
  IdentityFile second(folder_);
  ASSERT_TRUE(second.Load().ok());
  ASSERT_TRUE(second.Save(Sample(6, 1)).ok());
  EXPECT_EQ(Read(Path(".bak")), EncodeIdentity(Sample(4, 1)));
  EXPECT_EQ(Read(Path()), EncodeIdentity(Sample(6, 1)));
}

TEST_F(IdentityFileTest, BothDamagedIsAnErrorWithFileAndRemedy) {
  Write(Path(), "x");
  Write(Path(".bak"), "y");
  const absl::Status status = Load().status();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss);
  const std::string text(status.message());
  EXPECT_NE(text.find(Path() + " is damaged"), std::string::npos);
  EXPECT_TRUE(Error::Of(status).remedy.starts_with("restore the file"));
  EXPECT_TRUE(HasCause(status, errors::kIdentityDamaged));
  std::filesystem::remove(Path(".bak"));
  EXPECT_EQ(Load().status().code(), absl::StatusCode::kDataLoss);
}

// The files after a crash between two steps of Save(5), if 4 and 3 were saved before.
TEST_F(IdentityFileTest, CrashBetweenAnyTwoStepsLosesNothing) {
  const std::string before = EncodeIdentity(Sample(4, 1));
  const std::string after = EncodeIdentity(Sample(5, 1));
  struct Step {
    const char* what;
    std::string current, previous, fresh, spare;  // empty: no such file
    uint64_t epoch;
  };
  const std::string oldest = EncodeIdentity(Sample(3, 1));
  const Step steps[] = {
      {"new file half written", before, oldest, after.substr(0, 20), "", 4},
      {"new file written", before, oldest, after, "", 4},
      {"spare link made", before, oldest, after, before, 4},
      {"previous replaced", before, before, after, "", 4},
      {"current renamed away (no hard links)", "", before, after, "", 5},
      {"new one in place", after, before, "", "", 5},
  };
  for (const Step& step : steps) {
    SCOPED_TRACE(step.what);
    for (const auto& [suffix, text] : {std::pair<const char*, const std::string&>{"", step.current},
                                       {".bak", step.previous},
                                       {".new", step.fresh},
                                       {".bak.new", step.spare}}) {
      std::filesystem::remove(Path(suffix));
      if (!text.empty()) Write(Path(suffix), text);
    }
    IdentityFile file(folder_);
    const auto loaded = file.Load();
    ASSERT_TRUE(loaded.ok()) << loaded.status();
    EXPECT_EQ(loaded->record.epoch, step.epoch);
    EXPECT_EQ(loaded->record.peers, Sample(4, 1).peers);
    ASSERT_TRUE(file.Save(Sample(9, 1)).ok());
    EXPECT_EQ(Load()->record, Sample(9, 1));
  }
}

// As root, writing through the link would destroy the file that it names.
TEST_F(IdentityFileTest, NoFileIsReadOrWrittenThroughALink) {
  const std::string victim = folder_ + "/victim";
  Write(victim, EncodeIdentity(Sample(3, 0)));
  std::filesystem::create_symlink(victim, Path(".new"));
  IdentityFile file(folder_);
  ASSERT_TRUE(file.Load().ok());
  ASSERT_TRUE(file.Save(Sample(4, 0)).ok());
  EXPECT_EQ(Read(victim), EncodeIdentity(Sample(3, 0)));
  EXPECT_EQ(Load()->record.epoch, 4u);

  std::filesystem::remove(Path());
  std::filesystem::create_symlink(victim, Path());
  const std::string text(Load().status().message());
  EXPECT_NE(text.find(Path() + ": Too many levels of symbolic links; remove"), std::string::npos)
      << text;
}

TEST(FileErrorTest, NamesReasonAndRemedy) {
  const absl::Status full = FileError("write", "/d/x", ENOSPC);
  EXPECT_EQ(Error::Of(full).fact, "cannot write /d/x: No space left on device");
  EXPECT_TRUE(HasCause(full, errors::kDiskFull));
  EXPECT_TRUE(Error::Of(full).remedy.ends_with("df -i /d")) << full;
  EXPECT_EQ(full.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_TRUE(HasCause(FileError("read", "/d/x", EIO), errors::kDiskError));
  EXPECT_EQ(FileError("read", "/d/x", EXDEV).message(),
            "cannot read /d/x: Invalid cross-device link");
}

TEST_F(IdentityFileTest, SaveIntoAMissingFolderFails) {
  const absl::Status status = IdentityFile(folder_ + "/none").Save(Sample(1, 0));
  EXPECT_FALSE(status.ok());
  EXPECT_NE(std::string(status.message()).find(folder_ + "/none"), std::string::npos);
}

}  // namespace
}  // namespace muster::store
