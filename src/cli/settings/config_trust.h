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

// Checks whether another user could have planted the drop-in config file `file`. Walks the path
// from the directory of the main config file, `config`, to `file`, following symbolic links, and
// returns the first untrusted component. A component is untrusted if it is in a world-writable
// directory and does not belong to root, to the user of this process, or to the owner of `config`.
std::optional<UntrustedEntry> FindUntrustedEntry(const ConfigSource& config,
                                                 const ConfigSource& file);

}  // namespace muster::cli
