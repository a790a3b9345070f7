// Generates the queries of the randomized simulation (swarm.cc).

#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/sim/swarm.h"

namespace muster::sim {
namespace {

// Labels for random generators, as in swarm.cc.
constexpr uint64_t kQueryRng = 6'000'000;
constexpr uint64_t kRollCallRng = 7'000'000;

size_t QueryTextBytes(Rng* rng) {
  if (!rng->Chance(1, 8)) return rng->Below(rng->Chance(1, 4) ? 2'000 : 100);
  return rng->Chance(1, 4) ? core::asking::kQueryBytesMax
                           : rng->Below(core::asking::kQueryBytesMax);
}

ResponderBehavior RandomConduct(Rng rng) {
  ResponderBehavior conduct{.bytes = QueryTextBytes(&rng)};
  if (rng.Chance(1, 8)) conduct.status = QueryStatus::kFailed;
  if (rng.Chance(1, 8)) conduct.status = QueryStatus::kNoHandler;
  if (rng.Chance(1, 4)) conduct.delay = Duration::Millis(rng.Between(1, 3'000));
  conduct.is_mute = rng.Chance(1, 16);
  return conduct;
}

}  // namespace

void Swarm::SendQuery(int number) {
  Rng rng = Rng(plan_.seed).Fork(kQueryRng + static_cast<uint64_t>(number));
  if (!plan_.sends_queries || !rng.Chance(1, 3)) return;
  const int host = static_cast<int>(rng.Below(static_cast<uint64_t>(drawn_)));
  QuerySpec order;
  const bool is_for_all = rng.Chance(1, 2);
  for (int other = 0; other < drawn_ && !is_for_all; ++other) {
    if (rng.Chance(1, 4) && other < hosts_) order.hosts.push_back(other);
  }
  order.payload_bytes = QueryTextBytes(&rng);
  if (rng.Chance(1, 2)) order.timeout = Duration::Millis(rng.Between(1, 20'000));
  order.conduct = [seed = rng.Next()](int asked) {
    return RandomConduct(Rng(seed).Fork(static_cast<uint64_t>(asked)));
  };
  if (host >= hosts_ || !cluster_->host(host).reads()) return;
  const size_t bytes = order.payload_bytes;
  const int query = cluster_->queries().Ask(host, std::move(order));
  Log(absl::StrCat("n", host + 1, " sends query ", query, " with ", bytes, " bytes"));
  if (query < 0 || !rng.Chance(1, 6)) return;
  Later(Duration::Millis(rng.Between(0, 2'000)), [this, host, query] {
    if (cluster_->host(host).reads()) cluster_->queries().Cancel(query);
  });
}

void Swarm::CallRoll() {
  Rng rng = Rng(plan_.seed).Fork(kRollCallRng);
  const int host = static_cast<int>(rng.Below(static_cast<uint64_t>(hosts_)));
  QuerySpec order;
  order.payload_bytes = QueryTextBytes(&rng);
  order.conduct = [bytes = QueryTextBytes(&rng)](int) { return ResponderBehavior{.bytes = bytes}; };
  UserQueries& queries = cluster_->queries();
  const int query = queries.Ask(host, order);
  if (query >= 0) cluster_->RunUntil([&] { return queries.is_over(query); }, order.timeout);
  const uint32_t answers = query < 0 ? 0 : queries.counts(query)[QueryStatus::kAnswered];
  if (std::cmp_equal(answers, hosts_)) return;
  cluster_->checkers().ObserveQueryFault(
      cluster_->now(), Rule::kAllAnswer,
      absl::StrCat("only ", answers, " members answer query ", query, " of n", host + 1));
}

}  // namespace muster::sim
