#include "src/core/events/match_report.h"

#include <cstdint>
#include <iterator>
#include <set>

#include "src/base/hash.h"

namespace muster::core::events {
namespace {

std::set<HostId> ReportableMembers(const MemberTable& table, const HostId& peer, uint64_t first) {
  std::set<HostId> ids;
  for (const MemberView& member : table.all()) {
    if (!member.is_up() || member.id() == table.self().id() || member.id() == peer) continue;
    if (member.id().hi < first) continue;
    if (ids.size() == kReportedMax && *ids.rbegin() < member.id()) continue;
    ids.insert(member.id());
    if (ids.size() > kReportedMax) ids.erase(std::prev(ids.end()));
  }
  return ids;
}

uint64_t ChecksumOfIds(const std::set<HostId>& ids) {
  uint64_t checksum = 0;
  for (const HostId& id : ids) checksum = HashCombine(checksum, id.hi);
  return checksum;
}

}  // namespace

[[gnu::cold]] MatchReport EncodeMatches(const MemberTable& table, const HostId& receiver,
                                        const ReportRequest& request,
                                        const std::function<bool(const HostId&)>& is_matched) {
  const std::set<HostId> ids = ReportableMembers(table, receiver, request.first);
  MatchReport report = {.checksum = ChecksumOfIds(ids)};
  uint64_t bit = 1;
  for (const HostId& id : ids) {
    if (is_matched(id)) report.members |= bit;
    bit <<= 1;
  }
  return report;
}

std::vector<HostId> DecodeMatches(const MemberTable& table, const HostId& sender,
                                  const ReportRequest& request, const MatchReport& report) {
  std::vector<HostId> matched;
  if (report.members == 0) return matched;
  const std::set<HostId> ids = ReportableMembers(table, sender, request.first);
  if (report.checksum != ChecksumOfIds(ids)) return matched;
  uint64_t bit = 1;
  for (const HostId& id : ids) {
    if ((report.members & bit) != 0) matched.push_back(id);
    bit <<= 1;
  }
  return matched;
}

}  // namespace muster::core::events
