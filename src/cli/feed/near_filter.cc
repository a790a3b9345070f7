#include "src/cli/feed/near_filter.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/schema/near_choice.h"

namespace muster::cli {

std::vector<std::string> NearFilter::Choose(const std::string& own_zone, size_t minimum,
                                            std::vector<Instance>* all,
                                            std::vector<Instance>* counted) {
  api::NearServices near(own_zone, minimum);
  for (const Instance& each : *counted) near.Add(each.service, each.zone, !each.is_draining);
  const auto is_far = [&near](const Instance& each) {
    return !near.Admits(each.service, each.zone);
  };
  std::erase_if(*all, is_far);
  std::erase_if(*counted, is_far);

  const std::string zone = own_zone.empty() ? "without a zone" : "in zone " + own_zone;
  const std::vector<std::string> before = std::exchange(everywhere_, near.everywhere());
  std::vector<std::string> notices;
  for (const std::string& service : everywhere_) {
    if (std::ranges::binary_search(before, service)) continue;
    notices.push_back(absl::StrCat("warning: too few instances of ", service, " are up ", zone,
                                   ", so the list includes all zones"));
  }
  for (const std::string& service : before) {
    const bool is_listed = std::ranges::count(*counted, service, &Instance::service) > 0;
    if (!is_listed || std::ranges::binary_search(everywhere_, service)) continue;
    notices.push_back(
        absl::StrCat("the list is again limited to the instances of ", service, " ", zone));
  }
  return notices;
}

}  // namespace muster::cli
