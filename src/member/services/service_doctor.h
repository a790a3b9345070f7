#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "src/base/error.h"
#include "src/member/model/findings.h"
#include "src/wire/level.h"

namespace muster::member {

// A local service that is down, as `muster doctor` reports it.
struct DownService {
  std::string name;    // the service's name and port
  std::string reason;  // why the service is down, as other members see it; can be empty
  Error cause;         // details that are not published to other members; can be empty
};

// `muster doctor` lists at most this many down services by name, and only counts the rest.
inline constexpr size_t kDownServicesNamed = 5;

// Returns the `services` row of `muster doctor`. Of the `total` local services, `down` are down,
// and `named` describes the first few of those.
// `expected` describes those that are down as planned.
model::Finding ServicesRow(const std::vector<DownService>& named, size_t down, size_t total,
                           const std::vector<std::string>& expected = {});

// Returns a `muster doctor` warning that not all members can see the local services whose IP
// differs from this host's, because `member` supports only the older protocol version `level`.
model::Finding UnseenAddressesRow(const std::string& member, wire::Level level);

// Returns a `muster doctor` note that this host publishes no load balancing weights, because
// `member` runs a release that does not support weights.
model::Finding HiddenWeightsRow(const std::string& member);

}  // namespace muster::member
