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
  // The intermediate name B, if the cluster name changed from A to B to C before this host
  // completed the first rename. Hosts that did complete that rename report B as their `cluster`.
  std::string via = {};

  bool SharesNameWith(const Origin& other) const;
};

// What a member has done with the events that it stored under a previous cluster name. The numbers
// are part of the wire format.
enum class OriginStage : uint8_t {
  kNone = 0,      // the member has no data from a previous cluster name
  kPending = 1,   // the member has not yet shared its old data under the new cluster name
  kShared = 2,    // some members may receive the old data, but the cluster rename is not complete
  kRenamed = 3,   // the cluster rename is complete, so all members may receive the old data
  kArchived = 4,  // the data is archived, because the member was moved to another cluster
};

// A request that asks a member which cluster its stored events come from.
struct OriginQuestion {
  Origin origin;  // the cluster that the sender's stored events come from
  // If true, the sender treats the recipient as a new host of the cluster that is being renamed.
  // The recipient must adopt `origin` as its own, and withhold that cluster's data from unrelated
  // members until the rename is complete.
  bool is_invitation = false;
};

// The response to an OriginQuestion. All fields describe the responding member.
struct OriginAnswer {
  OriginStage stage = OriginStage::kNone;
  HostId origin;  // a host that identifies the responder's previous cluster
  // The responder and the requester have a previous cluster name in common.
  bool is_same_name = false;
  bool knows_origin = false;  // the Origin::host in the request is a former peer of the responder
  bool has_data = false;      // the responder has at least one retained value
  bool has_journal = false;   // the responder stores events on disk; false in the library
  // The first peer that the responder connected to under the current cluster name. Zero if there is
  // none, or if the responder or that peer has restarted since.
  HostId first_peer;
  // Whether the responder had retained values before it connected to `first_peer`. Values that were
  // set while it was joining do not count.
  bool had_values = false;
};

// These functions convert the messages to and from their wire format, a line of space-separated
// words. The parsers ignore extra words at the end, and return nullopt for a malformed message or
// one of another type.
std::string ToText(const OriginQuestion& question);
std::optional<OriginQuestion> ParseOriginQuestion(std::string_view text);
std::string ToText(const OriginAnswer& answer);
std::optional<OriginAnswer> ParseOriginAnswer(std::string_view text);

}  // namespace muster::member
