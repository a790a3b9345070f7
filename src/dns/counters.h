#pragma once

#include <cstdint>

namespace muster::dns {

// The DNS server's metrics. Each query increments exactly one of the first five counters.
struct Counters {
  uint64_t found = 0;      // NOERROR, with or without records
  uint64_t missing = 0;    // NXDOMAIN
  uint64_t stale = 0;      // NOERROR or NXDOMAIN from possibly stale data
  uint64_t refused = 0;    // an unsupported domain, class or opcode, or a malformed query
  uint64_t failed = 0;     // SERVFAIL: the names are not known yet
  uint64_t truncated = 0;  // responses in which not all records fit
};

}  // namespace muster::dns
