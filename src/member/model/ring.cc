#include "src/member/model/ring.h"

#include <string>
#include <tuple>

#include "src/base/hash.h"

namespace muster::model {
namespace {

// The result is mixed, because FNV-1a alone distributes similar names poorly.
uint64_t RingHash(std::string_view text) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  return Mix64(hash);
}

}  // namespace

OwnerCandidate OwnerCandidate::Of(std::string_view name, std::string_view zone,
                                  const Address& address) {
  return {RingHash(name.substr(0, name.find('~'))), RingHash(zone),
          RingHash(std::to_string(address.port())), RingHash(address.ToString())};
}

std::vector<size_t> FindOwners(std::string_view key, absl::Span<const OwnerCandidate> places,
                               size_t count) {
  constexpr size_t kTaken = SIZE_MAX;
  const auto draw = [of_key = RingHash(key)](uint64_t hash) { return Mix64(of_key + hash); };
  std::vector<size_t> owners_in_zone(places.size());
  const auto beats = [&](size_t a, size_t b) {
    if (owners_in_zone[a] != owners_in_zone[b]) return owners_in_zone[a] < owners_in_zone[b];
    if (places[a].name != places[b].name) return draw(places[a].name) > draw(places[b].name);
    return std::tuple(draw(places[a].port), draw(places[a].address)) >
           std::tuple(draw(places[b].port), draw(places[b].address));
  };
  std::vector<size_t> owners;
  while (owners.size() < count && !places.empty()) {
    size_t best = 0;
    for (size_t i = 1; i < places.size(); ++i) {
      if (beats(i, best)) best = i;
    }
    if (owners_in_zone[best] == kTaken) break;
    owners.push_back(best);
    for (size_t i = 0; i < places.size() && owners.size() < count; ++i) {
      if (places[i].name == places[best].name) owners_in_zone[i] = kTaken;
      if (places[i].zone == places[best].zone && owners_in_zone[i] != kTaken) ++owners_in_zone[i];
    }
  }
  return owners;
}

}  // namespace muster::model
