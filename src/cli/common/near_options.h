#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// --near and --near-min, which `services`, `feed` and `owner` share.
struct NearOptions {
  bool is_asked = false;
  std::optional<int64_t> minimum = {};

  // Adds both flags to a command. This object must live as long as the command.
  void AddTo(CommandDef* command);
  std::optional<Failure> Check() const;
  // 0: all zones count alike.
  int64_t effective_minimum() const { return minimum.value_or(is_asked ? 1 : 0); }
  // The parameter near_min of the API; empty without these flags.
  std::string parameter() const;
};

}  // namespace muster::cli
