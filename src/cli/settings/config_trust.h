#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "src/cli/settings/config_file.h"

namespace muster::cli {

struct UntrustedEntry {
  std::string path;
  uid_t owner = 0;
};

// Returns the first untrusted entry on the path from the directory of `config` to the drop-in
// `file`, following symbolic links. Because any user can create an entry in a world-writable
// directory, such an entry is trusted only if it belongs to root, to the user of this process, or
// to the owner of the config file.
std::optional<UntrustedEntry> FindUntrustedEntry(const ConfigSource& config,
                                                 const ConfigSource& file);

}  // namespace muster::cli
