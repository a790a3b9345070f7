#include "src/cli/feed/formats.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/api/schema/services.h"
#include "src/base/strings.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr char kHead[] = "# Written by 'muster feed', which overwrites changes.\n";
constexpr char kDrainingMark[] = "  # draining ";

std::string WeightText(const char* word, const Instance& instance) {
  return instance.weight == 0 ? "" : word + std::to_string(instance.weight);
}

// HAProxy allows fewer characters in names than Muster, and no name twice.
std::string HaproxyName(const Instance& instance, std::set<std::string>* taken) {
  std::string name = instance.member + ":" +
                     (instance.has_own_address ? instance.address.IpToString() + ":" : "") +
                     std::to_string(instance.address.port());
  std::replace(name.begin(), name.end(), '~', '_');
  if (!taken->insert(name).second) name += ":" + instance.member_id;
  return name;
}

std::string ServerLine(const std::string& name, const Instance& instance) {
  return "  server " + name + " " + instance.address.ToString() + WeightText(" weight ", instance);
}

// HAProxy numbers servers by their position, so spare slots fill the gaps.
std::string SlotLines(const std::string& service, const std::vector<const Instance*>& up,
                      const ServerNumbers& numbers) {
  std::map<size_t, const Instance*> slots;
  for (const Instance* each : up) slots[numbers.Of(each->address)] = each;
  std::string text;
  size_t next = 1;
  const auto fill_before = [&](size_t end) {
    if (next >= end) return;
    absl::StrAppend(&text, "  server-template ", service, " ", next, "-", end - 1,
                    " 0.0.0.0:80 disabled\n");
  };
  for (const auto& [number, instance] : slots) {
    fill_before(number);
    text += ServerLine(service + std::to_string(number), *instance) + "\n";
    next = number + 1;
  }
  fill_before(std::max(numbers.highest(), ServerNumbers::SlotsFor(up.size())) + 1);
  return text;
}

// The order is the same on every load balancer, because HAProxy's default hash type depends on it.
// A server has an `id` only if its number differs from its position.
std::string NamedServerLines(const std::vector<const Instance*>& up, const ServerNumbers& numbers) {
  std::set<std::string> names;
  std::set<size_t> listed;
  std::string text;
  std::string duplicates;  // of an address
  for (const Instance* each : up) {
    const std::string line = ServerLine(HaproxyName(*each, &names), *each);
    const size_t number = numbers.Of(each->address);
    if (listed.insert(number).second) {
      text += line + (number == listed.size() ? "" : " id " + std::to_string(number)) + "\n";
    } else {
      duplicates += line + "\n";
    }
  }
  return text + duplicates;
}

// Reads a line of SlotLines() or NamedServerLines(), and ignores all others.
void ReadServerNumber(const std::string& backend, absl::string_view line, ServerNumbers* numbers) {
  const std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
  if (words.size() < 3 || words[0] != "server") return;
  const absl::StatusOr<Address> address = Address::Parse(words[2]);
  if (!address.ok() || numbers->Of(*address) != 0) return;
  const bool has_id = words[words.size() - 2] == "id";
  size_t number = 0;
  if (!absl::SimpleAtoi(has_id ? words.back() : absl::StripPrefix(words[1], backend), &number))
    number = numbers->size() + 1;
  numbers->Set(*address, number);
}

}  // namespace

bool IsPlain(std::string_view text) {
  constexpr std::string_view kMarks = "-._~:/@+,=%";
  return std::all_of(text.begin(), text.end(), [&](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || kMarks.find(c) != kMarks.npos;
  });
}

std::optional<Instance> ReadInstance(const api::ServiceAnswer& service) {
  const absl::StatusOr<Address> address = Address::Parse(service.address);
  if (!address.ok() || !IsPlain(service.service) || !IsPlain(service.member.name))
    return std::nullopt;
  const absl::StatusOr<Address> host = Address::Parse(service.member.address);
  const bool has_own_address = host.ok() && host->WithPort(0) != address->WithPort(0);
  return Instance{service.service,
                  service.member.name,
                  *address,
                  service.status == "draining",
                  service.tags,
                  service.member.id,
                  service.zone.value_or(""),
                  has_own_address,
                  service.weight.value_or(0)};
}

std::vector<Instance> ReadInstances(const api::ServicesAnswer& answer) {
  std::vector<Instance> instances;
  for (const api::ServiceAnswer& service : answer.services) {
    if (service.status != "up" && service.status != "draining") continue;
    if (auto instance = ReadInstance(service)) instances.push_back(*std::move(instance));
  }
  return instances;
}

std::string NginxServers(const std::vector<Instance>& instances) {
  std::string text = kHead;
  for (const Instance& each : instances)
    text += "server " + each.address.ToString() + WeightText(" weight=", each) + ";\n";
  // nginx refuses an upstream without servers.
  if (instances.empty()) text += "server 127.0.0.1:9 down;\n";
  return text;
}

