#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "src/base/ids.h"
#include "src/core/events/messages.h"
#include "src/core/members/member_table.h"

// Encodes a set of members as a MatchReport, which fits into a datagram beside a full page of
// marks.
//
// The sender and the receiver each sort the ids of all other members that are up, and keep the
// kReportedMax ids that follow the start of the request. A report has one bit for each of these
// members, and a checksum of their ids. It is ignored unless the receiver has the same ids, so a
// different member list or a response to an earlier request cannot be misread.

namespace muster::core::events {

inline constexpr size_t kReportedMax = 64;

// Returns a report for `receiver` that names the members for which `is_matched` returns true.
MatchReport EncodeMatches(const MemberTable& table, const HostId& receiver,
                          const ReportRequest& request,
                          const std::function<bool(const HostId&)>& is_matched);

// Returns the members that `sender` has named in its response to `request`.
std::vector<HostId> DecodeMatches(const MemberTable& table, const HostId& sender,
                                  const ReportRequest& request, const MatchReport& report);

}  // namespace muster::core::events
