#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/sim/world/nat.h"

namespace muster::sim {

// How long one packet takes one way. Uses only integers, so the same seed gives the same
// microseconds on every machine.
class LatencyModel {
 public:
  // A median of 0.25 ms and a 99th percentile of 2.5 ms: a busy local network.
  LatencyModel() : LatencyModel(Kind::kLognormal, Duration::Micros(250), Duration::Zero()) {}
  // All values of [low, high] are equally likely; 0 <= low <= high.
  static LatencyModel Uniform(Duration low, Duration high) {
    return LatencyModel(Kind::kUniform, low, high);
  }
  // Lognormal with this median and a 99th percentile ten times as long.
  static LatencyModel Lognormal(Duration median) {
    return LatencyModel(Kind::kLognormal, median, Duration::Zero());
  }

  // Draws one or two random numbers. Never below 1 us: an effect comes after its cause.
  Duration Draw(Rng* rng) const;

 private:
  enum class Kind : uint8_t { kUniform, kLognormal };
  LatencyModel(Kind kind, Duration a, Duration b) : kind_(kind), a_(a), b_(b) {}

  Kind kind_;
  Duration a_;  // low, or the median
  Duration b_;  // high
};

// Which transports a cut blocks.
enum Transports : uint8_t { kUdp = 1, kTcp = 2, kBoth = 3 };

inline constexpr uint32_t kPpm = 1'000'000;  // ratios are parts per million

struct NetworkConfig {
  LatencyModel latency;
  uint32_t loss_ppm = 0;  // of each datagram and each TCP segment, on every link
  // Mean length of a burst of this loss, in packets of one sender. 1: packets are lost
  // independently.
  uint32_t loss_burst = 1;
  uint32_t duplicate_ppm = 0;  // a datagram arrives twice, at different times
  uint32_t corrupt_ppm = 0;    // one bit of a datagram is flipped
  uint32_t reorder_ppm = 0;    // a datagram is held back by up to 20 ms
};

// A link with a queue. Packets that would make the queue longer than `queue_bytes` are dropped. 0
// bytes a second: no limit and no queue.
struct LinkRate {
  uint64_t bytes_per_second = 0;
  uint64_t queue_bytes = 0;
};

// What happened to the packets. Every fault is counted, so a run can prove that its faults took
// place.
struct NetworkCounts {
  uint64_t datagrams = 0;
  uint64_t datagram_bytes = 0;
  uint64_t lost = 0;
  uint64_t cut = 0;
  uint64_t filtered = 0;
  uint64_t duplicated = 0;
  uint64_t corrupted = 0;
  uint64_t held_back = 0;
  uint64_t bursts = 0;      // bursts of general loss
  uint64_t delayed = 0;     // packets delayed by a host's own delay
  uint64_t queued = 0;      // packets that waited for a slow link
  uint64_t tail_drops = 0;  // packets dropped because the queue was full
  uint64_t segments_lost = 0;
  uint64_t segments_cut = 0;
  uint64_t bytes_between_zones = 0;  // that reached a link; each packet with 28 bytes of headers
};

// Decides what happens to each packet between two hosts, which it names by their index. It stores
// no packets and knows neither processes nor addresses. Each kind of fault has its own random
// generator, so turning one on does not change the others. Not thread-safe.
class Network {
 public:
  using CutId = uint32_t;
  // Returns true to drop the packet. Sees the bytes before corruption.
  using Filter = std::function<bool(int from, int to, Transports, std::string_view bytes)>;

  Network(const NetworkConfig& config, Rng rng);
  void AddHost() { hosts_.emplace_back(); }
  size_t hosts() const { return hosts_.size(); }

  // ---- Faults ----
  // Blocks packets from hosts in `from` to hosts in `to`, one way.
  CutId Cut(const std::vector<int>& from, const std::vector<int>& to, Transports transports);
  // Cuts each group off from all other groups, both ways. Hosts in no group still reach all others.
  std::vector<CutId> Partition(const std::vector<std::vector<int>>& groups);
  void Heal(CutId id);
  void HealAll();
  bool has_cuts() const { return !cuts_.empty(); }
  // The general loss. If `burst` is above 1, it follows Gilbert and Elliott: each sender is either
  // in a good state, where all packets pass, or in a bad state, where none do. Over time, `ppm` are
  // lost.
  void SetLoss(uint32_t ppm, uint32_t burst = 1);
  void SetHostLoss(int host, uint32_t egress_ppm, uint32_t ingress_ppm);
  // Adds a delay to each packet that the host sends or receives.
  void SetHostDelay(int host, Duration egress, Duration ingress);
  // Limits the host's own line, each way. Packets queue in the order of sending.
  void SetHostRate(int host, const LinkRate& egress, const LinkRate& ingress);
  void SetNoise(uint32_t duplicate_ppm, uint32_t corrupt_ppm, uint32_t reorder_ppm);
  void SetLatency(const LatencyModel& latency) { config_.latency = latency; }
  void SetFilter(Filter filter) { filter_ = std::move(filter); }
  Nats& nats() { return nats_; }
  const Nats& nats() const { return nats_; }

