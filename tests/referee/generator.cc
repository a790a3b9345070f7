#include "tests/referee/generator.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <optional>
#include <utility>

#include "src/base/rng.h"

namespace muster::referee {
namespace {

// A seed's scenario depends on the order of the draws, so a new kind of fault needs new seeds.
class Generator {
 public:
  explicit Generator(int seed) : rng_(static_cast<uint64_t>(seed) * 7919 + 1) {
    history_.seed = seed;
  }

  History Run(const std::vector<Kind>& only) && {
    DrawUsual(only);
    return Sorted();
  }

  History RunWide(const std::vector<Kind>& only) && {
    using enum Kind;
    const std::vector<Kind> usual = {kCut,    kCut,     kCut,   kSemi, kPause, kLoss, kOff, kLeave,
                                     kRemove, kRestore, kChurn, kMove, kMove,  kAway, kAway};
    const std::vector<Kind>& kinds = only.empty() ? usual : only;
    rng_ = rng_.Fork(0x77696465);
    DrawCluster();
    history_.has_changes = 1;
    history_.profile = In(0, 2);
    for (int count = In(1, 5); count > 0; --count) AddTrouble(kinds[rng_.Below(kinds.size())]);
    if (history_.profile != 0 && In(0, 1) == 0) SplitIntoZones();
    if (history_.profile == 2) Stretch(3);
    return Sorted();
  }

  // Returns a normal scenario with one or two additional NAT or firewall faults.
  History RunNat(const std::vector<Kind>& only) && {
    using enum Kind;
    constexpr Kind kKinds[] = {kPort, kSource, kDialOut, kTcp};
    DrawUsual(only);
    for (int count = In(1, 2); count > 0; --count) {
      AddTrouble(kKinds[rng_.Below(std::size(kKinds))]);
      if (history_.dead > 0) history_.troubles.back().at += 60;
    }
    return Sorted();
  }

 private:
  History Sorted() {
    std::ranges::stable_sort(history_.troubles, {}, &Trouble::at);
    return std::move(history_);
  }

  void DrawUsual(const std::vector<Kind>& only) {
    using enum Kind;
    const std::vector<Kind> usual = {kCut, kCut, kCut,   kSemi,   kPause,   kLoss,
                                     kOff, kOff, kLeave, kRemove, kRestore, kChurn};
    const std::vector<Kind>& kinds = only.empty() ? usual : only;
    DrawCluster();
    for (int count = In(1, 5); count > 0; --count) AddTrouble(kinds[rng_.Below(kinds.size())]);
    if (history_.members >= 5 && only.empty() && In(0, 9) == 0) BeginWithASickHost();
    if (history_.forget_after == kDay && history_.members <= 7 && In(0, 3) == 0) {
      history_.dead = In(200, 600);
      Delay(60);
    }
  }

  int In(int low, int high) { return static_cast<int>(rng_.Between(low, high)); }
  int AnyHost() { return In(0, history_.members - 1); }
  std::vector<int> OneHost() { return {In(0, 2) == 0 ? unlucky_ : AnyHost()}; }
  int Length() {
    const int scale = In(0, 9);
    return scale < 2 ? In(1, 7) : scale < 7 ? In(8, 25) : scale < 8 ? In(26, 70) : In(71, 130);
  }
  // Counts one more permanently lost host, and returns whether at least two hosts would remain.
  bool MayOneMoreGo() { return ++gone_ <= history_.members - 2; }
  void Delay(int seconds) {
    for (Trouble& trouble : history_.troubles) trouble.at += seconds;
  }

  // Scales all times of the scenario for a longer tolerance.
  void Stretch(int factor) {
    if (history_.forget_after != kDay) history_.forget_after *= factor;
    for (Trouble& trouble : history_.troubles) {
      trouble.at *= factor;
      trouble.gap *= factor;
      if (trouble.length != kForGood) trouble.length *= factor;
    }
  }

  void SplitIntoZones() {
    history_.zone = rack_;
    history_.rtt_ms = In(20, 300);
    history_.troubles.push_back({.at = In(10, 90),
                                 .length = In(5, 25),
                                 .times = In(1, 3),
                                 .gap = In(3, 25),
                                 .hosts = rack_});
  }

  void DrawCluster() {
    const int size = In(0, 9);
    history_.members = size < 5 ? In(3, 7) : size < 9 ? In(8, 14) : In(15, 30);
    history_.forget_after = In(0, 1) == 0 ? kDay : In(60, 90);
    history_.has_seeds = In(0, 1);
    history_.is_sealed = In(0, 3) == 0 ? 1 : 0;
    history_.loss_ppm = In(0, 1) * 1000;
    all_.resize(static_cast<size_t>(history_.members));
    std::iota(all_.begin(), all_.end(), 0);
    rack_ = all_;
    rng_.Shuffle(&rack_);
    rack_.resize(static_cast<size_t>(In(2, std::max(2, history_.members / 2))));
    std::ranges::sort(rack_);
    unlucky_ = AnyHost();
  }

