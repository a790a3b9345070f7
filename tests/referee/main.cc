// bazel run //tests/sim:referee -- --seeds=1-2000; README.md has the other forms.

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdint>
#include <iostream>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "src/core/common/ablation.h"
#include "tests/referee/generator.h"
#include "tests/referee/grid.h"
#include "tests/referee/minimiser.h"
#include "tests/referee/play.h"

namespace muster::referee {
namespace {

constexpr int kWrong = 1;
constexpr int kUsage = 2;
constexpr size_t kSeedsShown = 6;

struct Request {
  std::vector<int> seeds = {1, 200};  // the first seed, optionally followed by the last
  std::string history;
  std::string minimise;
  std::vector<std::string> only;
  std::vector<std::string> without;
  int grid = 0;  // the number of faults in each grid scenario; 0: use seeds
  int every = 1;
  unsigned jobs = std::max(1u, std::thread::hardware_concurrency());
  bool is_wide = false;
  bool has_nats = false;
  bool lists = false;
  bool logs = false;
  bool checks = false;
};

thread_local std::string playing;

// Prints the scenario that crashed, so that it can be reproduced.
void OnCrash(int number) {
  std::ignore = write(STDERR_FILENO, playing.data(), playing.size());
  std::signal(number, SIG_DFL);
  std::raise(number);
}

Findings PlayNamed(const History& history, const PlayOptions& options) {
  playing = absl::StrCat("crashed in --history='", ToText(history), "'\n");
  return Play(history, options);
}

History HistoryOf(int seed, const Request& request, const std::vector<Kind>& only) {
  if (request.has_nats) return GenerateNat(seed, only);
  return request.is_wide ? GenerateWide(seed, only) : Generate(seed, only);
}

int ShowOne(History history, const Request& request) {
  const auto is_wrong = [&request](const History& each) {
    return PlayNamed(each, {.checks_cores = request.checks}).Has(request.minimise);
  };
  if (!request.minimise.empty() && is_wrong(history)) history = Minimise(history, is_wrong);
  const Findings findings = PlayNamed(
      history, {.log = request.logs ? &std::cout : nullptr, .checks_cores = request.checks});
  std::cout << ToText(history) << "\n";
  for (const auto& [kind, text] : findings.all())
    std::cout << "    " << kind << " | " << text << "\n";
  return findings.all().empty() ? 0 : kWrong;
}

// Collects the violations that the threads of a sweep find.
class Tally {
 public:
  explicit Tally(bool lists) : lists_(lists) {}

  void Add(const History& history, const Findings& findings) {
    const std::lock_guard lock(mutex_);
    for (const auto& [kind, text] : findings.all()) {
      for (const std::string& key : {kind, kind.substr(0, kind.find(':'))})
        seeds_[key].insert(history.seed);
      if (lists_)
        std::cout << kind << " | " << text << " | " << ToText(history) << "\n" << std::flush;
    }
    ++played_;
    wrong_ += findings.all().empty() ? 0 : 1;
  }

  int Print() const {
    for (const auto& [kind, all] : seeds_) {
      const std::vector<int> list(all.begin(), all.end());
      std::cout << absl::StrFormat(
          "%5d  %-46s %s\n", list.size(), kind,
          absl::StrJoin(absl::MakeSpan(list).subspan(0, kSeedsShown), " "));
    }
    std::cout << absl::StrFormat("wrong: %d of %d (%.2f %%)\n", wrong_, played_,
                                 100.0 * wrong_ / std::max(played_, 1));
    return wrong_ == 0 ? 0 : kWrong;
  }

