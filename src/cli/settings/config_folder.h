#pragma once

#include <string>

#include "src/cli/settings/config_file.h"

namespace muster::cli {

// A config file such as "muster.toml" can have a drop-in directory, "muster.d", whose "*.toml"
// files define additional services and handlers.

bool HasFolderFiles(const std::string& config_path);

// Appends the services, handlers, errors and warnings of the drop-in files to `file`.
void AddFolderFiles(const std::string& config_path, ConfigFile* file);

}  // namespace muster::cli
