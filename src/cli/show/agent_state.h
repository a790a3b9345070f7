#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "src/api/schema/schema.h"

namespace muster::cli {

// "on, key 3f9a12bc", and what is wrong with it.
std::string FormatEncryption(const api::EncryptionAnswer& encryption);

// One text for each host that has no key in common with the agent: which host, and what to do.
std::vector<std::string> FormatStrangers(const api::EncryptionAnswer& encryption, int64_t now_us);

// "redis://10.0.0.9:6379/0: ok for 12m", "...: failing for 3m: connection refused", or "none".
// Escaped for a terminal.
std::string FormatStore(const api::StoreAnswer& store, int64_t now_us);

}  // namespace muster::cli
