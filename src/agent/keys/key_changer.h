#pragma once

#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "src/agent/keys/key_keeper.h"
#include "src/agent/keys/key_messages.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/seal/key_ring.h"

namespace muster::agent {

// The keys of this agent, for all members that may change them. It refuses
//   - all changes, unless its encryption is `on`: only then was the request sealed
//   - a second agent that changes keys at the same time: both together could cut members off
//   - after a leak, all changes by members that lack the new key
class KeyChanger {
 public:
  // How long an agent is the only one that may change keys, after each change.
  static constexpr Duration kTurn = Duration::Seconds(10);
  // A key that is older is not the key of a rotation that was interrupted.
  static constexpr Duration kNewFor = Duration::Seconds(3600);

  using Clock = std::function<TimePoint()>;
  // `keeper` must outlive this object.
  KeyChanger(KeyKeeper* keeper, seal::Encryption encryption, Clock clock)
      : keeper_(*keeper), encryption_(encryption), clock_(std::move(clock)) {}

  const seal::KeyRing& ring() const { return keeper_.ring(); }
  seal::Encryption encryption() const { return encryption_; }
  KeyState state() const;

  // The key that replaces a leaked one. Null: this run has seen no such replacement.
  const seal::ClusterKey* replacement() const { return ring().Find(replacement_); }
  // Until the replacement is the only key.
  bool is_replacing() const { return is_replacing_ && replacement() != nullptr; }
  // The user of this host gives it the key that replaces a leaked one.
  void TakeReplacement(const seal::ClusterKey& key, KeyKeeper::Done done);

  // `from`: the member that wants it. `done` runs when the key file is on disk, or within the call.
  void Apply(const HostId& from, const KeyChange& change,
             std::function<void(const KeyState&)> done);

 private:
  // Empty: it may.
  std::string WhyNot(const HostId& from, const KeyChange& change) const;
  // Nothing is left to do.
  bool IsDone(const KeyChange& change) const;
  void End(const HostId& from, const KeyChange& change, const absl::Status& status,
           const std::function<void(const KeyState&)>& done);

  KeyKeeper& keeper_;
  const seal::Encryption encryption_;
  const Clock clock_;
  HostId changer_;  // the member whose turn it is
  TimePoint turn_ends_;
  seal::KeyId newest_ = 0;
  TimePoint newest_until_;
  seal::KeyId replacement_ = 0;
  bool is_replacing_ = false;
  int taking_ = 0;  // replacements on their way to the disk
};

}  // namespace muster::agent
