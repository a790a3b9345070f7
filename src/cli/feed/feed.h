#pragma once

#include <optional>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "src/cli/common/command.h"
#include "src/cli/common/near_options.h"

namespace muster::cli {

CommandDef FeedCommand();

struct FeedOptions {
  std::string kind;  // nginx, haproxy, prometheus, hosts, exec:COMMAND, or the path of a template
  std::string service;
  std::vector<std::string> tags;  // --tag k=regex; all must match
  std::string to;                 // "-": standard output
  std::string exec;               // a command for the shell
  std::string haproxy_socket;
  bool allow_empty = false;
  bool once = false;
  bool allow_dots = false;
  std::string check;  // a command for the shell
  NearOptions near = {};
  std::string status = {};  // for Prometheus
  std::optional<Duration> exec_timeout = {};
  bool raw_text = false;  // for exec:COMMAND
};

}  // namespace muster::cli
