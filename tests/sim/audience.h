#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "src/sim/cluster.h"
#include "src/wire/codec.h"

namespace muster::sim {

// Makes numbered events, and counts those that reach each host. Senders must be in their first run.
// It also makes hosts of version 0.9.0 drop the messages that this version cannot read.
class Audience {
 public:
  static constexpr const char* kOlder = "0.9.0";

  // What one host has had of one sender.
  struct Seen {
    uint64_t events = 0;
    uint64_t in_gaps = 0;
    uint64_t last = 0;  // the number of the last event, also if it is in a gap
  };

  explicit Audience(Cluster* cluster);
  Audience(const Audience&) = delete;
  Audience& operator=(const Audience&) = delete;

  // The sender's next events. All must be sent, in this order.
  std::vector<core::events::Draft> Next(int sender, size_t count, size_t bytes = 100);
  // The datagrams that such events fill on their way to one member.
  static size_t NecessaryDatagrams(size_t count, size_t bytes);

  Seen seen(int host, int sender) const;
  // Whether each running host has come to the last event of each sender.
  bool IsAtTheEnd() const;
  // One line for each running host that lacks an event. Empty if none does.
  std::string Missing() const;
  // Events out of order or with a wrong payload, and the violations of the cluster's checkers.
  std::string Faults() const;
  // The messages that older hosts have dropped.
  uint64_t unreadable() const { return unreadable_; }

 private:
  void OnReport(int host, const core::EventReport& report);
  bool IsUnreadable(int host, std::string_view datagram);

  Cluster& cluster_;
  std::map<int, uint64_t> made_;              // by sender
  std::map<std::pair<int, int>, Seen> seen_;  // by host and sender
  std::string first_fault_;
  wire::Codec codec_{"default"};
  uint64_t unreadable_ = 0;
};

}  // namespace muster::sim
