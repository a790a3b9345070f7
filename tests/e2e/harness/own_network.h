#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace muster::e2e {

// Moves this process and its future children into a new network namespace, which has only a
// loopback interface. Without root, it also makes a user namespace. Call it before any thread
// starts.
absl::Status EnterOwnNetwork();

// Mounts an empty folder over `path`, only for this process and its children. Call EnterOwnNetwork
// first.
absl::Status CoverWithEmptyFolder(const std::string& path);

// The packets that a rule has counted. Bytes include IP headers.
struct Counter {
  uint64_t packets = 0;
  uint64_t bytes = 0;
};

// Makes network faults with nftables. The rules only match UDP and TCP packets to or from one port,
// except in Cut and Blackhole. They match on input, where each loopback packet passes once. Each
// call replaces the earlier rules for that port.
class PacketFilter {
 public:
  static constexpr uint16_t kGossipPort = 7946;

  explicit PacketFilter(uint16_t port = kGossipPort) : port_(port) {}
  ~PacketFilter();

  // Drops each packet with this probability.
  absl::Status DropPercent(int percent);
  // Drops all UDP packets. TCP works.
  absl::Status DropUdp();
  // Drops all packets between `left` and `right`.
  absl::Status Cut(const std::vector<std::string>& left, const std::vector<std::string>& right);
  // Drops all packets to these addresses ("127.0.9.1", "127.0.9.0/24"), on any port, without an
  // error for the sender.
  absl::Status Blackhole(const std::vector<std::string>& addresses);
  // Drops nothing, and counts UDP and TCP packets.
  absl::Status CountOnly();
  // Removes the rules.
  absl::Status Clear();

  absl::StatusOr<Counter> dropped() const { return Read("dropped"); }
  absl::StatusOr<Counter> udp() const { return Read("udp_in"); }
  absl::StatusOr<Counter> tcp() const { return Read("tcp_in"); }

 private:
  absl::Status Replace(const std::string& rules);
  absl::StatusOr<Counter> Read(const std::string& name) const;
  std::string Table() const;
  // Returns the beginning of the command that adds a rule.
  std::string AddRule() const;

  uint16_t port_;
  bool active_ = false;
};

}  // namespace muster::e2e
