#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"

// What agents ask each other for their users, and what they answer (src/core/asking).

namespace muster::member {

// A question: "why ID" asks for the evidence on a member, "reach" whether the asked member reaches
// the asking one.
struct Inquiry {
  enum class Kind : uint8_t { kEvidence, kReach };
  Kind kind = Kind::kReach;
  HostId subject = HostId();  // kEvidence
};
std::string ToText(const Inquiry& inquiry);
// nullopt: the text is no inquiry. It can be another question, such as one on keys.
std::optional<Inquiry> ParseInquiry(std::string_view text);

// The answer to "why ID": the newest records on that member that fit. Ids of other members travel
// as their first half, and times as ages.
std::string EvidenceText(const std::vector<core::Evidence>& all, const HostId& subject,
                         TimePoint now);
std::optional<std::vector<core::Evidence>> ParseEvidence(std::string_view text,
                                                         const HostId& subject, TimePoint now);

// The answer to "reach".
struct ReachAnswer {
  bool has_udp = false;  // the asking member answered over UDP
  bool has_tcp = false;
  int64_t unix_us = 0;  // the wall clock of the asked member
};
std::string ToText(const ReachAnswer& answer);
std::optional<ReachAnswer> ParseReachAnswer(std::string_view text);

}  // namespace muster::member
