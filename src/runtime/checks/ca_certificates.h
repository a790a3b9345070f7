#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

// Reads and validates the PEM CA certificates of HTTPS health checks, without loading GnuTLS.

namespace muster::runtime {

// The size limit for a CA file. A typical system bundle has 0.2 MiB.
inline constexpr size_t kCaFileBytesMax = size_t{1} << 20;

// Returns whether `text` has at least one PEM certificate, and none is truncated or bad base64.
bool HasPemCertificates(std::string_view text);

// Reads a CA file, and fails unless it passes HasPemCertificates(). Blocks on disk I/O.
absl::StatusOr<std::string> ReadCaFile(const std::string& path);

// Returns a string that changes if the file is written or replaced, and is empty if it is missing.
std::string VersionOfFile(const std::string& path);

}  // namespace muster::runtime
