#pragma once

#include <sys/stat.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "src/agent/common/config.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// One setting of a config file. The values are text: "10s", "true", "7946".
struct ConfigItem {
  std::string key;
  std::vector<std::string> values;  // one, unless it is a list
  bool is_list = false;
  int line = 0;
};

// A config file as it was read.
struct ConfigSource {
  std::string path;
  std::string text;
  struct stat info {};
};

struct ConfigFile {
  // Keeps only the first problems: one more than a report shows.
  void Report(int line, Failure problem);
  bool has_too_many_problems() const;

  ConfigSource source;
  bool is_foreign = false;        // it is for Serf or Consul, so no setting was read from it
  std::vector<ConfigItem> items;  // in the order of the file
  std::vector<agent::HandlerConfig> handlers;
  std::vector<member::ServiceConfig> services;
  std::multimap<int, Failure> problems;  // by line
  // Tables that lack a value because of a problem, such as "[[handler]], number 2".
  std::vector<std::string> unread_tables;
  std::vector<std::string> warnings;
};

// Reads a TOML file. A value is a text, a number, a boolean, or a list of these. The tags of `tag`
// and of the table [tags] become one item, a list of "key=value" texts. All errors are kUsage; they
// name the line. The result is an error if the file cannot be read or is not TOML. A JSON file for
// Serf or Consul has a problem for each key instead. `settings`: the keys that belong at the top.
Result<ConfigFile> ReadConfigFile(const std::string& path,
                                  const std::set<std::string>& settings = {});
// Its two steps.
Result<ConfigSource> ReadConfigSource(const std::string& path, bool is_in_folder);
Result<ConfigFile> ParseConfigFile(const ConfigSource& source,
                                   const std::set<std::string>& settings, bool is_in_folder);

// The config file of an agent that was started without --config: "/etc/muster/muster.toml" if it or
// a file of its folder exists, and the agent's data folder is "/var/lib/muster". Empty for all
// other agents.
std::string DefaultConfigFile(const agent::Config& config);

// A value as this file would hold it. A whole number needs no quotes.
std::string ToToml(const std::string& value);
std::string ToToml(const std::vector<std::string>& values);

}  // namespace muster::cli
