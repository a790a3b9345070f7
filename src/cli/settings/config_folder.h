#pragma once

#include <string>

#include "src/cli/settings/config_file.h"

namespace muster::cli {

// The folder of "muster.toml" is "muster.d". Its files "*.toml" add services and handlers.

bool HasFolderFiles(const std::string& config_path);

// Adds their tables, problems and warnings to `file`, behind its own.
void AddFolderFiles(const std::string& config_path, ConfigFile* file);

}  // namespace muster::cli
