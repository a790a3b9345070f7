#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/events/messages.h"

namespace muster::core::events {

// The event with this header and content. It is not readable if the content is not valid here.
UserEventRef ReadEvent(const Fragment& header, std::string_view content);

// How a fragment has reached this member.
struct Arrival {
  HostId from = HostId();
  TimePoint at = TimePoint();
};

// Puts events together from their fragments. At most `open_max` are open, and kLargeMax of them are
// large values: then the event that was begun first starts anew.
class Assembler {
 public:
  // An event can stay open for several round trips, and an evicted one is transmitted again. This
  // is enough for 8 members that each have CongestionWindow::kEventsMax open at this one.
  static constexpr size_t kOpenMax = 256;
  // The fragments of a bundle are sent together, so it stays open only after a loss.
  static constexpr size_t kOpenBundlesMax = 32;
  static constexpr size_t kLargeMax = 4;

  explicit Assembler(size_t open_max = kOpenMax) : open_max_(open_max) {}

  // The whole event, if this was its last missing fragment; otherwise null. It is not readable if
  // its content is not valid here. An event of one fragment is never stored.
  UserEventRef Add(const Fragment& fragment, const Arrival& arrival = {});
  // What is missing of an event. All of it, if no fragment has come yet.
  Window Missing(const HostId& sender, const Sequence& sequence) const;
  // Whether the last new fragment of an incomplete event came from another member than `supplier`.
  bool IsOvertaken(const HostId& sender, const Sequence& sequence, const HostId& supplier) const;
  // Whether the Have offers a pulled event that another member is already supplying, over a link
  // that several slow transfers share. A second supplier would only add to the queue.
  bool HasSupplier(const Have& have, const Arrival& arrival) const;

 private:
  struct Open {
    HostId sender;
    Sequence sequence;
    TimePoint began;
    std::string content;
    std::vector<bool> has;  // by fragment
    size_t next = 0;        // the first fragment that is missing
    Arrival progress = {};  // of the last new fragment
  };
  size_t open_max_;
  std::deque<Open> open_;  // oldest first
};

}  // namespace muster::core::events
