// An events guest in a whole node. The input bytes are a script of messages from other
// members, commands and time. Each message that is accepted must come back as it was. The harness
// calls Node::Check after each step, and the outbox aborts if a datagram is too large.

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "src/base/check.h"
#include "src/core/events/bundles.h"
#include "src/core/events/messages.h"
#include "src/core/events/patches.h"
#include "src/core/events/port.h"
#include "src/core/guests/fields.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core::events {
namespace {

constexpr uint64_t kMembers = 4;
constexpr size_t kStepsMax = 200;
// Of the cluster's time, for each input. Long waits only make the fuzzer slow.
constexpr Duration kPatience = Duration::Millis(500);

template <typename Message>
void TryOne(std::string_view body) {
  Message message;
  if (!Decode(At(0), body, &message)) return;
  std::string again;
  Encode(At(0), message, &again);
  Message twice;
  MUSTER_CHECK(Decode(At(0), again, &twice));
  std::string same;
  Encode(At(0), twice, &same);
  MUSTER_CHECK(same == again);
}

void TryAll(std::string_view body) {
  TryOne<Fragment>(body);
  TryOne<Have>(body);
  TryOne<Answer>(body);
  TryOne<MarkList>(body);
  TryOne<Ask>(body);
  TryOne<Pull>(body);
  TryOne<None>(body);
  TryOne<Patch>(body);
  TryOne<BundleFragment>(body);
  TryOne<BundleHave>(body);

  TryOne<Position>(body);
  UserEvent bundle;
  bundle.sequence = {1, 300};
  bundle.unread = body;
  for (const UserEventRef& event : Unbundle(bundle))
    MUSTER_CHECK(event->previous < event->sequence);
}

std::string Append(std::string_view old, std::string_view change) {
  return std::string(old) + std::string(change);
}

class Story {
 public:
  Story(const uint8_t* data, size_t size) : script_(reinterpret_cast<const char*>(data), size) {
    Start begin;
    begin.events_max = 16;
    const uint8_t kind = Byte();
    begin.away = Duration::Seconds(kind);
    begin.only_values = kind % 2 == 1;
    begin.apply_change = Append;
    NodeStart start;
    start.guests = {MakeGuest(begin, &port_)};
    harness_ = std::make_unique<NodeHarness>(Options(), 1, start);
    harness_->Meet(kMembers);
  }

  void Run() {
    for (size_t step = 0; step < kStepsMax && !script_.empty(); ++step) OneStep();
    harness_->Run(Duration::Millis(100));
  }

 private:
  uint8_t Byte() {
    if (script_.empty()) return 0;
    const char byte = script_.front();
    script_.remove_prefix(1);
    return static_cast<uint8_t>(byte);
  }
  HostId SomeSender() { return IdOf(Byte() % (kMembers + 2)); }
  Sequence SomeSequence() { return {Byte() % 3u, Byte() % 8u}; }
  TimePoint SomeTime() { return harness_->now() - Duration::Millis(Byte() * Byte()); }

  void OneStep() {
    switch (Byte() % 10) {
      case 0: {
        const size_t wanted = Byte();
        const size_t size = std::min(wanted, script_.size());
        const std::string_view body = script_.substr(0, size);
        script_.remove_prefix(size);
        TryAll(body);
        return Deliver(std::string(body));
      }
      case 1:
        return SendFragment();
      case 2:
        return Deliver(Have{SomeSender(), SomeSequence(), Byte(), {}});
      case 3:
        return Deliver(Answer{Byte(), Byte() % 2 == 0, {Byte() % 4u, Byte()}});
      case 4: {
        MarkList list{Byte() % 2u, {}};
        for (int i = Byte() % 4; i > 0; --i) {
          list.marks.push_back({SomeSender(), Byte() % 4 == 0, SomeSequence(), SomeTime()});
        }
        return Deliver(list);
      }
      case 5:
        return Deliver(
            Pull{SomeSender(), Byte() % 4 == 0, SomeSequence(), Byte(), Byte(), SomeTime()});
      case 6:
        return Deliver(None{SomeSender(), SomeSequence(), SomeTime()});
      case 7:
        return Wait(Duration::Millis(Byte() * 10));
      case 8:
        return Command([this] { Send(); });
      default:
        return Command([this] { port_->Written({1, Byte()}); });
    }
  }

  void Wait(Duration wanted) {
    const Duration now = std::min(wanted, patience_);
    patience_ = patience_ - now;
    harness_->Run(now);
  }

  void SendFragment() {
    UserEvent event;
    event.name = "n";
    event.key = "k";
    const uint8_t kind = Byte();
    event.version = kind % 4;
    event.payload.assign(Byte() % 8u * 200, 'x');
    if (kind >= 128) {
      UserEvent next = event;
      ++next.version;
      next.payload.append(200, 'x');
      const auto patch = MakePatch(Append, event, next, std::string(200, 'x'));
      if (patch != nullptr) event = *patch;
    }
    std::string content;
    Writer writer(harness_->now(), &content);
    VisitContent(writer, event);
    Fragment fragment;
    fragment.sender = SomeSender();
    fragment.sequence = SomeSequence();
    fragment.previous = SomeSequence();
    fragment.sent_at = SomeTime();
    fragment.flight = Byte();
    fragment.size = static_cast<uint32_t>(content.size());
    fragment.index = Byte() % 2;
    fragment.bytes = std::string_view(content).substr(
        std::min(content.size(), fragment.index * kFragmentBytes), kFragmentBytes);
    const std::string piece(kFragmentBytes, 'v');
    if (fragment.flight >= 240) {  // of a large value
      fragment.size = static_cast<uint32_t>(kContentBytesMax + fragment.flight);
      fragment.bytes = piece;
    }
    Deliver(fragment);
  }

  void Send() {
    Draft draft;
    draft.name = "n";
    draft.key = std::string(1, static_cast<char>('a' + Byte() % 3));
    draft.payload.assign(Byte() % 4u * 400, 'y');
    draft.change.assign(400, 'y');
    draft.is_retained = Byte() % 2 == 0;
    draft.receipts = Byte() % 4;
    (void)port_->Send(std::move(draft));
  }

  template <typename Call>
  void Command(const Call& call) {
    Effects effects;
    harness_->node().Command(harness_->now(), call, effects);
    harness_->node().Check();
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
  }

  std::string_view script_;
  Duration patience_ = kPatience;
  Port* port_ = nullptr;
  std::unique_ptr<NodeHarness> harness_;
};

}  // namespace
}  // namespace muster::core::events

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::core::events::Story(data, size).Run();
  return 0;
}
