#include "src/agent/handlers/handler_settings.h"

#include <algorithm>
#include <set>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/json.h"
#include "src/base/error.h"
#include "src/base/hash.h"
#include "src/base/strings.h"
#include "src/member/common/start_failure.h"
#include "src/member/filters/syntax.h"

namespace muster::agent {
namespace {

constexpr char kRunExample[] = "run = [\"/usr/local/bin/on-event\", \"web\"]";

constexpr std::string_view kCursorPrefix = "handler:";
constexpr size_t kCursorDigits = 16;

constexpr size_t kHandlersMax = 10'000;
// Each needs one of the agent's cursors.
constexpr size_t kHandlersOfUserEventsMax = 1'024;
// Each query is compared with all of them.
constexpr size_t kHandlersOfQueriesMax = 1'024;
// Of all patterns for tags, in RE2's program size. A usual pattern has 10 to 30.
constexpr size_t kPatternStepsMax = 500'000;

// In the cursor of a handler.
struct StoredMatch {
  std::vector<std::string> type;
  std::string name;
  std::vector<std::string> tags;
  MUSTER_JSON_FIELDS(type, name, tags)
};

// `index` is its place among all. Adds the size of its patterns to `steps`.
absl::StatusOr<HandlerSettings> ResolveHandler(const HandlerConfig& config, size_t index,
                                               size_t* steps) {
  const std::string what = "bad [[handler]], " + config.place.Long(index);
  HandlerSettings settings;
  settings.config = config;
  if (config.run.empty() || !config.run[0].starts_with('/')) {
    return member::UsageError(what, "'run' must begin with the absolute path of a program",
                              kRunExample);
  }
  for (const std::string& type : config.types) {
    if (type != "hello" && type != "reset") continue;
    return member::UsageError(what,
                              absl::StrCat("handlers do not receive events of type '", type, "'"),
                              "remove it from match.type");
  }
  std::vector<std::string> types = config.types;
  const bool wants_queries = std::erase(types, "query") > 0;
  // An empty list means all events, but only if it was written so.
  const bool wants_events = !wants_queries || !types.empty();
  // To report lost events, if the program does not want to know.
  if (std::find(types.begin(), types.end(), "user") != types.end()) types.emplace_back("gap");
  absl::StatusOr<api::EventFilter> filter = api::EventFilter::Create(std::move(types), config.name);
  if (!filter.ok()) {
    return Error::Of(filter.status())
        .During(what)
        .OrTry(
            "match = { type = \"user\", name = \"cache.*\" }; 'muster events --help' lists the "
            "types");
  }
  if (wants_events) settings.events = *std::move(filter);
  // The filter has accepted the name.
  if (wants_queries)
    settings.queries = *api::Pattern::Glob(config.name.empty() ? "*" : config.name);
  for (const std::string& tag : config.tags) {
    const filters::TagCondition condition = filters::ParseTag(tag);
    absl::StatusOr<api::Pattern> pattern = api::Pattern::Regex(condition.value.value_or(".*"));
    if (!pattern.ok()) {
      return Error::Of(pattern.status())
          .During(what)
          .OrTry("match = { tags = { role = \"web|db\" } }");
    }
    *steps += pattern->program_size();
    if (*steps > kPatternStepsMax) {
      return member::UsageError(
          absl::StrCat("the tag patterns are too large, starting with [[handler]] ",
                       config.place.Short(index)),
          absl::StrCat("together they compile to more than ", kPatternStepsMax, " steps"),
          "use fewer patterns, or smaller repetition counts in braces");
    }
    settings.tags.Add(condition, *std::move(pattern));
  }
  if (!ParseDuration(config.timeout, &settings.timeout) || settings.timeout <= Duration::Zero()) {
    return member::UsageError(what, absl::StrCat("bad timeout '", config.timeout, "'"),
                              "write a number and a unit, for example timeout = \"30s\"");
  }
  return settings;
}

}  // namespace

std::vector<HandlerSettings> ResolveHandlers(const std::vector<HandlerConfig>& configs,
                                             std::vector<absl::Status>* problems) {
  const auto refuse = [problems](const char* what, size_t count, size_t limit) {
    problems->push_back(member::UsageError(
        absl::StrCat("too many ", what, " in the config file: ", count),
        absl::StrCat("the limit is ", limit), "let one program handle several kinds of events"));
  };
  if (configs.size() > kHandlersMax) {
    refuse("handlers", configs.size(), kHandlersMax);
    return {};
  }
  std::vector<HandlerSettings> handlers;
  std::set<std::string> cursors;
  size_t of_queries = 0;
  size_t steps = 0;
  for (size_t i = 0; i < configs.size() && steps <= kPatternStepsMax; ++i) {
    absl::StatusOr<HandlerSettings> handler = ResolveHandler(configs[i], i, &steps);
    if (!handler.ok()) {
      problems->push_back(
          Error::Of(handler.status()).WithSetting("[[handler]], " + configs[i].place.Short(i)));
      continue;
    }
    if (handler->has_cursor()) cursors.insert(handler->CursorName());
    if (handler->queries) ++of_queries;
    handlers.push_back(*std::move(handler));
  }
  if (cursors.size() > kHandlersOfUserEventsMax) {
    refuse("user event handlers", cursors.size(), kHandlersOfUserEventsMax);
  }
  if (of_queries > kHandlersOfQueriesMax) {
    refuse("query handlers", of_queries, kHandlersOfQueriesMax);
  }
  return handlers;
}

bool HandlerSettings::WantsQuery(std::string_view name, const wire::Tags* of_member) const {
  if (!queries || !queries->Matches(name)) return false;
  return tags.is_empty() || (of_member != nullptr && tags.Matches(*of_member));
}

std::string HandlerSettings::CursorName() const {
  Digest digest;
  for (const std::vector<std::string>* list : {&config.run, &config.types, &config.tags}) {
    digest.Add(list->size());
    for (const std::string& text : *list) digest.Add(std::string_view(text));
  }
  digest.Add(std::string_view(config.name));
  return absl::StrCat(ToAbsl(kCursorPrefix), absl::Hex(digest.value(), absl::kZeroPad16));
}

std::string HandlerSettings::MatchText() const {
  StoredMatch match{config.types, config.name, config.tags};
  std::ranges::sort(match.type);
  std::ranges::sort(match.tags);
  return api::DumpJson(api::ToJson(std::move(match)));
}

bool IsHandlerCursor(std::string_view name) {
  return name.starts_with(kCursorPrefix) && name.size() == kCursorPrefix.size() + kCursorDigits;
}

HandlerSettings HandlerOfMatch(const std::string& match) {
  size_t steps = 0;
  if (const std::optional<StoredMatch> stored = api::ReadAnswer<StoredMatch>(match)) {
    auto settings = ResolveHandler({stored->type, stored->name, stored->tags, {"/"}}, 0, &steps);
    if (settings.ok() && settings->events) return *std::move(settings);
  }
  return *ResolveHandler({{"user"}, "", {}, {"/"}}, 0, &steps);
}

}  // namespace muster::agent
