#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/base/time.h"
#include "src/member/model/service_directory.h"
#include "src/model/names.h"
#include "src/wire/level.h"
#include "src/wire/message.h"

namespace muster::member {

// A service of a member, as other members see it. Without the member: its event says who it is.
using Service = model::ServiceInstance;
// At most model::ServiceDirectory::kPerHostMax.
using model::ServiceSet;

// The statuses that a service of this host can have.
inline constexpr auto kStatusNames = std::span(model::kServiceStatuses).first<3>();

inline constexpr char kWhyUnknown[] =
    "this agent cannot read what the member says; upgrade this agent";

// Longer reasons are cut.
inline constexpr size_t kReasonBytesMax = 100;

// kBadService: other members would refuse a service with this name, port or tags.
absl::Status CheckService(std::string_view name, uint16_t port, const wire::Tags& tags);

// Whether any of them has an address of its own.
bool HasOwnAddress(const ServiceSet& services);
bool HasWeight(const ServiceSet& services);
// False if 1.0.0 would skip a part of the set, and so could not build it from a change.
bool CanBePatched(const ServiceSet& services);
// From this level on, members read all of the set.
wire::Level LevelOf(const ServiceSet& services);

// The set as it travels. Times travel as ages, so the clocks of the hosts need not agree.
std::string EncodeServices(ServiceSet services, TimePoint now);
// `sent_at`: when the bytes were made, on this host's clock. Nullopt: they are no valid set.
std::optional<ServiceSet> DecodeServices(std::string_view bytes, TimePoint sent_at);

// The services in which two sets differ, as they travel. `old` was encoded at `then`. Both times
// are whole milliseconds, and no service of a set is younger than its time.
std::string EncodeServiceChange(const ServiceSet& old, TimePoint then, const ServiceSet& services,
                                TimePoint now);
// Makes EncodeServices(services, now) from EncodeServices(old, then) and that change. Empty: the
// bytes are not valid, or do not fit together. A core::events::ApplyChange.
std::string ApplyServiceChange(std::string_view old, std::string_view change);

}  // namespace muster::member
