#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// The flags --near and --near-min, which make `muster services`, `muster feed` and `muster owner`
// prefer instances in the local zone (zone affinity).
struct NearOptions {
  bool is_asked = false;
  std::optional<int64_t> minimum = {};

  // Adds --near and --near-min to a command. This object must live as long as the command.
  void AddTo(CommandDef* command);
  std::optional<Failure> Check() const;
  // Returns how many instances must be up in the local zone for other zones to be excluded, or 0 if
  // neither --near nor --near-min was given.
  int64_t effective_minimum() const { return minimum.value_or(is_asked ? 1 : 0); }
  // Returns the value for the API parameter `near_min`, or an empty string if neither --near nor
  // --near-min was given.
  std::string parameter() const;
};

}  // namespace muster::cli
