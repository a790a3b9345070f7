#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/offer/parts.h"
#include "src/base/error.h"

namespace muster::agent {

// Remembers the results of the last configuration reload and of the last rejected restart, so that
// `muster doctor` and the metrics can report them. The agent must record each attempt here. The
// results are only in memory, so a successful restart clears them.
class ReloadRecord {
 public:
  // Records the result of reloading the config, token, certificate and datastore URL files. Errors
  // in the encryption key file are not included, because `muster doctor` checks that file
  // separately.
  void NoteReload(const absl::Status& result);
  // Records the settings that need a restart. Call it before NoteReload(), and only if the config
  // file was valid.
  void NotePending(std::vector<std::string> settings) { pending_ = std::move(settings); }
  void NoteRestart(const absl::Status& result) { restart_error_ = Error::Of(result); }

  api::ConfigState state() const {
    return {!reload_error_.ok(), !restart_error_.ok(), pending_.size()};
  }

  // The result of validating the configuration files that are on disk now.
  struct Present {
    Error reload;   // why a reload would fail now
    Error restart;  // why a restart would fail; checked only after a rejected restart
    // Why the encryption key file or the datastore URL file is unusable.
    Error secrets;
    std::vector<std::string> needs_reload;
    // The names of the changed settings that require a restart, or nullopt if they are unknown.
    std::optional<std::vector<std::string>> needs_restart;
  };
  // Returns the `config` check of `muster doctor`, or nullopt if there is nothing to report. An
  // earlier failure whose cause has been fixed is reported as a note.
  std::optional<api::Dns::Check> Examine(const Present& present) const;

 private:
  Error reload_error_;
  Error restart_error_;
  std::vector<std::string> pending_;
};

}  // namespace muster::agent
