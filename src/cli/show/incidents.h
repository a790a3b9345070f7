#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/cli/show/zone_losses.h"

namespace muster::cli {

// One line of `muster history`: changes that belong together, in words. Texts are not escaped.
struct Incident {
  enum class End : uint8_t {
    kNone,     // it took no time
    kKnown,    // at end_us
    kUnknown,  // while this agent did not run
    kOpen,     // it lasts
  };
  int64_t begin_us = 0;
  int64_t end_us = 0;
  End end = End::kNone;
  std::vector<std::string> members;  // it is about these
  std::vector<std::string> missing;  // of these, if others are back
  std::string what;                  // such as "failed"
  std::string why;
  bool is_lost_zone = false;      // `what` is a whole sentence, and needs no names
  bool does_host_answer = false;  // of a member that has failed
  std::vector<std::string> by;    // members that noticed it
};

// Finds the incidents in the changes of a history, in order. `cluster_size` is the number of all
// members.
std::vector<Incident> FindIncidents(const std::vector<api::EventAnswer>& events,
                                    size_t cluster_size, const ZoneLosses& zones = {});

}  // namespace muster::cli
