#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/model/check_options.h"
#include "src/model/json.h"

namespace muster::model {

// The limits of the interval between two health checks of a service.
inline constexpr Duration kEveryMin = Duration::Millis(100);
inline constexpr Duration kEveryMax = Duration::Seconds(3600);
inline constexpr Duration kStartPeriodMax = Duration::Seconds(int64_t{24} * 3600);
inline constexpr uint16_t kFailuresMax = 100;
// The largest load balancing weight of a service, which is the limit of HAProxy.
inline constexpr uint16_t kWeightMax = 256;

// What a user can set for a service, besides its name, port and tags.
struct ServiceAttributes {
  Address ip = {};  // the service's own IP; unset if it uses its member's address
  // The health check, such as "tcp" or "http:/PATH". The service is down until the check passes. If
  // this is empty, the application that registers the service reports its status.
  std::string check = {};
  CheckOptions check_options = {};
  Duration every = Duration::Seconds(2);
  // How many consecutive health checks must fail before the service is down. 0 selects the default.
  uint16_t failures = 0;
  uint16_t weight = 0;  // the load balancing weight; 0 if none was given
  // How long a new instance may fail its health check before it counts as broken.
  Duration start_period = Duration::Seconds(90);
};

// Converts a config file key such as "check-host" to its spelling in `source`: "--check-host" on
// the command line, or "check_host" in the API. Files in the data directory use the API's spelling.
std::string SpellKey(std::string_view key, CheckSource source);

// Describes one service attribute, so that the config file, the command line and the API share a
// single definition.
struct ServiceField {
  enum Subject : uint8_t { kService, kCheck };
  enum Setters : uint8_t { kConfigAndRun, kAlsoApi, kAlsoLibrary };

  std::string_view key;  // the attribute's name in the config file
  // Points to the struct field that stores the attribute. The field's type selects the parser.
  std::variant<std::string ServiceAttributes::*, uint16_t ServiceAttributes::*,
               Duration ServiceAttributes::*, Address ServiceAttributes::*,
               std::string CheckOptions::*, bool CheckOptions::*>
      member;
  Subject subject;
  Setters setters;
  const char* since;  // the release that added the attribute; null for 0.9.0 or earlier
  const char* value;  // the argument's name in --help, such as "FILE"; empty for a boolean flag
  const char* help;
  // For a numeric attribute: its upper limit, the suggested fix for a bad value, and how many bytes
  // of that value the error quotes.
  uint16_t max = 0;
  const char* remedy = "";
  size_t quoted_bytes = std::string::npos;

  bool is_switch() const { return *value == '\0'; }
  std::string json_key() const { return SpellKey(key, CheckSource::kApi); }
};

// Returns all attributes, in the order of `muster run --help`.
std::span<const ServiceField> ServiceFields();

// Parses the service attributes in the JSON object `values`, and ignores other keys. Health check
// attributes are parsed last, and parsing stops at the first error.
absl::Status ReadServiceFields(const Json& values, CheckSource source, ServiceAttributes* out);

// Returns the attributes that differ from their defaults, as a JSON object in the API's format.
Json WriteServiceFields(const ServiceAttributes& attributes);

}  // namespace muster::model
