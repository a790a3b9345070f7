// What members say of their services. A set that is accepted keeps all limits, and comes back as it
// was. The bytes are also read as a change, which leads to such a set or to none.

#include <optional>
#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/member/model/service_directory.h"
#include "src/member/services/service_set.h"
#include "tests/fuzz/fuzz_target.h"

int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace member = muster::member;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const muster::TimePoint now = muster::TimePoint::FromMicros(int64_t{1} << 60);
  const member::Service web = {"web", 8080, muster::model::ServiceStatus::kUp, "", now, {}};
  const std::string changed = member::ApplyServiceChange(member::EncodeServices({web}, now), bytes);
  MUSTER_CHECK(changed.empty() || member::DecodeServices(changed, now).has_value());
  const std::optional<member::ServiceSet> set = member::DecodeServices(bytes, now);
  if (!set) return 0;
  MUSTER_CHECK(set->size() <= muster::model::ServiceDirectory::kPerHostMax);
  for (const member::Service& service : *set) {
    MUSTER_CHECK(member::CheckService(service.name, service.port, service.tags).ok());
    MUSTER_CHECK(service.reason.size() <= member::kReasonBytesMax);
  }
  MUSTER_CHECK(member::DecodeServices(member::EncodeServices(*set, now), now) == set);
  return 0;
}
