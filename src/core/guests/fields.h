#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"

// Turns the messages of guests into bytes and back. Both classes have the same functions, so that
// each message lists its fields once, as in ../events/messages.h. Numbers are varints of 7 bits,
// low bits first. Fixed numbers are little-endian. Times travel as ages in milliseconds.

namespace muster::core {

// The highest age that travels. A retained event can be older.
inline constexpr int64_t kAgeMaxMs = int64_t{366} * 24 * 3600 * 1000;

class Writer {
 public:
  Writer(TimePoint now, std::string* out) : now_(now), out_(*out) {}

  template <typename T>
  void Number(const T& value) {
    uint64_t rest = value;
    for (; rest >= 0x80; rest >>= 7) out_.push_back(static_cast<char>(rest | 0x80));
    out_.push_back(static_cast<char>(rest));
  }
  template <typename T>
  void Fixed(const T& value) {
    for (size_t i = 0; i < sizeof value; ++i) out_.push_back(static_cast<char>(value >> (8 * i)));
  }
  void Flag(const bool& value) { out_.push_back(static_cast<char>(value)); }
  void Id(const HostId& id) {
    Fixed(id.hi);
    Fixed(id.lo);
  }
  void Place(const Sequence& sequence) {
    Number(sequence.epoch);
    Number(sequence.number);
  }
  void Since(const TimePoint& time) {
    Number(static_cast<uint64_t>(std::clamp<int64_t>((now_ - time).millis(), 0, kAgeMaxMs)));
  }
  void Text(const std::string& text, size_t) {
    Number(text.size());
    out_ += text;
  }
  void Rest(std::string_view bytes) { out_ += bytes; }
  template <typename T>
  void List(std::vector<T>& items, size_t) {
    Number(items.size());
    for (T& item : items) item.Visit(*this);
  }
  void Check(bool) {}
  // Whether further fields follow that older versions do not know.
  bool Continues(bool has_more) { return has_more; }

 private:
  TimePoint now_;
  std::string& out_;
};

// After the first error, it reads zeros. No field takes more memory than its limit.
class Reader {
 public:
  Reader(TimePoint now, std::string_view bytes) : now_(now), rest_(bytes) {}

  template <typename T>
  void Number(T& value) {
    uint64_t read = 0;
    uint8_t byte = 0x80;
    for (int shift = 0; (byte & 0x80) != 0; shift += 7) {
      byte = Byte();
      if (shift == 63 && byte > 1) is_bad_ = true;
      if (is_bad_) break;
      read |= uint64_t{byte & 0x7fu} << shift;
    }
    Check(read <= std::numeric_limits<T>::max());
    value = is_bad_ ? T{0} : static_cast<T>(read);
  }
  template <typename T>
  void Fixed(T& value) {
    value = 0;
    for (size_t i = 0; i < sizeof value; ++i) value |= static_cast<T>(T{Byte()} << (8 * i));
  }
  void Flag(bool& value) {
    const uint8_t byte = Byte();
    Check(byte <= 1);
    value = byte == 1;
  }
  void Id(HostId& id) {
    Fixed(id.hi);
    Fixed(id.lo);
    Check(id.is_whole());
  }
  void Place(Sequence& sequence) {
    Number(sequence.epoch);
    Number(sequence.number);
    Check(sequence.epoch <= Incarnation::kEpochMax);
  }
  void Since(TimePoint& time) {
    uint64_t age_ms = 0;
    Number(age_ms);
    Check(age_ms <= uint64_t{kAgeMaxMs});
    time = now_ - Duration::Millis(is_bad_ ? 0 : static_cast<int64_t>(age_ms));
  }
  void Text(std::string& text, size_t max) {
    size_t size = 0;
    Number(size);
    text = Take(size, max);
  }
  template <typename Bytes>
  void Rest(Bytes& bytes) {
    bytes = Take(rest_.size(), rest_.size());
  }
  template <typename T>
  void List(std::vector<T>& items, size_t max) {
    size_t count = 0;
    Number(count);
    Check(count <= max);
    items.resize(is_bad_ ? 0 : count);
    for (T& item : items) item.Visit(*this);
  }
  void Check(bool holds) { is_bad_ = is_bad_ || !holds; }
  bool Continues(bool) const { return !is_bad_ && !rest_.empty(); }

  // Nothing was wrong. A later version can add fields behind those that this one reads.
  bool is_sound() const { return !is_bad_; }

 private:
  uint8_t Byte() {
    const std::string_view byte = Take(1, 1);
    return byte.empty() ? uint8_t{0} : static_cast<uint8_t>(byte[0]);
  }
  std::string_view Take(size_t size, size_t max) {
    Check(size <= std::min(max, rest_.size()));
    if (is_bad_) return {};
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  TimePoint now_;
  std::string_view rest_;
  bool is_bad_ = false;
};

// The body of a datagram with this message.
template <typename Message>
void Encode(TimePoint now, Message message, std::string* body) {
  body->assign(1, static_cast<char>(Message::kKind));
  Writer writer(now, body);
  message.Visit(writer);
}

// False if the body does not begin with a valid message of this kind.
template <typename Message>
bool Decode(TimePoint now, std::string_view body, Message* message) {
  if (body.empty() || static_cast<uint8_t>(body[0]) != Message::kKind) return false;
  Reader reader(now, body.substr(1));
  message->Visit(reader);
  return reader.is_sound();
}

}  // namespace muster::core
