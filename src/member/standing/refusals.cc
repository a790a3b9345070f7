#include "src/member/standing/refusals.h"

#include <algorithm>

#include "src/base/error_codes.h"

namespace muster::standing {
namespace {

bool IsAnswer(const Error& error) {
  constexpr ErrorCode kWithoutAnswer[] = {
      errors::kPeerRefuses,  errors::kPeerUnreachable, errors::kPeerSilent, errors::kOwnAddress,
      errors::kAgentLeaving, errors::kOtherIpVersion,  errors::kNoIpv6};
  return std::ranges::count(kWithoutAnswer, error.code, &ErrorCode::name) == 0;
}

}  // namespace

bool IsAboutKey(const Error& error) {
  return error.Is(errors::kKeyDiffers) || error.Is(errors::kKeyMissing) ||
         error.Is(errors::kPeerNotSealed) || error.Is(errors::kEncryptionOff);
}

void Refusals::OnEvent(const core::Event& event, const HostId& self) {
  const bool is_attempt = event.type == core::EventType::kJoinTried;
  if (is_attempt ? event.error == nullptr : event.batch != 0 && event.member != self) *this = {};
  if (!is_attempt || event.error == nullptr) return;
  if (event.request != 0) {
    if (IsAnswer(*event.error)) of_command_ = *event.error;
  } else if (IsAboutKey(*event.error)) {
    of_key_ = *event.error;
    refuser_ = event.address;
  } else if (event.address == refuser_) {
    of_key_ = {};
  }
}

}  // namespace muster::standing
