#pragma once

#include <cstdint>
#include <string>

namespace muster::model {

// The unvalidated options of a health check. An empty string means that the option was not given.
struct CheckOptions {
  std::string host = {};     // the Host header, and the name that the certificate must match
  std::string ca = {};       // the path of a PEM file; from the API, the PEM text itself
  std::string status = {};   // the expected HTTP status
  bool is_insecure = false;  // the certificate is not verified
  std::string timeout = {};  // a duration; the only option that is not specific to HTTP

  friend bool operator==(const CheckOptions&, const CheckOptions&) = default;
};

// Where a health check was defined. This determines what the check may do, and how error messages
// spell its options.
enum class CheckSource : uint8_t { kConfigFile, kCommandLine, kApi };

}  // namespace muster::model
