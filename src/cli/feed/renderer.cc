#include "src/cli/feed/renderer.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/feed/delivery.h"
#include "src/cli/feed/target_file.h"

namespace muster::cli {
namespace {

constexpr size_t kRenderedBytesMax = size_t{64} << 20;
constexpr Duration kFirstBackoff = Duration::Seconds(5);
constexpr Duration kLongestBackoff = Duration::Seconds(60);

}  // namespace

Result<std::optional<std::string>> Renderer::Render(std::string input, bool may_be_empty) {
  const bool is_same = input == input_;
  std::optional<std::string> output;
  if (!is_same || context_.clock.Now() >= retry_at_) {
    input_ = std::move(input);
    Result<std::string> result = CatchOutOfMemory([&] { return Run(may_be_empty); });
    failure_ = result.error();
    backoff_ = is_same ? std::min(backoff_ * 2, kLongestBackoff) : kFirstBackoff;
    retry_at_ = result.ok() ? TimePoint::Never() : context_.clock.Now() + backoff_;
    if (result.ok()) output = *std::move(result);
  }
  if (failure_) return *failure_;
  return output;
}

Result<std::string> Renderer::Run(bool may_be_empty) const {
  std::string output;
  // The capacity doubles as the output grows. With this initial size, it ends just above the limit
  // instead of at up to twice the limit.
  output.reserve((kRenderedBytesMax >> 10) + 128);
  const std::optional<int> exit_code =
      context_.process.RunShell({.text = command_,
                                 .input = input_.value_or(""),
                                 .limit = context_.WithinDeadline(CommandLimit(options_)),
                                 .output = &output,
                                 .output_max = kRenderedBytesMax});
  if (output.size() > kRenderedBytesMax) {
    return Failure{
        errors::kCommandFailed,
        absl::StrCat("the exec: program printed more than ", kRenderedBytesMax >> 20, " MiB"),
        command_, "check it for an endless loop, or select fewer instances with --tag"};
  }
  if (!exit_code && context_.clock.Now() >= context_.deadline)
    return StoppedAfter(context_.timeout);
  if (exit_code != 0) {
    FeedOptions preview = options_;
    preview.kind = "exec:cat";
    return Failure{
        errors::kCommandFailed, DescribeEnd("the exec: program", exit_code, options_), command_,
        exit_code == kNoSuchProgram ? kInstallProgram
                                    : "to see its input, run: " + PrintingCommand(preview)};
  }
  // A pipeline exits with 0 even if its first command has failed.
  if (Trim(output).empty() && !may_be_empty) {
    return Failure{errors::kCommandFailed, "the exec: program printed nothing", command_,
                   "print the file to standard output; --allow-empty accepts an empty file"};
  }
  return output;
}

}  // namespace muster::cli
