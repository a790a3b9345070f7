#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/base/ids.h"

// After a change of the cluster's name, an agent asks the other members where their stored data
// come from (src/agent/events/README.md).

namespace muster::member {

// Identifies the cluster in which data were stored before the cluster name changed. Unrelated
// clusters can have the same name, so it includes the id of a host that was a member.
struct Origin {
  std::string cluster;
  HostId host;
  // The intermediate name, if the name changed again before the first rename was complete. The
  // other hosts may have completed that rename since.
  std::string via = {};

  bool SharesNameWith(const Origin& other) const;
};

// The state of a member's data after the name change. The numbers are part of the wire format.
enum class OriginStage : uint8_t {
  kNone = 0,      // the member has no data from before a name change
  kPending = 1,   // the member has not shared the data under the new name
  kShared = 2,    // the data is shared with some members, but the rename is not complete
  kRenamed = 3,   // the rename is complete
  kArchived = 4,  // the data is archived, because the member was moved to another cluster
};

struct OriginQuestion {
  Origin origin;  // the origin of the sender's data
  // If true, the sender accepts the recipient as a new host of the renamed cluster, and the
  // recipient must restrict access to the data as the sender does.
  bool is_invitation = false;
};

// The response to an OriginQuestion. All fields describe the responding member.
struct OriginAnswer {
  OriginStage stage = OriginStage::kNone;
  HostId origin;              // the Origin::host of the responder's data
  bool is_same_name = false;  // the responder's and the sender's Origin share a cluster name
  bool knows_origin = false;  // the sender's Origin::host is a former peer of the responder
  bool has_data = false;      // the responder has at least one retained value
  bool has_journal = false;   // the responder stores events on disk; false in the library
  // The first peer that the responder connected to under the current cluster name. Zero if there is
  // none, or if the responder or that peer has restarted since.
  HostId first_peer;
  // Whether the responder had retained values before it connected to `first_peer`. Values that were
  // set while it was joining do not count.
  bool had_values = false;
};

// The parsers ignore extra words at the end, and return nullopt for any other kind of message.
std::string ToText(const OriginQuestion& question);
std::optional<OriginQuestion> ParseOriginQuestion(std::string_view text);
std::string ToText(const OriginAnswer& answer);
std::optional<OriginAnswer> ParseOriginAnswer(std::string_view text);

}  // namespace muster::member
