// bazel run //tests/sim:referee -- --seeds=1-2000; README.md has the other forms.

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <iostream>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "tests/referee/generator.h"
#include "tests/referee/minimiser.h"
#include "tests/referee/play.h"

namespace muster::referee {
namespace {

constexpr int kWrong = 1;
constexpr int kUsage = 2;
constexpr size_t kSeedsShown = 6;

struct Request {
  std::vector<int> seeds = {1, 200};  // the first, and the last if it differs
  std::string history;
  std::string minimise;
  std::vector<std::string> only;
  bool is_wide = false;
  bool has_nats = false;
  bool lists = false;
  bool logs = false;
  bool checks = false;
};

std::string playing;

// The core has crashed. Say where, so that it can be repeated.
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

int Sweep(const Request& request, const std::vector<Kind>& only) {
  std::map<std::string, std::vector<int>> seeds;  // by kind, and by property
  int wrong = 0;
  for (int seed = request.seeds.front(); seed <= request.seeds.back(); ++seed) {
    const History history = HistoryOf(seed, request, only);
    const Findings findings = PlayNamed(history, {.checks_cores = request.checks});
    std::set<std::string> kinds;
    for (const auto& [kind, text] : findings.all()) {
      kinds.insert({kind, kind.substr(0, kind.find(':'))});
      if (request.lists) std::cout << kind << " | " << text << " | " << ToText(history) << "\n";
    }
    for (const std::string& kind : kinds) seeds[kind].push_back(seed);
    wrong += kinds.empty() ? 0 : 1;
  }
  for (const auto& [kind, list] : seeds) {
    std::cout << absl::StrFormat("%5d  %-46s %s\n", list.size(), kind,
                                 absl::StrJoin(absl::MakeSpan(list).subspan(0, kSeedsShown), " "));
  }
  const int count = request.seeds.back() - request.seeds.front() + 1;
  std::cout << absl::StrFormat("wrong: %d of %d (%.1f %%)\n", wrong, count, 100.0 * wrong / count);
  return wrong == 0 ? 0 : kWrong;
}

int Refuse(const std::string& text) {
  std::cerr << "referee: " << text << "\n";
  return kUsage;
}

int Run(const Request& request) {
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
  if (first == request.seeds.back()) return ShowOne(HistoryOf(first, request, only), request);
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
