#include "src/core/events/assembler.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "src/core/guests/fields.h"

namespace muster::core::events {
namespace {

// A transfer is slow if its fragments have been arriving for this long.
constexpr Duration kSlowAfter = Duration::Millis(300);
// Without a new fragment for this long, its supplier may have failed.
constexpr Duration kStalledAfter = Duration::Seconds(1);
// With fewer transfers, the bottleneck may be the supplier's link, and another supplier may help.
constexpr int kConcurrentMin = 4;

UserEventRef ReadFragments(const Fragment& header, std::string_view content) {
  if (!header.is_of_bundle) return ReadEvent(header, content);

  return std::make_shared<UserEvent>(UserEvent{header.sender, header.sequence, header.previous,
                                               header.sent_at, 1, "", "", "",
                                               std::string(content)});
}

}  // namespace

UserEventRef ReadEvent(const Fragment& header, std::string_view content) {
  UserEvent start;
  start.sender = header.sender;
  start.sequence = header.sequence;
  start.previous = header.previous;
  start.sent_at = header.sent_at;
  auto event = std::make_shared<UserEvent>(start);
  Reader reader(header.sent_at, content);
  VisitContent(reader, *event);
  if (!reader.is_sound()) {
    *event = std::move(start);
    event->unread = content;
  }
  return event;
}

UserEventRef Assembler::Add(const Fragment& fragment, const Arrival& arrival) {
  if (Fragment::CountOf(fragment.size) == 1) return ReadFragments(fragment, fragment.bytes);
  auto open = std::find_if(open_.begin(), open_.end(), [&fragment](const Open& event) {
    return event.sender == fragment.sender && event.sequence == fragment.sequence;
  });
  if (open != open_.end() && open->content.size() != fragment.size) {
    open_.erase(open);  // one of the two is not genuine
    open = open_.end();
  }
  if (open == open_.end()) {
    const auto is_large = [](const Open& event) { return event.content.size() > kContentBytesMax; };
    if (fragment.is_of_large_value() &&
        std::cmp_equal(std::ranges::count_if(open_, is_large), kLargeMax)) {
      open_.erase(std::ranges::find_if(open_, is_large));
    }
    if (open_.size() == open_max_) open_.pop_front();
    open_.push_back({fragment.sender, fragment.sequence, arrival.at,
                     std::string(fragment.size, '\0'),
                     std::vector<bool>(Fragment::CountOf(fragment.size))});
    open = open_.end() - 1;
  }
  fragment.bytes.copy(open->content.data() + fragment.index * kFragmentBytes,
                      fragment.bytes.size());
  if (!open->has[fragment.index]) open->progress = arrival;
  open->has[fragment.index] = true;
  while (open->next < open->has.size() && open->has[open->next]) ++open->next;
  if (open->next < open->has.size()) return nullptr;
  const UserEventRef event = ReadFragments(fragment, open->content);
  open_.erase(open);
  return event;
}

Window Assembler::Missing(const HostId& sender, const Sequence& sequence) const {
  Window missing;
  for (const Open& open : open_) {
    if (open.sender != sender || open.sequence != sequence) continue;
    missing.next = open.next;
    for (size_t i = 0; i < Window::kSize; ++i) {
      const size_t index = missing.next + 1 + i;
      if (index < open.has.size() && open.has[index]) missing.held |= uint32_t{1} << i;
    }
  }
  return missing;
}

bool Assembler::IsOvertaken(const HostId& sender, const Sequence& sequence,
                            const HostId& supplier) const {
  return std::ranges::any_of(open_, [&](const Open& open) {
    return open.sender == sender && open.sequence == sequence && open.progress.from != supplier;
  });
}

bool Assembler::HasSupplier(const Have& have, const Arrival& arrival) const {
  const auto is_active = [&](const Open& open) {
    return arrival.at - open.progress.at < kStalledAfter;
  };
  const auto is_supplied = [&](const Open& open) {
    return open.sender == have.sender && open.sequence == have.sequence && is_active(open) &&
           open.progress.from != arrival.from && open.progress.at - open.began >= kSlowAfter;
  };
  return have.range.is_direct() && std::ranges::any_of(open_, is_supplied) &&
         std::ranges::count_if(open_, is_active) >= kConcurrentMin;
}

}  // namespace muster::core::events
