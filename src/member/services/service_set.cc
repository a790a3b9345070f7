#include "src/member/services/service_set.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/core/guest_ports.h"
#include "src/member/services/error_codes.h"
#include "src/model/error_codes.h"
#include "src/model/service_fields.h"
#include "src/wire/attributes.h"
#include "src/wire/limits.h"

namespace muster::member {
namespace {

using model::Listing;
using model::Phase;

// The listing and the condition of an instance in one byte. 1.0.0 preserves the byte, and reads any
// value but 0 as Listing::kStays if the instance is down.
struct ListingByte {
  // Bits 0 to 2: a Listing, or a Phase that implies Listing::kStays, or one of these two.
  static constexpr uint8_t kOverdue = 6;               // and broken
  static constexpr uint8_t kOverdueInMaintenance = 7;  // and stopped
  static constexpr uint8_t kStateMask = 7;
  static constexpr uint8_t kInferred = 8;
  static constexpr int kCrashesShift = 4;

  static bool IsPhase(uint8_t state) {
    return state >= static_cast<uint8_t>(Phase::kStarting) &&
           state <= static_cast<uint8_t>(Phase::kBroken);
  }

  static uint8_t Of(const Service& service) {
    const model::Condition& condition = service.condition;
    auto state = static_cast<uint8_t>(static_cast<uint8_t>(service.listing) & kStateMask);
    const auto phase = static_cast<uint8_t>(condition.phase.value_or(Phase::kHealthy));
    if (service.listing != Listing::kExpires && IsPhase(phase)) {
      state = phase;
      if (condition.is_overdue && condition.phase == Phase::kBroken) state = kOverdue;
      if (condition.is_overdue && condition.phase == Phase::kStopped) state = kOverdueInMaintenance;
    }
    return static_cast<uint8_t>(state | (condition.has_inferred_crashes ? kInferred : 0) |
                                condition.crashes << kCrashesShift);
  }

  static void Read(uint8_t byte, Service* service) {
    model::Condition& condition = service->condition;
    const uint8_t state = byte & kStateMask;
    condition.crashes = byte >> kCrashesShift;
    condition.has_inferred_crashes = (byte & kInferred) != 0;
    condition.is_overdue = state >= kOverdue;
    if (IsPhase(state)) condition.phase = static_cast<Phase>(state);
    if (state >= kOverdue) condition.phase = state == kOverdue ? Phase::kBroken : Phase::kStopped;
    service->listing =
        IsPhase(state) || state >= kOverdue ? Listing::kStays : static_cast<Listing>(state);
  }
};

// The phase of an instance whose listing byte must be 0, because it has ended; 0 for none.
uint8_t EndedPhaseOf(const Service& service) {
  if (service.listing != Listing::kExpires) return 0;
  return static_cast<uint8_t>(service.condition.phase.value_or(Phase::kHealthy));
}

bool HasListing(const ServiceSet& services) {
  return !CanBePatched(services) || std::ranges::any_of(services, [](const Service& each) {
    return ListingByte::Of(each) != 0;
  });
}

// Two sorted lists: the services at the address of their member, then those with their own.
// Then the weights of all, their listings, and the phases of those that have ended. `kKind` says
// how they are encoded.
struct Message {
  static constexpr uint8_t kKind = 1;
  ServiceSet services;

