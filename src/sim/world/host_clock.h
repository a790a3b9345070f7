#pragma once

#include <cstdint>
#include <vector>

#include "src/base/time.h"

namespace muster::sim {

// One machine's clocks, compared with the true time of the simulation. The monotonic clock may run
// fast or slow. It may jump forward, as on a virtual machine that was moved, but never goes back.
// The wall clock differs from it by an offset, which may be negative. A new clock shows the true
// time.
class HostClock {
 public:
  // At most 50 % too fast or too slow.
  static constexpr int64_t kSkewPpmMax = 500'000;

  // From `now` on (true time), the clock gains `ppm` microseconds a second. `now` never goes back.
  void SetSkew(TimePoint now, int64_t ppm);
  // From `now` on, the clock shows `span` more; not negative.
  void Jump(TimePoint now, Duration span);
  void StepWall(Duration offset) { wall_offset_ += offset; }
  Duration wall_offset() const { return wall_offset_; }

  // The local time at a true time that is not before the last change.
  TimePoint ToLocal(TimePoint now) const {
    return segments_.empty() ? now : Local(segments_.back(), now - segments_.back().at);
  }
  // The earliest true time at which the clock shows `local` or more.
  TimePoint ToTrue(TimePoint local) const;

 private:
  struct Segment {
    TimePoint at;     // true time
    TimePoint shows;  // local time
    int64_t ppm;
  };
  static TimePoint Local(const Segment& segment, Duration since) {
    const int64_t us = since.micros();
    return segment.shows + Duration::Micros(us + us * segment.ppm / 1'000'000);
  }

  std::vector<Segment> segments_;  // oldest first; before the first one the clock is true
  Duration wall_offset_;
};

// A process's share of its machine's CPU: one `slice` in every `period`. This is like a core shared
// with (period / slice - 1) processes that never sleep. Outside its slices, input waits in the
// kernel and deadlines are late. Each input and each deadline costs `cost`. A period of zero: a
// core of its own.
struct CpuShare {
  Duration period;
  Duration slice;
  Duration cost;
};

// Tells whether a process is on the CPU now.
class HostCpu {
 public:
  // The process is off the CPU until its first slice begins.
  void SetShare(const CpuShare& share);
  void BeginSlice();
  void EndSlice() { is_on_ = false; }
  // One input or deadline was handled. False if that used up the slice.
  bool Charge();

  bool is_on() const { return is_on_; }
  const CpuShare& share() const { return share_; }
  uint32_t changes() const { return changes_; }  // number of SetShare calls; older slices are void

 private:
  CpuShare share_;
  bool is_on_ = true;
  Duration left_;  // rest of the slice
  uint32_t changes_ = 0;
};

}  // namespace muster::sim
