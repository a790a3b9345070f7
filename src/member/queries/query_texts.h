#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "src/member/model/queries.h"

namespace muster::member {

// The answer to model::Queries::kSummary. These bytes travel between versions: only append fields.
std::string EncodeSummary(const model::MemberSummary& summary);
// Unset: the bytes are no summary.
std::optional<model::MemberSummary> DecodeSummary(std::string_view data);

// At most kQueryLabelBytesMax bytes of a text. It cuts no UTF-8 character in two.
std::string CutToLabel(std::string_view text);

}  // namespace muster::member
