#pragma once

#include <string_view>

#include "src/base/error.h"

namespace muster::runtime {

// Whether this process runs in a restricted unit of systemd, such as tools/debian/muster.service.
bool IsInSandbox();

// Searches `text`, a failed program's command or output, for signs of a systemd sandbox
// restriction. Returns that restriction and how to lift it, or an OK Error. The result never quotes
// `text`.
Error FindSandboxLimit(std::string_view text);

}  // namespace muster::runtime
