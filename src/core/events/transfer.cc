#include "src/core/events/transfer.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"
#include "src/core/events/assembler.h"
#include "src/core/guests/fields.h"

namespace muster::core::events {

template <typename Message>
void Transfer::Send(StreamId stream, Message message) {
  wire::StreamMessage& frame = tools_.turn.out.DraftFrame(wire::StreamType::kPart);
  frame.part = tools_.part;
  Encode(tools_.turn.now, std::move(message), &frame.body);
  MUSTER_CHECK(tools_.turn.out.SendFrame(stream));
}

// ---- Fetching ----

bool Transfer::Begin(const HostId& peer, uint64_t theirs) {
  const MemberView* const giver = tools_.view.FindOther(peer);
  const uint64_t lack = theirs - std::min<uint64_t>(theirs, retained_.keys());
  if (giver == nullptr || tries_ == kTriesMax || after_ == UINT64_MAX) return false;
  if (lack < std::max<uint64_t>(kLackMin, after_ == 0 ? theirs / kLackShare : 0)) return false;
  ++tries_;
  late_at_ = tools_.turn.now + kPatience;
  stream_ = tools_.streams.Open(giver->attributes().address, StreamRole::kGuest,
                                tools_.turn.options.stream_budget);
  Send(stream_, PageAsk{after_});
  return true;
}

void Transfer::Reset() {
  after_ = 0;
  tries_ = 0;
}

std::vector<UserEventRef> Transfer::OnPage(const Page& page) {
  const bool has_advanced = page.until > after_;
  if (has_advanced) {
    after_ = page.until;
    tries_ = 0;
    late_at_ = tools_.turn.now + kPatience;
  }
  if (!has_advanced || after_ == UINT64_MAX) {
    tools_.streams.Close(stream_);
  } else if (page.is_last) {
    Send(stream_, PageAsk{after_});
  }
  std::vector<UserEventRef> values;
  values.reserve(page.values.size());
  for (const Page::Value& each : page.values) {
    values.push_back(
        ReadEvent({each.sender, each.sequence, each.previous, each.sent_at}, each.content));
  }
  return values;
}

void Transfer::Run() {
  if (tools_.turn.now >= next()) tools_.streams.Close(stream_);
}

// ---- Serving ----

void Transfer::OnAsk(StreamId stream, const PageAsk& ask) {
  uint64_t after = ask.after;
  for (int i = 1; i <= kPagesAtOnce && after != UINT64_MAX; ++i) {
    Page page = PageAfter(after);
    page.is_last = i == kPagesAtOnce;
    after = page.until;
    Send(stream, std::move(page));
  }
}

// Skips a value that is too large for a page. The next comparison detects that it is missing.
Page Transfer::PageAfter(uint64_t after) const {
  Page page{after};
  size_t room = Page::kBytesMax;
  while (const Mark* const mark = marks_.After(page.until)) {
    const UserEvent& event = *retained_.Find(mark->subject);
    Page::Value value{event.sender, event.sequence, event.previous, event.sent_at, {}};
    Writer writer(tools_.turn.now, &value.content);
    VisitContent(writer, event);
    if (const size_t bytes = Page::Value::kHeadBytesMax + value.content.size();
        bytes <= Page::kBytesMax) {
      if (bytes > room || page.values.size() == Page::kValuesMax) return page;
      room -= bytes;
      page.values.push_back(std::move(value));
    }
    page.until = mark->subject.hi;
  }
  page.until = UINT64_MAX;
  return page;
}

}  // namespace muster::core::events
