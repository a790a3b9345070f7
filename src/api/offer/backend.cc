#include "src/api/offer/backend.h"

#include "src/api/schema/json.h"

namespace muster::api {

std::string Backend::TimeText(TimePoint t) const {
  return t == TimePoint() ? "" : FormatTime(ToUnixMicros(t));
}

std::optional<core::MemberView> Backend::Find(const HostId& id) const {
  const int64_t index = IndexOf(id);
  if (index < 0) return std::nullopt;
  return view(static_cast<size_t>(index));
}

std::string Backend::NameOf(const HostId& id, std::string if_unknown) const {
  const int64_t index = IndexOf(id);
  return index < 0 ? std::move(if_unknown) : DisplayName(static_cast<size_t>(index));
}

std::string Backend::warning(std::optional<standing::List> list) const {
  return (list ? ListDoubt(facts(), *list) : GeneralDoubt(facts())).ToText();
}

EncryptionState Backend::encryption_state() const {
  return parts_.encryption != nullptr ? parts_.encryption->state() : EncryptionState();
}

}  // namespace muster::api
