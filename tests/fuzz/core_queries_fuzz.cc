// Fuzzes queries in a complete node. The input is a script of peer messages, commands and delays.
// Each local query must have one result for each member, then one end. The harness calls
// Node::Check after each step, and the outbox aborts if a datagram is too large.

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "src/base/check.h"
#include "src/core/asking/port.h"
#include "src/core/asking/query_messages.h"
#include "src/core/guests/fields.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core::asking {
namespace {

constexpr uint64_t kMembers = 3;
constexpr size_t kStepsMax = 200;
// The longest timeout of a local query. Long waits only slow the fuzzer down.
constexpr Duration kTimeoutMax = Duration::Millis(255);

class Story {
 public:
  Story(const uint8_t* data, size_t size) : script_(reinterpret_cast<const char*>(data), size) {
    NodeStart start;
    start.guests = {MakeGuest(&questions_, &port_)};
    harness_ = std::make_unique<NodeHarness>(Options(), 1, start);
    harness_->Meet(kMembers);
  }

  void Run() {
    for (size_t step = 0; step < kStepsMax && !script_.empty(); ++step) OneStep();
    Wait(kTimeoutMax);
    MUSTER_CHECK(open_.empty() && port_->bytes().asking == 0);
  }

 private:
  uint8_t Byte() {
    if (script_.empty()) return 0;
    const char byte = script_.front();
    script_.remove_prefix(1);
    return static_cast<uint8_t>(byte);
  }
  size_t SomeSize() {
    const size_t byte = Byte();
    return byte == 255 ? kQueryBytesMax : byte % 8 * 400;
  }
  QueryRef TheirRef() { return {Byte() % 2U, Byte() % 3U, Byte() % 2U}; }
  // Refers to the last request that the node sent.
  QueryRef OurRef() { return {sent_.lane, sent_.number, Byte() % 2 == 0 ? sent_.stamp : Byte()}; }
  FragmentedPayload::Pieces SomePieces() { return {{Byte(), Byte() / 128U * ~uint64_t{0}}}; }
  std::string_view Text(size_t bytes) const { return std::string_view(text_).substr(0, bytes); }
  FragmentedPayload::Head SomeHead() {
    const size_t bytes = SomeSize();
    return {0, bytes, Text(bytes)};
  }

  void OneStep() {
    switch (Byte() % 11) {
      case 0: {
        const size_t wanted = Byte();
        const size_t size = std::min(wanted, script_.size());
        const std::string body(script_.substr(0, size));
        script_.remove_prefix(size);
        return Deliver(body);
      }
      case 1:
        return Deliver(Request{TheirRef(), Byte() < 240 ? 1U : 2U, Byte(), SomeHead()});
      case 2:
        return Deliver(QueryPiece{TheirRef(), Byte() % 4U, Text(SomeSize())});
      case 3:
        return Deliver(Fetch{TheirRef(), SomePieces()});
      case 4:
        return Deliver(Progress{OurRef(), static_cast<uint8_t>(Byte() % 5), SomePieces()});
      case 5:
        return Deliver(Reply{OurRef(), static_cast<uint8_t>(Byte() % 4), Byte(), SomeHead()});
      case 6:
        return Deliver(AnswerPiece{OurRef(), Byte() % 4U, Text(SomeSize())});
      case 7:
        return Wait(Duration::Millis(Byte() % 16));
      case 8:
        return Command([this] { Begin(); });
      case 9:
        return Command([this] { port_->Answer(taken_, {.data = std::string(SomeSize(), 'a')}); });
      default:
        return Command([this] {
          if (!open_.empty()) port_->Cancel(open_.extract(open_.begin()).key());
        });
    }
  }

  void Begin() {
    Query query{"name", std::string(SomeSize(), 'q'), {}, Duration::Millis(Byte())};
    const uint8_t chosen = Byte();
    // The targets can include the node itself (0) and an unknown member (kMembers + 1).
    for (uint64_t n = 0; n <= kMembers + 1; ++n) {
      if ((chosen >> n & 1) != 0) query.members.push_back(IdOf(n));
    }
    const std::set<HostId> members(query.members.begin(), query.members.end());
    if (const auto id = port_->Begin(std::move(query)); id.ok()) open_[*id] = members;
  }

  void Read(const Effects& effects) {
    for (const QueryReport& report : effects.query_reports()) {
      MUSTER_CHECK(std::max(report.payload.size(), report.result.data.size()) <= kQueryBytesMax);
      if (report.kind == QueryReport::Kind::kQuery) {
        taken_ = report.id;
      } else if (report.kind == QueryReport::Kind::kResult) {
        MUSTER_CHECK(open_.at(report.id).erase(report.member) == 1);
      } else if (report.kind == QueryReport::Kind::kEnd) {
        MUSTER_CHECK(open_.at(report.id).empty());
        open_.erase(report.id);
      }
    }
    for (const Effects::Datagram& datagram : effects.datagrams()) {
      const wire::Packet packet = harness_->Decode(effects.bytes(datagram));
      if (Request request; Decode(harness_->now(), packet.body, &request)) sent_ = request.ref;
    }
  }

  void Wait(Duration span) {
    harness_->Run(span, [this] { Read(harness_->effects()); });
  }
  template <typename Call>
  void Command(const Call& call) {
    Effects effects;
    harness_->node().Command(harness_->now(), call, effects);
    harness_->node().Check();
    Read(effects);
  }
  template <typename Message>
  void Deliver(const Message& message) {
    std::string body;
    Encode(harness_->now(), message, &body);
    Deliver(body);
  }
  void Deliver(const std::string& body) {
    wire::Packet packet;
    packet.type = wire::PacketType::kPart;
    packet.part = 1;
    packet.body = body;
    harness_->Receive(1 + Byte() % kMembers, packet);
    Read(harness_->effects());
  }

  std::string_view script_;
  const std::string text_ = std::string(FragmentedPayload::kPieceBytes, 't');
  Port* questions_ = nullptr;
  QueryPort* port_ = nullptr;
  std::unique_ptr<NodeHarness> harness_;
  std::map<uint64_t, std::set<HostId>> open_;  // members without a result, by query
  QueryRef sent_;
  uint64_t taken_ = 0;  // the last query of another member
};

}  // namespace
}  // namespace muster::core::asking

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::core::asking::Story(data, size).Run();
  return 0;
}
