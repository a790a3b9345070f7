#include "src/member/model/service_directory.h"

#include <utility>

namespace muster::model {

ServiceSet PackedServices::ShapeOf(ServiceSet services) {
  for (ServiceInstance& service : services) {
    service.member = HostId();
    service.since = TimePoint();
  }
  return services;
}

PackedServices::PackedServices(std::shared_ptr<const ServiceSet> shape, const ServiceSet& services)
    : shape_(std::move(shape)), member_(services.empty() ? HostId() : services.front().member) {
  for (const ServiceInstance& service : services) since_.push_back(service.since);
}

PackedServices::PackedServices(const ServiceSet& services)
    : PackedServices(std::make_shared<const ServiceSet>(ShapeOf(services)), services) {}

void PackedServices::Unpack(size_t index, ServiceInstance* service) const {
  *service = shape()[index];
  service->member = member_;
  service->since = since_[index];
}

ServiceSet PackedServices::Unpack() const {
  ServiceSet services(size());
  for (size_t i = 0; i < size(); ++i) Unpack(i, &services[i]);
  return services;
}

}  // namespace muster::model
