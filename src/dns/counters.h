#pragma once

#include <cstdint>

namespace muster::dns {

// The DNS server's metrics. Each query increments exactly one of `found`, `missing`, `stale`,
// `refused` and `failed`, and may also increment `truncated`.
struct Counters {
  uint64_t found = 0;    // NOERROR responses, with or without records
  uint64_t missing = 0;  // NXDOMAIN responses
  uint64_t stale = 0;    // NOERROR or NXDOMAIN responses that were based on possibly stale data
  uint64_t refused = 0;  // malformed queries, or those with an unsupported domain, class or opcode
  uint64_t failed = 0;   // SERVFAIL responses, sent while the agent does not have its data yet
  uint64_t truncated = 0;  // responses in which not all records fit
};

}  // namespace muster::dns
