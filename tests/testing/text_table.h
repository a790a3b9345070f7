#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "src/base/time.h"

// Tests of a pure part as a table in a text file. README.md has the format.

namespace muster::text_table {

// Second 0 of a table. The clock of a host starts far above zero.
inline constexpr TimePoint kOrigin = TimePoint::FromMicros(100'000'000);

inline std::string Text(Duration span) {
  return absl::StrCat(static_cast<double>(span.micros()) / 1e6);
}
inline std::string Text(TimePoint time) { return time.is_never() ? "never" : Text(time - kOrigin); }
inline std::string Text(const std::vector<std::string>& words) {
  return words.empty() ? "none" : absl::StrJoin(words, " ");
}

// One line of a table. words[0] is its time, and words[1] its verb.
struct Step {
  bool Is(const std::string& verb) const { return words.at(1) == verb; }
  bool Has(const std::string& word) const {
    return std::count(words.begin(), words.end(), word) > 0;
  }
  uint64_t number(size_t i) const { return std::stoull(words.at(i)); }
  Duration span(size_t i) const {
    return Duration::Micros(std::llround(std::stod(words.at(i)) * 1e6));
  }
  TimePoint time(size_t i) const { return kOrigin + span(i); }
  TimePoint now() const { return time(0); }

  std::vector<std::string> words;
};

// Gives each paragraph of the file to a new Player. `Do(step)` does a step, and `Ask(step)` returns
// the answer to a step with an arrow.
template <typename Player>
void Run(const std::string& path) {
  std::ifstream file(path);
  ASSERT_TRUE(file) << path;
  std::optional<Player> player;
  std::string line;
  for (int number = 1; std::getline(file, line); ++number) {
    if (line.empty()) player.reset();
    std::vector<std::string> words =
        absl::StrSplit(line.substr(0, line.find('#')), ' ', absl::SkipEmpty());
    if (words.empty()) continue;
    if (!player) player.emplace();
    const auto arrow = std::find(words.begin(), words.end(), "->");
    const Step step{{words.begin(), arrow}};
    const testing::ScopedTrace trace(path.c_str(), number, line);
    if (arrow == words.end()) {
      player->Do(step);
    } else {
      EXPECT_EQ(player->Ask(step), absl::StrJoin(arrow + 1, words.end(), " "));
    }
  }
}

}  // namespace muster::text_table
