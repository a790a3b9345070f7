#include "src/agent/reload_record.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace muster::agent {

void ReloadRecord::NoteReload(const absl::Status& result) {
  reload_error_ = Error::Of(result);
  // A reload does not try pending settings, so one of them can be what the restart has rejected.
  if (result.ok() && pending_.empty()) restart_error_ = Error();
}

std::optional<api::Dns::Check> ReloadRecord::Examine() const {
  const std::string note = pending_.empty() ? ""
                                            : "note: these changes require 'muster restart': " +
                                                  absl::StrJoin(pending_, ", ");
  const bool is_of_reload = !reload_error_.ok();
  const Error& error = is_of_reload ? reload_error_ : restart_error_;
  if (error.ok()) {
    if (note.empty()) return std::nullopt;
    return api::Dns::Check{"config", note};
  }
  const char* const command = is_of_reload ? "reload" : "restart";
  return api::Dns::Check{
      "config",
      absl::StrCat(
          "the last ", command,
          " failed, so the agent still uses its previous settings, and its next start may fail: ",
          error.Summary(), note.empty() ? "" : "; ", note),
      absl::StrCat(error.OrTry("correct it").remedy, "; then run 'muster ", command, "'")};
}

}  // namespace muster::agent
