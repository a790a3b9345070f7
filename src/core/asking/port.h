#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/asking/query_port.h"
#include "src/core/guests/guest_maker.h"

// All that hosts see of questions, beside core::AskReport. README.md has their contract.

namespace muster::core::asking {

// The most bytes of a question or an answer. A sealed datagram then stays below 1,200 bytes.
inline constexpr size_t kBodyBytesMax = 850;
// The longest patience. Members remember a question for longer, so none is handled twice.
inline constexpr Duration kPatienceMax = Duration::Seconds(30);

// Call it only within Node::Command.
class Port {
 public:
  virtual ~Port() = default;

  // Asks every other member that is up, also those that join meanwhile. Returns the number in the
  // reports: kAnswer for each member, then one kEnd, when all have answered or `patience` is over.
  // kResourceExhausted: too many questions are open.
  virtual absl::StatusOr<uint64_t> Ask(std::string_view body, Duration patience) = 0;
  // The same, but asks only these members.
  virtual absl::StatusOr<uint64_t> AskSome(const std::vector<HostId>& members,
                                           std::string_view body, Duration patience) = 0;
  // As Ask, but the question travels only on streams. Their keys exist for one stream.
  virtual absl::StatusOr<uint64_t> AskInSecret(std::string_view body, Duration patience) = 0;
  // Answers a question (kQuestion). This can be later, but the member that asks has its patience.
  virtual void Answer(uint64_t question, std::string_view body) = 0;
};

// The maker of the guest, for NodeStart. `*port` is set when the node is made, and is valid for as
// long as the node. So is `*queries`.
GuestMaker MakeGuest(Port** port, QueryPort** queries = nullptr);

}  // namespace muster::core::asking
