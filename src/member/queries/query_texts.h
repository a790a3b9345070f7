#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "src/member/model/queries.h"

namespace muster::member {

// Encodes a member's response to `muster status --all`. Members that run other releases decode this
// format, so new fields may only be appended.
std::string EncodeSummary(const model::MemberSummary& summary);
// Decodes the result of EncodeSummary(). Returns nullopt if `data` is malformed.
std::optional<model::MemberSummary> DecodeSummary(std::string_view data);

// Truncates `text` to at most kQueryLabelBytesMax bytes, without splitting a UTF-8 character.
std::string TruncateLabel(std::string_view text);

}  // namespace muster::member
