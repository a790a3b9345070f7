#include "src/cli/feed/reload_command.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "src/cli/common/terminal_text.h"

namespace muster::cli {

std::string DescribeEnd(const std::optional<int>& exit_code) {
  return exit_code ? "failed with exit code " + std::to_string(*exit_code)
                   : "did not end within " + FormatSpan(kCommandLimit) + " and was killed";
}

void LastingProblem::Found(const Failure& failure) {
  if (failure.what == what_) return;
  what_ = failure.what;
  output_.Talk("warning: " + TerminalSafe(what_) + "; " + meanwhile_);
  if (!failure.fact.empty()) output_.Talk("  " + TerminalSafe(failure.fact));
  if (!failure.remedy.empty()) output_.Talk("  try: " + TerminalSafe(failure.remedy));
}

void LastingProblem::Over() {
  if (!what_.empty()) output_.Talk("solved: " + TerminalSafe(what_));
  what_.clear();
}

namespace {

constexpr Duration kShortestPause = Duration::Millis(200);
constexpr Duration kPauseAfterFailure = Duration::Seconds(1);  // doubles each time
constexpr Duration kLongestPause = Duration::Seconds(60);

}  // namespace

ReloadCommand::ReloadCommand(Context& context, std::string command, std::string meanwhile)
    : context_(context),
      command_(std::move(command)),
      problem_(context.output, std::move(meanwhile)) {}

void ReloadCommand::Want() {
  is_wanted_ = !command_.empty();
  pause_ = kShortestPause;
}

bool ReloadCommand::Run() {
  if (patience() > Duration::Zero()) return !is_wanted_;
  const std::optional<int> exit_code = context_.process.RunShell({command_, "", kCommandLimit});
  last_run_ = context_.clock.Now();
  is_wanted_ = exit_code != 0;
  if (is_wanted_) {
    problem_.Found({ExitCode::kError, "the command " + DescribeEnd(exit_code), command_, ""});
    pause_ = std::clamp(pause_ * 2, kPauseAfterFailure, kLongestPause);
  } else {
    problem_.Over();
  }
  return !is_wanted_;
}

Duration ReloadCommand::patience() const {
  if (!is_wanted_) return Duration::Max();
  return std::max(last_run_ + pause_ - context_.clock.Now(), Duration::Zero());
}

}  // namespace muster::cli
