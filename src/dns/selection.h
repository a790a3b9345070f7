#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "src/base/rng.h"
#include "src/dns/names.h"
#include "src/dns/packet.h"

namespace muster::dns {

// Chooses the instances that fit into a response, and writes their records in random order.
// Instances are ranked by a hash of the seed and their address, so a truncated response has the
// same records each time, and a new instance displaces few others. The buffers are reused.
class Selection {
 public:
  struct Result {
    bool is_empty = true;  // no instance has a record of this type
    bool is_cut = false;
  };

  explicit Selection(uint64_t seed) : seed_(seed), rng_(seed) {}

  // Adds A or AAAA records, or both for ANY, without duplicate IPs.
  Result AddAddresses(std::span<const Instance> instances, Type type, Answer* answer);
  // Adds an SRV record for each IP and port, and an address record for each target.
  Result AddServices(std::span<const Instance> instances, std::string_view domain, Answer* answer);

 private:
  struct Ranked {
    uint64_t rank = 0;
    const Instance* instance = nullptr;
  };
  struct Chosen {
    Host host;
    bool is_new_target = false;
    size_t name_at = 0;
  };

  static bool IsBehind(const Ranked& a, const Ranked& b);
  void Rank(std::span<const Instance> instances, Type type);
  // Pops the best instance and its duplicates from the heap. Returns null if the heap is empty.
  const Instance* TakeBest();
  // The slot of `targets_` that has this host, or else the free slot for it.
  uint16_t* SlotOf(const Host& host);

  const uint64_t seed_;
  Rng rng_;
  std::vector<Ranked> heap_;
  std::vector<Chosen> chosen_;
  // A hash table of SRV targets. Each slot holds an index into `chosen_` plus 1, or 0 if it is
  // free.
  std::vector<uint16_t> targets_;
};

}  // namespace muster::dns
