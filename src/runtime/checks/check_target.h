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

// A host name or IP address with a port, as parsed from a URL or from the value of a Host header.
struct WebHost {
  bool is_set() const { return !name.empty(); }
  bool is_localhost() const { return name == "localhost" || name == "localhost."; }

  // The host name in lower case, or an IP address without brackets.
  std::string name = {};
  bool is_ip = false;
  Address address = {};   // the port, and also the IP address if `is_ip` is true
  std::string text = {};  // the value to send in the Host header
};

// The definition of a health check, as ParseCheck() returns it.
struct CheckTarget {
  enum class Kind : uint8_t { kTcp, kHttp, kExec, kNone, kList };
  Kind kind = Kind::kTcp;
  std::string text = {};  // the URL path and query for kHttp, or the shell command for kExec
  // A healthy service is marked down after this many consecutive timeouts or bad responses.
  int failures = kFailures;
  // True if the service has an IP address other than the host's advertised address, as in a
  // container. This affects only error messages.
  bool has_own_address = false;
  CheckSource source = CheckSource::kConfigFile;

  // The fields from `has_tls` to `is_insecure` apply only to HTTP and HTTPS health checks.
  bool has_tls = false;
  // The server to connect to, if the check is a full URL. It defaults to the service's address.
  WebHost server = {};
  // The name for the Host header and for certificate verification. It defaults to `server`.
  WebHost host = {};
  std::vector<int> statuses = {};  // the healthy statuses; 200 to 399 if empty
  // The CA certificates to trust: a file path, or PEM text if the check was set through the API. If
  // it is empty, the system's CAs are used.
  std::string ca = {};
  bool is_insecure = false;

  // The timeout for any kind of health check. By default, it is derived from the check interval.
  std::optional<Duration> timeout = {};

  uint16_t port = 0;  // the PORT of tcp:PORT, or 0 to use the service's port
  // The service's name, which an exec: check receives in its environment.
  std::string service = {};
  std::vector<CheckTarget> list = {};  // for kList: two or more checks, which must all pass

  // Returns the checks in `list`, or only this check if it is not a list.
  std::span<const CheckTarget> parts() const {
    return list.empty() ? std::span(this, 1) : std::span(list);
  }
  void SetService(const std::string& name, bool is_at_own_address);

  // Returns the name of the option "host", "ca", "insecure", "status" or "timeout" for an error
  // message. The spelling depends on whether the check was defined in the config file, on the
  // command line or through the API.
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

// Parses a health check: "tcp", "tcp:PORT", "http:/PATH", "https:/PATH", a URL, "exec:COMMAND",
// "none", or a JSON array of checks. Fails with kBadCheck for any other text, and for an option
// that affects no check. It does not inspect this host's files or addresses; CheckCaFile() and
// CheckReach() do.
absl::StatusOr<CheckTarget> ParseCheck(std::string_view text, const CheckOptions& options = {},
                                       CheckSource source = CheckSource::kConfigFile);

// Validates the health check's CA file, if it has one. Call it once when a check is loaded from the
// config file or the command line. If the file becomes invalid later, the health check fails and
// the service is marked down. Blocks on disk I/O.
absl::Status CheckCaFile(const CheckTarget& target);

// Enforces the rule that a health check set through the API may connect only to this host or to the
// service's address. Returns kBadCheck for any other destination. `service_ip` is unset if the
// service uses the host's address.
absl::Status CheckReach(const CheckTarget& target, const Address& service_ip);

// Returns whether the health check `text` uses syntax that agents before 0.14.0 reject: "none",
// "tcp:PORT" or a list.
bool IsUnknownToOlderAgents(std::string_view text);

// Returns whether an agent of version 0.9.0 would misinterpret or reject this health check.
bool IsNewKindOfCheck(std::string_view text, const CheckOptions& options);

}  // namespace muster::runtime
