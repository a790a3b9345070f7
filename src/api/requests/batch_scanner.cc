#include "src/api/requests/batch_scanner.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "src/api/schema/shared_limits.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

// Each method consumes the next part of the text, and returns false if it finds something else.
class BatchScanner {
 public:
  explicit BatchScanner(std::string_view text) : rest_(text), unescaped_(text.size(), '\0') {}

  bool ReadBody(std::vector<BatchEvent>* events) {
    if (!Take("{") || !Take("\"events\"") || !Take(":") || !Take("[")) return false;
    do {
      if (events->size() == kBatchEventsMax || !ReadEvent(&events->emplace_back())) return false;
    } while (Take(","));
    if (!Take("]") || !Take("}")) return false;
    SkipSpace();
    return rest_.empty();
  }

 private:
  bool ReadEvent(BatchEvent* event) {
    if (!Take("{")) return false;
    std::string key;
    do {
      if (!Read(&key) || !Take(":")) return false;
      bool is_read = false;
      event->VisitFields([&](std::string_view name, auto& field) {
        if (name == key) is_read = Read(&field);
      });
      if (!is_read) return false;
    } while (Take(","));
    return Take("}") && !event->name.empty();
  }

  template <typename T>
  bool Read(IfSet<T>* field) {
    return Read(&field->emplace());
  }

  bool Read(bool* value) {
    *value = Take("true");
    return *value || Take("false");
  }

  bool Read(std::string* text) {
    constexpr std::string_view kLetters = "\"\\/bfnrt";
    constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
    if (!Take("\"")) return false;
    const std::string_view source = rest_;
    char* end = unescaped_.data();
    for (size_t at = 0; at < source.size(); ++at) {
      char c = source[at];
      if (c == '"') {
        text->assign(unescaped_.data(), end);
        rest_.remove_prefix(at + 1);
        return true;
      }
      if (static_cast<uint8_t>(c) < ' ') return false;
      if (c == '\\' && ++at < source.size()) {
        const auto* const letter = std::ranges::find(kLetters, source[at]);
        if (letter == kLetters.end()) return false;
        c = kMeanings[static_cast<size_t>(letter - kLetters.begin())];
      }
      *end++ = c;
    }
    return false;
  }

  bool Take(std::string_view token) {
    SkipSpace();
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  void SkipSpace() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
  }

  std::string_view rest_;
  std::string unescaped_;  // This buffer has room for any string of the text.
};

}  // namespace

std::optional<std::vector<BatchEvent>> ScanBatch(std::string_view body) {
  std::vector<BatchEvent> events;
  if (!IsUtf8(body) || !BatchScanner(body).ReadBody(&events)) return std::nullopt;
  return events;
}

}  // namespace muster::api
