#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "src/api/offer/queries.h"

namespace muster::agent {

// The answer to api::Queries::kSummary. These bytes travel between versions: only append fields.
std::string EncodeSummary(const api::MemberSummary& summary);
// Unset: the bytes are no summary.
std::optional<api::MemberSummary> DecodeSummary(std::string_view data);

// At most kQueryLabelBytesMax bytes of a text. It cuts no UTF-8 character in two.
std::string CutToLabel(std::string_view text);

}  // namespace muster::agent
