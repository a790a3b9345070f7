#include "tests/referee/grid.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"

namespace muster::referee {
namespace {

constexpr int kFewestHosts = 3;
constexpr int kSizes = 2;
constexpr int kFirstAt = 10;
constexpr int kForgetAfter = 60;
constexpr int kOverlaps = 5;

// The lengths: within the tolerance, long enough to be marked failed, and to be forgotten.
// clang-format off
constexpr const char* kOfOneHost[] = {
    "cut len=3", "cut len=12", "cut len=12 times=2 gap=10", "cut len=80", "cut how=1 len=3",
    "cut how=1 len=12", "cut how=1 len=12 times=2 gap=10", "cut how=1 len=80", "cut how=2 len=3",
    "cut how=2 len=12", "cut how=2 len=12 times=2 gap=10", "cut how=2 len=80", "cut how=3 len=25",
    "tcp len=9999", "semi len=25", "semi how=1 len=25", "pause len=3", "pause len=12",
    "pause len=12 times=2 gap=10", "pause len=80", "loss how=60 len=12", "loss how=75 len=40",
    "off len=3", "off len=25", "off len=9999", "off how=1 len=25", "off how=1 len=80",
    "off how=1 len=9999", "leave len=3", "leave len=25", "leave len=9999", "remove len=12",
    "remove how=1 len=12", "restore len=12", "restore how=1 len=12 gap=10", "move",
    "move how=1 len=12", "away len=12", "away how=1 len=25", "away how=2 len=12",
    "port how=1 len=9999", "source len=9999", "dialout len=25"};
// n1 and n2 are a rack.
constexpr const char* kOfSeveralHosts[] = {
    "cut len=12 hosts=1,2", "cut len=12 times=2 gap=10 hosts=1,2", "cut len=80 hosts=1,2",
    "cut how=1 len=25 hosts=1,2", "cut how=2 len=25 hosts=1,2", "tcp len=9999 hosts=1,2",
    "off len=25 hosts=1,2", "off how=1 len=25 gap=10 hosts=1,2", "off how=1 len=12 hosts=1,2,3",
    "churn len=3 how=4"};
// clang-format on

// Each single-host fault appears twice: for n3, and for n1, which is a seed and in the rack.
const std::vector<Trouble>& Shapes() {
  static const std::vector<Trouble> shapes = [] {
    std::vector<Trouble> all;
    const auto add = [&all](const char* text, const char* hosts) {
      const absl::StatusOr<History> history = ParseHistory(absl::StrCat("n=3; ", text, hosts));
      MUSTER_CHECK(history.ok());
      all.push_back(history->troubles[0]);
      if (*hosts != '\0' && all.back().kind != Kind::kSemi) all.back().hosts.resize(1);
    };
    for (const char* hosts : {" hosts=3,2", " hosts=1,2"}) {
      for (const char* text : kOfOneHost) add(text, hosts);
    }
    for (const char* text : kOfSeveralHosts) add(text, "");
    return all;
  }();
  return shapes;
}

// Returns when the next fault begins: with the earlier one, halfway through it, just before or
// after its end, or after recovery. Returns nullopt if a lower `overlap` already covers that time.
std::optional<int> NextStart(const Trouble& earlier, int overlap) {
  const int length = earlier.length == kForGood ? 12 : earlier.length;
  const int span = length + (length + earlier.gap) * (earlier.times - 1);
  const std::array<int, kOverlaps> offsets = {1, span / 2, span - 2, span + 2, span + 25};
  if (overlap > 0 && offsets[overlap] <= std::max(1, offsets[overlap - 1])) return std::nullopt;
  return earlier.at + offsets[overlap];
}

// With only single-host faults, n1 and n3 are interchangeable, so a scenario that starts with n1
// duplicates another.
bool IsMirrored(const std::vector<Trouble>& troubles) {
  return troubles[0].hosts.size() == 1 && troubles[0].hosts[0] == 0 &&
         std::ranges::all_of(troubles, [](const Trouble& each) { return each.hosts.size() == 1; });
}

}  // namespace

int64_t GridSize(int troubles) {
  const int64_t shapes = std::ssize(Shapes());
  return troubles == 1 ? kSizes * shapes : GridSize(troubles - 1) * shapes * kOverlaps;
}

std::optional<History> GridHistory(int troubles, int64_t place) {
  History history;
  history.seed = static_cast<int>(place + 1);
  history.forget_after = kForgetAfter;
  history.has_seeds = 1;
  const auto take = [&place](int64_t choices) {
    return static_cast<int>(std::exchange(place, place / choices) % choices);
  };
  history.members = kFewestHosts + take(kSizes);
  for (int i = 0; i < troubles; ++i) {
    const std::optional<int> at =
        i == 0 ? kFirstAt : NextStart(history.troubles.back(), take(kOverlaps));
    if (!at) return std::nullopt;
    history.troubles.push_back(Shapes()[take(std::ssize(Shapes()))]);
    history.troubles.back().at = *at;
  }
  if (IsMirrored(history.troubles)) return std::nullopt;
  return history;
}

}  // namespace muster::referee