std::string HaproxyBackend(const std::string& service, const std::vector<Instance>& instances,
                           bool has_slots, ServerNumbers* numbers) {
  std::string text = kHead + ("backend " + service) + "\n";
  std::string draining;
  ServerNumbers fresh;
  if (numbers == nullptr) numbers = &fresh;
  std::vector<const Instance*> up;
  std::vector<Address> present;
  for (const Instance& each : instances) {
    present.push_back(each.address);
    if (each.is_draining) {
      draining += kDrainingMark + each.address.ToString() + WeightText(" weight ", each) + "\n";
    } else {
      up.push_back(&each);
    }
  }
  numbers->Assign(present);
  text += has_slots ? SlotLines(service, up, *numbers) : NamedServerLines(up, *numbers);
  return text + draining;
}

std::string HaproxyBackends(const std::string& services, const std::vector<Instance>& instances,
                            bool has_slots, NumbersByBackend* numbers) {
  std::string text = kHead;
  const size_t head = text.size();
  for (const auto& [service, own] : ByBackend(services, instances)) {
    text += HaproxyBackend(service, own, has_slots, &(*numbers)[service]).substr(head);
  }
  return text;
}

std::map<std::string, WrittenBackend> ReadHaproxyBackends(std::string_view file) {
  std::map<std::string, WrittenBackend> backends;
  if (!HasHeadOfFeed(file)) return backends;
  WrittenBackend* backend = nullptr;
  std::string name;
  for (absl::string_view line : absl::StrSplit(ToAbsl(file), '\n')) {
    if (absl::ConsumePrefix(&line, "backend ")) {
      name = std::string(line);
      backend = &backends[name];
    } else if (backend != nullptr) {
      ReadServerNumber(name, line, &backend->numbers);
      backend->has_weights |= absl::StrContains(line, " weight ");
      if (!absl::ConsumePrefix(&line, kDrainingMark)) continue;
      const auto address = Address::Parse(std::string(line.substr(0, line.find(' '))));
      if (address.ok()) backend->draining.insert(*address);
    }
  }
  return backends;
}

std::map<std::string, std::vector<Instance>> ByBackend(const std::string& services,
                                                       const std::vector<Instance>& instances) {
  std::map<std::string, std::vector<Instance>> backends;
  const std::set<std::string> names = absl::StrSplit(services, ',');
  for (const std::string& name : names) {
    std::vector<Instance>& own = backends[name];
    for (const Instance& each : instances) {
      const std::string with_port = each.service + ":" + std::to_string(each.address.port());
      if (name == each.service || name == with_port) own.push_back(each);
    }
  }
  return backends;
}

std::string HostsLines(
    const std::vector<Instance>& instances,
    const std::function<bool(const std::string& name, const Instance& instance)>& admit) {
  std::map<Address, std::vector<std::string>> hosts;
  for (const Instance& each : instances) {
    for (const std::string& name : {each.has_own_address ? "" : each.member, each.service}) {
      if (name.empty() || !admit(name, each)) continue;
      std::vector<std::string>& names = hosts[each.address.WithPort(0)];
      if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
    }
  }
  std::string text = kHead;
  for (const auto& [address, names] : hosts) {
    text += address.IpToString();
    for (const std::string& name : names) text += " " + name;
    text += "\n";
  }
  return text;
}

bool HasHeadOfFeed(std::string_view file) { return file.starts_with(kHead); }

std::string MarkOfBlock(const char* word, const std::string& service) {
  return "# " + std::string(word) + " muster feed " + service;
}

std::string HostsLinesIn(std::string_view file, const std::string& service) {
  if (HasHeadOfFeed(file)) return std::string(file);
  const std::string first = MarkOfBlock("BEGIN", service) + "\n";
  const size_t begin = file.find(first);
  const size_t end = file.find(MarkOfBlock("END", service) + "\n", begin);
  if (end == file.npos) return "";
  return kHead + std::string(file.substr(0, end).substr(begin + first.size()));
}

std::optional<std::string> WithHostsBlock(std::string_view file, const std::string& service,
                                          std::string_view lines) {
  if (HasHeadOfFeed(file)) return std::string(lines);
  lines.remove_prefix(sizeof kHead - 1);
  const std::string first = MarkOfBlock("BEGIN", service);
  const std::string last = MarkOfBlock("END", service);
  const std::string block = first + "\n" + std::string(lines) + last + "\n";
  std::vector<size_t> begins;
  std::vector<size_t> ends;
  for (size_t at = 0; at < file.size();) {
    const size_t next = std::min(file.find('\n', at), file.size() - 1) + 1;
    const std::string_view line = Trim(file.substr(at, next - at));
    if (line == first) begins.push_back(at);
    if (line == last) ends.push_back(next);
    at = next;
  }
  std::string text;
  text.reserve(file.size() + block.size() + 1);
  text = file;
  if (begins.empty() && ends.empty()) {
    return std::move(text) + (file.empty() || file.ends_with('\n') ? "" : "\n") + block;
  }
  if (begins.size() != 1 || ends.size() != 1 || ends[0] <= begins[0]) return std::nullopt;
  text.replace(begins[0], ends[0] - begins[0], block);
  return text;
}

}  // namespace muster::cli
