#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "src/base/lookup_map.h"
#include "src/member/model/service_directory.h"

namespace muster::member {

// Packs sets of services, and gives those with equal services the same shape.
class ShapePool {
 public:
  model::SharedServices Pack(const model::ServiceSet& services);
  size_t size() const { return shapes_.size(); }  // with some that are no longer in use

 private:
  LookupMap<std::string, std::weak_ptr<const model::ServiceSet>> shapes_;  // by their bytes
  size_t in_use_ = 0;                                                      // after the last sweep
};

}  // namespace muster::member
