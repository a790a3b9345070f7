#include "src/member/keys/own_keys.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/member/common/error_codes.h"
#include "src/member/keys/greeting.h"
#include "src/model/error_codes.h"
#include "src/runtime/event_log.h"

namespace muster::member {
namespace {

using Kind = KeyChange::Kind;

absl::Status KeepOnly(seal::KeyId id, seal::KeyRing* ring) {
  absl::Status status = ring->Use(id);
  while (status.ok() && ring->keys().size() > 1) status = ring->Remove(ring->keys().back().id());
  return status;
}

// An agent that sends with a replacement keeps no other key. True: the replacement still waits.
bool Settle(seal::KeyId replacement, seal::KeyRing* ring) {
  if (ring->Find(replacement) == nullptr) return false;
  if (ring->first().id() != replacement) return true;
  KeepOnly(replacement, ring).IgnoreError();
  return false;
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

absl::Status MakeChange(const KeyChange& change, seal::KeyRing* ring) {
  switch (change.kind) {
    case Kind::kAdd:
      return ring->Add(std::move(*change.key));
    case Kind::kUse:
      return ring->Use(change.id);
    case Kind::kRemove:
      return ring->Remove(change.id);
    case Kind::kSwitch:
    case Kind::kKeep:
      return KeepOnly(change.id, ring);
    case Kind::kProve:
    case Kind::kList:
      break;
  }
  return absl::OkStatus();
}

// A host that calls this agent, and is called by it, has two entries.
bool IsAlsoKnownByPort(const runtime::Stranger& caller, const std::vector<runtime::Stranger>& all) {
  return std::ranges::any_of(all, [&caller](const runtime::Stranger& other) {
    return other.address.port() != 0 && other.address.WithPort(0) == caller.address &&
           other.key == caller.key;
  });
}

}  // namespace

OwnKeys::OwnKeys(uv_loop_t* loop, KeySettings settings, StartKeys start, Clock clock)
    : settings_(std::move(settings)),
      encryption_(start.encryption),
      clock_(std::move(clock)),
      ring_(std::move(start.ring)),
      worker_(loop),
      replacement_(start.replacement),
      is_replacing_(Settle(replacement_, &ring_)) {}

// ---- The ring and its file ----

void OwnKeys::Change(Edit edit, Done done) {
  requests_.push_back({std::move(edit), std::move(done)});
  BeginNext();
}

void OwnKeys::BeginNext() {
  if (is_busy_ || requests_.empty()) return;
  is_busy_ = true;
  const Request request = std::move(requests_.front());
  requests_.pop_front();
  const bool is_change = request.edit != nullptr;
  const auto next = std::make_shared<Next>(Next{ring_.Copy(), request.replacement});
  if (next->replacement == 0 && is_replacing_) next->replacement = replacement_;
  if (is_change) {
    const absl::Status changed = request.edit(&*next->ring);
    if (!changed.ok()) next->ring = changed;
  }
  // Also a refused change takes this way, so that `done` always runs later.
  worker_.Push(
      [this, is_change, next, had_keys = !ring_.empty()] {
        absl::StatusOr<seal::KeyRing>& ring = next->ring;
        if (!is_change) {
          ring = ReadKeyFile(settings_.file, settings_.is_default_file, &next->replacement);
          if (ring.ok() && ring->empty() && had_keys) {
            ring = Error(errors::kNoSuchFile, absl::StrCat("there is no file ", settings_.file),
                         "put the key file back before the next restart, because an agent without "
                         "the key cannot rejoin an encrypted cluster");
          }
        } else if (ring.ok()) {
          const bool waits = Settle(next->replacement, &*ring);
          const absl::Status written =
              settings_.is_in_memory
                  ? absl::OkStatus()
                  : WriteKeyFile(settings_.file, *ring, waits ? next->replacement : 0);
          if (!written.ok()) ring = written;
        }
      },
      [this, request, next, was_replacing = is_replacing_] {
        // If the agent has switched meanwhile, the result would bring the leaked key back.
        if (was_replacing && !is_replacing_) {
          requests_.push_front(request);
        } else {
          End(request, std::move(*next));
        }
        is_busy_ = false;
        BeginNext();
      });
}

void OwnKeys::End(const Request& request, Next next) {
  const absl::Status status = next.ring.status();
  if (!status.ok()) return request.done(status);
  const bool has_changed = !std::ranges::equal(ring_.keys(), next.ring->keys(), {},
                                               &seal::ClusterKey::id, &seal::ClusterKey::id);
  ring_ = *std::move(next.ring);
  if (request.edit != nullptr) {
    if (has_changed) WarnOfUnsavedKeys();
    is_switch_unsaved_ = false;
    if (!settings_.is_in_memory) error_ = {};  // the file that could not be read is replaced
  } else if (next.replacement != 0 && next.replacement == replacement_ && !is_replacing_) {
    ring_.Use(replacement_).IgnoreError();  // the file is older than the switch
  }
  if (next.replacement != 0) replacement_ = next.replacement;
  const size_t keys_in_file = ring_.keys().size();
  is_replacing_ = Settle(next.replacement, &ring_);
  // A file that a user has written can end the replacement, and still hold the leaked key.
  if (request.edit == nullptr && ring_.keys().size() < keys_in_file) SaveSwitch();
  if (has_changed && on_change_) on_change_();
  request.done(status);
}

// ---- The switch to a replacement ----

seal::Credentials OwnKeys::Provide(const seal::HostKey* host) {
  return {&ring_, host, encryption_, [this](seal::KeyId id) { NoteUse(id); }};
}

void OwnKeys::CatchUp(const seal::HostKey* host, const Address& bind,
                      const std::vector<Address>& peers) {
  if (is_replacing_) GreetPeers(Provide(host), bind, peers, replacement_);
}

// The ring cannot wait for the disk: what the peer has sent is read next.
void OwnKeys::NoteUse(seal::KeyId id) {
  if (!is_replacing_ || id != replacement_) return;
  KeepOnly(id, &ring_).IgnoreError();
  is_replacing_ = false;
  TakeTurn(HostId());
  runtime::LogInfo(
      runtime::LogLine().Add("event", "keys.changed").Add("kept", seal::KeyIdText(id)).text());
  WarnOfUnsavedKeys();
  SaveSwitch();
  if (on_change_) on_change_();
}

void OwnKeys::SaveSwitch() {
  is_switch_unsaved_ = true;
  Change([](seal::KeyRing*) { return absl::OkStatus(); },
         [](const absl::Status& saved) {
           if (saved.ok()) return;
           runtime::LogError(runtime::DetailLine(
               "keys.failed",
               absl::StrCat("the key file still contains the leaked key: ", saved.message(),
                            "; fix the cause, and run 'muster keys replace - --force < FILE'")));
         });
}

// ---- For the user of this host ----

void OwnKeys::WarnIfOpen() const {
  if (is_replacing_) {
    runtime::LogWarning(runtime::DetailLine("keys.replacing",
                                            "this agent accepts the leaked key until a member uses "
                                            "the new one; see 'muster keys list' for details"));
  }
  if (encryption_ != seal::Encryption::kOff) return;
  runtime::LogWarning(runtime::DetailLine("encryption.off",
                                          "anyone on the network can control this agent; 'muster "
                                          "keygen --help' explains how to enable encryption"));
}

void OwnKeys::Reload(Done done) {
  Change(nullptr, [this, done = std::move(done)](const absl::Status& read) {
    error_ = Error::Of(read);
    if (!read.ok()) {
      runtime::LogError(
          runtime::DetailLine("keys.failed", "the old keys stay in use: " + error_.Line()));
    } else if (!ring_.empty()) {
      if (on_secret_) on_secret_();
      runtime::LogLine line;
      line.Add("event", "keys.read").Add("sends_with", seal::KeyIdText(ring_.first().id()));
      line.Add("keys", absl::StrCat(ring_.keys().size()));
      if (encryption_ == seal::Encryption::kOff) line.Add("needs_restart", "encryption");
      runtime::LogInfo(line.text());
    }
    done(read);
  });
}

model::EncryptionState OwnKeys::state() const {
  model::EncryptionState state;
  state.mode = EncryptionName(encryption_);
  if (!ring_.empty()) state.key = seal::KeyIdText(ring_.first().id());
  state.keys = ring_.keys().size();
  state.error = error_;
  if (driver_ == nullptr) return state;
  if (encryption_ != seal::Encryption::kOff) state.plain_members = driver_->plain_members();
  std::vector<runtime::Stranger> strangers = driver_->strangers();
  std::erase_if(strangers, [now = driver_->now()](const runtime::Stranger& stranger) {
    return stranger.is_refuted || now - stranger.last > kStrangerFor;
  });
  for (const runtime::Stranger& stranger : strangers) {
    if (IsAlsoKnownByPort(stranger, strangers)) continue;
    // This agent has received that key since. With encryption off, a common key does not help.
    const bool has_common_key = stranger.key != 0 && ring_.Find(stranger.key) != nullptr;
    if (has_common_key && encryption_ != seal::Encryption::kOff) continue;
    const Address& address = stranger.address;
    const Error problem =
        seal::KeyMismatch({&ring_, nullptr, encryption_}, stranger.key, other_members() > 0);
    state.strangers.push_back({address.port() == 0 ? address.IpToString() : address.ToString(),
                               stranger.key == 0 ? "" : seal::KeyIdText(stranger.key),
                               problem.Line(), stranger.last, stranger.count, problem});
  }
  return state;
}

size_t OwnKeys::other_members() const {
  return driver_ == nullptr ? 0 : driver_->node().members().up_count() - 1;
}

absl::Status OwnKeys::CheckInstall(const seal::ClusterKey& first) const {
  const size_t others = other_members();
  if (settings_.encryption == seal::Encryption::kOff) {
    return Error(errors::kEncryptionOff, "this agent was started with --encryption off",
                 others == 0 ? "start it without that flag"
                             : "restart it with --key-file FILE --encryption=accept, which keeps "
                               "it connected to the members that have no key");
  }
  const bool is_known = !ring_.empty() && ring_.first().id() == first.id();
  if (is_known || others == 0) return absl::OkStatus();
  return Error(
      errors::kWouldLoseMembers,
      absl::StrCat("this agent is in a cluster of ", others + 1,
                   " members, and would lose contact with those that do not have this key"),
      encryption_ == seal::Encryption::kOn
          ? "to move only this host, run 'muster leave' first. To move all members, give them the "
            "key with 'muster keys add -', and switch to it with 'muster keys use'"
          : "to move only this host, run 'muster leave' first. To move all members, restart each "
            "with --key-file FILE --encryption=accept, and use --encryption=on only when all of "
            "them have the key");
}

void OwnKeys::Install(const std::vector<std::string>& keys, Installed done) {
  if (on_secret_) on_secret_();
  // No text of a key waits in memory.
  const auto given = std::make_shared<std::vector<std::optional<seal::ClusterKey>>>();
  for (const std::string& text : keys) given->push_back(seal::ClusterKey::FromText(text));
  const auto install = [this, given](seal::KeyRing* ring) -> absl::Status {
    seal::KeyRing installed;
    for (const std::optional<seal::ClusterKey>& key : *given) {
      if (!key) {
        return Error(errors::kBadKey, "a key is not valid",
                     "send each line of a key file, as 'muster keygen' prints it");
      }
      MUSTER_RETURN_IF_ERROR(installed.Add(key->Copy()));
    }
    if (installed.empty()) return Error(errors::kBadField, "there is no key in 'keys'");
    MUSTER_RETURN_IF_ERROR(CheckInstall(installed.first()));
    // An old key may have leaked, so it must not stay beside them. In a cluster, the agent has the
    // first key already, and others may still use its other keys.
    if (other_members() == 0) *ring = std::move(installed);
    return absl::OkStatus();
  };
  Change(install, [this, done = std::move(done)](const absl::Status& installed) {
    if (!installed.ok()) return done(installed);
    runtime::LogInfo(runtime::LogLine()
                         .Add("event", "keys.installed")
                         .Add("sends_with", seal::KeyIdText(ring_.first().id()))
                         .text());
    done(encryption_ == seal::Encryption::kOff);
  });
}

// ---- For all members ----

void OwnKeys::TakeReplacement(const seal::ClusterKey& key, Done done) {
  ++taking_;
  const auto add = [this,
                    copy = std::make_shared<seal::ClusterKey>(key.Copy())](seal::KeyRing* ring) {
    // An earlier replacement must not stay as an ordinary key: others may have switched to it.
    if (is_replacing_) MUSTER_RETURN_IF_ERROR(ring->Remove(replacement_));
    return MakeRoomAndAdd(*copy, ring);
  };
  const auto taken = [this, done = std::move(done)](const absl::Status& status) {
    --taking_;
    done(status);
  };
  requests_.push_back({add, taken, key.id()});
  BeginNext();
}

KeyState OwnKeys::AnswerWith(std::string error) const {
  KeyState state;
  state.error = std::move(error);
  state.encryption = encryption_;
  state.is_unsaved = settings_.is_in_memory;
  for (const seal::ClusterKey& key : ring_.keys()) state.keys.push_back(key.id());
  if (clock_() < newest_until_ && ring_.Find(newest_) != nullptr) state.newest = newest_;
  return state;
}

std::string OwnKeys::WhyNot(const HostId& from, const KeyChange& change) const {
  if (encryption_ != seal::Encryption::kOn) {
    return absl::StrCat("it runs with encryption ", EncryptionName(encryption_),
                        "; its keys can only be changed with encryption on");
  }
  if (change.is_after_leak()) {
    // A thief can sign with the old key, and with keys that he has added.
    // An agent with only this key has nothing left to do, even if it has restarted since.
    const bool is_known = change.id == replacement_ || ring_.keys().size() == 1;
    const seal::ClusterKey* const key = is_known ? ring_.Find(change.id) : nullptr;
    return key != nullptr && key->IsProof(change.proof, change.SignedText())
               ? ""
               : "this command has not been run on that member";
  }
  if (is_replacing() || taking_ > 0)
    return "a leaked key is being replaced; finish 'muster keys replace' first";
  if (from != changer_ && clock_() < turn_ends_) {
    return absl::StrCat("another agent is changing the keys; try again in ", FormatDuration(kTurn));
  }
  return "";
}

bool OwnKeys::IsDone(const KeyChange& change) const {
  const seal::ClusterKey* const held = ring_.Find(change.id);
  switch (change.kind) {
    case Kind::kSwitch:
    case Kind::kKeep:
      return !is_switch_unsaved_ && ring_.keys().size() == 1;
    case Kind::kProve:
    case Kind::kList:
      return true;
    case Kind::kAdd:
      return held != nullptr;
    case Kind::kUse:
      return held != nullptr && held == &ring_.first();
    case Kind::kRemove:
      return held == nullptr;
  }
  return true;
}

void OwnKeys::Apply(const HostId& from, const KeyChange& change,
                    std::function<void(const KeyState&)> done) {
  if (change.kind != Kind::kList) {
    const std::string refusal = WhyNot(from, change);
    if (!refusal.empty()) return done(AnswerWith(refusal));
    TakeTurn(change.is_after_leak() ? HostId() : from);
  }
  if (IsDone(change)) return done(AnswerWith(""));
  Change([change](seal::KeyRing* ring) { return MakeChange(change, ring); },
         [this, from, change, done = std::move(done)](const absl::Status& status) {
           if (status.ok()) NoteChange(from, change);
           done(AnswerWith(std::string(status.message())));
         });
}

void OwnKeys::TakeTurn(const HostId& member) {
  changer_ = member;
  turn_ends_ = clock_() + kTurn;
}

void OwnKeys::NoteChange(const HostId& from, const KeyChange& change) {
  if (change.kind == Kind::kAdd) {
    newest_ = change.id;
    newest_until_ = clock_() + kNewFor;
  }
  constexpr const char* kWhat[] = {"", "added", "used", "removed", "", "kept", "kept"};  // by Kind
  runtime::LogInfo(runtime::LogLine()
                       .Add("event", "keys.changed")
                       .Add(kWhat[static_cast<size_t>(change.kind)], seal::KeyIdText(change.id))
                       .Add("by", from.ToHex())
                       .text());
}

void OwnKeys::WarnOfUnsavedKeys() const {
  if (!settings_.is_in_memory) return;
  runtime::LogWarning(runtime::DetailLine(
      "keys.unsaved",
      "the keys have changed only in memory; update 'key' or 'key-secret' before the next start, "
      "or this member will revert to its old keys, including any leaked key"));
}

}  // namespace muster::member
