#include "tests/sim/audience.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "src/core/events/messages.h"

namespace muster::sim {

Audience::Audience(Cluster* cluster) : cluster_(*cluster) {
  cluster_.events().SetListener(
      [this](int host, const core::EventReport& report) { OnReport(host, report); });
  cluster_.network().SetFilter([this](int, int to, Transports transport, std::string_view bytes) {
    const bool is_dropped = transport == kUdp && IsUnreadable(to, bytes);
    unreadable_ += is_dropped ? 1 : 0;
    return is_dropped;
  });
}

bool Audience::IsUnreadable(int host, std::string_view datagram) {
  if (cluster_.config(host).release.agent != kOlder) return false;
  wire::Packet packet;
  return codec_.DecodePacket(datagram, &packet) == wire::Reject::kNone &&
         packet.type == wire::PacketType::kPart && packet.part == core::kUserEventsPart &&
         static_cast<uint8_t>(packet.body[0]) > core::events::None::kKind;
}

std::vector<core::events::Draft> Audience::Next(int sender, size_t count, size_t bytes) {
  std::vector<core::events::Draft> drafts(count);
  for (core::events::Draft& draft : drafts) {
    draft.name = "test";
    draft.payload = absl::StrCat(++made_[sender], " ");
    draft.payload.resize(bytes, 'x');
  }
  return drafts;
}

size_t Audience::NecessaryDatagrams(size_t count, size_t bytes) {
  using core::events::Fragment;
  const size_t content = bytes + 9;  // with the name and the lengths
  const bool is_bundled = content <= core::events::kBundleBytesMax / 2;
  return is_bundled ? Fragment::CountOf(count * content) : count * Fragment::CountOf(content);
}

void Audience::OnReport(int host, const core::EventReport& report) {
  using Kind = core::EventReport::Kind;
  if (report.part != core::kUserEventsPart) return;
  if (report.kind == Kind::kValue || report.kind == Kind::kReceipts) return;
  const UserEvent* event = report.event.get();
  Seen& seen = seen_[{host, cluster_.HostOf(event != nullptr ? event->sender : report.sender)}];
  const uint64_t number = event != nullptr ? event->sequence.number : report.last.number;
  // After a crash, a host receives its unsaved events again. The checkers detect other duplicates.
  if (number <= seen.last) return;
  if (report.kind == Kind::kGap) seen.in_gaps += number - seen.last;
  if (event != nullptr) {
    ++seen.events;
    const bool is_right = number == seen.last + 1 && std::stoul(event->payload) == number;
    if (!is_right && first_fault_.empty()) {
      first_fault_ = absl::StrCat("n", host + 1, " got event ", number, " after ", seen.last,
                                  " as '", event->payload.substr(0, 10), "'\n");
    }
  }
  seen.last = number;
}

Audience::Seen Audience::seen(int host, int sender) const {
  const auto found = seen_.find({host, sender});
  return found == seen_.end() ? Seen() : found->second;
}

bool Audience::IsAtTheEnd() const {
  for (int host = 0; host < static_cast<int>(cluster_.size()); ++host) {
    const auto lags = [&](const auto& made) { return seen(host, made.first).last < made.second; };
    if (cluster_.host(host).is_running() && std::ranges::any_of(made_, lags)) return false;
  }
  return true;
}

std::string Audience::Missing() const {
  std::string text;
  for (int host = 0; host < static_cast<int>(cluster_.size()); ++host) {
    for (const auto& [sender, made] : made_) {
      const Seen had = seen(host, sender);
      if (!cluster_.host(host).is_running() || had.events == made) continue;
      absl::StrAppend(&text, "n", host + 1, " has ", had.events, " of the ", made, " events of n",
                      sender + 1, "; ", had.in_gaps, " are in gaps\n");
    }
  }
  return text;
}

std::string Audience::Faults() const {
  std::string text = first_fault_;
  for (const Violation& violation : cluster_.checkers().violations()) text += violation.text + "\n";
  return text;
}

}  // namespace muster::sim
