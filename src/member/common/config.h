#pragma once

#include <map>
#include <string>
#include <vector>

namespace muster::member {

// The location of a [[service]] or [[handler]] table in the config files, for error messages. The
// methods take the table's zero-based `index` among all tables of its kind, which they use only if
// the file is unknown.
struct TablePlace {
  // Formats the position, as in "number 2" or "number 2 of /etc/muster/muster.d/web.toml".
  std::string Short(size_t index) const {
    return Number(index) + (is_in_folder ? " of " + file : "");
  }
  std::string Long(size_t index) const {
    return Number(index) + " in the config file" + (file.empty() ? "" : " " + file);
  }
  std::string Number(size_t index) const {
    return "number " + std::to_string(file.empty() ? index + 1 : number);
  }

  std::string file;   // empty if the table did not come from a file
  size_t number = 0;  // the table's position in that file, starting at 1
  bool is_in_folder = false;

  friend bool operator==(const TablePlace&, const TablePlace&) = default;
};

// The unvalidated values of one [[service]] table in the config file.
struct ServiceConfig {
  std::string name;
  std::string port;
  std::string check = "tcp";
  std::string every = "2s";
  std::vector<std::string> tags = {};  // each tag is KEY=VALUE
  std::string failures = {};
  // The table's other non-empty settings, such as "weight", by config key. model::ServiceFields()
  // lists the possible keys.
  std::map<std::string, std::string> attributes = {};
  TablePlace place = {};

  friend bool operator==(const ServiceConfig&, const ServiceConfig&) = default;
};

// The unvalidated options of a member, named after the flags of `muster agent`. CheckSettings()
// converts them into Settings. An empty string means that the option was not given.
struct Config {
  std::string name;
  std::string cluster = "default";
  std::string bind;               // the IP[:PORT] to listen on
  std::string advertise;          // the IP[:PORT] or interface at which peers reach this member
  std::vector<std::string> join;  // the peers to join, each as HOST[:PORT]
  std::string join_timeout;       // how long to try to join; unlimited by default
  std::string profile = "lan";    // the timing preset: "local", "lan" or "wan"
  std::string tolerance;          // the failure detection timeout, such as "5s"
  std::string restart_grace;  // how long a crashed agent has to restart before it is marked failed
  std::string forget_after;   // how long failed and departed members stay listed; 24h by default
  std::vector<std::string> tags;  // the member's tags, each as KEY=VALUE
  std::string zone;               // the member's failure domain, such as an availability zone
  std::string data_dir;
  std::string key_file;      // the encryption key file; by default "keys" in `data_dir`
  std::string encryption;    // "off", "accept" or "on"; by default "on" if there is a key
  std::string max_members;   // the size limit of the member list
  std::string min_members;   // how many members must be up for readiness; 1 by default
  std::string on_isolation;  // what to do if no peer responds: "report" (default) or "exit"
  bool no_batch = false;     // report membership changes immediately instead of in batches

  // Whether the config file has a `tag` setting or a [tags] table, even an empty one.
  bool has_tags_in_file = false;
};

}  // namespace muster::member
