#pragma once

#include <functional>
#include <memory>

#include "bench/baselines/model.h"
#include "src/sim/cluster.h"
#include "src/sim/world/member_process.h"

namespace muster::baselines {

using ModelFactory = std::function<std::unique_ptr<Model>(int self, Io* io)>;

// Members that each run an `M` with these options.
template <typename M, typename Options>
ModelFactory FactoryOf(const Options& options) {
  return [options](int self, Io* io) { return std::make_unique<M>(options, self, io); };
}

// Runs a model as a process of the simulator. Its messages travel as datagrams and streams of the
// size that they claim. A member begins with a table of all `members`, or, with `seed` >= 0, joins
// through that member. A member that restarts joins through member 0.
sim::ProcessFactory ProcessOf(const ModelFactory& factory, int members, int seed);

// Gives an empty cluster `members` hosts that run the model. They start now and know each other.
void StartModels(const ModelFactory& factory, int members, sim::Cluster* cluster);

}  // namespace muster::baselines
