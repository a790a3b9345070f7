#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/core/node.h"
#include "src/member/common/folder_writer.h"
#include "src/member/common/host_lines.h"
#include "src/runtime/driver.h"
#include "src/wire/message.h"

namespace muster::member {

// One line of members.jsonl, without its end. `saved_us`: when the file is written, or was.
std::string MemberLine(const wire::Update& member, int64_t saved_us);
// Unset: the line is damaged.
std::optional<wire::Update> ReadMemberLine(std::string_view line, int64_t saved_us);

// What the data folder knows of the other members.
struct FormerMembers {
  std::vector<wire::Update> members;
  std::vector<Address> other_peers;  // of the identity; none of `members` has them
};
// `peers`: those of the identity. It has none if it is new, or new to its cluster. Then the list
// is not its own. Waits for the disk, and logs what cannot be read.
FormerMembers ReadFormerMembers(const std::string& folder, const std::vector<Address>& peers);

// Keeps members.jsonl up to date.
class MemberFile {
 public:
  using KeepPeers = std::function<void(std::vector<Address> peers)>;
  // `keep_peers` gets the peers for the identity, with each version of the file.
  MemberFile(FolderWriter* folder, const runtime::Driver& driver, KeepPeers keep_peers);

  void OnEvent(const core::Event& event);
  // For a stop or a restart. The time of the file tells how old its entries are, so it is written
  // even without a change.
  void Save();

 private:
  HostLines::Source MakeSource() const;
  void BeforeVersion();

  const runtime::Driver& driver_;
  const KeepPeers keep_peers_;
  KeptLists file_;
  bool has_file_;
};

}  // namespace muster::member
