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
    kHttpStatus,   // the server responded with the HTTP status code in `number`
    kExitCode,     // `number` is the command's exit code
    kSystemError,  // `number` is the errno
    kOther,
  };

  bool is_well() const { return kind == Kind::kWell; }

  Kind kind = Kind::kWell;
  // Why the check failed, such as "connection refused", or empty on success. All cluster members
  // can see this text.
  std::string reason = {};
  int number = 0;
  std::string output = {};  // the end of a command's output; it can hold secrets
  // A detailed diagnosis with a suggested fix, if one was found while the check ran.
  Error cause = {};
  Address dialed = {};  // the address that an HTTP or tcp:PORT check could not connect to
  // True if MUSTER_DATASTORE was removed from the command's environment, because it contains a
  // password.
  bool lacks_datastore = false;
  uint8_t part = 0;  // the index of the failed check in CheckTarget::parts()
};

}  // namespace muster::runtime
