#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// The zone affinity flags --near and --near-min, which `services`, `feed` and `owner` share.
struct NearOptions {
  bool is_asked = false;
  std::optional<int64_t> minimum = {};

  // Adds --near and --near-min to a command. This object must live as long as the command.
  void AddTo(CommandDef* command);
  std::optional<Failure> Check() const;
  // Returns how many instances must be up for only the local zone to be used, or 0 if zone affinity
  // is off.
  int64_t effective_minimum() const { return minimum.value_or(is_asked ? 1 : 0); }
  // Returns the value of the API parameter `near_min`, or an empty string if neither flag is given.
  std::string parameter() const;
};

}  // namespace muster::cli
