#include "src/cli/settings/scenario_file.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/settings/toml.h"

namespace muster::cli {
namespace {

using sim::Action;
using sim::Deed;

constexpr size_t kEventsMax = 100'000;
// In all events together. A short range names thousands of members.
constexpr size_t kNamedMembersMax = 10'000'000;
// In all partitions together. The run keeps a record for each pair.
constexpr size_t kGroupPairsMax = 1'000'000;

// The keys of an event besides `at` and `do`. The first `required` of them must be given.
struct Shape {
  Deed deed;
  size_t required;
  std::vector<std::string> keys;
};

const std::vector<Shape>& Shapes() {
  static const std::vector<Shape> shapes = {{Deed::kCrash, 1, {"members"}},
                                            {Deed::kPowerOff, 1, {"members"}},
                                            {Deed::kRestart, 1, {"members", "lost-disk"}},
                                            {Deed::kPause, 1, {"members"}},
                                            {Deed::kResume, 1, {"members"}},
                                            {Deed::kBlock, 1, {"members"}},
                                            {Deed::kUnblock, 1, {"members"}},
                                            {Deed::kCpu, 2, {"members", "share"}},
                                            {Deed::kLoss, 1, {"loss", "members", "direction"}},
                                            {Deed::kCut, 2, {"from", "to", "transport"}},
                                            {Deed::kPartition, 1, {"groups"}},
                                            {Deed::kHeal, 0, {}},
                                            {Deed::kLeave, 1, {"members"}},
                                            {Deed::kJoin, 1, {"count"}}};
  return shapes;
}

std::vector<std::string> DeedNames() {
  std::vector<std::string> names;
  for (const Shape& shape : Shapes()) names.emplace_back(sim::DeedName(shape.deed));
  return names;
}

class ScenarioReader {
 public:
  ScenarioReader(const std::string& path, const SimSettings& flags) : path_(path), file_{flags} {}

  Result<ScenarioFile> Read(std::string_view text) {
    const Result<toml::table> parsed = ParseToml(text, path_, "at = \"10s\"");
    if (!parsed.ok()) return parsed.failure();
    for (const auto& [key, node] : *parsed) {
      if (!ReadSetting(std::string(key.str()), node)) return *failure_;
    }
    std::stable_sort(placed_.begin(), placed_.end(),
                     [](const Placed& a, const Placed& b) { return a.action.at < b.action.at; });
    if (!CheckMembers()) return *failure_;
    for (Placed& placed : placed_) file_.actions.push_back(std::move(placed.action));
    return std::move(file_);
  }

 private:
  // Stores the error. Always returns false.
  bool Wrong(const toml::node& node, const std::string& what, const std::string& fact,
             const std::string& remedy) {
    failure_ = Failure{errors::kBadScenario, what,
                       "line " + std::to_string(node.source().begin.line) + " of " + path_ +
                           (fact.empty() ? "" : ": " + fact),
                       remedy};
    return false;
  }

  bool ReadText(const std::string& key, const toml::node& node, std::string* text,
                const std::string& example = "\"...\"") {
    const auto* value = node.as_string();
    if (value == nullptr || value->get().empty()) {
      return Wrong(node, "'" + key + "' must be a quoted string", "", key + " = " + example);
    }
    *text = value->get();
    return true;
  }

  bool ReadCount(const std::string& key, const toml::node& node, int64_t low, int64_t high,
                 int64_t* count) {
    const auto* value = node.as_integer();
    if (value != nullptr && value->get() >= low && value->get() <= high) {
      *count = value->get();
      return true;
    }
    const std::string got = value == nullptr ? "" : " " + std::to_string(value->get());
    return Wrong(node, "bad value" + got + " for '" + key + "'",
                 absl::StrCat("it must be a whole number from ", low, " to ", high),
                 absl::StrCat(key, " = ", std::clamp<int64_t>(10, low, high)));
  }

