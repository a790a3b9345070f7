#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/embed/event_choice.h"
#include "src/embed/given_keys.h"
#include "src/member/common/host_facts.h"
#include "src/member/settings.h"

namespace muster::embed {

struct Settings : member::Settings {
  static constexpr size_t kTextBytesMax = 4096;

  size_t log_level = 0;  // in member::kLogLevels
  GivenKeys given_keys;
  EventChoice events;
};

// Each text is "KEY=VALUE", or a flag of the agent with its value. The agent's code checks the
// values. Returns the first problem.
absl::StatusOr<Settings> ReadSettings(const std::vector<std::string>& texts,
                                      const member::HostFacts& host);

}  // namespace muster::embed
