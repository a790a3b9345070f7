#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "src/base/error.h"

namespace muster::store {

// Errors on the way to a server, for all back ends.

// For the `errno` of a connection to `ip`, which is empty if it is not known. `listen_setting` says
// where the server listens, such as "bind in redis.conf". The kind is kUnavailable.
Error ConnectError(int number, std::string_view ip, std::string_view listen_setting);

// hiredis and libpq give only the words for an `errno`. Returns 0 if `text` has none that
// ConnectError knows.
int ConnectErrnoIn(std::string_view text);

// The server has closed or reset a connection.
Error HungUpError(std::string fact);

// Something answers, but not as Redis or PostgreSQL does.
Error WrongServerError(std::string fact);

// `library` is the name of its file.
Error LibraryMissingError(std::string_view library, std::string_view package);

// The errors of the hosts or addresses that one connection has tried.
class HostFailures {
 public:
  void Add(std::string host, const Error& error);
  bool empty() const { return failures_.empty(); }
  // Says how each host has failed. The code and the remedy are those of the first host that has
  // given a reason of its own, or else of the first host. The kind is that of the last host.
  Error Sum() const;

 private:
  struct Failure {
    std::string host;  // empty if the error names it
    Error error;
  };
  std::vector<Failure> failures_;
};

}  // namespace muster::store