  bool ReadTime(const std::string& key, const toml::node& node, Duration* time) {
    std::string text;
    if (!ReadText(key, node, &text, "\"10s\"")) return false;
    if (ParseDuration(text, time)) return true;
    return Wrong(node, "bad time '" + text + "' for '" + key + "'", "it is not a duration",
                 "write a number and a unit, for example \"500ms\", \"10s\" or \"2m\"");
  }

  bool ReadPercent(const std::string& key, const toml::node& node, uint32_t* ppm) {
    std::string text;
    if (!ReadText(key, node, &text, "\"5%\"")) return false;
    if (ParsePercent(text, ppm)) return true;
    return Wrong(node, "bad value '" + text + "' for '" + key + "'", "it is not a percentage",
                 "write a value from \"0%\" to \"100%\", for example \"2.5%\"");
  }

  // "n3", or "n3-n7", which includes n7.
  bool ReadRange(const toml::node& node, std::vector<int>* members) {
    std::string text;
    if (!ReadText("members", node, &text, R"(["n3", "n10-n14"])")) return false;
    const auto index = [](std::string_view name) {
      int value = -1;
      if (!name.starts_with('n')) return -1;
      const auto [end, error] = std::from_chars(name.data() + 1, name.data() + name.size(), value);
      return error == std::errc() && end == name.data() + name.size() ? value : -1;
    };
    const std::string_view view = text;
    const size_t dash = view.find('-');
    const int first = index(view.substr(0, dash));
    const int last = dash == std::string_view::npos ? first : index(view.substr(dash + 1));
    if (first < 0 || last < first || last >= sim::kPlanMembersMax) {
      return Wrong(node, "'" + text + "' is not a member or a range of members",
                   "members are named n0, n1, n2 ...",
                   "write \"n3\" for one member, \"n10-n14\" for five");
    }
    named_members_ += static_cast<size_t>(last - first) + 1;
    if (named_members_ > kNamedMembersMax) {
      return Wrong(node, absl::StrCat("the events refer to too many members: ", named_members_),
                   absl::StrCat("the limit is ", kNamedMembersMax, " in all events together"),
                   "use fewer events, or shorter ranges");
    }
    for (int member = first; member <= last; ++member) members->push_back(member);
    return true;
  }

  bool ReadMembers(const toml::node& node, std::vector<int>* members) {
    const toml::array* list = node.as_array();
    if (list == nullptr) return ReadRange(node, members);
    for (const toml::node& element : *list) {
      if (!ReadRange(element, members)) return false;
    }
    if (!members->empty()) return true;
    return Wrong(node, "the list of members is empty", "", "members = [\"n3\", \"n10-n14\"]");
  }

  bool ReadGroups(const toml::node& node, Action* action) {
    const toml::array* list = node.as_array();
    const char* const remedy = "groups = [[\"n0-n9\"], [\"n10-n19\"]]";
    if (list == nullptr || list->size() < 2) {
      return Wrong(node, "'groups' must be two or more lists of members", "", remedy);
    }
    group_pairs_ += list->size() * (list->size() - 1) / 2;
    if (group_pairs_ > kGroupPairsMax) {
      return Wrong(node,
                   absl::StrCat("the partitions have too many pairs of groups: ", group_pairs_),
                   absl::StrCat("the limit is ", kGroupPairsMax, " in all events together"),
                   "use fewer groups");
    }
    std::vector<int> all;
    for (const toml::node& element : *list) {
      std::vector<int> group;
      if (!ReadMembers(element, &group)) return false;
      all.insert(all.end(), group.begin(), group.end());
      action->groups.push_back(std::move(group));
    }
    std::sort(all.begin(), all.end());
    const auto twice = std::adjacent_find(all.begin(), all.end());
    if (twice == all.end()) return true;
    return Wrong(node, "n" + std::to_string(*twice) + " is in two groups", "", remedy);
  }