 private:
  const bool lists_;
  std::mutex mutex_;
  std::map<std::string, std::set<int>> seeds_;  // by kind, and by property
  int played_ = 0;
  int wrong_ = 0;
};

int Sweep(const Request& request, const std::vector<Kind>& only) {
  const bool is_grid = request.grid != 0;
  const int64_t end = is_grid ? GridSize(request.grid) : int64_t{request.seeds.back()} + 1;
  std::atomic<int64_t> next = is_grid ? 0 : request.seeds.front();
  Tally tally(request.lists || is_grid);
  const auto work = [&] {
    for (int64_t at = 0; (at = next.fetch_add(request.every)) < end;) {
      const std::optional<History> history =
          is_grid ? GridHistory(request.grid, at) : HistoryOf(static_cast<int>(at), request, only);
      if (history) tally.Add(*history, PlayNamed(*history, {.checks_cores = request.checks}));
    }
  };
  std::vector<std::thread> threads;
  threads.reserve(request.jobs);
  for (unsigned i = 0; i < request.jobs; ++i) threads.emplace_back(work);
  for (std::thread& thread : threads) thread.join();
  return tally.Print();
}

int Refuse(const std::string& text) {
  std::cerr << "referee: " << text << "\n";
  return kUsage;
}

int Run(const Request& request) {
  uint32_t off = 0;
  for (const std::string& name : request.without) {
    if (core::MechanismBit(name) == 0)
      return Refuse("--without: '" + name + "' is no mechanism; try votes,repeats");
    off |= core::MechanismBit(name);
  }
  if (!core::Ablate(off)) return Refuse("--without: build with --define muster_ablation=on");
  if (!request.history.empty()) {
    const absl::StatusOr<History> history = ParseHistory(request.history);
    if (!history.ok()) return Refuse(absl::StrCat("--history: ", history.status().message()));
    return ShowOne(*history, request);
  }
  std::vector<Kind> only;
  for (const std::string& name : request.only) {
    if (!KindOf(name)) return Refuse("--only: '" + name + "' is no kind of trouble; try cut,off");
    only.push_back(*KindOf(name));
  }
  const int first = request.seeds.front();
  if (first == request.seeds.back() && request.grid == 0)
    return ShowOne(HistoryOf(first, request, only), request);
  if (first > request.seeds.back()) return Refuse("--seeds: the smaller number comes first");
  if (request.logs || !request.minimise.empty())
    return Refuse("--log and --minimise take one seed");
  return Sweep(request, only);
}

}  // namespace
}  // namespace muster::referee

int main(int argc, char** argv) {
  muster::referee::Request request;
  CLI::App app("Judges random histories by what users see. Exit code 1: one was wrong.");
  app.add_option("--seeds", request.seeds, "a seed, or FIRST-LAST")->delimiter('-')->expected(1, 2);
  app.add_option("--history", request.history, "one history, as it was printed");
  app.add_option("--minimise", request.minimise, "find a small history with this kind of finding");
  app.add_option("--only", request.only, "only these kinds of trouble")->delimiter(',');
  app.add_flag("--wide", request.is_wide,
               "the seeds with tags, services, moves, absences and zones");
  app.add_flag("--nat", request.has_nats, "the usual seeds, with NATs and firewalls")
      ->excludes("--wide");
  app.add_option("--grid", request.grid, "all small histories with so many troubles")
      ->check(CLI::Range(1, 3))
      ->excludes("--seeds", "--history", "--only", "--wide", "--nat");
  app.add_option("--every", request.every, "play only one of so many; choose a prime")
      ->check(CLI::Range(1, 1'000'000));
  app.add_option("--jobs", request.jobs, "histories at a time")->check(CLI::Range(1, 1024));
  app.add_option("--without", request.without, "turn mechanisms off (bench/gauntlet/ABLATION.md)")
      ->delimiter(',');
  app.add_flag("--list", request.lists, "print each finding");
  app.add_flag("--log", request.logs, "print the events of the members");
  app.add_flag("--check", request.checks, "check the invariants of each core after each input");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : muster::referee::kUsage;
  }
  for (const int number : {SIGABRT, SIGSEGV}) std::signal(number, muster::referee::OnCrash);
  return muster::referee::Run(request);
}
