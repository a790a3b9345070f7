#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/base/ids.h"

// After a change of the cluster's name, an agent asks the other members where their stored data
// come from (src/agent/events/README.md).

namespace muster::member {

// Data from before a change of the name. Unrelated clusters can have the same name, so the origin
// also has the id of a host that was a member of that cluster.
struct Origin {
  std::string cluster;
  HostId host;
  // If the name has changed again before the rename was complete: the name in between. The other
  // hosts may have completed that rename since.
  std::string via = {};

  bool SharesNameWith(const Origin& other) const;
};

// What has become of a member's data since the change. The values travel: never renumber.
enum class OriginStage : uint8_t {
  kNone = 0,      // it has no data from before a change
  kPending = 1,   // it has not shared them under the new name
  kShared = 2,    // it shares them with some members, but the rename is not complete
  kRenamed = 3,   // the rename is complete
  kArchived = 4,  // it has found that it was moved
};

struct OriginQuestion {
  Origin origin;  // of the member that asks
  // The recipient is accepted as a new host, and is to protect the data as the sender does.
  bool is_invitation = false;
};

struct OriginAnswer {
  OriginStage stage = OriginStage::kNone;
  HostId origin;              // its Origin::host
  bool is_same_name = false;  // its origin shares a name with that of the question
  bool knows_origin = false;  // the Origin::host of the question is one of its former peers
  bool has_data = false;      // any retained value
  bool has_journal = false;   // false in the library
  // The first member that it reached under this name. Zero if either has restarted since.
  HostId first_peer;
  // It had values before that, other than those that it set while it was joining.
  bool had_values = false;
};

// Readers ignore additional words at the end. Nullopt: the text is another message.
std::string ToText(const OriginQuestion& question);
std::optional<OriginQuestion> ParseOriginQuestion(std::string_view text);
std::string ToText(const OriginAnswer& answer);
std::optional<OriginAnswer> ParseOriginAnswer(std::string_view text);

}  // namespace muster::member
