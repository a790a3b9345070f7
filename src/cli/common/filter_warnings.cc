#include "src/cli/common/filter_warnings.h"

#include "src/base/address.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

void PrintFilterWarning(Output& output, const std::string& warning) {
  if (!warning.empty()) output.Talk("warning: " + TerminalSafe(warning));
}

}  // namespace

void WarnOfFilters(Output& output, filters::Names names, std::string_view glob,
                   const std::vector<std::string>& tags) {
  if (!glob.empty()) PrintFilterWarning(output, filters::GlobWarning(names, glob));
  for (const std::string& tag : tags) {
    if (!tag.empty()) PrintFilterWarning(output, filters::TagWarning(tag));
  }
}

void WarnOfMemberName(Output& output, std::string_view member) {
  const std::string_view name = member.substr(0, member.find('~'));
  if (name.empty() || Address::Parse(member).ok()) return;
  PrintFilterWarning(output, filters::ExactNameWarning(filters::Names::kMembers, name));
}

}  // namespace muster::cli
