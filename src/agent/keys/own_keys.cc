#include "src/agent/keys/own_keys.h"

#include <glog/logging.h>

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/agent/common/config.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/runtime/event_log.h"
#include "src/seal/key_ring.h"

namespace muster::agent {

OwnKeys::OwnKeys(uv_loop_t* loop, const KeySettings& settings, StartKeys start)
    : wanted_(settings.encryption),
      keeper_(loop, KeyFile(settings.file, settings.is_default_file), std::move(start.ring)),
      credentials_{&keeper_.ring(), nullptr, start.encryption},
      rows_(&keeper_.ring(), start.encryption) {}

void OwnKeys::WarnIfOff() const {
  if (credentials_.encryption != seal::Encryption::kOff) return;
  LOG(WARNING) << runtime::LogLine()
                      .Add("event", "encryption.off")
                      .Add("detail",
                           "anybody on the network can control this agent; 'muster keygen' makes a "
                           "key")
                      .text();
}

const seal::Credentials& OwnKeys::Provide(const seal::HostKey* host) {
  credentials_.host = host;
  return credentials_;
}

void OwnKeys::Reload(std::function<void(const absl::Status&)> done) {
  keeper_.Reload([this, done = std::move(done)](const absl::Status& read) {
    const seal::KeyRing& ring = keeper_.ring();
    error_ = std::string(read.message());
    runtime::LogLine line;
    if (!read.ok()) {
      LOG(ERROR) << line.Add("event", "keys.failed")
                        .Add("detail", "the old keys stay in use: " + error_)
                        .text();
    } else if (!ring.empty()) {
      ForbidCoreDumps();
      line.Add("event", "keys.read").Add("sends_with", seal::KeyIdText(ring.first().id()));
      line.Add("keys", absl::StrCat(ring.keys().size()));
      if (credentials_.encryption == seal::Encryption::kOff)
        line.Add("needs_restart", "encryption");
      LOG(INFO) << line.text();
    }
    done(read);
  });
}

api::EncryptionState OwnKeys::state() const {
  const seal::KeyRing& ring = keeper_.ring();
  api::EncryptionState state;
  state.mode = EncryptionName(credentials_.encryption);
  if (!ring.empty()) state.key = seal::KeyIdText(ring.first().id());
  state.keys = ring.keys().size();
  state.error = error_;
  if (driver_ == nullptr) return state;
  if (credentials_.encryption != seal::Encryption::kOff)
    state.plain_members = driver_->plain_members();
  for (const runtime::Stranger& stranger : driver_->strangers()) {
    if (driver_->now() - stranger.last > kStrangerFor) continue;
    // One of us has got the right key since. With encryption off, a common key does not help.
    const bool has_common_key = stranger.key != 0 && ring.Find(stranger.key) != nullptr;
    if (has_common_key && credentials_.encryption != seal::Encryption::kOff) continue;
    const Address& address = stranger.address;
    state.strangers.push_back({address.port() == 0 ? address.IpToString() : address.ToString(),
                               stranger.key == 0 ? "" : seal::KeyIdText(stranger.key),
                               seal::MismatchText(credentials_, stranger.key), stranger.last,
                               stranger.count});
  }
  return state;
}

size_t OwnKeys::other_members() const {
  return driver_ == nullptr ? 0 : driver_->node().members().up_count() - 1;
}

absl::Status OwnKeys::CheckInstall(const seal::ClusterKey& first) const {
  if (wanted_ == seal::Encryption::kOff) {
    return absl::FailedPreconditionError(
        "this agent was started with --encryption off; start it without that flag");
  }
  const bool is_known = !keeper_.ring().empty() && keeper_.ring().first().id() == first.id();
  const size_t others = other_members();
  if (is_known || others == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("this agent is in a cluster with ", others,
                   " other members, and would lose those that do not have this key; 'muster leave' "
                   "first, or give the key to all members"));
}

void OwnKeys::Install(const std::vector<std::string>& keys, Installed done) {
  ForbidCoreDumps();
  // No text of a key waits in memory.
  const auto given = std::make_shared<std::vector<std::optional<seal::ClusterKey>>>();
  for (const std::string& text : keys) given->push_back(seal::ClusterKey::FromText(text));
  const auto install = [this, given](seal::KeyRing* ring) -> absl::Status {
    seal::KeyRing installed;
    for (std::optional<seal::ClusterKey>& key : *given) {
      if (!key) {
        return absl::InvalidArgumentError(
            "a key is not valid; send each line of a key file, as 'muster keygen' prints it");
      }
      MUSTER_RETURN_IF_ERROR(installed.Add(*std::move(key)));
    }
    if (installed.empty()) return absl::InvalidArgumentError("there is no key in 'keys'");
    MUSTER_RETURN_IF_ERROR(CheckInstall(installed.first()));
    // An old key may have leaked, so it must not stay beside them. In a cluster, the agent has the
    // first key already, and others may still use its other keys.
    if (other_members() == 0) *ring = std::move(installed);
    return absl::OkStatus();
  };
  keeper_.Change(install, [this, done = std::move(done)](const absl::Status& installed) {
    if (!installed.ok()) return done(installed);
    LOG(INFO) << runtime::LogLine()
                     .Add("event", "keys.installed")
                     .Add("sends_with", seal::KeyIdText(keeper_.ring().first().id()))
                     .text();
    done(credentials_.encryption == seal::Encryption::kOff);
  });
}

}  // namespace muster::agent
