#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/api/access/tokens.h"
#include "src/base/time.h"

namespace muster::api::consul {

// Why a request is not served. The text is also logged, so it quotes a URL only through Redacted().
struct Rejection {
  enum class Kind : uint8_t { kUnsupported, kInvalid, kDenied };

  Kind kind;
  int status;
  std::string text;
};

// Returns `word`, or "..." unless it is plain and too short to be a token.
std::string Redacted(const std::string& word, size_t bytes_max = Tokens::kBytesMin - 1);

Rejection Unsupported(int status, const std::string& what, const char* alternative);
Rejection UnsupportedRoute(const std::string& method, const std::vector<std::string>& path);

// Logs rejections, and remembers the recent ones for `muster doctor`.
class RecentRejections {
 public:
  static constexpr size_t kTextsMax = 16;
  static constexpr Duration kRememberFor = Duration::Seconds(3600);
  static constexpr Duration kLogEvery = Duration::Seconds(600);  // for each text

  void Add(TimePoint now, const std::string& text);
  // One sentence for each text.
  std::vector<std::string> Describe(TimePoint now) const;

 private:
  struct Entry {
    std::string text;
    uint64_t count = 0;
    TimePoint last = {};
    TimePoint next_log = {};
  };

  std::vector<Entry> entries_;
};

}  // namespace muster::api::consul
