// Measures key ownership: the cost of a lookup, the balance, and how many keys move.

#include <algorithm>
#include <string>
#include <vector>

#include "benchmark/benchmark.h"
#include "src/member/model/ring.h"

namespace muster::model {
namespace {

std::vector<OwnerCandidate> PlacesInFiveZones(int64_t members) {
  std::vector<OwnerCandidate> places(static_cast<size_t>(members));
  for (size_t i = 0; i < places.size(); ++i)
    places[i] = OwnerCandidate::Of("cache-" + std::to_string(i), std::to_string(i % 5), Address());
  return places;
}

// Arguments: members, replicas.
void LookUp(benchmark::State& state) {
  const std::vector<OwnerCandidate> places = PlacesInFiveZones(state.range(0));
  uint64_t key = 0;
  while (state.KeepRunning())
    benchmark::DoNotOptimize(
        FindOwners(std::to_string(++key), places, static_cast<size_t>(state.range(1))));
}
BENCHMARK(LookUp)->ArgsProduct({{10, 1000}, {1, 3}});

// Each iteration compares the owners of one key with all members, and without the last member.
void Spread(benchmark::State& state) {
  const std::vector<OwnerCandidate> places = PlacesInFiveZones(state.range(0));
  const auto replicas = static_cast<size_t>(state.range(1));
  std::vector<double> held(places.size());
  double moved = 0, all = 0;
  for (uint64_t number = 0; state.KeepRunning(); ++number) {
    const std::string key = "user:" + std::to_string(number);
    const std::vector<size_t> after = FindOwners(key, {places.data(), places.size() - 1}, replicas);
    for (const size_t owner : FindOwners(key, places, replicas)) {
      ++held[owner], ++all;
      moved += std::ranges::count(after, owner) == 0 ? 1 : 0;
    }
  }
  state.counters["fullest"] = std::ranges::max(held) * static_cast<double>(held.size()) / all;
  state.counters["moved_percent"] = 100 * moved / all;
  state.counters["needless"] = moved - held.back();
}
BENCHMARK(Spread)->ArgsProduct({{10, 1000}, {1, 3}});

}  // namespace
}  // namespace muster::model

BENCHMARK_MAIN();
