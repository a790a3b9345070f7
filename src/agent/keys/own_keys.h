#pragma once

#include <uv.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "src/agent/keys/key_keeper.h"
#include "src/agent/keys/key_settings.h"
#include "src/agent/keys/sealed_store.h"
#include "src/api/offer/parts.h"
#include "src/runtime/driver.h"
#include "src/seal/host_key.h"
#include "src/seal/key_ring.h"

namespace muster::agent {

// The keys of the running agent, and what its parts need of them: the driver seals with them, the
// datastore marks its rows, the API shows and installs them. Use it only on the loop's thread. It
// can be destroyed when the loop has ended.
class OwnKeys final : public api::Encryption {
 public:
  // After this time without a packet, the state no longer names a stranger. A host that wants to
  // join sends one every few seconds.
  static constexpr Duration kStrangerFor = Duration::Seconds(60);

  OwnKeys(uv_loop_t* loop, const KeySettings& settings, StartKeys start);

  // Logs a warning if anybody can control this agent.
  void WarnIfOff() const;

  // `host` must outlive the driver that gets the result.
  const seal::Credentials& Provide(const seal::HostKey* host);
  // From now on, the state shows what `driver` sees.
  void Watch(const runtime::Driver* driver) { driver_ = driver; }
  KeyKeeper* keeper() { return &keeper_; }
  const RowKeys* rows() const { return &rows_; }

  // Reads the key file again, and logs the result.
  void Reload(std::function<void(const absl::Status&)> done);

  // ---- api::Encryption, for the API ----
  api::EncryptionState state() const override;
  void Install(const std::vector<std::string>& keys, Installed done) override;

 private:
  size_t other_members() const;  // that are up
  absl::Status CheckInstall(const seal::ClusterKey& first) const;

  const std::optional<seal::Encryption> wanted_;  // --encryption
  KeyKeeper keeper_;
  seal::Credentials credentials_;
  RowKeys rows_;
  const runtime::Driver* driver_ = nullptr;
  std::string error_;  // of the last Reload()
};

}  // namespace muster::agent
