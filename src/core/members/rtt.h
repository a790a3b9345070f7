#pragma once

#include "src/base/time.h"
#include "src/core/members/member_table.h"

namespace muster::core {

// The estimator of RFC 6298 in two 16-bit fields, in units of 8 us (at most 524 ms):
//   first sample: srtt = r, rttvar = r/2
//   then: rttvar += (|srtt - r| - rttvar)/4, srtt += (r - srtt)/8
void AddRttSample(Duration rtt, MemberView* member);

// srtt; zero if never measured.
Duration SmoothedRtt(const MemberView& member);

// rttvar; zero if never measured.
Duration RttDeviation(const MemberView& member);

// clamp(srtt + 4 rttvar, min, max); max if never measured.
Duration AckTimeout(const MemberView& member, Duration min, Duration max);

}  // namespace muster::core
