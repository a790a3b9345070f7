#include "src/agent/start/config_warnings.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/offer/event_filter.h"
#include "src/base/error.h"
#include "src/base/user_event.h"
#include "src/member/filters/syntax.h"
#include "src/member/services/service_settings.h"

namespace muster::agent {
namespace {

std::vector<std::string> LimitWarnings(std::vector<std::string> warnings) {
  if (warnings.size() <= member::kProblemsMax) return warnings;
  const size_t more = warnings.size() - member::kProblemsMax;
  warnings.resize(member::kProblemsMax);
  warnings.push_back(absl::StrCat("only the first ", member::kProblemsMax,
                                  " warnings of this kind are shown (", more, " omitted)"));
  return warnings;
}

// Each Judge function returns a warning about the handler called `name`, or an empty string.

std::string JudgeHandlerFilters(const std::string& name, const HandlerSettings& handler) {
  const HandlerConfig& config = handler.config;
  const auto gaps = static_cast<size_t>(std::ranges::count(config.types, "gap"));
  if (gaps > 0 && gaps == config.types.size()) {
    if (config.name.empty() && config.tags.empty()) return "";
    return name +
           " runs for every gap, because match.name and match.tags have no effect on that type; "
           "remove them";
  }
  if (!config.name.empty() && !filters::GlobWarning(filters::Names::kAny, config.name).empty()) {
    return name +
           " has a match.name that can never match; write a single glob, such as \"cache.*\", "
           "rather than a list or a regular expression";
  }
  for (const std::string& tag : config.tags) {
    const std::string warning = filters::TagWarning(tag);
    if (!warning.empty()) return absl::StrCat(name, " has invalid match.tags: ", warning);
  }
  return "";
}

std::string JudgeHandlerType(const std::string& name, const HandlerSettings& handler,
                             const std::string& type, const Settings& settings) {
  // With a cursor, the handler gets this event after the next start.
  if (type == "self.stopped" && !handler.has_cursor()) {
    return name +
           " never runs for self.stopped, because handlers stop together with the agent; use "
           "ExecStop= or ExecStopPost= in the systemd "
           "unit, or a handler for member.left on another host";
  }
  const bool is_of_store = type.starts_with("store.");
  if (is_of_store && settings.datastore_file.empty() && settings.datastore.is_none()) {
    return name + " never runs for " + type +
           ", because the datastore is 'none'; remove the type, or set a datastore";
  }
  if (!is_of_store && type != "agreement" && type != "cluster.merged") return "";
  if (handler.tags.is_empty() && handler.events->Matches({{}, type, ""})) return "";
  return name + " never runs for " + type +
         ", because these events have no name or tags to match; use a separate handler without "
         "match.name and match.tags";
}

// Whether `earlier` shadows `later`, by matching every query that `later` matches.
bool TakesQueriesOf(const HandlerSettings& earlier, const HandlerSettings& later) {
  const HandlerConfig& first = earlier.config;
  const HandlerConfig& second = later.config;
  const bool takes_names = first.name.empty() || first.name == "*" || first.name == second.name ||
                           (IsEventName(second.name) && earlier.queries->Matches(second.name));
  return takes_names && std::ranges::all_of(first.tags, [&second](const std::string& tag) {
           return std::ranges::count(second.tags, tag) > 0;
         });
}

std::string JudgeQueryHandler(const std::string& name, const std::vector<HandlerSettings>& handlers,
                              size_t index) {
  for (size_t i = 0; handlers[index].queries && i < index; ++i) {
    if (!handlers[i].queries || !TakesQueriesOf(handlers[i], handlers[index])) continue;
    return absl::StrCat(name, " never receives a query, because [[handler]] ",
                        handlers[i].config.place.Short(i),
                        " comes first and matches all its queries; change their order or their "
                        "match");
  }
  return "";
}

}  // namespace

std::vector<std::string> FindIneffectiveSettings(const Config& config, const Settings& settings) {
  std::vector<std::string> warnings;
  if (config.datastore == "none" && config.record_ttl != Config().record_ttl) {
    warnings.emplace_back("--record-ttl has no effect with --datastore none; remove one of them");
  }
  for (size_t i = 0; i < config.services.size(); ++i) {
    if (!config.services[i].check.empty()) continue;
    warnings.push_back("[[service]] " + config.services[i].place.Short(i) +
                       " is never up, because its health check is empty; write check = \"tcp\", or "
                       "check = \"none\" for a service that is always up");
  }
  for (size_t i = 0; i < settings.handlers.size(); ++i) {
    const HandlerSettings& handler = settings.handlers[i];
    const std::string name = "[[handler]] " + handler.config.place.Short(i);
    const auto warn = [&](const std::string& text) {
      if (!text.empty()) warnings.push_back(text);
    };
    warn(JudgeHandlerFilters(name, handler));
    for (const std::string& type : handler.config.types) {
      warn(JudgeHandlerType(name, handler, type, settings));
    }
    warn(JudgeQueryHandler(name, settings.handlers, i));
  }
  return LimitWarnings(std::move(warnings));
}

std::vector<std::string> WarnOfBrokenPrograms(const std::vector<absl::Status>& broken) {
  std::vector<std::string> warnings;
  warnings.reserve(broken.size());
  for (const absl::Status& each : broken) warnings.push_back(Error::Of(each).Line());
  return LimitWarnings(std::move(warnings));
}

}  // namespace muster::agent
