#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "src/api/schema/json.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/services.h"
#include "src/base/address.h"
#include "src/cli/feed/server_numbers.h"

namespace muster::cli {

// An instance of a service, checked so that its names can stand in any config file.
struct Instance {
  std::string service;
  std::string member;
  Address address;  // of the program
  bool is_draining = false;
  api::StringMap tags = {};  // not checked
  std::string member_id = {};
  std::string zone = {};         // not checked
  bool has_own_address = false;  // it is not that of its member
  int64_t weight = 0;            // 0: it has none
};

// Whether a text from another host cannot be misread in a config file: letters, digits and
// -._~:/@+,=% only.
bool IsPlain(std::string_view text);

// Unset if a name or the address is invalid, which no agent produces.
std::optional<Instance> ReadInstance(const api::ServiceAnswer& service);
// The valid instances that are up or draining.
std::vector<Instance> ReadInstances(const api::ServicesAnswer& answer);

// The files that `muster feed` writes. Each is valid without instances, too. The instances are up.

// `server` lines for the inside of an `upstream`.
std::string NginxServers(const std::vector<Instance>& instances);

// A whole backend with the name of the service. With `has_slots`, its servers have neutral names,
// and there are spare ones, so that a running HAProxy can take other instances without a reload.
// A draining instance becomes a comment, for ReadHaproxyBackends().
// The servers keep their `numbers`, to which new ones are added.
std::string HaproxyBackend(const std::string& service, const std::vector<Instance>& instances,
                           bool has_slots, ServerNumbers* numbers = nullptr);
// The same for each of `services`, which has commas between them.
std::string HaproxyBackends(const std::string& services, const std::vector<Instance>& instances,
                            bool has_slots, NumbersByBackend* numbers);
// What the feed that wrote a file has set in the running HAProxy.
struct WrittenBackend {
  std::set<Address> draining;
  bool has_weights = false;
  ServerNumbers numbers;
};
// By the name of the backend. Empty if no feed wrote this file.
std::map<std::string, WrittenBackend> ReadHaproxyBackends(std::string_view file);
// The instances of each of `services`, also of those that have none.
std::map<std::string, std::vector<Instance>> ByBackend(const std::string& services,
                                                       const std::vector<Instance>& instances);

// "IP MEMBER SERVICE..." for each address, with the names that `admit` accepts. The own address of
// a service does not get the name of its member.
std::string HostsLines(
    const std::vector<Instance>& instances,
    const std::function<bool(const std::string& name, const Instance& instance)>& admit);

// Whether one of the functions above has made this file.
bool HasHeadOfFeed(std::string_view file);

// A hosts file with the result of HostsLines() in the block of this service. Other lines stay. A
// file with the head of feed has no other lines. Unset: a mark of the block is missing or double.
std::optional<std::string> WithHostsBlock(std::string_view file, const std::string& service,
                                          std::string_view lines);
// The `lines` that WithHostsBlock() has put into this file. Empty if it has no such block.
std::string HostsLinesIn(std::string_view file, const std::string& service);
// The first or the last line of that block, without its end.
std::string MarkOfBlock(const char* word, const std::string& service);

}  // namespace muster::cli
