#include "src/agent/services/service_set.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/core/guest_ports.h"
#include "src/wire/attributes.h"
#include "src/wire/limits.h"

namespace muster::agent {
namespace {

// The services in the order of their bytes. `kKind` says how they are encoded.
struct Message {
  static constexpr uint8_t kKind = 1;
  ServiceSet services;

  template <typename Fields>
  void Visit(Fields& f) {
    ResizeTo(f, &services, api::ServiceDirectory::kPerHostMax);
    for (Service& service : services) {
      f.Text(service.name, wire::limits::kNameBytesMax);
      f.Number(service.port);
      auto status = static_cast<uint64_t>(service.status);
      f.Number(status);
      status = std::min(status, static_cast<uint64_t>(api::ServiceStatus::kUnknown));
      service.status = static_cast<api::ServiceStatus>(status);
      f.Text(service.reason, kReasonBytesMax);
      f.Since(service.since);
      ResizeTo(f, &service.tags, wire::limits::kTagsMax);
      for (auto& [key, value] : service.tags) {
        f.Text(key, wire::limits::kTagBytesMax);
        f.Text(value, wire::limits::kTagBytesMax);
      }
    }
  }

 private:
  // Writes the size of the list, or reads it.
  template <typename Fields, typename List>
  static void ResizeTo(Fields& f, List* list, size_t max) {
    size_t size = list->size();
    f.Number(size);
    f.Check(size <= max);
    list->resize(std::min(size, max));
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

}  // namespace

absl::Status CheckService(std::string_view name, uint16_t port, const wire::Tags& tags) {
  if (port == 0) {
    return absl::InvalidArgumentError("port 0 is not a port; write one from 1 to 65535");
  }
  const std::string broken = wire::CheckAttributes(AttributesOf(name, port, tags));
  if (broken.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("service '", ToAbsl(name), "': ", broken,
                   wire::IsValidName(name) ? "; change its tags" : "; choose another name"));
}

std::string EncodeServices(ServiceSet services, TimePoint now) {
  std::string bytes;
  core::Encode(now, Message{std::move(services)}, &bytes);
  return bytes;
}

std::optional<ServiceSet> DecodeServices(std::string_view bytes, TimePoint sent_at) {
  Message message;
  if (!core::Decode(sent_at, bytes, &message)) return std::nullopt;
  const ServiceSet& all = message.services;
  const bool is_sorted =
      std::adjacent_find(all.begin(), all.end(), [](const Service& a, const Service& b) {
        return !a.IsBefore(b);
      }) == all.end();
  if (!is_sorted || !std::all_of(all.begin(), all.end(), IsValid)) return std::nullopt;
  for (Service& service : message.services) {
    if (service.status == api::ServiceStatus::kUnknown) service.reason = kWhyUnknown;
  }
  return std::move(message.services);
}

}  // namespace muster::agent
