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
  Address address = {};   // the IP address, if it is one, and the port
  std::string text = {};  // for the Host header
};

// How to find out whether a program serves.
struct CheckTarget {
  enum class Kind : uint8_t { kTcp, kHttp, kExec, kNone, kList };
  Kind kind = Kind::kTcp;
  std::string text = {};  // kHttp: the path and the query; kExec: the command, for the shell
  // So many time-outs or bad answers in a row take down a service that was well.
  int failures = kFailures;
  // The service is not at the advertised address. Only the texts of causes depend on it.
  bool has_own_address = false;
  CheckSource source = CheckSource::kConfigFile;

  // For kHttp.
  bool has_tls = false;
  WebHost server = {};             // of a whole URL; unset: the address and port of the service
  WebHost host = {};               // for the Host header and the certificate; unset: the server
  std::vector<int> statuses = {};  // empty: 200 to 399
  std::string ca = {};             // as in CheckOptions; empty: the system's CA certificates
  bool is_insecure = false;

  // For all kinds. Unset: it follows from the time between two checks.
  std::optional<Duration> timeout = {};

  uint16_t port = 0;                   // of tcp:PORT; 0: that of the service
  std::string service = {};            // its name, for the environment of commands
  std::vector<CheckTarget> list = {};  // for kList: two or more checks, which must all pass

  // The checks of a list, or else this one.
  std::span<const CheckTarget> parts() const {
    return list.empty() ? std::span(this, 1) : std::span(list);
  }
  void SetService(const std::string& name, bool is_at_own_address);

  // The option "host", "ca", "insecure", "status" or "timeout", as the source spells it.
  std::string Option(std::string_view name) const;

  static constexpr int kFailures = 3;
  static constexpr size_t kListMax = 8;
  static constexpr size_t kStatusesMax = 8;
  static constexpr size_t kCaBytesMax = 4096;  // of a path, or of PEM text from the API
};

// Several checks are passed around and saved as one text, which is a JSON array of strings. Returns
// its items. Any other text is the only item.
std::vector<std::string> SplitChecks(std::string_view text);
// Whether one of the checks is an exec: check.
bool RunsCommand(std::string_view text);

// Reads "tcp", "tcp:PORT", "http:/PATH", "https:/PATH", a URL, "exec:COMMAND", "none", or a list.
// Any other text is kBadCheck, and so is an option that affects no check. The result depends
// only on the arguments: for what depends on the host, call CheckCaFile() and CheckReach().
absl::StatusOr<CheckTarget> ParseCheck(std::string_view text, const CheckOptions& options = {},
                                       CheckSource source = CheckSource::kConfigFile);

// Reads the CA file, if the check names one. Call it once for a check from the config file or the
// command line. If the file goes bad later, the service is down.
absl::Status CheckCaFile(const CheckTarget& target);

// The rule for the API: a check reaches only this host, or the address of the service. kBadCheck
// otherwise. `service_ip` is unset if the service has the address of the host.
absl::Status CheckReach(const CheckTarget& target, const Address& service_ip);

// Whether all versions before 0.14.0 reject the check.
bool IsUnknownToOlderAgents(std::string_view text);

// Whether version 0.9.0 would misread or refuse the check.
bool IsNewKindOfCheck(std::string_view text, const CheckOptions& options);

}  // namespace muster::runtime
