#pragma once

#include <functional>
#include <map>
#include <vector>

#include "src/sim/cluster.h"
#include "tests/referee/ground_truth.h"
#include "tests/referee/history.h"

namespace muster::referee {

// Makes the troubles of a history happen to a cluster, and notes them in the ground truth.
class Nemesis {
 public:
  Nemesis(sim::Cluster* cluster, GroundTruth* truth)
      : cluster_(*cluster), truth_(*truth), next_newcomer_(truth->members()) {}

  // The trouble must outlive this object.
  void Plan(const Trouble& trouble);
  void At(double at, std::function<void()> action) { due_.emplace(at, std::move(action)); }
  void RunDue();

 private:
  void Begin(const Trouble& trouble);
  void Cut(int length, const std::vector<int>& hosts, int spared, bool in, bool out,
           sim::Transports transports);
  void Translate(const Trouble& trouble);
  void Pause(const Trouble& trouble);
  void Lose(const Trouble& trouble);
  void TurnOff(const Trouble& trouble);
  void Leave(const Trouble& trouble);
  void Remove(const Trouble& trouble);
  void Restore(const Trouble& trouble);
  void Churn(const Trouble& trouble);
  void Move(const Trouble& trouble);
  void GoAway(const Trouble& trouble);

  void After(double seconds, std::function<void()> action) {
    At(truth_.Now() + seconds, std::move(action));
  }
  // False if the agent does not run.
  bool Stop(int host, bool loses_power);
  void Start(int host, const Address& address = Address());
  // The first member from `from` on that runs; -1: none.
  int FirstRunning(int from) const;

  sim::Cluster& cluster_;
  GroundTruth& truth_;
  std::multimap<double, std::function<void()>> due_;
  int next_newcomer_;
  int moves_ = 0;
};

}  // namespace muster::referee
