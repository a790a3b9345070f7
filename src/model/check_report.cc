#include "src/model/check_report.h"

#include <algorithm>

#include "src/base/strings.h"

namespace muster::model {
namespace {

CheckReport::Withheld ReasonToWithhold(CheckOutput setting, CheckReader reader, bool may_operate) {
  using Withheld = CheckReport::Withheld;
  if (setting == CheckOutput::kLog) return Withheld::kLogOnly;
  if (setting == CheckOutput::kLocal && reader != CheckReader::kThisHost) {
    return Withheld::kLocalOnly;
  }
  if (reader == CheckReader::kUnencryptedPeer) return Withheld::kUnencrypted;
  return may_operate ? Withheld::kNo : Withheld::kNeedsOperate;
}

}  // namespace

void WithholdOutput(CheckOutput setting, CheckReader reader, bool may_operate,
                    std::vector<CheckReport>* reports) {
  const CheckReport::Withheld withheld = ReasonToWithhold(setting, reader, may_operate);
  if (withheld == CheckReport::Withheld::kNo) return;
  for (CheckReport& report : *reports) {
    if (!report.failure.output.empty()) report.withheld = withheld;
    report.failure.output.clear();
  }
}

std::string Truncate(std::string_view text, size_t bytes_max) {
  size_t size = 0;
  while (size < text.size()) {
    const size_t next = size + std::max<size_t>(DecodeUtf8(text.substr(size)).length, 1);
    if (next > bytes_max) break;
    size = next;
  }
  return std::string(text.substr(0, size));
}

}  // namespace muster::model
