#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

// The CA certificates of a check, as text. Nothing here loads GnuTLS.

namespace muster::runtime {

// The CA certificates of a system have 0.2 MiB.
inline constexpr size_t kCaFileBytesMax = size_t{1} << 20;

// Whether the text has a certificate, and none that is cut short or is not base64.
bool HasPemCertificates(std::string_view text);

// The text of a file that has such certificates.
absl::StatusOr<std::string> ReadCaFile(const std::string& path);

// Changes if the file is written or replaced. Empty if there is no such file.
std::string VersionOfFile(const std::string& path);

}  // namespace muster::runtime
