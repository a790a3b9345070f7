#include "src/cli/feed/service_guard.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/schema/json.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"
#include "src/member/filters/syntax.h"

namespace muster::cli {
namespace {

constexpr Duration kReviewInterval = Duration::Seconds(1);
// The agent limits the size of a request's patterns. With more ports, all instances are requested.
constexpr size_t kPortPatternsMax = 8;

struct PrometheusTarget {
  std::vector<std::string> targets;
  api::StringMap labels;
  MUSTER_JSON_FIELDS(targets, labels)

  std::string service() const {
    for (const auto& [key, value] : labels) {
      if (key == "__meta_muster_service") return value;
    }
    return "";
  }
};

std::vector<PrometheusTarget> ReadPrometheusTargets(const std::string& text) {
  return api::ReadAnswer<std::vector<PrometheusTarget>>(text).value_or(
      std::vector<PrometheusTarget>());
}

bool IsSameEndpoint(const Instance& a, const Instance& b) {
  return a.address == b.address && a.service == b.service;
}

// Sorts in the same order as the agent's list.
bool IsListedBefore(const Instance& a, const Instance& b) {
  const uint16_t port_a = a.address.port(), port_b = b.address.port();
  return std::tie(a.member_id, a.service, port_a, a.has_own_address, a.address) <
         std::tie(b.member_id, b.service, port_b, b.has_own_address, b.address);
}

}  // namespace

Failure NoInstanceIsUp(const std::string& name) {
  return {errors::kNotAsExpected, "no instance of '" + name + "' is up", "",
          "see 'muster services'; --allow-empty accepts an empty list"};
}

ServiceGuard::ServiceGuard(Context& context, const FeedOptions& options)
    : context_(context),
      options_(options),
      is_for_prometheus_(options.kind == "prometheus"),
      saved_(options),
      save_problem_(context.output,
                    "if the feed restarts, it drops the services that have no instance up") {
  if (options.allow_empty || !options.status.empty()) return;
  std::map<std::string, std::set<std::string>> names;
  bool has_glob = false;
  for (const std::string_view word : filters::SplitGlobs(options.service)) {
    has_glob |= !IsPlain(word);
    if (word.empty() || !IsPlain(word)) continue;
    // For HAProxy, each NAME:PORT is a backend of its own.
    const size_t end = options.kind == "haproxy" ? word.size() : word.find(':');
    names[std::string(word.substr(0, end))].emplace(word);
  }
  for (auto& [name, words] : names) {
    // NAME includes NAME:PORT.
    const std::string service = name.substr(0, name.find(':'));
    if (service != name && names.contains(service)) continue;
    groups_.push_back({name, std::move(words), {}, false, {}});
  }
  if (groups_.empty()) return;
  if (has_glob) groups_.push_back({"", {}, {}, false, {}});
  if (options.once) return;
  SavedLists::Loaded loaded = saved_.Load();
  for (const KeptInstance& each : loaded.instances) {
    const size_t group = GroupOf(each.instance);
    if (group < groups_.size()) groups_[group].list.Inherit({each});
  }
  if (is_for_prometheus_) targets_ = std::move(loaded.text);
}

std::set<std::string> ServiceGuard::services() const {
  std::set<std::string> names;
  for (const Group& group : groups_) names.insert(group.name.substr(0, group.name.find(':')));
  return names;
}

size_t ServiceGuard::GroupOf(const Instance& instance) const {
  const std::string with_port = absl::StrCat(instance.service, ":", instance.address.port());
  const auto found = std::ranges::find_if(groups_, [&](const Group& group) {
    return group.name.empty() || group.words.contains(instance.service) ||
           group.words.contains(with_port);
  });
  return static_cast<size_t>(found - groups_.begin());
}

std::vector<std::vector<Instance>> ServiceGuard::ByGroup(
    const std::vector<Instance>& instances) const {
  std::vector<std::vector<Instance>> parts(groups_.size() + 1);
  for (const Instance& each : instances) parts[GroupOf(each)].push_back(each);
  return parts;
}

Result<std::vector<ListedInstance>> ServiceGuard::AskAt(const std::set<uint16_t>& ports) {
  if (ports.empty()) return std::vector<ListedInstance>();
  is_watching_ = true;
  std::string names;
  if (ports.size() <= kPortPatternsMax) {
    for (const uint16_t port : ports) absl::StrAppend(&names, names.empty() ? "*:" : ",*:", port);
  }
  const auto answer =
      Ask<api::ServicesAnswer>(context_, "GET", WithQuery(kServicesPath, {{"name", names}}));
  if (!answer.ok()) return answer.failure();
  return ReadListedInstances(*answer, context_.clock.Now(), context_.clock.UnixMicros());
}

std::optional<Failure> ServiceGuard::DropReplaced(api::ServicesAnswer* answer) {
  is_watching_ = false;
  if (groups_.empty() || options_.once || is_for_prometheus_ || !answer->kept) return std::nullopt;
  std::vector<Instance> unreachable;
  std::set<uint16_t> ports;
  for (const api::ServiceAnswer& each : *answer->kept) {
    const std::optional<Instance> instance = ReadInstance(each);
    // Skip instances with an explicit address, because any member can register such an address
    // under a second name.
    if (!instance || instance->has_own_address) continue;
    const size_t group = GroupOf(*instance);
    if (group == groups_.size() || groups_[group].name.empty()) continue;
    unreachable.push_back(*instance);
    ports.insert(instance->address.port());
  }
  const Result<std::vector<ListedInstance>> all = AskAt(ports);
  if (!all.ok()) return all.failure();
  std::multimap<Address, const Instance*> successors;
  for (const ListedInstance& each : *all) {
    const bool is_present =
        each.phase != model::Phase::kLost && each.phase != model::Phase::kStopped;
    if (is_present && !each.instance.has_own_address) {
      successors.emplace(each.instance.address, &each.instance);
    }
  }
  for (const Instance& old : unreachable) {
    const auto [first, end] = successors.equal_range(old.address);
    const bool is_replaced = std::any_of(first, end, [&old](const auto& each) {
      return each.second->service != old.service && each.second->member_id != old.member_id;
    });
    if (!is_replaced) continue;
    const std::string address = old.address.ToString();
    std::erase_if(answer->services, [&](const api::ServiceAnswer& each) {
      return each.member.id == old.member_id && each.service == old.service &&
             each.address == address && each.status == "up";
    });
  }
  return std::nullopt;
}

std::optional<Failure> ServiceGuard::Update(const std::vector<Instance>& present,
                                            const std::vector<Instance>& listed) {
  if (groups_.empty()) return std::nullopt;
  std::vector<Instance> up, draining;
  for (const Instance& each : present) {
    // Prometheus still scrapes an instance that drains.
    (each.is_draining && !is_for_prometheus_ ? draining : up).push_back(each);
  }
  const auto up_of = ByGroup(up), listed_of = ByGroup(listed), draining_of = ByGroup(draining);
  std::set<uint16_t> ports;
  for (size_t i = 0; i < groups_.size(); ++i) {
    Group& group = groups_[i];
    group.list.Note(context_.clock.Now(), up_of[i], listed_of[i], draining_of[i]);
    group.is_missing = listed_of[i].empty();
    // The instances that a glob selects are kept only if the whole list would otherwise be empty.
    if (group.name.empty() && !up.empty()) group.list.Clear();
    ports.merge(group.list.PortsToReview());
  }
  Result<std::vector<ListedInstance>> all = AskAt(ports);
  if (!all.ok()) return all.failure();
  kept_.clear();
  for (Group& group : groups_) {
    // Prometheus sends no traffic, so it needs no restored instances.
    if (group.name.empty() || is_for_prometheus_) {
      for (ListedInstance& each : *all) each.fails_check = false;
    }
    for (const Instance& each : group.list.Review(*all)) {
      context_.output.Talk("warning: " + each.address.ToString() + " now belongs to the service '" +
                           each.service + "', so it is removed from the previous list");
    }
    for (Instance& each : group.list.Kept()) kept_.push_back(std::move(each));
  }
  // If the whole selection is empty, the feed reports that instead of a warning for each service.
  if (listed.empty() && kept_.empty() && !allows_empty()) return std::nullopt;
  for (Group& group : groups_) WarnOfOutage(&group);
  return std::nullopt;
}

void ServiceGuard::WarnOfOutage(Group* group) {
  if (group->name.empty()) return;
  if (!group->is_missing) {
    if (group->problem) group->problem->Note(std::nullopt);
    group->problem.reset();
  } else if (!group->problem) {
    group->problem.emplace(context_.output, group->list.Kept().empty()
                                                ? "the list is written without it"
                                                : "the previous list remains in use");
    group->problem->Note(WithServiceSuggestion(context_, group->name, NoInstanceIsUp(group->name)));
  }
}

bool ServiceGuard::IsKept(const Instance& instance) const {
  return !instance.is_draining && std::ranges::any_of(kept_, [&](const Instance& each) {
    return IsSameEndpoint(each, instance);
  });
}

void ServiceGuard::Complete(std::vector<Instance>* instances) const {
  if (groups_.empty() || options_.once) return;
  std::erase_if(*instances, [this](const Instance& instance) {
    if (instance.is_draining) {
      return std::ranges::any_of(
          kept_, [&](const Instance& each) { return IsSameEndpoint(each, instance); });
    }
    // The flap filter can hold an instance that is down, even if its address was taken over.
    const size_t group = GroupOf(instance);
    return IsKept(instance) ||
           (group < groups_.size() && !groups_[group].name.empty() && !groups_[group].list.is_up());
  });
  for (const Instance& each : kept_) instances->emplace_back(each).is_draining = false;
  // Restore the agent's order, so that an outage that changes no server does not change the file.
  std::ranges::stable_sort(*instances, IsListedBefore);
}

std::string ServiceGuard::CompleteTargets(std::string targets,
                                          const std::vector<Instance>& listed) {
  if (groups_.empty() || options_.once) return targets;
  std::vector<PrometheusTarget> all = ReadPrometheusTargets(targets);
  const size_t count = all.size();
  // The last instance of a service may also have stopped since the feed read `listed`.
  std::set<std::string> missing = services();
  if (all.empty()) {
    for (const Instance& each : kept_) missing.insert(each.service);
  }
  for (const PrometheusTarget& each : all) missing.erase(each.service());
  std::set<std::pair<std::string, std::vector<std::string>>> wanted;
  for (const Instance& each : listed) {
    if (missing.contains(each.service)) {
      wanted.emplace(each.service, std::vector<std::string>{each.address.ToString()});
    }
  }
  if (!wanted.empty()) {
    for (PrometheusTarget& each : ReadPrometheusTargets(targets_)) {
      if (wanted.contains({each.service(), each.targets})) all.push_back(std::move(each));
    }
  }
  targets_ = all.size() == count ? std::move(targets) : api::DumpJson(api::ToJson(std::move(all)));
  return targets_;
}

bool ServiceGuard::allows_empty() const {
  return std::ranges::any_of(groups_, [](const Group& group) {
    return group.list.has_lost_address() && group.list.Kept().empty();
  });
}

void ServiceGuard::Commit() {
  committed_.clear();
  for (const Group& group : groups_) {
    for (KeptInstance& each : group.list.Snapshot()) committed_.push_back(std::move(each));
  }
}

void ServiceGuard::Save(size_t checksum) {
  if (groups_.empty() || options_.once) return;
  const std::optional<Failure> failure = saved_.Save(committed_, checksum);
  // A feed for one service does not warn: it keeps its output across a restart anyway, and may lack
  // permission to write the saved lists.
  if (groups_.size() > 1) save_problem_.Note(failure);
}

Duration ServiceGuard::patience() const { return is_watching_ ? kReviewInterval : Duration::Max(); }

}  // namespace muster::cli
