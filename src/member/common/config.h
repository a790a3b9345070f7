#pragma once

#include <map>
#include <string>
#include <vector>

namespace muster::member {

// The location of a [[service]] or [[handler]] table in the config files, for error messages.
// `index` is its zero-based position among all tables of the same kind.
struct TablePlace {
  // Returns a text such as "number 2" or "number 2 of /etc/muster/muster.d/web.toml".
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
  // The non-empty attributes from model::ServiceFields() that have no field above, by config key.
  std::map<std::string, std::string> attributes = {};
  TablePlace place = {};

  friend bool operator==(const ServiceConfig&, const ServiceConfig&) = default;
};

// The unvalidated options of a member, named after the flags of `muster agent`. CheckSettings()
// converts them into Settings. An empty string means that the option was not given.
struct Config {
  std::string name;                 // --name
  std::string cluster = "default";  // --cluster
  std::string bind;                 // --bind IP[:PORT]
  std::string advertise;            // --advertise IP[:PORT], or an interface
  std::vector<std::string> join;    // --join HOST[:PORT], repeated
  std::string join_timeout;         // --join-timeout DURATION; not given: keep trying
  std::string profile = "lan";      // --profile local|lan|wan
  std::string tolerance;            // --tolerance DURATION
  std::string restart_grace;        // --restart-grace DURATION
  std::string forget_after;         // --forget-after DURATION; not given: 24h
  std::vector<std::string> tags;    // --tag k=v, repeated
  std::string zone;                 // --zone NAME
  std::string data_dir;             // --data-dir DIR
  std::string key_file;             // --key-file FILE; not given: "keys" in the data folder
  std::string encryption;           // --encryption off|accept|on; not given: on with a key
  std::string max_members;          // --max-members N
  std::string min_members;          // --min-members N; not given: 1
  std::string on_isolation;         // --on-isolation report|exit; not given: report
  bool no_batch = false;            // --no-batch

  // Whether the config file has a `tag` setting or a [tags] table, even an empty one.
  bool has_tags_in_file = false;
};

}  // namespace muster::member
