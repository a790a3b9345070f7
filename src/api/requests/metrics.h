#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "src/api/access/certificate.h"
#include "src/api/context/call.h"
#include "src/api/context/change_logs.h"
#include "src/api/offer/backend.h"
#include "src/api/requests/limit_use.h"

namespace muster::api {

inline constexpr char kMetricsContentType[] = "text/plain; version=0.0.4; charset=utf-8";

// Later zones, in the order of their names, share the label "(other)".
inline constexpr size_t kZoneLabelsMax = 64;

// All metrics of this agent, in the text format of Prometheus. Counters start at 0 in each run. No
// label names a member, so the number of series has a limit. Without a datastore there are no
// `muster_store_*` metrics.
std::string MetricsText(const Backend& backend, const EventCounts& events,
                        const Validity& certificate, const std::vector<LimitUse>& limits = {},
                        const OpenQueries& queries = {}, const ResultCounts& consul_requests = {});

}  // namespace muster::api