  template <typename Fields>
  void Visit(Fields& f) {
    const bool has_listing = HasListing(services);
    const bool needs_weights = has_listing || HasWeight(services);
    const auto rest = std::stable_partition(services.begin(), services.end(),
                                            [](const Service& each) { return !each.ip.is_set(); });
    ServiceSet addressed(std::make_move_iterator(rest), std::make_move_iterator(services.end()));
    services.erase(rest, services.end());
    ResizeTo(f, &services, model::ServiceDirectory::kPerHostMax);
    for (Service& service : services) VisitService(f, service);
    // Versions before 0.10.0 end here. So they miss these services, and show no wrong address.
    if (!f.Continues(!addressed.empty() || needs_weights)) return;
    ResizeTo(f, &addressed, model::ServiceDirectory::kPerHostMax);
    for (Service& service : addressed) {
      VisitService(f, service);
      std::array<uint8_t, 16> ip = service.ip.bytes();
      for (uint8_t& byte : ip) f.Fixed(byte);
      service.ip = Address::V6(ip, 0);
      f.Check(!service.ip.is_unspecified());
    }
    ServiceSet all;
    std::ranges::merge(services, addressed, std::back_inserter(all), &Service::IsBefore);
    services = std::move(all);
    // Versions before 0.11.0 end here.
    if (!f.Continues(needs_weights)) return;
    for (Service& service : services) {
      f.Number(service.weight);
      f.Check(service.weight <= model::kWeightMax);
    }
    // Versions before 0.14.0 end here.
    if (!f.Continues(has_listing)) return;
    for (Service& service : services) {
      uint8_t listing = ListingByte::Of(service);
      f.Number(listing);
      ListingByte::Read(listing, &service);
    }
    // Versions before 1.1.0 end here.
    if (!f.Continues(!CanBePatched(services))) return;
    for (Service& service : services) {
      uint8_t phase = EndedPhaseOf(service);
      f.Number(phase);
      if (service.listing == Listing::kExpires && ListingByte::IsPhase(phase)) {
        service.condition.phase = static_cast<Phase>(phase);
      }
    }
  }

 private:
  template <typename Fields>
  static void VisitService(Fields& f, Service& service) {
    f.Text(service.name, wire::limits::kNameBytesMax);
    f.Number(service.port);
    auto status = static_cast<uint64_t>(service.status);
    f.Number(status);
    status = std::min(status, static_cast<uint64_t>(model::ServiceStatus::kUnknown));
    service.status = static_cast<model::ServiceStatus>(status);
    f.Text(service.reason, kReasonBytesMax);
    f.Since(service.since);
    ResizeTo(f, &service.tags, wire::limits::kTagsMax);
    for (auto& [key, value] : service.tags) {
      f.Text(key, wire::limits::kTagBytesMax);
      f.Text(value, wire::limits::kTagBytesMax);
    }
  }
  // Writes the size of the list, or reads it.
  template <typename Fields, typename List>
  static void ResizeTo(Fields& f, List* list, size_t max) {
    size_t size = list->size();
    f.Number(size);
    f.Check(size <= max);
    list->resize(std::min(size, max));
  }
};

// Changes with another encoding need a level: members must make the same bytes from them.
struct SetChange {
  static constexpr uint8_t kKind = 2;
  struct Place {
    uint8_t index = 0;  // in the old set

    template <typename Fields>
    void Visit(Fields& f) {
      f.Number(index);
    }
  };
  TimePoint then;              // the ages in the old set count from here
  std::vector<Place> dropped;  // services that are gone or different; ascending
  Message added;               // services that are new or different

  template <typename Fields>
  void Visit(Fields& f) {
    f.Since(then);
    f.List(dropped, model::ServiceDirectory::kPerHostMax);
    added.Visit(f);
  }
};

// The rules for members hold for services as well.
wire::Attributes AttributesOf(std::string_view name, uint16_t port, const wire::Tags& tags) {
  wire::Attributes attributes;
  attributes.name = name;
  attributes.address = Address::V4(0x7f000001, port);
  attributes.tags = tags;
  return attributes;
}

bool IsPrintable(std::string_view text) {
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return static_cast<uint8_t>(c) >= ' ' && c != 0x7f; });
}

bool IsValid(const Service& service) {
  const wire::Attributes attributes = AttributesOf(service.name, service.port, service.tags);
  return wire::FindFault(attributes) == wire::AttributesFault::kNone && IsPrintable(service.reason);
}

bool IsValidSet(const ServiceSet& all) {
  const bool is_sorted =
      std::adjacent_find(all.begin(), all.end(), [](const Service& a, const Service& b) {
        return !a.IsBefore(b);
      }) == all.end();
  return all.size() <= model::ServiceDirectory::kPerHostMax && is_sorted &&
         std::all_of(all.begin(), all.end(), IsValid);
}

