#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/agent/common/delayed_writer.h"
#include "src/agent/common/folder_watch.h"
#include "src/agent/common/identity_keeper.h"
#include "src/base/address.h"
#include "src/core/common/event.h"
#include "src/runtime/driver.h"
#include "src/wire/message.h"

namespace muster::agent {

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

// Keeps members.jsonl and the peers in the identity up to date.
class MemberFile {
 public:
  // All three must outlive Close().
  MemberFile(const std::string& folder, const runtime::Driver& driver, IdentityKeeper* identity,
             FolderWatch* watch);

  void OnEvent(const core::Event& event);
  // As in DelayedWriter.
  void Flush(std::function<void(bool clean)> done);
  void Close(std::function<void(bool clean)> done);

 private:
  void Save(uint64_t within_ms);
  DelayedWriter::Render TakeSnapshot();

  const runtime::Driver& driver_;
  IdentityKeeper& identity_;
  DelayedWriter writer_;
  bool has_file_;
};

}  // namespace muster::agent
