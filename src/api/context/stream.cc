#include "src/api/context/stream.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/http/long_text.h"
#include "src/base/strings.h"

namespace muster::api {

Stream::Stream(Kind kind, std::vector<Stream*>* open, std::weak_ptr<Exchange> exchange)
    : kind_(kind), open_(open), exchange_(std::move(exchange)) {
  open_->push_back(this);
}

void Stream::Follow(EventHub* hub, EventReader::Options options) {
  options.wake = [this] { WakeIfIdle(); };
  reader_.emplace(hub, std::move(options));
}

void Stream::Write(absl::Cord text) {
  pending_.Append(std::move(text));
  WakeIfIdle();
}

void Stream::WriteEvent(std::string_view id, std::string_view type, absl::Cord data) {
  const bool is_line = kind_ == Kind::kJsonLines;
  if (!is_line) {
    pending_.Append(absl::StrCat("id: ", ToAbsl(id), "\nevent: ", ToAbsl(type), "\ndata: "));
  }
  pending_.Append(std::move(data));
  pending_.Append(is_line ? "\n" : "\n\n");
}

void Stream::Beat() {
  if (!idle_ || ending_) return;
  Write(absl::Cord(kind_ == Kind::kServerSent ? ":\n\n" : kind_ == Kind::kJsonLines ? " " : "\n"));
}

void Stream::End() {
  ending_ = true;
  WakeIfIdle();
}

size_t Stream::Read(char* to, size_t max) {
  // As many events as fit, because each read costs a turn of the server.
  size_t size = TakeFront(&pending_, to, max);
  while (size < max && reader_ && !ending_) {
    std::optional<StreamEvent> event = reader_->Next();
    if (!event) break;
    ending_ = event->type == "reset";
    WriteEvent(event->place.ToString(), event->type, absl::Cord(std::move(event->data)));
    size += TakeFront(&pending_, to + size, max - size);
  }
  idle_ = size == 0;
  return size;
}

void Stream::WakeIfIdle() {
  if (!std::exchange(idle_, false)) return;
  if (const auto exchange = exchange_.lock()) exchange->Wake();
}

}  // namespace muster::api
