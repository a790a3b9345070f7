#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "src/dns/counters.h"
#include "src/dns/names.h"
#include "src/dns/packet.h"
#include "src/dns/selection.h"
#include "src/dns/settings.h"

namespace muster::dns {

// Builds the response to a DNS query, for both transports. It uses no socket or clock, and does not
// allocate in the steady state. `names` must outlive this object.
class Zone {
 public:
  Zone(const Settings& settings, Names* names);

  // Writes the answer to `out`, which has kMaxMessage bytes. Returns its size, or 0 for no answer.
  size_t Respond(std::span<const uint8_t> bytes, Transport transport, uint8_t* out);

  const Counters& counters() const { return counters_; }
  // Returns the total number of instances that queries have examined, as an estimate of CPU time.
  uint64_t work() const { return work_; }

 private:
  struct Node {
    Names::Found found = {};
    bool is_service = false;
  };

  // Returns the longest configured domain that contains `name`, or an empty string.
  std::string_view DomainOf(std::string_view name) const;
  // Looks up a name. `labels` is the part before the domain.
  Node Find(std::string_view labels, Type type);
  Names::Found FindService(std::string_view labels, Reach reach);
  Names::Found FindByProtocol(std::string_view labels, Reach reach);
  Names::Found FindAddress(std::string_view hex);
  size_t RespondInDomain(const Query& query, std::string_view domain, Transport transport,
                         uint8_t* out);

  const Settings settings_;
  const uint32_t ttl_;
  Names* const names_;
  Selection selection_;
  Instance spelled_;  // holds the IP that FindAddress() decoded from a HEX.addr name
  Counters counters_;
  uint64_t work_ = 0;
};

}  // namespace muster::dns
