#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "src/api/schema/services.h"
#include "src/base/time.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/failure.h"
#include "src/cli/feed/delivery.h"
#include "src/cli/feed/feed.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/last_list.h"
#include "src/cli/feed/saved_lists.h"

namespace muster::cli {

// The failure for a service, or a whole selection, without an instance that is up.
Failure NoInstanceIsUp(const std::string& name);

// Applies a LastList to each service that --service names without a glob: queries the agent for it,
// prints the warnings, and saves the lists. It does nothing with --allow-empty or --status, and
// only warns with --once. `context` and `options` must outlive this object.
class ServiceGuard {
 public:
  ServiceGuard(Context& context, const FeedOptions& options);

  // The services that are protected.
  std::set<std::string> services() const;

  // Removes each instance that the agent keeps only because its address accepts connections, if
  // those reach another service on a replacement host.
  std::optional<Failure> DropReplaced(api::ServicesAnswer* answer);
  // Takes each list. `present` is up or draining, and `listed` has passed the flap filter.
  std::optional<Failure> Update(const std::vector<Instance>& present,
                                const std::vector<Instance>& listed);
  // Adds the kept instances.
  void Complete(std::vector<Instance>* instances) const;
  // Adds the previous targets of the kept services to the agent's response for Prometheus.
  std::string CompleteTargets(std::string targets, const std::vector<Instance>& listed);
  bool IsKept(const Instance& instance) const;
  // Whether an empty list must be written, because its addresses belong to other services now.
  bool allows_empty() const;
  // Call it when the list of the last Update() is about to be delivered.
  void Commit();
  // Saves the lists of the last Commit(), once the file has the text with this checksum.
  void Save(size_t checksum);
  // Update() must be called again after this time, even without a change of the selected services.
  Duration patience() const;

 private:
  struct Group {
    std::string name;             // empty: the instances that only a glob selects
    std::set<std::string> words;  // of --service: NAME or NAME:PORT
    LastList list;
    bool is_missing = false;  // no instance is up, and the flap filter holds none
    std::optional<LastingProblem> problem;
  };
  // The position in `groups_`, or its size if the instance belongs to none.
  size_t GroupOf(const Instance& instance) const;
  std::vector<std::vector<Instance>> ByGroup(const std::vector<Instance>& instances) const;
  Result<std::vector<ListedInstance>> AskAt(const std::set<uint16_t>& ports);
  void WarnOfOutage(Group* group);

  Context& context_;
  const FeedOptions& options_;
  const bool is_for_prometheus_;
  std::vector<Group> groups_;
  std::vector<Instance> kept_;
  bool is_watching_ = false;  // the result depends on services outside the selection
  std::string targets_;       // the last result of CompleteTargets()
  SavedLists saved_;
  std::vector<KeptInstance> committed_;
  LastingProblem save_problem_;
};

}  // namespace muster::cli
