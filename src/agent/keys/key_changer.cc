#include "src/agent/keys/key_changer.h"

#include <glog/logging.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/agent/keys/key_settings.h"
#include "src/runtime/event_log.h"

namespace muster::agent {

using Kind = KeyChange::Kind;

namespace {

absl::Status KeepOnly(seal::KeyId id, seal::KeyRing* ring) {
  absl::Status status = ring->Use(id);
  while (status.ok() && ring->keys().size() > 1) status = ring->Remove(ring->keys().back().id());
  return status;
}

// The thief may have filled the ring, or added a key with the same id.
absl::Status MakeRoomAndAdd(const seal::ClusterKey& key, seal::KeyRing* ring) {
  if (ring->Has(key)) return absl::OkStatus();
  seal::KeyRing next;
  for (const seal::ClusterKey& held : ring->keys()) {
    if (held.id() == key.id() || next.keys().size() + 1 == seal::KeyRing::kKeysMax) continue;
    next.Add(held.Copy()).IgnoreError();
  }
  *ring = std::move(next);
  return ring->Add(key.Copy());
}

}  // namespace

void KeyChanger::TakeReplacement(const seal::ClusterKey& key, KeyKeeper::Done done) {
  ++taking_;
  keeper_.Change([copy = std::make_shared<seal::ClusterKey>(key.Copy())](
                     seal::KeyRing* ring) { return MakeRoomAndAdd(*copy, ring); },
                 [this, id = key.id(), done = std::move(done)](const absl::Status& status) {
                   --taking_;
                   if (status.ok()) {
                     replacement_ = id;
                     is_replacing_ = true;
                   }
                   done(status);
                 });
}

KeyState KeyChanger::state() const {
  KeyState state;
  state.encryption = encryption_;
  for (const seal::ClusterKey& key : ring().keys()) state.keys.push_back(key.id());
  if (clock_() < newest_until_ && ring().Find(newest_) != nullptr) state.newest = newest_;
  return state;
}

std::string KeyChanger::WhyNot(const HostId& from, const KeyChange& change) const {
  if (encryption_ != seal::Encryption::kOn) {
    return absl::StrCat("it runs with encryption ", EncryptionName(encryption_),
                        "; its keys can be changed when this is 'on'");
  }
  if (change.is_after_leak()) {
    // A thief can sign with the old key, and with keys that he has added.
    const seal::ClusterKey* const key = change.id == replacement_ ? replacement() : nullptr;
    return key != nullptr && key->IsProof(change.proof, change.SignedText())
               ? ""
               : "it has not run this command";
  }
  if (is_replacing() || taking_ > 0)
    return "a leaked key is being replaced; finish 'muster keys replace' first";
  if (from != changer_ && clock_() < turn_ends_) {
    return absl::StrCat("another agent is changing the keys; try again in ", FormatDuration(kTurn));
  }
  return "";
}

bool KeyChanger::IsDone(const KeyChange& change) const {
  const seal::ClusterKey* const held = ring().Find(change.id);
  switch (change.kind) {
    case Kind::kKeep:
      return !is_replacing_ && ring().keys().size() == 1;
    case Kind::kProve:
    case Kind::kList:
      return true;
    case Kind::kAdd:
      return held != nullptr;
    case Kind::kSwitch:
    case Kind::kUse:
      return held != nullptr && held == &ring().first();
    case Kind::kRemove:
      return held == nullptr;
  }
  return true;
}

void KeyChanger::Apply(const HostId& from, const KeyChange& change,
                       std::function<void(const KeyState&)> done) {
  if (change.kind != Kind::kList) {
    if (std::string refusal = WhyNot(from, change); !refusal.empty()) {
      KeyState refused = state();
      refused.error = std::move(refusal);
      done(refused);
      return;
    }
    // After a leak, the turn is nobody's: an order of the thief may still wait in this agent.
    changer_ = change.is_after_leak() ? HostId() : from;
    turn_ends_ = clock_() + kTurn;
  }
  if (IsDone(change)) {
    done(state());
    return;
  }
  keeper_.Change(
      [change](seal::KeyRing* ring) {
        switch (change.kind) {
          case Kind::kAdd:
            return ring->Add(std::move(*change.key));
          case Kind::kSwitch:
          case Kind::kUse:
            return ring->Use(change.id);
          case Kind::kRemove:
            return ring->Remove(change.id);
          case Kind::kKeep:
            return KeepOnly(change.id, ring);
          case Kind::kProve:
          case Kind::kList:
            break;
        }
        return absl::OkStatus();
      },
      [this, from, change, done = std::move(done)](const absl::Status& status) {
        End(from, change, status, done);
      });
}

void KeyChanger::End(const HostId& from, const KeyChange& change, const absl::Status& status,
                     const std::function<void(const KeyState&)>& done) {
  if (status.ok()) {
    if (change.kind == Kind::kAdd) {
      newest_ = change.id;
      newest_until_ = clock_() + kNewFor;
    }
    if (change.kind == Kind::kKeep) is_replacing_ = false;
    constexpr const char* kWhat[] = {"", "added", "used", "removed",
                                     "", "used",  "kept"};  // by Kind
    LOG(INFO) << runtime::LogLine()
                     .Add("event", "keys.changed")
                     .Add(kWhat[static_cast<size_t>(change.kind)], seal::KeyIdText(change.id))
                     .Add("by", from.ToHex())
                     .text();
  }
  KeyState changed = state();
  changed.error = std::string(status.message());
  done(changed);
}

}  // namespace muster::agent
