#include "src/sim/world/network.h"

#include <algorithm>
#include <cstddef>

#include "src/base/check.h"
#include "src/base/hash.h"

namespace muster::sim {
namespace {

// Labels of the random generators, one per purpose.
enum LinePurpose : uint64_t { kLatency = 1, kLoss, kDuplicate, kCorrupt, kReorder };

// Headers of IPv4 and UDP, which take part of a line's rate.
constexpr size_t kHeaderBytes = 28;

// A host is mute if loss takes all its packets: at least this many, for at least this long.
constexpr uint32_t kMutePackets = 3;
constexpr Duration kMuteFor = Duration::Millis(300);
constexpr size_t kMutesMax = 256;

constexpr Duration kReorderBy = Duration::Millis(20);

bool Holds(const std::vector<uint8_t>& flags, int host) {
  return static_cast<size_t>(host) < flags.size() && flags[static_cast<size_t>(host)] != 0;
}

std::vector<uint8_t> Flags(const std::vector<int>& hosts, size_t n) {
  std::vector<uint8_t> flags(n, 0);
  for (const int host : hosts) flags.at(static_cast<size_t>(host)) = 1;
  return flags;
}

// Quantiles of a lognormal distribution whose 99th percentile is ten medians: sigma = ln(10) /
// 2.326. Values are exp(sigma * z(p)) in 1/1024 of the median, for p = i / 64 (the first for p =
// 1/1024).
constexpr int64_t kBody[] = {
    48,   121,  162,  195,  224,  252,  278,  303,  328,  352,  377,  401,  426,  450,  475,  500,
    525,  551,  577,  604,  631,  659,  688,  717,  747,  778,  810,  843,  876,  911,  948,  985,
    1024, 1064, 1107, 1151, 1197, 1245, 1295, 1348, 1404, 1463, 1525, 1591, 1661, 1736, 1817, 1903,
    1996, 2098, 2208, 2330, 2464, 2614, 2783, 2975, 3197, 3459, 3774, 4166, 4675, 5379, 6472, 8633,
};
// The last 64th in steps of 1/1024, up to 1 - 1/16384. With straight lines between the points of
// kBody, the tail would be half as long again.
constexpr int64_t kTail[] = {
    8633,  8854,  9095,  9359,  9648,  9970,  10330, 10739, 11207,
    11755, 12410, 13215, 14248, 15660, 17812, 21963, 45897,
};
constexpr uint64_t kStep = 1024;

int64_t Between(const int64_t* table, uint64_t position) {
  const size_t i = position / kStep;
  const int64_t part = static_cast<int64_t>(position % kStep);
  return table[i] + (table[i + 1] - table[i]) * part / static_cast<int64_t>(kStep);
}

}  // namespace

Duration LatencyModel::Draw(Rng* rng) const {
  int64_t us;
  if (kind_ == Kind::kUniform) {
    us = rng->Between(a_.micros(), b_.micros());
  } else {
    const uint64_t position = rng->Below(64 * kStep);
    const int64_t scale =
        position < 63 * kStep ? Between(kBody, position) : Between(kTail, rng->Below(16 * kStep));
    us = a_.micros() * scale / 1024;
  }
  return Duration::Micros(std::max<int64_t>(us, 1));
}

Network::Network(const NetworkConfig& config, Rng rng)
    : config_(config),
      latency_rng_(rng.Fork(kLatency)),
      loss_rng_(rng.Fork(kLoss)),
      duplicate_rng_(rng.Fork(kDuplicate)),
      corrupt_rng_(rng.Fork(kCorrupt)),
      reorder_rng_(rng.Fork(kReorder)) {}

Network::CutId Network::Cut(const std::vector<int>& from, const std::vector<int>& to,
                            Transports transports) {
  cuts_.push_back({next_cut_, transports, Flags(from, hosts()), Flags(to, hosts())});
  ++changes_;
  return next_cut_++;
}

std::vector<Network::CutId> Network::Partition(const std::vector<std::vector<int>>& groups) {
  std::vector<CutId> cuts;
  for (size_t i = 0; i < groups.size(); ++i) {
    for (size_t j = 0; j < groups.size(); ++j) {
      if (i != j) cuts.push_back(Cut(groups[i], groups[j], kBoth));
    }
  }
  return cuts;
}

void Network::Heal(CutId id) {
  std::erase_if(cuts_, [id](const CutSet& cut) { return cut.id == id; });
  ++changes_;
}

void Network::HealAll() {
  cuts_.clear();
  ++changes_;
}

void Network::SetLoss(uint32_t ppm, uint32_t burst) {
  MUSTER_CHECK(ppm <= kPpm && burst >= 1 && (burst == 1 || ppm < kPpm));
  config_.loss_ppm = ppm;
  config_.loss_burst = burst;
  ++changes_;
}

void Network::SetHostLoss(int host, uint32_t egress_ppm, uint32_t ingress_ppm) {
  Host& faults = hosts_.at(static_cast<size_t>(host));
  faults.egress.loss_ppm = egress_ppm;
  faults.ingress.loss_ppm = ingress_ppm;
  has_lossy_hosts_ = true;
  ++changes_;
}

void Network::SetHostDelay(int host, Duration egress, Duration ingress) {
  Host& faults = hosts_.at(static_cast<size_t>(host));
  faults.egress.delay = egress;
  faults.ingress.delay = ingress;
  has_slow_lines_ = true;
}

void Network::SetLinks(Duration delay, const LinkRate& rate) {
  link_delay_ = delay;
  link_rate_ = rate;
}

void Network::SetHostRate(int host, const LinkRate& egress, const LinkRate& ingress) {
  Host& faults = hosts_.at(static_cast<size_t>(host));
  faults.egress.rate = egress;
  faults.ingress.rate = ingress;
  has_slow_lines_ = true;
}

void Network::SetNoise(uint32_t duplicate_ppm, uint32_t corrupt_ppm, uint32_t reorder_ppm) {
  config_.duplicate_ppm = duplicate_ppm;
  config_.corrupt_ppm = corrupt_ppm;
  config_.reorder_ppm = reorder_ppm;
}

bool Network::Blocked(int from, int to, Transports transport) const {
  for (const CutSet& cut : cuts_) {
    if ((cut.transports & transport) != 0 && Holds(cut.from, from) && Holds(cut.to, to)) {
      return true;
    }
  }
  return false;
}

uint64_t Network::CutSignature(int host) const {
  uint64_t signature = 0;
  for (const CutSet& cut : cuts_) {
    const uint64_t side = (Holds(cut.from, host) ? 1 : 0) + (Holds(cut.to, host) ? 2 : 0);
    signature = HashCombine(signature, side);
  }
  return signature;
}

uint32_t Network::LossPpm(int from, int to) const {
  if (!has_lossy_hosts_) return config_.loss_ppm;
  uint64_t passes = kPpm;
  const auto through = [&passes](uint32_t loss) { passes = passes * (kPpm - loss) / kPpm; };
  through(config_.loss_ppm);
  through(At(from).egress.loss_ppm);
  through(At(to).ingress.loss_ppm);
  return kPpm - static_cast<uint32_t>(passes);
}

uint32_t Network::WorstHostLossPpm(int host) const {
  return std::max({config_.loss_ppm, At(host).egress.loss_ppm, At(host).ingress.loss_ppm});
}

// A sender stays in the bad state for `loss_burst` packets on average. How often it enters that
// state follows from the share of packets to lose.
bool Network::IsLostInBurst(Host* sender) {
  if (config_.loss_ppm == 0) return false;
  if (sender->in_burst) {
    sender->in_burst = !loss_rng_.Chance(1, config_.loss_burst);
  } else {
    sender->in_burst = loss_rng_.Chance(
        config_.loss_ppm, static_cast<uint64_t>(config_.loss_burst) * (kPpm - config_.loss_ppm));
    counts_.bursts += sender->in_burst ? 1 : 0;
  }
  return sender->in_burst;
}

bool Network::IsMute(const Host& host, TimePoint until) {
  return host.lost_in_row >= kMutePackets && until - host.lost_from >= kMuteFor;
}

std::vector<Network::Mute> Network::MutesOf(int host, TimePoint until) const {
  std::vector<Mute> mutes;
  for (const Mute& mute : mutes_) {
    if (mute.host == host) mutes.push_back(mute);
  }
  if (IsMute(At(host), until)) mutes.push_back({host, At(host).lost_from, until});
  return mutes;
}

bool Network::IsLost(TimePoint now, int from, int to) {
  const bool is_lost = DrawLoss(from, to);
  Host& sender = hosts_[static_cast<size_t>(from)];
  if (is_lost) {
    if (sender.lost_in_row++ == 0) sender.lost_from = now;
    return true;
  }
  if (IsMute(sender, now)) {
    mutes_.push_back({from, sender.lost_from, now});
    if (mutes_.size() > kMutesMax) mutes_.pop_front();
  }
  sender.lost_in_row = 0;
  return false;
}

bool Network::DrawLoss(int from, int to) {
  uint32_t loss = LossPpm(from, to);
  if (config_.loss_burst > 1) {
    if (IsLostInBurst(&hosts_[static_cast<size_t>(from)])) return true;
    // The rest of the loss, without the general loss.
    loss = kPpm - static_cast<uint32_t>(uint64_t{kPpm - loss} * kPpm / (kPpm - config_.loss_ppm));
  }
  return loss > 0 && loss_rng_.Chance(loss, kPpm);
}

bool Network::PassLine(TimePoint at, size_t bytes, Line* line, Duration* delay) {
  if (line->delay > Duration::Zero()) {
    ++counts_.delayed;
    *delay += line->delay;
  }
  if (line->rate.bytes_per_second == 0) return true;
  const int64_t rate = static_cast<int64_t>(line->rate.bytes_per_second);
  const Duration wait = std::max(line->busy_until - at, Duration::Zero());
  const int64_t queued = wait.micros() * rate / 1'000'000;
  if (queued + static_cast<int64_t>(bytes) > static_cast<int64_t>(line->rate.queue_bytes)) {
    ++counts_.tail_drops;
    return false;
  }
  if (wait > Duration::Zero()) ++counts_.queued;
  const Duration service = Duration::Micros(static_cast<int64_t>(bytes) * 1'000'000 / rate);
  line->busy_until = at + wait + service;
  *delay += wait + service;
  return true;
}

bool Network::PassLink(TimePoint at, int from, int to, size_t bytes, Duration* delay) {
  if (At(from).zone == At(to).zone) return true;
  counts_.bytes_between_zones += bytes;
  if (link_rate_.bytes_per_second == 0) return true;
  Line& link = links_[{At(from).zone, At(to).zone}];
  link.rate = link_rate_;
  return PassLine(at, bytes, &link, delay);
}

bool Network::PassLines(TimePoint now, int from, int to, size_t bytes, Duration* delay) {
  bytes += kHeaderBytes;
  if (!has_slow_lines_) return PassLink(now, from, to, bytes, delay);
  Line* egress = &hosts_[static_cast<size_t>(from)].egress;
  Line* ingress = &hosts_[static_cast<size_t>(to)].ingress;
  // A line serves packets in the order of sending. If this time included the wait in an earlier
  // queue, one late packet would block the idle ingress line for all other senders.
  const TimePoint at_ingress = now + *delay + egress->delay;
  return PassLine(now, bytes, egress, delay) && PassLink(now, from, to, bytes, delay) &&
         PassLine(at_ingress, bytes, ingress, delay);
}

void Network::AddJitter(TimePoint now, int from, int to, Duration* delay) {
  if (link_jitter_ == Duration() || At(from).zone == At(to).zone) return;
  const Duration jitter = Duration::Micros(latency_rng_.Between(0, link_jitter_.micros()));
  *delay += jitter;
  if (link_order_ == Order::kAny) return;
  TimePoint& arrival = links_[{At(from).zone, At(to).zone}].last_arrival;
  arrival = std::max(arrival + Duration::Micros(1), now + *delay);
  *delay = arrival - now;
}

Network::Fate Network::DatagramFate(TimePoint now, int from, int to, std::string_view bytes) {
  Fate fate;
  ++counts_.datagrams;
  counts_.datagram_bytes += bytes.size();
  if (filter_ && filter_(from, to, kUdp, bytes)) {
    ++counts_.filtered;
    return fate;
  }
  if (Blocked(from, to, kUdp)) {
    ++counts_.cut;
    return fate;
  }
  if (IsLost(now, from, to)) {
    ++counts_.lost;
    return fate;
  }
  fate.delay[0] = Latency(from, to);
  if (!PassLines(now, from, to, bytes.size(), &fate.delay[0])) return fate;
  AddJitter(now, from, to, &fate.delay[0]);
  fate.copies = 1;
  if (config_.duplicate_ppm > 0 && duplicate_rng_.Chance(config_.duplicate_ppm, kPpm)) {
    ++counts_.duplicated;
    fate.copies = 2;
    fate.delay[1] = Latency(from, to);
  }
  if (config_.reorder_ppm > 0 && reorder_rng_.Chance(config_.reorder_ppm, kPpm)) {
    ++counts_.held_back;
    fate.delay[0] += Duration::Micros(reorder_rng_.Between(0, kReorderBy.micros()));
  }
  if (config_.corrupt_ppm > 0 && corrupt_rng_.Chance(config_.corrupt_ppm, kPpm)) {
    ++counts_.corrupted;
    fate.corrupt = true;
  }
  return fate;
}

void Network::Corrupt(std::string* bytes) {
  MUSTER_CHECK(!bytes->empty());
  const uint64_t bit = corrupt_rng_.Below(bytes->size() * 8);
  (*bytes)[bit / 8] = static_cast<char>((*bytes)[bit / 8] ^ (1 << (bit % 8)));
}

bool Network::SegmentPasses(TimePoint now, int from, int to, std::string_view bytes,
                            Duration* delay) {
  if (filter_ && filter_(from, to, kTcp, bytes)) {
    ++counts_.filtered;
    return false;
  }
  if (Blocked(from, to, kTcp)) {
    ++counts_.segments_cut;
    return false;
  }
  if (IsLost(now, from, to)) {
    ++counts_.segments_lost;
    return false;
  }
  *delay = Latency(from, to);
  if (!PassLines(now, from, to, bytes.size(), delay)) return false;
  AddJitter(now, from, to, delay);
  return true;
}

}  // namespace muster::sim
