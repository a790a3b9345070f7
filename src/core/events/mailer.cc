#include "src/core/events/mailer.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "src/core/guests/fields.h"

namespace muster::core::events {
namespace {

UserEventRef ReadFragments(TimePoint now, const Fragment& header, std::string_view content) {
  UserEvent start;
  start.sender = header.sender;
  start.sequence = header.sequence;
  start.previous = header.previous;
  start.sent_at = header.sent_at;
  auto event = std::make_shared<UserEvent>(start);
  Reader reader(now, content);
  VisitContent(reader, *event);
  if (!reader.is_sound()) {
    *event = std::move(start);
    event->unread = content;
  }
  return event;
}

}  // namespace

void Mailer::SendEvent(const Address& to, const UserEventRef& event, Fragment header,
                       const Window& missing, size_t max) {
  if (last_ != event) {
    last_ = event;
    content_.clear();
    Writer writer(turn_.now, &content_);
    VisitContent(writer, *event);
  }
  const size_t count = Fragment::CountOf(content_.size());
  size_t last = 0;
  for (size_t i = 0; i < count && max > 0; ++i) {
    if (!missing.Lacks(i)) continue;
    last = i;
    --max;
  }
  const bool ends = header.is_last;
  header.sender = event->sender;
  header.sequence = event->sequence;
  header.previous = event->previous;
  header.sent_at = event->sent_at;
  header.size = static_cast<uint32_t>(content_.size());
  for (size_t i = 0; i <= last; ++i) {
    if (!missing.Lacks(i)) continue;
    header.is_last = ends && i == last;
    header.index = static_cast<uint8_t>(i);
    header.bytes = std::string_view(content_).substr(i * kFragmentBytes, kFragmentBytes);
    Send(to, header);
  }
}

UserEventRef Assembler::Add(TimePoint now, const Fragment& fragment) {
  if (Fragment::CountOf(fragment.size) == 1) return ReadFragments(now, fragment, fragment.bytes);
  auto open = std::find_if(open_.begin(), open_.end(), [&fragment](const Open& event) {
    return event.sender == fragment.sender && event.sequence == fragment.sequence;
  });
  if (open != open_.end() && open->content.size() != fragment.size) {
    open_.erase(open);  // one of the two is not genuine
    open = open_.end();
  }
  if (open == open_.end()) {
    if (open_.size() == kOpenMax) open_.pop_front();
    open_.push_back({fragment.sender, fragment.sequence, std::string(fragment.size, '\0'),
                     std::vector<bool>(Fragment::CountOf(fragment.size))});
    open = open_.end() - 1;
  }
  fragment.bytes.copy(open->content.data() + fragment.index * kFragmentBytes,
                      fragment.bytes.size());
  open->has[fragment.index] = true;
  if (std::find(open->has.begin(), open->has.end(), false) != open->has.end()) return nullptr;
  const UserEventRef event = ReadFragments(now, fragment, open->content);
  open_.erase(open);
  return event;
}

Window Assembler::Missing(const HostId& sender, const Sequence& sequence) const {
  Window missing;
  for (const Open& open : open_) {
    if (open.sender != sender || open.sequence != sequence) continue;
    while (open.has[missing.next]) ++missing.next;  // one is missing, or it would not be open
    for (size_t i = 0; i < Window::kSize; ++i) {
      const size_t index = missing.next + 1 + i;
      if (index < open.has.size() && open.has[index]) missing.held |= uint32_t{1} << i;
    }
  }
  return missing;
}

}  // namespace muster::core::events
