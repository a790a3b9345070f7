#pragma once

#include <optional>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "src/cli/common/command.h"
#include "src/cli/common/near_options.h"

namespace muster::cli {

CommandDef FeedCommand();

// The options of `muster feed`, which generates configuration from service instances.
struct FeedOptions {
  // The output format: nginx, haproxy, prometheus, hosts, exec:COMMAND, or the path of a template.
  std::string kind;
  std::string service;
  std::vector<std::string> tags;  // the --tag filters; an instance must match every filter
  std::string to;                 // the output file, or "-" for standard output
  std::string exec;               // a shell command to run after each change of the output
  std::string haproxy_socket;
  bool allow_empty = false;
  bool once = false;
  bool allow_dots = false;
  std::string check;  // a shell command that validates new output before it replaces the file
  NearOptions near = {};
  std::string status = {};  // the instance statuses to list; only for Prometheus
  std::optional<Duration> exec_timeout = {};
  bool raw_text = false;  // pass names and tags to exec:COMMAND without sanitizing them
};

}  // namespace muster::cli
