#pragma once

#include <string_view>

#include "src/base/error.h"

namespace muster::runtime {

// Returns whether this process runs in a sandboxed systemd unit (one with NoNewPrivileges), such as
// tools/debian/muster.service.
bool IsInSandbox();

// Searches `text`, a failed program's command line or output, for signs of a systemd sandbox
// restriction. Returns that restriction and how to lift it, or an Error whose ok() is true if there
// is no sign. The result never quotes `text`, which can contain secrets.
Error FindSandboxLimit(std::string_view text);

}  // namespace muster::runtime
