#include "src/member/keys/key_messages.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/member/keys/key_settings.h"

// A change is "list", "add KEY", "use ID" or "remove ID". An answer has a line with the encryption,
// the newest key and all keys, and then the error: "on 00000000 5e6f7a8b 1a2b3c4d\n".
// After a leak, a change is "prove", "switch" or "keep", then "ID NONCE PROOF". The line of its
// answer ends with "=PROOF". A blank after the last key means that no file has the keys; all
// versions accept it.

namespace muster::member {
namespace {

using Kind = KeyChange::Kind;

// By Kind.
constexpr const char* kWords[] = {"list", "add", "use", "remove", "prove", "switch", "keep"};

// Cuts the first word off.
std::string_view TakeWord(std::string_view* text) {
  const std::string_view word = text->substr(0, text->find(' '));
  text->remove_prefix(std::min(text->size(), word.size() + 1));
  return word;
}

}  // namespace

KeyChange KeyChange::Add(seal::ClusterKey key) {
  const seal::KeyId id = key.id();
  return {Kind::kAdd, id, std::make_shared<seal::ClusterKey>(std::move(key))};
}

KeyChange KeyChange::AfterLeak(Kind kind, const seal::ClusterKey& key) {
  KeyChange change{kind, key.id()};
  change.nonce = seal::ClusterKey::Make().Proof("");  // 128 random bits
  change.proof = key.Proof(change.SignedText());
  return change;
}

std::string KeyChange::SignedText() const {
  return absl::StrCat("order ", static_cast<int>(kind), " ", nonce);
}

std::string KeyChange::AnswerText(const HostId& member, bool is_done) const {
  return absl::StrCat(is_done ? "done " : "refused ", member.ToHex(), " ", SignedText());
}

std::optional<seal::KeyId> ParseKeyId(std::string_view text) {
  seal::KeyId id = 0;
  if (text.size() != 8 || !absl::SimpleHexAtoi(ToAbsl(text), &id)) return std::nullopt;
  // SimpleHexAtoi also takes signs, blanks and 0x.
  if (seal::KeyIdText(id) != text) return std::nullopt;
  return id;
}

std::string ToText(const KeyChange& change) {
  std::string text = kWords[static_cast<size_t>(change.kind)];
  if (change.kind == Kind::kList) return text;
  text += ' ';
  if (change.key) {
    text.reserve(text.size() + seal::ClusterKey::kLineBytes);
    change.key->AppendTo(&text);
    return text;
  }
  text += seal::KeyIdText(change.id);
  if (change.is_after_leak()) absl::StrAppend(&text, " ", change.nonce, " ", change.proof);
  return text;
}

std::optional<KeyChange> ParseKeyChange(std::string_view text) {
  if (text == kWords[0]) return KeyChange();
  const auto* const word = std::find(kWords + 1, std::end(kWords), TakeWord(&text));
  if (word == std::end(kWords)) return std::nullopt;
  KeyChange change{static_cast<Kind>(word - kWords)};
  if (change.kind == Kind::kAdd) {
    std::optional<seal::ClusterKey> key = seal::ClusterKey::FromText(text);
    if (!key) return std::nullopt;
    return KeyChange::Add(*std::move(key));
  }
  const std::optional<seal::KeyId> id = ParseKeyId(change.is_after_leak() ? TakeWord(&text) : text);
  if (!id) return std::nullopt;
  change.id = *id;
  if (change.is_after_leak()) {
    change.nonce = TakeWord(&text);
    change.proof = TakeWord(&text);
  }
  return change;
}

std::string ToText(const KeyState& state) {
  std::string text =
      absl::StrCat(EncryptionName(state.encryption), " ", seal::KeyIdText(state.newest));
  for (const seal::KeyId id : state.keys) absl::StrAppend(&text, " ", seal::KeyIdText(id));
  if (state.is_unsaved) text += ' ';
  if (!state.proof.empty()) absl::StrAppend(&text, "=", state.proof);
  return absl::StrCat(text, "\n", state.error.substr(0, kKeyErrorBytesMax));
}

std::optional<KeyState> ParseKeyState(std::string_view text) {
  const size_t end = text.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  std::string_view line = text.substr(0, end);
  KeyState state;
  state.error = text.substr(end + 1, kKeyErrorBytesMax);
  if (const size_t mark = line.find('='); mark != std::string_view::npos) {
    state.proof = line.substr(mark + 1);
    line = line.substr(0, mark);
  }
  state.is_unsaved = line.ends_with(' ');
  const std::optional<seal::Encryption> mode = ParseEncryption(TakeWord(&line));
  const std::optional<seal::KeyId> newest = ParseKeyId(TakeWord(&line));
  if (!mode || !newest) return std::nullopt;
  state.encryption = *mode;
  state.newest = *newest;
  while (!line.empty()) {
    const std::optional<seal::KeyId> id = ParseKeyId(TakeWord(&line));
    if (!id || state.keys.size() == seal::KeyRing::kKeysMax) return std::nullopt;
    state.keys.push_back(*id);
  }
  return state;
}

}  // namespace muster::member
