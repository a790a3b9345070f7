// DNS queries. The input is the message.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "src/base/address.h"
#include "src/base/check.h"
#include "src/dns/packet.h"
#include "src/dns/zone.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/unit/dns/messages.h"

namespace muster::dns::testing {
namespace {

Table MakeTable() {
  Table table;
  table.why = std::string(200, 'x');
  table.services["web"] = Table::Many(40);
  table.services["a.b"] = {{"web-1", Address::V4(1, 80)}, {"", Address::V6({0xfd}, 80)}};
  table.tagged["primary"] = table.services;
  table.members["web-1"] = Table::Many(1);
  return table;
}

// Each query must increment exactly one outcome counter. A response must parse, echo the id and
// question, and over UDP fit the client's buffer size.
void Try(std::span<const uint8_t> bytes, Names::State state, Transport transport) {
  static Table table = MakeTable();
  static Bytes out(kMaxMessage);
  table.state = state;
  Zone zone({.address = Address::V4(0x7f000001, 53), .domains = {"consul", "dc1.consul"}}, &table);
  const size_t size = zone.Respond(bytes, transport, out.data());
  const Counters& counts = zone.counters();
  MUSTER_CHECK(counts.found + counts.missing + counts.stale + counts.refused + counts.failed == 1);
  MUSTER_CHECK((size == 0) == (bytes.size() < 12 || (bytes[2] & 0x80) != 0));
  if (size == 0) return;
  const Reply reply({out.data(), size});
  const Query query = *Query::Parse(bytes);
  MUSTER_CHECK(reply.id == query.id && reply.has_edns == query.has_edns);
  MUSTER_CHECK(transport == Transport::kTcp || size <= (query.has_edns ? query.udp_size : 512));
  MUSTER_CHECK(
      std::ranges::equal(query.question, std::span(out).subspan(12, query.question.size())));
  MUSTER_CHECK(reply.code == 0 || reply.answers.empty());
}

}  // namespace
}  // namespace muster::dns::testing

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using muster::dns::Names;
  using muster::dns::Transport;
  muster::dns::testing::Try({data, size}, Names::State::kSure, Transport::kTcp);
  muster::dns::testing::Try({data, size}, Names::State::kStale, Transport::kUdp);
  muster::dns::testing::Try({data, size}, Names::State::kStarting, Transport::kUdp);
  return 0;
}
