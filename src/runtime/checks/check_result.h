#pragma once

#include <cstdint>
#include <string>

#include "src/base/address.h"
#include "src/base/error.h"

namespace muster::runtime {

// How one check of a service ended.
struct CheckResult {
  enum class Kind : uint8_t {
    kWell,
    kRefused,      // the connection
    kTimedOut,     // the connection, the response or the command
    kNotHttp,      // the response
    kHungUp,       // before the response
    kHttpStatus,   // `number` is the status
    kExitCode,     // `number` is the command's exit code
    kSystemError,  // `number` is the errno
    kOther,
  };

  bool is_well() const { return kind == Kind::kWell; }

  Kind kind = Kind::kWell;
  std::string reason = {};  // for all members, such as "connection refused"; empty if it is well
  int number = 0;
  std::string output = {};       // the end of a command's output; it can hold secrets
  Error cause = {};              // if the check itself has found it
  Address dialed = {};           // by an HTTP or tcp:PORT check that could not connect
  bool lacks_datastore = false;  // as in ProgramRun::Result
  uint8_t part = 0;              // which of CheckTarget::parts() has failed
};

}  // namespace muster::runtime