  bool ReadKey(const std::string& key, const toml::node& node, Action* action) {
    if (key == "members") return ReadMembers(node, &action->members);
    if (key == "groups") return ReadGroups(node, action);
    if (key == "share") return ReadPercent(key, node, &action->share_ppm);
    if (key == "loss") return ReadPercent(key, node, &action->loss_ppm);
    if (key == "from" || key == "to") {
      action->groups.resize(2);
      return ReadMembers(node, &action->groups[key == "from" ? 0 : 1]);
    }
    if (key == "count") {
      int64_t count = 0;
      if (!ReadCount(key, node, 1, sim::kPlanMembersMax, &count)) return false;
      action->count = static_cast<int>(count);
      return true;
    }
    if (key == "lost-disk") {
      const auto* flag = node.as_boolean();
      if (flag == nullptr) return Wrong(node, "bad value for 'lost-disk'", "", "lost-disk = true");
      action->lost_disk = flag->get();
      return true;
    }
    std::string text;
    if (!ReadText(key, node, &text)) return false;
    if (key == "direction") {
      action->ingress = text == "in" || text == "both";
      action->egress = text == "out" || text == "both";
      if (action->ingress || action->egress) return true;
      return Wrong(node, "bad value '" + text + "' for 'direction'", "",
                   "direction = \"in\", \"out\" or \"both\"");
    }
    action->transports = text == "udp" ? sim::kUdp : text == "tcp" ? sim::kTcp : sim::kBoth;
    if (text == "udp" || text == "tcp" || text == "both") return true;
    return Wrong(node, "bad value '" + text + "' for 'transport'", "",
                 "transport = \"udp\", \"tcp\" or \"both\"");
  }

  bool ReadEvent(const toml::table& table) {
    Action action;
    const toml::node* const at = table.get("at");
    const toml::node* const deed = table.get("do");
    if (at == nullptr || deed == nullptr) {
      return Wrong(table, "an event has no '" + std::string(at == nullptr ? "at" : "do") + "'", "",
                   "write at = \"10s\" and do = \"crash\"");
    }
    std::string name;
    if (!ReadTime("at", *at, &action.at) || !ReadText("do", *deed, &name)) return false;
    if (!sim::ParseDeed(name, &action.deed)) {
      return Wrong(*deed, "unknown event '" + name + "'", DidYouMean(name, DeedNames()),
                   "use one of " + absl::StrJoin(DeedNames(), ", "));
    }
    const Shape& shape = Shapes()[static_cast<size_t>(action.deed)];
    for (const auto& [toml_key, node] : table) {
      const std::string key(toml_key.str());
      if (key == "at" || key == "do") continue;
      if (std::find(shape.keys.begin(), shape.keys.end(), key) == shape.keys.end()) {
        return Wrong(
            node, "unknown key '" + key + "' for '" + name + "'", "",
            shape.keys.empty() ? "remove it" : "use at, do, " + absl::StrJoin(shape.keys, ", "));
      }
      if (!ReadKey(key, node, &action)) return false;
    }
    for (size_t i = 0; i < shape.required; ++i) {
      if (table.contains(shape.keys[i])) continue;
      return Wrong(table, "'" + name + "' needs '" + shape.keys[i] + "'", "",
                   "use at, do, " + absl::StrJoin(shape.keys, ", "));
    }
    placed_.push_back({std::move(action), at});
    return true;
  }

  bool ReadEvents(const toml::node& node) {
    const toml::array* list = node.as_array();
    if (list == nullptr || !list->is_homogeneous(toml::node_type::table)) {
      return Wrong(node, "'event' must be a list of tables", "",
                   "write [[event]] before the lines of each event");
    }
    if (list->size() > kEventsMax) {
      return Wrong(node, "too many events: " + std::to_string(list->size()),
                   "the limit is " + std::to_string(kEventsMax), "remove some events");
    }
    for (const toml::node& element : *list) {
      if (!ReadEvent(*element.as_table())) return false;
    }
    return true;
  }

