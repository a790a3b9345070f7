#pragma once

#include <cstdint>
#include <string>

namespace muster::model {

// The unvalidated options of a health check. An empty string means that the option was not given.
struct CheckOptions {
  std::string host = {};  // the Host header, and the name that the certificate must match
  // The CA certificates to trust: the path of a PEM file, or the PEM text itself if the check was
  // registered through the API.
  std::string ca = {};
  std::string status = {};   // the expected HTTP status
  bool is_insecure = false;  // if true, the server's TLS certificate is not verified
  std::string timeout = {};  // the time limit, such as "2s"; also applies to non-HTTP checks

  friend bool operator==(const CheckOptions&, const CheckOptions&) = default;
};

// Where a health check was defined. Checks from the API may not run commands or read files. Error
// messages also use the source to spell an option, as in "--check-host" or "check_host".
enum class CheckSource : uint8_t { kConfigFile, kCommandLine, kApi };

}  // namespace muster::model
