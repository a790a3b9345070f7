#include "src/seal/key_ring.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/user_text.h"

namespace muster::seal {
namespace {

absl::Status Unknown(KeyId id) {
  return absl::NotFoundError(
      absl::StrCat("this agent has no key ", KeyIdText(id), "; 'muster keys list' shows its keys"));
}

}  // namespace

absl::StatusOr<KeyRing> KeyRing::FromText(std::string_view text) {
  KeyRing ring;
  const absl::StatusOr<std::string_view> plain = UserText(text);
  if (!plain.ok()) return plain.status();
  for (const UserLine& line : ContentLines(*plain)) {
    const std::string_view word = line.text.substr(0, line.text.find_first_of(" \t"));
    std::optional<ClusterKey> key = ClusterKey::FromText(word);
    if (!key) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", line.number, " is no key; 'muster keygen' prints one"));
    }
    if (const absl::Status added = ring.Add(*std::move(key)); !added.ok()) return added;
  }
  return ring;
}

std::string KeyRing::ToText() const {
  std::string text;
  text.reserve(keys_.size() * ClusterKey::kLineBytes);
  for (const ClusterKey& key : keys_) {
    key.AppendTo(&text);
    text += '\n';
  }
  return text;
}

const ClusterKey* KeyRing::Find(KeyId id) const {
  const auto found = std::find_if(keys_.begin(), keys_.end(),
                                  [id](const ClusterKey& key) { return key.id() == id; });
  return found == keys_.end() ? nullptr : &*found;
}

bool KeyRing::Has(const ClusterKey& key) const {
  const ClusterKey* held = Find(key.id());
  return held != nullptr && held->IsSameAs(key);
}

KeyRing KeyRing::Copy() const {
  KeyRing copy;
  for (const ClusterKey& key : keys_) copy.keys_.push_back(key.Copy());
  return copy;
}

absl::Status KeyRing::Add(ClusterKey key) {
  if (Find(key.id()) != nullptr) return absl::OkStatus();
  if (keys_.size() == kKeysMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("there are already ", kKeysMax, " keys; remove one that nobody uses"));
  }
  keys_.push_back(std::move(key));
  return absl::OkStatus();
}

absl::Status KeyRing::Use(KeyId id) {
  const ClusterKey* key = Find(id);
  if (key == nullptr) return Unknown(id);
  std::rotate(keys_.begin(), keys_.begin() + (key - keys_.data()),
              keys_.begin() + (key - keys_.data()) + 1);
  return absl::OkStatus();
}

absl::Status KeyRing::Remove(KeyId id) {
  const ClusterKey* key = Find(id);
  if (key == nullptr) return Unknown(id);
  if (key == keys_.data()) {
    return absl::FailedPreconditionError(
        absl::StrCat("this agent sends with the key ", KeyIdText(id), "; use another one first"));
  }
  keys_.erase(keys_.begin() + (key - keys_.data()));
  return absl::OkStatus();
}

std::string MismatchText(const Credentials& ours, KeyId theirs) {
  const bool has_key = ours.keys != nullptr && !ours.keys->empty();
  if (theirs == 0) {
    return "is not sealed, and this agent is; start it with the key file of this agent, or this "
           "agent with --encryption=accept";
  }
  if (!has_key) {
    return "the cluster is sealed, and this agent has no key; start it with --key-file";
  }
  if (ours.encryption == Encryption::kOff) {
    return "the cluster is sealed, and this agent is not; start it with --encryption=on";
  }
  return absl::StrCat("uses the key ", KeyIdText(theirs), ", this agent has ",
                      KeyIdText(ours.keys->first().id()), "; copy the key file of a member");
}

}  // namespace muster::seal
