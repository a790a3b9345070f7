#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/core/node.h"

namespace muster::referee {

// All times of a history are seconds. Hosts are numbered from 0, but from 1 in text.
inline constexpr int kForGood = 9999;  // the length of a trouble that never ends
inline constexpr int kDay = 86400;

// README.md says what `hosts` and `how` mean for each kind.
enum class Kind {
  kCut,
  kSemi,
  kPause,
  kLoss,
  kOff,
  kLeave,
  kRemove,
  kRestore,
  kChurn,
  kMove,
  kAway,
  kPort,
  kSource,
  kDialOut,
  kTcp
};

std::string_view KindName(Kind kind);
std::optional<Kind> KindOf(std::string_view name);

// It begins `at`, lasts for `length`, and comes `times`, with a `gap` between.
struct Trouble {
  Kind kind = Kind::kCut;
  int at = 0;
  int length = 0;
  int times = 1;
  int gap = 0;
  int how = 0;
  std::vector<int> hosts;

  int End() const;
  bool operator==(const Trouble&) const = default;
};

// A cluster, and all that happens to it.
struct History {
  int seed = 1;
  int members = 3;  // those that last; churn adds others
  int forget_after = kDay;
  int has_seeds = 0;  // 1: all have n1 and n2 as seeds; 0: they were joined by hand
  int is_sealed = 0;
  int loss_ppm = 0;
  int dead = 0;         // members that failed two hours ago; they are in the lists after 15 T
  int profile = 1;      // 0: local; 1: lan; 2: wan
  int has_changes = 0;  // 1: members change their tags and services
  int rtt_ms = 0;       // of the link between the hosts of `zone` and the others
  std::vector<int> zone;
  std::vector<Trouble> troubles;

  core::Options Options() const;
  double Tolerance() const;
  // Whether it has anything that the seeds of Generate() never have.
  bool IsWide() const;
  int AllHosts() const;
  bool operator==(const History&) const = default;
};

// One line, such as "seed=1 n=4 forget=60 join=1; cut at=10 len=80 hosts=1,4".
std::string ToText(const History& history);
absl::StatusOr<History> ParseHistory(const std::string& text);

}  // namespace muster::referee