const char* RemedyForService(wire::AttributesFault fault) {
  switch (fault) {
    case wire::AttributesFault::kNameLength:
    case wire::AttributesFault::kNameText:
      return "choose another name";
    case wire::AttributesFault::kTagCount:
      return "remove some tags";
    case wire::AttributesFault::kTagBytes:
      return "shorten its tags, or remove some";
    case wire::AttributesFault::kTagOrder:
      return "give each tag key only once";
    default:
      return "correct that tag";
  }
}

}  // namespace

absl::Status CheckService(std::string_view name, uint16_t port, const wire::Tags& tags) {
  if (port == 0) {
    return Error(errors::kBadService, "port 0 is not valid", "use a port from 1 to 65535");
  }
  const wire::Attributes attributes = AttributesOf(name, port, tags);
  const wire::AttributesFault fault = wire::FindFault(attributes);
  if (fault == wire::AttributesFault::kNone) return absl::OkStatus();
  const auto twice = std::ranges::adjacent_find(tags, {}, &wire::Tags::value_type::first);
  const std::string fact = fault == wire::AttributesFault::kTagOrder && twice != tags.end()
                               ? "the tag '" + twice->first + "' is given twice"
                               : wire::CheckAttributes(attributes);
  return Error(errors::kBadService, absl::StrCat("service '", ToAbsl(name), "': ", fact),
               RemedyForService(fault));
}

bool HasOwnAddress(const ServiceSet& services) {
  return std::ranges::any_of(services, [](const Service& each) { return each.ip.is_set(); });
}

bool HasWeight(const ServiceSet& services) {
  return std::ranges::any_of(services, [](const Service& each) { return each.weight != 0; });
}

bool CanBePatched(const ServiceSet& services) {
  return std::ranges::all_of(services, [](const Service& each) { return EndedPhaseOf(each) == 0; });
}

wire::Level LevelOf(const ServiceSet& services) {
  if (HasListing(services)) return wire::Level::kSeventh;
  if (HasWeight(services)) return wire::Level::kFifth;
  return HasOwnAddress(services) ? wire::Level::kFourth : wire::Level::kFirst;
}

std::string EncodeServices(ServiceSet services, TimePoint now) {
  std::string bytes;
  core::Encode(now, Message{std::move(services)}, &bytes);
  return bytes;
}

std::optional<ServiceSet> DecodeServices(std::string_view bytes, TimePoint sent_at) {
  Message message;
  if (!core::Decode(sent_at, bytes, &message) || !IsValidSet(message.services)) return std::nullopt;
  for (Service& service : message.services) {
    if (service.status == model::ServiceStatus::kUnknown) service.reason = kWhyUnknown;
  }
  return std::move(message.services);
}

std::string EncodeServiceChange(const ServiceSet& old, TimePoint then, const ServiceSet& services,
                                TimePoint now) {
  const auto lacks = [](const ServiceSet& set, const Service& service) {
    return std::find(set.begin(), set.end(), service) == set.end();
  };
  SetChange change;
  change.then = then;
  for (size_t i = 0; i < old.size(); ++i) {
    if (lacks(services, old[i])) change.dropped.push_back({static_cast<uint8_t>(i)});
  }
  for (const Service& service : services) {
    if (lacks(old, service)) change.added.services.push_back(service);
  }
  std::string bytes;
  core::Encode(now, std::move(change), &bytes);
  return bytes;
}

std::string ApplyServiceChange(std::string_view old, std::string_view change) {
  constexpr TimePoint kAnyTime = TimePoint::FromMicros(int64_t{1} << 50);  // only ages count
  SetChange read;
  Message before;
  if (!core::Decode(kAnyTime, change, &read) || !core::Decode(read.then, old, &before)) return "";
  ServiceSet services = std::move(read.added.services);
  auto dropped = read.dropped.begin();
  for (size_t i = 0; i < before.services.size(); ++i) {
    if (dropped != read.dropped.end() && dropped->index == i) {
      ++dropped;
    } else {
      services.push_back(std::move(before.services[i]));
    }
  }
  std::sort(services.begin(), services.end(),
            [](const Service& a, const Service& b) { return a.IsBefore(b); });
  if (dropped != read.dropped.end() || !IsValidSet(services)) return "";
  return EncodeServices(std::move(services), kAnyTime);
}

}  // namespace muster::member
