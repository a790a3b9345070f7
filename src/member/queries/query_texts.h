#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "src/member/model/queries.h"

namespace muster::member {

// Encodes the response to model::Queries::kSummary. Other releases read it, so only append fields.
std::string EncodeSummary(const model::MemberSummary& summary);
// Returns nullopt if `data` is not a valid summary.
std::optional<model::MemberSummary> DecodeSummary(std::string_view data);

// Truncates `text` to at most kQueryLabelBytesMax bytes, without splitting a UTF-8 character.
std::string TruncateLabel(std::string_view text);

}  // namespace muster::member
