#pragma once

#include <cstdint>
#include <string>

#include "src/base/address.h"
#include "src/base/error.h"

namespace muster::runtime {

// The result of one health check.
struct CheckResult {
  enum class Kind : uint8_t {
    kWell,
    kRefused,      // the connection was refused
    kTimedOut,     // the connection, the response or the command timed out
    kNotHttp,      // the response was not HTTP
    kHungUp,       // the server closed the connection without responding
    kHttpStatus,   // `number` is the status
    kExitCode,     // `number` is the command's exit code
    kSystemError,  // `number` is the errno
    kOther,
  };

  bool is_well() const { return kind == Kind::kWell; }

  Kind kind = Kind::kWell;
  std::string reason = {};  // shown to all members, e.g. "connection refused"; empty on success
  int number = 0;
  std::string output = {};       // the end of a command's output; it can hold secrets
  Error cause = {};              // set if the check itself diagnosed the failure
  Address dialed = {};           // the address that an HTTP or tcp:PORT check could not connect to
  bool lacks_datastore = false;  // MUSTER_DATASTORE was withheld from the command
  uint8_t part = 0;              // the index of the failed check in CheckTarget::parts()
};

}  // namespace muster::runtime
