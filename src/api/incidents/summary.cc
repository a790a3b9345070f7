#include "src/api/incidents/summary.h"

#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_join.h"

namespace muster::api {
namespace {

// For example, "zone ams: all 3 members failed; <likely cause>; not recovered: web-2".
std::string ZoneSentence(const Incident& incident, bool all) {
  std::string text = incident.what;
  if (all) text += " (" + ListNames(incident.members, all) + ")";
  text += "; " + incident.why;
  if (!incident.missing.empty()) text += "; not recovered: " + ListNames(incident.missing, all);
  return text;
}

// Turns "was away" into "were away".
std::string Plural(const std::string& phrase) {
  constexpr std::pair<std::string_view, std::string_view> kVerbs[] = {
      {"was ", "were "}, {"is ", "are "}, {"has ", "have "}};
  for (const auto& [singular, plural] : kVerbs) {
    if (phrase.starts_with(singular)) return std::string(plural) + phrase.substr(singular.size());
  }
  return phrase;
}

}  // namespace

std::string ListNames(const std::vector<std::string>& names, bool all) {
  constexpr size_t kShown = 5;
  const size_t shown = all || names.size() <= kShown + 1 ? names.size() : kShown;
  const std::string text = absl::StrJoin(std::span(names).first(shown), ", ");
  if (shown == names.size()) return text;
  return text + " and " + std::to_string(names.size() - shown) + " others";
}

std::string Summarize(const Incident& incident, bool all) {
  if (incident.is_lost_zone) return ZoneSentence(incident, all);
  std::string text = ListNames(incident.members, all);
  const std::string phrase = incident.members.size() > 1 ? Plural(incident.what) : incident.what;
  if (!phrase.empty()) text += (text.empty() ? "" : " ") + phrase;
  if (!incident.why.empty()) text += (text.empty() ? "" : ": ") + incident.why;
  if (!incident.missing.empty()) text += "; not recovered: " + ListNames(incident.missing, all);
  return text;
}

}  // namespace muster::api
