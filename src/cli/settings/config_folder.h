#pragma once

#include <string>
#include <vector>

#include "src/cli/common/failure.h"
#include "src/cli/settings/config_file.h"

namespace muster::cli {

// The folder of "muster.toml" is "muster.d". Its files "*.toml" add services and handlers.

// In the order of their names. Empty if there is no folder.
Result<std::vector<std::string>> ListFolderFiles(const std::string& config_path);
bool HasFolderFiles(const std::string& config_path);

// Adds their tables and problems to `file`, behind its own.
void AddFolderFiles(const std::string& config_path, ConfigFile* file);

}  // namespace muster::cli
