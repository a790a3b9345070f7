#include "src/embed/given_keys.h"

#include <utility>

#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/member/common/start_failure.h"
#include "src/member/common/user_files.h"
#include "src/seal/cluster_key.h"

namespace muster::embed {

absl::StatusOr<member::StartKeys> TakeKeys(const member::KeySettings& settings, GivenKeys* given) {
  constexpr size_t kSecretBytesMax = size_t{16} * 1024;
  if (!settings.is_in_memory) return member::ReadKeys(settings);
  const auto mistake = [given](const absl::Status& cause) {
    return Error::Of(cause)
        .During(given->path.empty() ? "cannot use the setting 'key'"
                                    : "cannot use the key-secret " + given->path)
        .WithKind(errors::Kind::kInvalidArgument);
  };
  if (!given->path.empty()) {
    absl::StatusOr<std::string> text = member::ReadSmallFile(given->path, kSecretBytesMax);
    if (!text.ok()) return mistake(text.status());
    given->text = *std::move(text);
  }
  absl::StatusOr<seal::KeyRing> ring = seal::KeyRing::FromText(given->text);
  seal::Wipe(&given->text);
  if (!ring.ok()) return mistake(ring.status());
  if (ring->empty()) {
    return mistake(Error(errors::kBadKey, "it has no key",
                         "write one key per line, as 'muster keygen' prints it"));
  }
  return member::StartKeys{*std::move(ring), settings.encryption.value_or(seal::Encryption::kOn)};
}

}  // namespace muster::embed
