#include "src/agent/reload_record.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace muster::agent {

void ReloadRecord::NoteReload(const absl::Status& result) {
  reload_error_ = Error::Of(result);
  // A reload does not test settings that need a restart, so one of those may still be invalid.
  if (result.ok() && pending_.empty()) restart_error_ = Error();
}

std::optional<api::Dns::Check> ReloadRecord::Examine(const Present& present) const {
  std::vector<std::string> parts;
  std::string remedy;
  const bool is_of_reload = !reload_error_.ok() && !present.reload.ok();
  if (const Error& error = is_of_reload ? present.reload : present.restart; !error.ok()) {
    const char* const command = is_of_reload ? "reload" : "restart";
    parts.push_back(absl::StrCat(
        "the last ", command,
        " failed, so the agent still uses its previous settings, and its next start may fail: ",
        error.Summary()));
    remedy = absl::StrCat(error.OrTry("correct it").remedy, "; then run 'muster ", command, "'");
  } else if (!present.secrets.ok()) {
    parts.push_back("a file that the agent needs is unusable: " + present.secrets.Summary());
    remedy = present.secrets.OrTry("correct it").remedy;
  } else if (!present.reload.ok()) {
    parts.push_back("warning: a reload would fail: " + present.reload.Summary());
  } else if (!restart_error_.ok() || !reload_error_.ok()) {
    const char* const command = restart_error_.ok() ? "reload" : "restart";
    parts.push_back(absl::StrCat("note: the last ", command,
                                 " was rejected, but its checks pass now, so you can repeat it (",
                                 (restart_error_.ok() ? reload_error_ : restart_error_).Summary(),
                                 ")"));
  }
  if (!present.needs_reload.empty()) {
    parts.push_back("note: these changes require 'muster reload': " +
                    absl::StrJoin(present.needs_reload, ", "));
  }
  if (const auto pending = present.needs_restart.value_or(pending_); !pending.empty()) {
    parts.push_back("note: these changes require 'muster restart': " +
                    absl::StrJoin(pending, ", "));
  }
  if (parts.empty()) return std::nullopt;
  return api::Dns::Check{"config", absl::StrJoin(parts, "; "), remedy};
}

}  // namespace muster::agent
