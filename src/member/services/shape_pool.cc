#include "src/member/services/shape_pool.h"

#include <utility>

#include "src/member/services/service_set.h"

namespace muster::member {

model::SharedServices ShapePool::Pack(const model::ServiceSet& services) {
  if (shapes_.size() > 2 * in_use_) {
    shapes_.EraseIf([](const std::string&, const auto& shape) { return shape.expired(); });
    in_use_ = shapes_.size();
  }
  std::weak_ptr<const ServiceSet>& known =
      shapes_[EncodeServices(model::PackedServices::ShapeOf(services), TimePoint())];
  std::shared_ptr<const ServiceSet> shape = known.lock();
  if (shape == nullptr)
    known = shape = std::make_shared<const ServiceSet>(model::PackedServices::ShapeOf(services));
  return std::make_shared<const model::PackedServices>(std::move(shape), services);
}

}  // namespace muster::member
