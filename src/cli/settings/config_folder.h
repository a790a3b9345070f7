#pragma once

#include <string>

#include "src/cli/settings/config_file.h"

namespace muster::cli {

// The drop-in directory of "muster.toml" is "muster.d". Its "*.toml" files add services and
// handlers.

bool HasFolderFiles(const std::string& config_path);

// Appends the services, handlers, errors and warnings of the drop-in files to `file`.
void AddFolderFiles(const std::string& config_path, ConfigFile* file);

}  // namespace muster::cli
