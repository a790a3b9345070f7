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

// Chooses the instances that fit into a DNS response, and writes their records in random order.
// Instances are chosen by a hash of the seed and their address, so repeated queries get the same
// subset if not all fit, and a new instance displaces few others. Use one object for all queries,
// because it reuses its buffers to avoid allocations.
class Selection {
 public:
  struct Result {
    bool is_empty = true;  // no instance has a record of the requested type
    bool is_cut = false;   // some records were omitted because they did not fit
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
  // Removes and returns the instance with the lowest hash (`rank`) in `heap_`, and discards
  // instances that would duplicate its record. Returns null if the heap is empty.
  const Instance* TakeBest();
  // Returns the slot of the hash table `targets_` that holds `host`, or else the free slot in which
  // to insert `host`.
  uint16_t* SlotOf(const Host& host);

  const uint64_t seed_;
  Rng rng_;
  std::vector<Ranked> heap_;
  std::vector<Chosen> chosen_;
  // An open-addressing hash table of the SRV targets chosen so far, which ensures that each target
  // gets only one address record. A slot holds an index into `chosen_` plus 1, or 0 if it is free.
  std::vector<uint16_t> targets_;
};

}  // namespace muster::dns
