#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

// What a host keeps of its node's reports on user events, as the agent's journal does. Times are
// on the host's monotonic clock, which runs on while no process does.
class EventDisk {
 public:
  struct Limits {
    size_t events_max = 32'768;
    size_t bytes_max = size_t{8} * 1024 * 1024;
  };
  // The state of a sender.
  struct Sender {
    Sequence last;
    TimePoint sent_at;
    bool has_delivered = false;  // false: this host only knows where it begins
    friend bool operator==(const Sender& a, const Sender& b) { return a.last == b.last; }
  };

  void Write(const core::EventReport& report, const Limits& limits);
  // A process begins. The first one on this disk is a new member.
  core::events::Start Begin(TimePoint now, const Limits& limits);
  void End(TimePoint now) { ended_at_ = now; }

  // Null if it has never heard of the sender.
  const Sender* Find(const HostId& sender) const;
  // Null if the key is not known.
  UserEventRef FindValue(const UserEvent& event) const;
  // Whether a node with this log still has an event of the sender between these two, both included.
  // One sender fills a quarter of its history.
  bool Holds(const HostId& sender, const Sequence& first, const Sequence& last,
             const Limits& limits) const;
  // What its readers could see, in order: events, values and gaps. The oldest go first.
  const std::deque<core::EventReport>& log() const { return log_; }
  // For people: the last event of each sender, and the retained keys.
  std::string ToString(const std::function<std::string(const HostId&)>& name_of) const;
  // Whether both hosts have had the same events, and retain the same.
  bool Agrees(const EventDisk& other) const;

 private:
  using Key = std::pair<std::string, std::string>;

  absl::btree_map<HostId, Sender> senders_;
  absl::btree_map<Key, UserEventRef> values_;  // by name and key
  std::deque<core::EventReport> log_;
  std::set<HostId> with_gap_;  // like the journal, the disk remembers whose events it has lost
  size_t log_bytes_ = 0;
  bool is_used_ = false;
  TimePoint ended_at_;
};

// What nodes have reported on user events and their hosts have not written yet. A crash loses it.
class ReportQueue {
 public:
  using Listener = std::function<void(int host, const core::EventReport& report)>;

  // `disk_time`: how long a write takes.
  ReportQueue(Timeline* timeline, Duration disk_time)
      : timeline_(*timeline), disk_time_(disk_time) {}

  void AddHost() { hosts_.emplace_back(); }
  // `run`: the number of the host's process.
  void Add(int host, uint32_t run, const std::vector<core::EventReport>& reports);
  // The process is not able to write now, so it does so later.
  void Postpone(const SimEvent& write) { Push(write.host, write.run); }
  std::vector<core::EventReport> Take(int host) {
    return std::exchange(hosts_[static_cast<size_t>(host)].reports, {});
  }
  bool IsEmpty(int host) const { return hosts_[static_cast<size_t>(host)].reports.empty(); }
  // Gets each report at once.
  void SetListener(Listener listener) { listener_ = std::move(listener); }

 private:
  struct Host {
    uint32_t run = 0;
    std::vector<core::EventReport> reports;
  };
  void Push(int host, uint32_t run);

  Timeline& timeline_;
  const Duration disk_time_;
  std::vector<Host> hosts_;
  Listener listener_;
};

}  // namespace muster::sim
