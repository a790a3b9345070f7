#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "src/base/error.h"

namespace muster::store {

// The connection errors that the datastore backends share.

// Converts the `errno` of a failed connection into an error of the kind kUnavailable. `ip` is empty
// if it is unknown. `listen_setting`, such as "bind in redis.conf", appears in the suggested fix.
Error ConnectError(int number, std::string_view ip, std::string_view listen_setting);

// Recovers the `errno` from an error message, because hiredis and libpq report only text. Returns 0
// if `text` does not contain the strerror() text of a known connection error.
int ConnectErrnoIn(std::string_view text);

// Returns the error for a connection that the server has closed or reset.
Error HungUpError(std::string fact);

// Returns the error for a server that responds, but not in the Redis or PostgreSQL protocol.
Error WrongServerError(std::string fact);

// Returns the error for a shared library that cannot be loaded. `library` is its file name, and
// `package` is the Debian package that provides it.
Error LibraryMissingError(std::string_view library, std::string_view package);

// Collects the error of each host or address that a datastore client tries, so that a failed
// connection attempt can be reported as a single error.
class HostFailures {
 public:
  void Add(std::string host, const Error& error);
  bool empty() const { return failures_.empty(); }
  // Returns one error that lists the failures. Add() must have been called at least once. The error
  // code and the suggested fix come from the most informative failure: a server's rejection, or
  // else a network error, or else a read-only standby. Error::kind comes from the last failure.
  Error Sum() const;

 private:
  struct Failure {
    std::string host;  // empty if the error already names the host
    Error error;
  };
  std::vector<Failure> failures_;
};

}  // namespace muster::store
