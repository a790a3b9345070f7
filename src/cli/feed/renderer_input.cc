#include "src/cli/feed/renderer_input.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_split.h"
#include "src/cli/feed/host_names.h"

namespace muster::cli {
namespace {

// Converts members and instances to JSON, and filters the text that other hosts control.
class InputEncoder {
 public:
  explicit InputEncoder(bool is_raw) : is_raw_(is_raw) {}

  api::Json Encode(const Member& member, bool is_up) {
    const absl::StatusOr<Address> address = Address::Parse(member.address);
    // A suspect is shown as alive, because most suspicions are refuted and must not cause a reload.
    return {{"name", Text(member.name)},
            {"id", Text(member.id)},
            {"ip", address.ok() ? address->IpToString() : ""},
            {"up", is_up},
            {"status", member.status == "suspect" ? "alive" : Text(member.status)},
            {"tags", Tags(member.tags)}};
  }

  api::Json Encode(const Instance& instance, const std::string& status, const std::string& reason) {
    return {{"service", instance.service},
            {"member", instance.member},
            {"member_id", Text(instance.member_id)},
            {"address", instance.address.ToString()},
            {"ip", instance.address.IpToString()},
            {"port", instance.address.port()},
            {"weight", std::max<int64_t>(instance.weight, 1)},
            {"zone", Text(instance.zone)},
            {"tags", Tags(instance.tags)},
            {"status", Text(status)},
            {"reason", Text(reason)}};
  }

  std::string Warning() const {
    if (omitted_.empty()) return "";
    return "these tags are omitted where they contain characters other than letters, digits and "
           "-._~:/@+,=%: " +
           QuotedNames(omitted_) + "; if your program needs them and escapes them, use --raw-text";
  }

 private:
  std::string Text(std::string text) const {
    for (char& c : text) {
      if (!is_raw_ && !IsPlain({&c, 1})) c = '_';
    }
    return text;
  }

  api::Json Tags(const api::StringMap& tags) {
    std::map<std::string, std::string> sorted;
    for (const auto& [key, value] : tags) {
      if (is_raw_ || (IsPlain(key) && IsPlain(value))) {
        sorted[key] = value;
      } else {
        omitted_.insert(key);
      }
    }
    return sorted;
  }

  const bool is_raw_;
  std::set<std::string> omitted_;  // tag keys
};

using InstanceOrder = std::tuple<std::string, Address, std::string>;

InstanceOrder OrderOf(const Instance& instance) {
  return {instance.member, instance.address, instance.member_id};
}

struct ServiceInput {
  std::map<InstanceOrder, api::Json> instances, excluded;
  std::set<Address> listed;
};

template <typename Key>
api::Json ValuesOf(std::map<Key, api::Json> sorted) {
  api::Json values = api::Json::array();
  for (auto& [key, value] : sorted) values.push_back(std::move(value));
  return values;
}

}  // namespace

RendererInput MakeRendererInput(const FeedOptions& options, const std::vector<Instance>& listed,
                                const api::ServicesAnswer& all, const FlapFilter& flaps,
                                const MemberList& members) {
  InputEncoder encoder(options.raw_text);
  std::map<std::string, ServiceInput> services;
  // A service that is selected by its exact name is present even if it has no instances.
  for (const absl::string_view word : absl::StrSplit(options.service, ',', absl::SkipEmpty())) {
    const std::string name(word.substr(0, word.find(':')));
    if (IsPlain(name)) services.try_emplace(name);
  }
  for (const Instance& each : listed) {
    services[each.service].instances[OrderOf(each)] = encoder.Encode(each, "up", "");
    services[each.service].listed.insert(each.address);
  }
  for (const api::ServiceAnswer& each : all.services) {
    const std::optional<Instance> instance = ReadInstance(each);
    if (!instance || services[each.service].listed.contains(instance->address)) continue;
    services[each.service].excluded[OrderOf(*instance)] =
        flaps.IsFlapping(*instance) && !instance->is_draining
            ? encoder.Encode(*instance, "flapping", "")
            : encoder.Encode(*instance, each.status, each.reason);
  }
  // The key is "local", because Jinja2 reserves the name "self".
  api::Json input = {{"local", nullptr}, {"members", nullptr}, {"services", api::Json::object()}};
  std::map<std::pair<std::string, std::string>, api::Json> hosts;
  for (const Member& each : members.list().members) {
    api::Json host = encoder.Encode(each, members.IsUp(each));
    if (each.id == members.list().self) input["local"] = host;
    hosts[{each.name, each.id}] = std::move(host);
  }
  input["members"] = ValuesOf(std::move(hosts));
  for (auto& [name, service] : services) {
    input["services"][name] = {{"instances", ValuesOf(std::move(service.instances))},
                               {"excluded", ValuesOf(std::move(service.excluded))}};
  }
  return {api::DumpJson(input) + "\n", encoder.Warning()};
}

}  // namespace muster::cli
