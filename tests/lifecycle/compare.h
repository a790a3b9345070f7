#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/lifecycle/agent.h"
#include "tests/lifecycle/truth.h"

namespace muster::lifecycle {

// Compares what one agent shows with the truth.
class Comparison {
 public:
  Comparison(int host, Agent* agent, const Truth* truth)
      : host_(host), agent_(agent), truth_(truth) {}

  // Returns the differences. Without `is_thorough`, it leaves out the metrics, which are slow.
  std::vector<std::string> Run(bool is_thorough, bool has_seen_failure);
  // Describes what the agent shows.
  std::string Describe() const;

 private:
  void Require(bool holds, const std::string& subject, const std::string& complaint);
  void CompareRow(const Row& row, const Expected& expected);
  void CompareList();
  void CompareCatalog();
  void CompareEvents();
  void CompareIncidents(bool has_seen_failure);
  void CompareDoctor();
  void CompareMetrics();

  int host_;
  Agent* agent_;
  const Truth* truth_;
  std::map<InstanceId, Expected> expected_;
  std::vector<Row> rows_;
  std::vector<InstanceEvent> events_;
  std::map<InstanceId, std::string> last_event_;  // of the types service.*
  std::vector<std::string> differences_;
};

}  // namespace muster::lifecycle