  // ---- Zones ----
  // Each host begins in zone 0.
  void SetZone(int host, int zone) { hosts_.at(static_cast<size_t>(host)).zone = zone; }
  // Any two zones have a link of their own. It has this delay and this rate each way.
  void SetLinks(Duration delay, const LinkRate& rate = {});
  // Those links delay each packet by up to `max` more. A radio link keeps the order meanwhile.
  enum class Order { kKept, kAny };
  void SetLinkJitter(Duration max, Order order = Order::kKept) {
    link_jitter_ = max;
    link_order_ = order;
  }

  // ---- Queries ----
  bool Blocked(int from, int to, Transports transport) const;
  // Equal for two hosts if every cut treats them alike.
  uint64_t CutSignature(int host) const;
  // Total loss on the way, 0 to kPpm: general, egress and ingress.
  uint32_t LossPpm(int from, int to) const;
  uint32_t WorstHostLossPpm(int host) const;
  // A time when loss took everything that a host sent, so others saw it as silent: at least three
  // packets, and at least 0.3 s. It ends with the next packet that comes through. MutesOf returns
  // those of `host`, oldest first; the last one may last until `until`. Only the last 256 of all
  // hosts are kept.
  struct Mute {
    int host = 0;
    TimePoint from;
    TimePoint to;
  };
  std::vector<Mute> MutesOf(int host, TimePoint until) const;

  // ---- Packets ----
  // Up to two copies of a datagram, each with its own delay.
  struct Fate {
    int copies = 0;
    Duration delay[2];
    bool corrupt = false;
  };
  Fate DatagramFate(TimePoint now, int from, int to, std::string_view bytes);
  // Flips one bit; `bytes` is not empty.
  void Corrupt(std::string* bytes);
  // One attempt to send a TCP segment. True: it arrives after `*delay`.
  bool SegmentPasses(TimePoint now, int from, int to, std::string_view bytes, Duration* delay);

  const NetworkCounts& counts() const { return counts_; }
  // Number of calls that may have changed which hosts reach each other, and how well.
  uint64_t changes() const { return changes_; }

 private:
  struct CutSet {
    CutId id;
    Transports transports;
    std::vector<uint8_t> from;  // one flag per host; hosts added later are not cut
    std::vector<uint8_t> to;
  };
  // One direction of a host's line, or of a link.
  struct Line {
    uint32_t loss_ppm = 0;
    Duration delay;
    LinkRate rate;
    TimePoint busy_until;
    TimePoint last_arrival;  // with jitter
  };
  struct Host {
    int zone = 0;
    bool in_burst = false;
    uint32_t lost_in_row = 0;  // packets lost in a row
    TimePoint lost_from;       // when the first of these was sent
    Line egress;
    Line ingress;
  };
  const Host& At(int host) const { return hosts_[static_cast<size_t>(host)]; }
  // Whether the packet is lost, by any kind of loss.
  bool IsLost(TimePoint now, int from, int to);
  bool DrawLoss(int from, int to);
  static bool IsMute(const Host& host, TimePoint until);
  bool IsLostInBurst(Host* sender);
  Duration Latency(int from, int to) {
    const Duration latency = config_.latency.Draw(&latency_rng_);
    return At(from).zone == At(to).zone ? latency : latency + link_delay_;
  }
  // Adds the time in the two hosts' own lines, and in the link between. False if a queue is full.
  bool PassLines(TimePoint now, int from, int to, size_t bytes, Duration* delay);
  bool PassLink(TimePoint at, int from, int to, size_t bytes, Duration* delay);
  bool PassLine(TimePoint at, size_t bytes, Line* line, Duration* delay);
  void AddJitter(TimePoint now, int from, int to, Duration* delay);

  NetworkConfig config_;
  Rng latency_rng_;
  Rng loss_rng_;
  Rng duplicate_rng_;
  Rng corrupt_rng_;
  Rng reorder_rng_;
  std::vector<Host> hosts_;
  std::deque<Mute> mutes_;        // mutes that have ended
  bool has_lossy_hosts_ = false;  // some host has had its own loss
  bool has_slow_lines_ = false;   // some host has had a delay or a rate
  Duration link_delay_;
  Duration link_jitter_;
  Order link_order_ = Order::kKept;
  LinkRate link_rate_;
  std::map<std::pair<int, int>, Line> links_;  // by the zones of sender and receiver
  std::vector<CutSet> cuts_;
  Filter filter_;
  Nats nats_;
  CutId next_cut_ = 1;
  NetworkCounts counts_;
  uint64_t changes_ = 0;
};

}  // namespace muster::sim
