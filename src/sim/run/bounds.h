#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "src/core/node.h"

namespace muster::sim {

// The cluster for which bounds are calculated.
struct Circumstances {
  core::Options options;
  int members = 100;
  Duration latency = Duration::Micros(250);  // median one way
  uint32_t loss_ppm = 0;
  size_t attribute_bytes = 24;  // name and tags of one member
};

enum class Unit : uint8_t { kSeconds, kPerSecond, kBytesPerSecond, kBytes, kCount };

// One calculated value.
struct Bound {
  std::string key;    // in JSON: "detection_latest"
  std::string title;  // "a crash is known everywhere within"
  double value = 0;
  Unit unit = Unit::kSeconds;
  std::string why;  // the formula
};

// Calculates the values that follow from the options. The bytes of an idle packet are measured in a
// small simulated cluster.
std::vector<Bound> BoundsOf(const Circumstances& circumstances);

// Options that contradict each other or do not fit the cluster, each with its remedy.
std::vector<std::string> WarningsOf(const Circumstances& circumstances);

}  // namespace muster::sim
