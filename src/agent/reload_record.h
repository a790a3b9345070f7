#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/offer/parts.h"
#include "src/base/error.h"

namespace muster::agent {

// The results of the last reload and of a rejected restart, for `muster doctor` and the metrics. A
// successful restart begins with a new record.
class ReloadRecord {
 public:
  // Records the result of reloading the config file, tokens, certificate and datastore-file. The
  // key file has its own check.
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
    Error secrets;  // why the key file or the datastore-file is unusable
    std::vector<std::string> needs_reload;
    std::optional<std::vector<std::string>> needs_restart;  // nullopt if unknown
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
