#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/time.h"
#include "src/sim/world/network.h"
#include "tests/scenario/scenario_world.h"

namespace muster::scenario {

// Sees each packet between the hosts: `drop` loses some, `trace packets` notes the others.
class PacketFilter {
 public:
  // One rule of `drop`.
  struct Drop {
    std::string type;
    std::vector<int> from;
    std::vector<int> to;
  };
  using Line = std::pair<TimePoint, std::string>;

  explicit PacketFilter(World* world) : world_(*world) {}

  void Add(Drop drop);
  void DropNothing();
  void Trace(bool on);
  // The packets noted since the last call.
  std::vector<Line> TakeTraced() { return std::exchange(traced_, {}); }

 private:
  void Install();
  bool Drops(int from, int to, sim::Transports transport, std::string_view bytes);
  void TracePacket(int from, int to, sim::Transports transport, std::string_view bytes);

  World& world_;
  std::vector<Drop> drops_;
  bool traces_ = false;
  std::vector<Line> traced_;
};

}  // namespace muster::scenario
