#pragma once

#include <optional>
#include <string>
#include <vector>

#include "src/agent/events/cluster_files.h"
#include "src/base/ids.h"
#include "src/member/member.h"
#include "src/member/standing/facts.h"
#include "src/wire/message.h"

namespace muster::agent {

// Remembers the peers that this host had under its previous cluster name, until it connects to a
// member. If the name was changed by mistake, the agent can therefore warn the operator, and rejoin
// those peers once the name is corrected. The Member must outlive this object.
class FormerPeers {
 public:
  // Construct this between Member::Open() and Member::Bind(). If the host has returned to its
  // previous cluster name, the peers saved under that name are restored. Blocks on disk I/O.
  FormerPeers(member::Member* member, bool has_cluster_setting);

  // Returns the previous cluster name. It is empty once the host has reached a member or has
  // returned to that name.
  std::string cluster() const { return is_back_ ? "" : former_.cluster; }
  // Returns the saved members of the previous cluster.
  const std::vector<wire::Update>& members() const { return members_; }
  // Removes a peer, for `muster force-leave`. Returns false if it is not in members().
  bool Forget(const HostId& id);
  // Call this whenever the member list changes.
  void OnChange();
  // Describes the change of the cluster name for the agent's self-checks. The result has
  // `lost_name` if the `cluster` setting was removed, and at most an informational `note` if it was
  // edited.
  standing::ClusterChange Describe() const;

 private:
  std::optional<std::string> Text() const;

  member::Member& member_;
  const bool has_cluster_setting_;
  const ClusterFile file_;
  FormerCluster former_;
  std::vector<wire::Update> members_;
  bool is_back_ = false;
};

}  // namespace muster::agent