  bool ReadSetting(const std::string& name, const toml::node& node) {
    if (name == "event") return ReadEvents(node);
    int64_t count = 0;
    Duration time;
    uint32_t ppm = 0;
    // These run when the value is checked. A flag keeps its value.
    const auto take = [](const auto& value, auto* setting) {
      if (!*setting) *setting = value;
      return true;
    };
    const auto take_text = [&](std::string* setting) {
      std::string overridden;
      return ReadText(name, node, setting->empty() ? setting : &overridden);
    };
    if (name == "members") {
      return ReadCount(name, node, sim::kPlanMembersMin, sim::kPlanMembersMax, &count) &&
             take(count, &file_.members);
    }
    if (name == "seed")
      return ReadCount(name, node, 0, INT64_MAX, &count) && take(count, &file_.seed);
    if (name == "duration") return ReadTime(name, node, &time) && take(time, &file_.duration);
    if (name == "latency") return ReadTime(name, node, &time) && take(time, &file_.latency);
    if (name == "loss") return ReadPercent(name, node, &ppm) && take_text(&file_.loss);
    if (name == "profile") return take_text(&file_.profile);
    if (name == "tolerance") return ReadTime(name, node, &time) && take_text(&file_.tolerance);
    if (name == "period") return ReadTime(name, node, &time) && take_text(&file_.period);
    const std::vector<std::string> keys = {"members",   "duration", "seed",    "loss", "latency",
                                           "tolerance", "period",   "profile", "event"};
    return Wrong(node, "unknown key '" + name + "' in the scenario", DidYouMean(name, keys),
                 "the keys are " + absl::StrJoin(keys, ", "));
  }

  // Whether each event is within the run, and its members exist at that time.
  bool CheckMembers() {
    const sim::Plan defaults;
    int64_t there = file_.members.value_or(defaults.members);
    const Duration end = file_.duration.value_or(defaults.duration);
    for (const Placed& placed : placed_) {
      const Action& action = placed.action;
      if (action.at > end) {
        return Wrong(*placed.node, "the event at " + FormatSpan(action.at) + " is too late",
                     "the run ends at " + FormatSpan(end),
                     "use a longer duration, or an earlier event");
      }
      std::vector<int> members = action.members;
      for (const std::vector<int>& group : action.groups) {
        members.insert(members.end(), group.begin(), group.end());
      }
      const auto last = std::max_element(members.begin(), members.end());
      if (last != members.end() && *last >= there) {
        return Wrong(
            *placed.node, "there is no member n" + std::to_string(*last) + " at this time",
            "the members at " + FormatSpan(action.at) + " are n0 to n" + std::to_string(there - 1),
            "use one of them, or raise 'members'");
      }
      there += action.count;
      if (there > sim::kPlanMembersMax) {
        return Wrong(*placed.node, "too many members: " + std::to_string(there),
                     "the limit is " + std::to_string(sim::kPlanMembersMax), "lower 'count'");
      }
    }
    return true;
  }

  const std::string& path_;
  ScenarioFile file_;  // begins with the flags
  struct Placed {
    Action action;
    const toml::node* node;
  };
  std::vector<Placed> placed_;
  size_t named_members_ = 0;
  size_t group_pairs_ = 0;
  std::optional<Failure> failure_;
};

}  // namespace

bool ParsePercent(std::string_view text, uint32_t* ppm) {
  if (!text.ends_with('%')) return false;
  text.remove_suffix(1);
  text = Trim(text);
  double percent = -1;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), percent);
  if (error != std::errc() || end != text.data() + text.size()) return false;
  if (!(percent >= 0 && percent <= 100)) return false;
  *ppm = static_cast<uint32_t>(percent * 10'000 + 0.5);
  return true;
}

Result<ScenarioFile> ParseScenario(std::string_view text, const std::string& path,
                                   const SimSettings& flags) {
  return ScenarioReader(path, flags).Read(text);
}

}  // namespace muster::cli
