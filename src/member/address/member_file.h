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

// Formats one line of members.jsonl, without the newline. `saved_us` is the current Unix time in
// microseconds, which converts `member.age_s` into the time at which the member failed or left.
std::string MemberLine(const wire::Update& member, int64_t saved_us);
// Parses a line of members.jsonl. Returns nullopt if it is corrupt.
std::optional<wire::Update> ReadMemberLine(std::string_view line, int64_t saved_us);

// The other members, as they were saved in the data directory before the restart.
struct FormerMembers {
  std::vector<wire::Update> members;
  std::vector<Address> other_peers;  // peers in the identity file that are not in `members`
};
// Reads members.jsonl, blocking on disk I/O, and logs any errors. `peers` has the peer addresses
// saved in the identity file. If there are none, the host is new or has changed clusters, so
// members.jsonl is ignored.
FormerMembers ReadFormerMembers(const std::string& folder, const std::vector<Address>& peers);

// Saves the member list in members.jsonl, so that a restarted member can rejoin its cluster. The
// owner must pass every node event to OnEvent(). `folder` and `driver` must outlive this object.
class MemberFile {
 public:
  using KeepPeers = std::function<void(std::vector<Address> peers)>;
  // Before each save, `keep_peers` receives the peer addresses to store in the identity file.
  MemberFile(FolderWriter* folder, const runtime::Driver& driver, KeepPeers keep_peers);

  void OnEvent(const core::Event& event);
  // Call this before the flush of a shutdown or restart. It rewrites an existing file even if
  // nothing has changed, because the next start uses the file's modification time to compute how
  // long each failed or departed member had been gone.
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
