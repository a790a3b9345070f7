#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/time.h"
#include "src/member/model/queries.h"
#include "src/model/check_report.h"

namespace muster::member {

// Encodes a member's response to `muster status --all`. Members that run other releases decode this
// format, so new fields may only be appended.
std::string EncodeSummary(const model::MemberSummary& summary);
// Decodes the result of EncodeSummary(). Returns nullopt if `data` is malformed.
std::optional<model::MemberSummary> DecodeSummary(std::string_view data);

// The same for `muster why SERVICE`. Times travel as ages. The reports that do not fit into one
// response are left out, starting from the last.
std::string EncodeCheckQuery(const model::CheckQuery& query);
std::optional<model::CheckQuery> DecodeCheckQuery(std::string_view data);
std::string EncodeCheckReports(const std::vector<model::CheckReport>& reports, TimePoint now);
std::optional<std::vector<model::CheckReport>> DecodeCheckReports(std::string_view data,
                                                                  TimePoint now);

// Truncates `text` to at most kQueryLabelBytesMax bytes, without splitting a UTF-8 character.
std::string TruncateLabel(std::string_view text);

}  // namespace muster::member
