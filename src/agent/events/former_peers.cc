#include "src/agent/events/former_peers.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/address.h"
#include "src/member/address/member_file.h"

namespace muster::agent {

FormerPeers::FormerPeers(member::Member* member, bool has_cluster_setting)
    : member_(*member),
      has_cluster_setting_(has_cluster_setting),
      file_(&member->folder(), "former-peers.json") {
  member::OwnIdentity& identity = member->identity();
  const std::optional<std::string> saved = file_.Read();
  if (saved) former_ = model::ReadAnswer<FormerCluster>(*saved).value_or(FormerCluster());
  // If the identity lists peers, an earlier process joined without removing the outdated file.
  if (!identity.record.peers.empty() || !identity.former_peers.empty()) former_ = {};
  const bool is_return = former_.cluster == identity.record.cluster;
  if (!identity.former_cluster.empty() && !is_return && former_.peers.empty()) {
    former_ = {.cluster = identity.former_cluster};
    for (const Address& peer : identity.former_peers) former_.peers.push_back(peer.ToString());
  }
  if (saved || !former_.cluster.empty()) file_.SaveAtStart(Text());

  std::vector<Address> peers;
  for (const std::string& peer : former_.peers) {
    if (const auto address = Address::Parse(peer); address.ok()) peers.push_back(*address);
  }
  is_back_ = is_return;
  if (is_back_) {
    identity.record.peers = std::move(peers);
    return;
  }
  // Read the previous cluster's members from members.jsonl. The file still lists them, because the
  // host does not overwrite it until it has a peer in the new cluster.
  members_ = member::ReadFormerMembers(member->folder().path(), peers).members;
  std::erase_if(members_, [this](const wire::Update& each) {
    return std::ranges::count(former_.removed, each.id.ToHex()) > 0;
  });
}

std::optional<std::string> FormerPeers::Text() const {
  if (former_.cluster.empty()) return std::nullopt;
  return model::DumpJson(model::ToJson(former_));
}

bool FormerPeers::Forget(const HostId& id) {
  if (std::erase_if(members_, [&id](const wire::Update& each) { return each.id == id; }) == 0) {
    return false;
  }
  former_.removed.push_back(id.ToHex());
  if (members_.empty()) former_ = {};
  file_.Save(Text());
  return true;
}

void FormerPeers::OnChange() {
  if (former_.cluster.empty()) return;
  if (member_.driver().node().own_state().proofs.met_at.is_never()) return;
  former_ = {};
  members_.clear();
  if (!is_back_) return file_.Save(std::nullopt);
  // The restored peers exist only in memory, so save the identity before removing the file.
  member_.Save([this](const absl::Status& saved) {
    if (saved.ok()) file_.Save(std::nullopt);
  });
}

standing::ClusterChange FormerPeers::Describe() const {
  standing::ClusterChange change;
  const std::string name = cluster();
  if (name.empty()) return change;
  if (has_cluster_setting_) {
    if (members_.empty()) return change;
    change.note =
        absl::StrCat("this host has not reached any member since it left cluster '", name, "'");
    return change;
  }
  change.lost_name.finding = absl::StrCat("this host was in cluster '", name,
                                          "', but the 'cluster' setting is now missing, and the "
                                          "agent has not reached any member since");
  change.lost_name.remedy = absl::StrCat(
      "set cluster = \"", name,
      "\" again, and restart the agent; if the change is intended, set cluster = \"default\" "
      "instead");
  return change;
}

}  // namespace muster::agent
