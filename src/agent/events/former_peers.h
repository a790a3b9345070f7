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

// Remembers the peers under the previous cluster name until the host reaches a member, so that a
// wrong name is noticed, and can be corrected.
class FormerPeers {
 public:
  // Call it between Member::Open() and Member::Bind(). If the host has its previous name again, the
  // identity gets its peers back. Blocks.
  FormerPeers(member::Member* member, bool has_cluster_setting);

  // The previous name. Empty: the host has reached a member since, or has that name again.
  std::string cluster() const { return is_back_ ? "" : former_.cluster; }
  // Of cluster().
  const std::vector<wire::Update>& members() const { return members_; }
  // For `muster force-leave`. False: it is not one of members().
  bool Forget(const HostId& id);
  // The members have changed.
  void OnChange();
  // Sets `lost_name` or `note`.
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
