#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/model/check_options.h"

namespace muster::runtime {

using model::CheckOptions;
using model::CheckSource;

// The server of a URL, or of a Host header.
struct WebHost {
  bool is_set() const { return !name.empty(); }
  bool is_localhost() const { return name == "localhost" || name == "localhost."; }

  std::string name = {};  // in lower case; an IP address has no brackets
  bool is_ip = false;
  Address address = {};   // the port, and also the IP address if `is_ip` is true
  std::string text = {};  // the value to send in the Host header
};

// The definition of a health check, as ParseCheck() returns it.
struct CheckTarget {
  enum class Kind : uint8_t { kTcp, kHttp, kExec, kNone, kList };
  Kind kind = Kind::kTcp;
  std::string text = {};  // kHttp: the path and the query; kExec: the command, for the shell
  // A healthy service is marked down after this many consecutive timeouts or bad responses.
  int failures = kFailures;
  // True if the service is not at the advertised address. This affects only error messages.
  bool has_own_address = false;
  CheckSource source = CheckSource::kConfigFile;

  // The fields from `has_tls` to `is_insecure` apply only to HTTP and HTTPS health checks.
  bool has_tls = false;
  // The server to connect to, if the check is a full URL. It defaults to the service's address.
  WebHost server = {};
  // The name for the Host header and for certificate verification. It defaults to `server`.
  WebHost host = {};
  std::vector<int> statuses = {};  // the healthy statuses; 200 to 399 if empty
  // The CA file's path, or PEM text if set through the API. If empty, the system's CAs are used.
  std::string ca = {};
  bool is_insecure = false;

  // The timeout for any kind of health check. By default, it is derived from the check interval.
  std::optional<Duration> timeout = {};

  uint16_t port = 0;                   // the PORT of tcp:PORT, or 0 to use the service's port
  std::string service = {};            // the service's name, for the environment of commands
  std::vector<CheckTarget> list = {};  // for kList: two or more checks, which must all pass

  // Returns the checks in `list`, or only this check if it is not a list.
  std::span<const CheckTarget> parts() const {
    return list.empty() ? std::span(this, 1) : std::span(list);
  }
  void SetService(const std::string& name, bool is_at_own_address);

  // Returns the name of the option "host", "ca", "insecure", "status" or "timeout" as it is spelled
  // in `source`, for error messages.
  std::string Option(std::string_view name) const;

  static constexpr int kFailures = 3;
  static constexpr size_t kListMax = 8;
  static constexpr size_t kStatusesMax = 8;
  static constexpr size_t kCaBytesMax = 4096;  // the size limit of the `ca` path or PEM text
};

// Splits a list of health checks, which is encoded as a JSON array of strings. If `text` is not
// such an array, it is returned as the only item.
std::vector<std::string> SplitChecks(std::string_view text);
// Returns whether `text` is an exec: health check, or a list that contains one.
bool RunsCommand(std::string_view text);

// Reads "tcp", "tcp:PORT", "http:/PATH", "https:/PATH", a URL, "exec:COMMAND", "none", or a list.
// Any other text is kBadCheck, and so is an option that affects no check. The result depends
// only on the arguments: for what depends on the host, call CheckCaFile() and CheckReach().
absl::StatusOr<CheckTarget> ParseCheck(std::string_view text, const CheckOptions& options = {},
                                       CheckSource source = CheckSource::kConfigFile);

// Reads the CA file, if the check names one. Call it once for a check from the config file or the
// command line. If the file goes bad later, the service is down.
absl::Status CheckCaFile(const CheckTarget& target);

// Returns kBadCheck unless the check connects only to this host or to the service's address, as
// checks from the API must. `service_ip` is unset if the service uses the host's address.
absl::Status CheckReach(const CheckTarget& target, const Address& service_ip);

// Whether all versions before 0.14.0 reject the check.
bool IsUnknownToOlderAgents(std::string_view text);

// Whether version 0.9.0 would misread or refuse the check.
bool IsNewKindOfCheck(std::string_view text, const CheckOptions& options);

}  // namespace muster::runtime
