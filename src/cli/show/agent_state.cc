#include "src/cli/show/agent_state.h"

#include <string_view>

#include "src/cli/common/terminal_text.h"
#include "src/cli/show/member_rows.h"

namespace muster::cli {

std::string FormatEncryption(const api::EncryptionAnswer& encryption) {
  std::string text = TerminalSafe(encryption.mode);
  if (!encryption.key.empty()) text += ", key " + TerminalSafe(encryption.key);
  if (encryption.keys > 1) text += " and " + std::to_string(encryption.keys - 1) + " more";
  if (encryption.mode == "off") text += "; anybody on the network can control this agent";
  if (encryption.mode == "accept" && encryption.plain_members == 0) {
    text += "; hosts without the key are accepted until --encryption is on";
  }
  if (encryption.plain_members > 0) {
    text += "; members that do not encrypt: " + std::to_string(encryption.plain_members);
  }
  if (!encryption.error.empty()) {
    text += "; the old keys are in use: " + TerminalSafe(encryption.error);
  }
  return text;
}

std::vector<std::string> FormatStrangers(const api::EncryptionAnswer& encryption, int64_t now_us) {
  std::vector<std::string> texts;
  for (const api::StrangerAnswer& stranger : encryption.strangers) {
    texts.push_back(TerminalSafe(stranger.address) + ": " + TerminalSafe(stranger.advice) +
                    " (last heard " + FormatAgo(stranger.last, now_us) + ")");
  }
  return texts;
}

std::string FormatStore(const api::StoreAnswer& store, int64_t now_us) {
  if (store.kind == "none") return "none";
  std::string text = TerminalSafe(store.url.empty() ? store.kind : store.url);
  if (!store.state.empty()) text += ": " + TerminalSafe(store.state);
  if (!store.since.empty()) text += " for " + FormatSince(store.since, now_us);
  // Most errors begin with the URL, which is already in `text`.
  std::string_view error = store.error;
  if (error.starts_with(store.url + ": ")) error.remove_prefix(store.url.size() + 2);
  if (!error.empty()) text += ": " + TerminalSafe(error);
  return text;
}

}  // namespace muster::cli
