#pragma once

#include <uv.h>

#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/member/keys/key_messages.h"
#include "src/member/keys/key_settings.h"
#include "src/member/model/cluster_keys.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/loop/worker.h"
#include "src/seal/cluster_key.h"

namespace muster::member {

// The keys of the running agent, and their file. Both change together, one change after the other.
// The driver seals with them, the datastore marks its rows, the API shows and installs them. Use it
// only on the loop's thread. It can be destroyed when the loop has ended.
//
// Members may change the keys, too. It refuses
//   - all changes, unless its encryption is `on`: only then was the request sealed
//   - a second agent that changes keys at the same time: both together could cut members off
//   - after a leak, all changes by members that lack the new key
//
// The key that replaces a leaked one waits in the ring. Its first use, by this agent or by a peer,
// removes all other keys. So no agent connects the thief with members that have switched.
class OwnKeys final : public model::Encryption {
 public:
  // After this time without a packet, the state no longer names a stranger. A host that wants to
  // join sends one every few seconds.
  static constexpr Duration kStrangerFor = Duration::Seconds(60);
  // How long an agent is the only one that may change keys, after each change.
  static constexpr Duration kTurn = Duration::Seconds(10);
  // A key that is older is not the key of a rotation that was interrupted.
  static constexpr Duration kNewFor = Duration::Seconds(3600);

  using Clock = std::function<TimePoint()>;
  using Done = std::function<void(const absl::Status&)>;

  // `start` is what the key file holds.
  OwnKeys(uv_loop_t* loop, KeySettings settings, StartKeys start,
          Clock clock = runtime::MonotonicNow);

  const seal::KeyRing& ring() const { return ring_; }
  // Call it if the key file that a reload has rejected contains the keys in use again.
  void ClearError() { error_ = {}; }
  seal::Encryption encryption() const { return encryption_; }
  // `host` must outlive the driver that gets the result.
  seal::Credentials Provide(const seal::HostKey* host);
  // If a replacement waits, finds out whether `peers` have switched to it. Call it before the
  // driver starts: from then on, the thief is heard. Takes up to kGreetFor.
  void CatchUp(const seal::HostKey* host, const Address& bind, const std::vector<Address>& peers);
  // From now on, the state shows what `driver` sees.
  void Watch(const runtime::Driver* driver) { driver_ = driver; }
  // `on_secret` runs before a key is installed, and after the key file was read again.
  void OnSecret(std::function<void()> on_secret) { on_secret_ = std::move(on_secret); }
  // `on_change` runs after a key has been added, removed, or chosen for encryption.
  void OnChange(std::function<void()> on_change) { on_change_ = std::move(on_change); }
  // Logs a warning if anybody can control this agent, or a thief can.
  void WarnIfOpen() const;

  // Reads the key file again, and logs the result. If the file has an error or no key any more, the
  // ring stays as it was.
  void Reload(Done done);

  // ---- model::Encryption, for the API ----
  model::EncryptionState state() const override;
  void Install(const std::vector<std::string>& keys, Installed done) override;

  // ---- For all members, this one included ----
  // `from`: the member that wants it. `done` runs when the key file is on disk, or within the call.
  void Apply(const HostId& from, const KeyChange& change,
             std::function<void(const KeyState&)> done);
  // The present keys. `error`: why a change has failed.
  KeyState AnswerWith(std::string error) const;

  // The key that replaces a leaked one. Null: this run has seen no such replacement.
  const seal::ClusterKey* replacement() const { return ring_.Find(replacement_); }
  // Until the replacement is the only key.
  bool is_replacing() const { return is_replacing_; }
  // The user of this host gives it the key that replaces a leaked one.
  void TakeReplacement(const seal::ClusterKey& key, Done done);

 private:
  using Edit = std::function<absl::Status(seal::KeyRing* ring)>;
  struct Request {
    Edit edit;  // null: read the file
    Done done;
    seal::KeyId replacement = 0;  // that `edit` adds
  };
  // What a request makes of the keys.
  struct Next {
    absl::StatusOr<seal::KeyRing> ring;
    seal::KeyId replacement = 0;  // that waits in `ring`, or has just become its only key
  };
  // Changes the ring and writes the key file. `done` runs later, on the loop, when the file is on
  // disk. If that fails, the ring stays as it was.
  void Change(Edit edit, Done done);
  void BeginNext();
  void End(const Request& request, Next next);
  // A peer has used this key.
  void NoteUse(seal::KeyId id);
  void SaveSwitch();
  void WarnOfUnsavedKeys() const;

  size_t other_members() const;  // that are up
  absl::Status CheckInstall(const seal::ClusterKey& first) const;
  // Empty: it may.
  std::string WhyNot(const HostId& from, const KeyChange& change) const;
  // Nothing is left to do.
  bool IsDone(const KeyChange& change) const;
  // `member` is zero after a leak: an order of the thief may still wait in this agent.
  void TakeTurn(const HostId& member);
  void NoteChange(const HostId& from, const KeyChange& change);

  const KeySettings settings_;
  const seal::Encryption encryption_;
  const Clock clock_;
  seal::KeyRing ring_;
  std::deque<Request> requests_;
  bool is_busy_ = false;
  runtime::Worker worker_;  // the file can be on another disk than the data folder
  const runtime::Driver* driver_ = nullptr;
  std::function<void()> on_secret_;
  std::function<void()> on_change_;
  Error error_;  // of the last Reload()

  HostId changer_;  // the member whose turn it is
  TimePoint turn_ends_;
  seal::KeyId newest_ = 0;
  TimePoint newest_until_;
  seal::KeyId replacement_ = 0;
  bool is_replacing_ = false;
  bool is_switch_unsaved_ = false;  // the file still has the leaked key
  int taking_ = 0;                  // replacements on their way to the disk
};

}  // namespace muster::member
