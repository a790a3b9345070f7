#include "src/agent/datastore/sealed_store.h"

#include <sodium.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "src/base/check.h"
#include "src/store/datastore/presence_store.h"

namespace muster::agent {
namespace {

std::string Checksum(const seal::ClusterKey& key, std::string_view row) {
  std::string checksum(crypto_generichash_BYTES, '\0');
  MUSTER_CHECK(crypto_generichash(reinterpret_cast<uint8_t*>(checksum.data()), checksum.size(),
                                  seal::BytesOf(row), row.size(), key.rows().data(),
                                  seal::kKeyBytes) == 0);
  return checksum;
}

class SealedStore final : public store::PresenceStore {
 public:
  SealedStore(std::unique_ptr<store::PresenceStore> store, const seal::Credentials& credentials)
      : store_(std::move(store)), ring_(*credentials.keys), encryption_(credentials.encryption) {}

  void Upsert(const store::PresenceRecord& record, Duration ttl, UpsertDone done) override {
    store::PresenceRecord sealed = record;
    const bool is_off = encryption_ == seal::Encryption::kOff || ring_.empty();
    sealed.seal = is_off ? "" : Checksum(ring_.first(), store::SealedText(record));
    store_->Upsert(sealed, ttl, [this, done = std::move(done)](const absl::StatusOr<size_t>& live) {
      if (!live.ok()) return done(live);
      // Rows that will be left out again are no reason to look. Our own row always counts.
      const size_t rows = std::max<size_t>(*live, 1);
      done(rows - std::min(unsealed_, rows - 1));
    });
  }

  void Scan(ScanDone done) override {
    store_->Scan([this, done = std::move(done)](absl::StatusOr<store::PresenceScan> scan) {
      if (scan.ok()) {
        for (store::PresenceRow& row : std::exchange(scan->rows, {})) {
          const bool is_ours = Accepts(store::SealedText(row.record), row.record.seal);
          (is_ours ? scan->rows : scan->unsealed).push_back(std::move(row));
        }
        unsealed_ = scan->unsealed.size();
      }
      done(std::move(scan));
    });
  }

  void Erase(const HostId& id, Incarnation upto, EraseDone done) override {
    store_->Erase(id, upto, std::move(done));
  }
  std::string shown() const override { return store_->shown(); }
  void Close(std::function<void()> closed) override { store_->Close(std::move(closed)); }

 private:
  // Whether this agent may use a row with this checksum.
  bool Accepts(std::string_view row, std::string_view seal) const {
    if (encryption_ != seal::Encryption::kOn) return true;
    return std::any_of(ring_.keys().begin(), ring_.keys().end(), [&](const seal::ClusterKey& key) {
      const std::string expected = Checksum(key, row);
      return seal.size() == expected.size() &&
             sodium_memcmp(seal.data(), expected.data(), expected.size()) == 0;
    });
  }

  const std::unique_ptr<store::PresenceStore> store_;
  const seal::KeyRing& ring_;
  const seal::Encryption encryption_;
  size_t unsealed_ = 0;  // in the last scan
};

}  // namespace

std::unique_ptr<store::PresenceStore> SealRows(std::unique_ptr<store::PresenceStore> store,
                                               const seal::Credentials& credentials) {
  return std::make_unique<SealedStore>(std::move(store), credentials);
}

}  // namespace muster::agent
