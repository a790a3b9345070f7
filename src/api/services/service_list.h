#pragma once

#include <cstddef>
#include <vector>

#include "src/api/offer/backend.h"
#include "src/api/offer/service_directory.h"

namespace muster::api {

// Walks over all services of the cluster, by member, as they are now. Later changes do not matter.
class ServiceWalk {
 public:
  explicit ServiceWalk(const Backend& backend) : sets_(backend.services()->all()) {}

  // Null at the end. Valid as long as the walk.
  const ServiceInstance* Next() {
    while (set_ < sets_.size()) {
      const ServiceSet& services = *sets_[set_];
      if (next_ < services.size()) return &services[next_++];
      ++set_;
      next_ = 0;
    }
    return nullptr;
  }

 private:
  std::vector<SharedServices> sets_;
  size_t set_ = 0;   // in sets_
  size_t next_ = 0;  // in that set
};

}  // namespace muster::api
