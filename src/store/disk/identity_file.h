#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/seal/host_key.h"

namespace muster::store {

// The data that an agent keeps across restarts.
struct IdentityRecord {
  static constexpr size_t kPeersMax = 64;

  // The key pair of this host, made at the first start with this data folder; null before that.
  std::shared_ptr<const seal::HostKey> key;
  uint64_t epoch = 0;   // the start epoch that was used last; 0 before the first start
  std::string cluster;  // of the last run
  // Of the last run: from flags and config file, and those that users have set.
  std::vector<std::pair<std::string, std::string>> tags;
  std::vector<std::pair<std::string, std::string>> set_tags;
  std::vector<Address> peers;  // members of the last run; a restarted agent dials them
  std::string more;            // whole lines that only a later version understands

  HostId id() const { return key == nullptr ? HostId() : key->id(); }
  friend bool operator==(const IdentityRecord& a, const IdentityRecord& b) {
    return a.id() == b.id() && a.epoch == b.epoch && a.cluster == b.cluster && a.tags == b.tags &&
           a.set_tags == b.set_tags && a.peers == b.peers && a.more == b.more;
  }
};

// The text has one fact a line. The last line is a checksum of all lines before it:
//   muster-identity 1
//   key Yf3a...=        base64 of the key's seed: keep it secret
//   epoch 17
//   cluster default
//   tag role=web
//   set-tag zone=a
//   peer 127.0.7.1:7946
//   checksum 16 hex digits, XXH3-64
// Lines with other keys come before the checksum. They are kept.
std::string EncodeIdentity(const IdentityRecord& record);
//   kDataLoss            the text is damaged
//   kFailedPrecondition  it is sound, but another version of Muster wrote it
absl::StatusOr<IdentityRecord> DecodeIdentity(std::string_view text);

// The file "identity" in a data folder, and its previous version "identity.bak". Save writes the
// new version to a separate file and syncs it before the rename. So a crash at any moment leaves a
// complete version. Call Load before the first Save. Not thread-safe.
class IdentityFile {
 public:
  explicit IdentityFile(std::string folder);

  struct Loaded {
    IdentityRecord record;  // without a key if there is no file yet
    std::string warning;    // set if Load had to use the previous version
  };
  // Returns kDataLoss if a file exists, but neither version is sound. If it uses the previous
  // version, it raises the epoch by one, because the lost version may have counted one more start.
  // Never uses the previous version in place of a sound one that it cannot read.
  absl::StatusOr<Loaded> Load();
  // The record is on disk when this returns. Waits for the disk, so never call it on the loop's
  // thread. Drops peers beyond kPeersMax.
  absl::Status Save(const IdentityRecord& record);

 private:
  absl::Status KeepPrevious() const;

  std::string folder_;
  std::string path_;
  // What is on disk, if it is sound. Then Save keeps it as the previous version.
  std::optional<IdentityRecord> current_;
};

}  // namespace muster::store
