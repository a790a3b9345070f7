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

// The DNS zone that the agent serves: it turns a query message into a response message, for the UDP
// and TCP listeners. It uses no socket or clock, and reuses its buffers instead of allocating for
// each query. `names` must outlive this object.
class Zone {
 public:
  Zone(const Settings& settings, Names* names);

  // Writes the response to the query in `bytes` into `out`, which must have room for kMaxMessage
  // bytes. Returns the size of the response, or 0 if no response should be sent.
  size_t Respond(std::span<const uint8_t> bytes, Transport transport, uint8_t* out);

  const Counters& counters() const { return counters_; }
  // Returns the total number of instances that queries have examined, as an estimate of CPU time.
  uint64_t work() const { return work_; }

 private:
  struct Node {
    Names::Found found = {};
    bool is_service = false;
  };

  // Returns the longest configured domain that equals `name` or is a parent domain of it, or an
  // empty string if there is none.
  std::string_view DomainOf(std::string_view name) const;
  // Looks up a queried name. `labels` is the name without the domain, such as "web.service".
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
  // Storage for the result of FindAddress(): the IP decoded from a name such as "0a000007.addr".
  Instance spelled_;
  Counters counters_;
  uint64_t work_ = 0;
};

}  // namespace muster::dns