  void AddTrouble(Kind kind) {
    Trouble trouble{.kind = kind, .at = In(10, 90), .length = Length(), .hosts = OneHost()};
    if ((kind == Kind::kCut || kind == Kind::kPause) && trouble.length <= 25 && In(0, 1) == 0) {
      trouble.times = In(2, 4);
      trouble.gap = In(3, 25);
    }
    switch (kind) {
      case Kind::kCut:
        if (In(0, 1) == 0) trouble.hosts = rack_;
        trouble.how = In(0, 2) == 0 ? In(1, 3) : 0;
        break;
      case Kind::kSemi:
        trouble.hosts.push_back((trouble.hosts[0] + In(1, history_.members - 1)) %
                                history_.members);
        trouble.how = In(0, 1);
        break;
      case Kind::kPause:
      case Kind::kDialOut:
        break;
      case Kind::kPort:
      case Kind::kSource:
      case Kind::kTcp:
        ShapeLasting(&trouble);
        break;
      case Kind::kLoss:
        trouble.how = In(50, 85);
        break;
      case Kind::kOff:
        ShapeOutage(&trouble);
        break;
      case Kind::kLeave:
        if (In(0, 3) != 0 && MayOneMoreGo()) trouble.length = kForGood;
        break;
      case Kind::kRemove:
        if (!MayOneMoreGo()) return;
        trouble.length = In(8, 30);
        trouble.how = In(0, 1);
        break;
      case Kind::kRestore:
        trouble.how = In(0, 1);
        trouble.gap = In(0, 1);
        trouble.gap *= In(3, 30);
        break;
      case Kind::kChurn:
        ShapeChurn(&trouble);
        break;
      case Kind::kMove:
        trouble.how = In(0, 1);
        break;
      case Kind::kAway:
        trouble.how = In(0, 2);
        break;
    }
    history_.troubles.push_back(std::move(trouble));
  }

  void ShapeOutage(Trouble* trouble) {
    const int who = In(0, 2);
    if (who > 0) trouble->hosts = who == 1 ? rack_ : all_;
    rng_.Shuffle(&trouble->hosts);
    trouble->how = In(0, 1);
    trouble->gap = In(0, 1);
    trouble->gap *= In(0, 40 / history_.members);
    if (who == 0 && In(0, 2) == 0 && MayOneMoreGo()) trouble->length = kForGood;
  }

  // NAT and TCP-only links count as good, so the fault may be permanent.
  void ShapeLasting(Trouble* trouble) {
    const bool is_nat = trouble->kind != Kind::kTcp;
    const int who = In(0, is_nat ? 3 : 2);
    if (who > 1) trouble->hosts = who == 2 ? rack_ : all_;
    trouble->length = In(0, 1) == 0 ? kForGood : In(60, 150);
    if (trouble->kind == Kind::kPort && who <= 1) trouble->how = In(0, 1);
  }

  void ShapeChurn(Trouble* trouble) {
    trouble->hosts.clear();
    const bool is_wave = In(0, 1) == 0;
    trouble->how = is_wave ? In(15, 30) : In(1, 4);
    trouble->times = is_wave ? In(1, 5) : In(5, 20);
    trouble->length = In(2, 4);
    trouble->gap = In(2, 5);
    if (is_wave) trouble->at = In(10, 30);
  }

  // For the property "damping": the scenario begins with one unstable host, and no other fault.
  void BeginWithASickHost() {
    Trouble trouble{
        .kind = Kind::kLoss, .at = 10, .length = 60, .how = In(70, 85), .hosts = OneHost()};
    if (In(0, 1) == 0) {
      trouble.kind = In(0, 1) == 0 ? Kind::kCut : Kind::kPause;
      trouble.length = In(10, 20);
      trouble.times = 3;
      trouble.gap = In(5, 20);
      trouble.how = trouble.kind == Kind::kCut ? In(0, 2) : 0;
    }
    Delay(trouble.End() - 9);
    history_.troubles.push_back(std::move(trouble));
  }

  Rng rng_;
  History history_;
  std::vector<int> all_;
  std::vector<int> rack_;
  int unlucky_ = 0;  // the target of a third of the single-host faults
  int gone_ = 0;
};

}  // namespace

History Generate(int seed, const std::vector<Kind>& only) { return Generator(seed).Run(only); }

History GenerateNat(int seed, const std::vector<Kind>& only) {
  return Generator(seed).RunNat(only);
}

History GenerateWide(int seed, const std::vector<Kind>& only) {
  return Generator(seed).RunWide(only);
}

}  // namespace muster::referee
