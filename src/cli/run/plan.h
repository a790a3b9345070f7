#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "src/api/schema/json.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/cli/common/failure.h"
#include "src/model/service_fields.h"
#include "src/runtime/checks/service_check.h"

namespace muster::cli {

struct RunOptions {
  std::string service = {};               // NAME:PORT
  std::string check = {};                 // empty: tcp
  std::optional<Duration> every = {};     // between two checks
  std::optional<Duration> drain = {};     // between "draining" and the signal
  std::vector<std::string> tags = {};     // K=V
  std::vector<std::string> command = {};  // the words after "--"
  std::optional<int64_t> failures = {};   // of checks in a row, until it is down
  std::string stop_signal = {};           // such as QUIT; empty: the one that we got
  std::string on_isolation = {};          // report or exit
  std::string address = {};               // an IP, or an interface; empty: that of the agent
  std::optional<Duration> stop_timeout = {};
  // The other model::ServiceFields(), by flag.
  std::map<std::string, std::string> texts = {};
  std::map<std::string, bool> switches = {};
};

// What `muster run` is to do.
struct Plan {
  std::string service;  // "web:8080"
  uint16_t port = 0;
  Address ip;                           // of the service itself; unset: that of the agent
  model::ServiceAttributes attributes;  // the others that the agent gets, such as the weight
  api::StringMap tags;
  std::string check_text;  // as the user wrote it
  bool has_default_check = false;
  runtime::CheckTarget check;
  Duration every;
  Duration start_period = model::ServiceAttributes().start_period;
  Duration drain;
  Duration stop_timeout;        // for the processes that outlive the command
  Duration crash_timeout;       // the same, if the command has failed without a stop request
  int stop_signal = 0;          // for the program; 0: the signal that we got
  bool ends_with_host = false;  // if that is isolated or evicted
  std::vector<std::string> command;

  // When the user is told that something does not work. Short troubles are normal: an agent
  // restarts, and a program needs time to start.
  Duration warn_without_agent_after = Duration::Seconds(1);
  Duration warn_without_answer_after = Duration::Seconds(5);
  // The program has ended. Nobody wants to wait for an agent that hangs.
  Duration last_word_for = Duration::Millis(500);
};

// Checks all options. The agent could refuse a wrong service only after its program has started.
Result<Plan> ReadPlan(const RunOptions& options);

}  // namespace muster::cli
