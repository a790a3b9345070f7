#include "src/cli/feed/fed_file.h"

#include <utility>

#include "src/api/client/client.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/reload_command.h"
#include "src/cli/feed/target_file.h"

namespace muster::cli {

FedFile::FedFile(Context& context, const FeedOptions& options, IsOwn is_own)
    : context_(context), options_(options), is_own_(std::move(is_own)) {}

Result<bool> FedFile::Update(const std::string& list) {
  const Result<std::optional<std::string>> old = ReadTarget(options_.to);
  if (!old.ok()) return old.failure();
  const Result<std::string> content = ContentWith(list, old->value_or(""));
  if (!content.ok()) return content.failure();
  if (*old == *content) {
    written_ = list;
    return false;
  }
  Replacement replacement{*content};
  // Several feeds can have their blocks in one hosts file.
  if (options_.kind == "hosts")
    replacement.writer = "." + api::Client::EscapePath(options_.service);
  if (!options_.check.empty()) {
    replacement.check = [&](const std::string& path) -> std::optional<Failure> {
      if (std::optional<Failure> failure = Check(path, *content)) return failure;
      const Result<std::optional<std::string>> now = ReadTarget(options_.to);
      if (now.ok() && *now == *old) return std::nullopt;
      return Failure{ExitCode::kError, "somebody changed " + options_.to + " during the check", "",
                     ""};
    };
  }
  if (std::optional<Failure> failure = Rescue(old->value_or(""))) return *std::move(failure);
  if (std::optional<Failure> failure = ReplaceFile(options_.to, replacement)) {
    return *std::move(failure);
  }
  if (written_ == list) {
    context_.output.Talk("warning: somebody had " + std::string(*old ? "changed " : "removed ") +
                         TerminalSafe(options_.to) + "; it has the list again");
  }
  written_ = list;
  return true;
}

Result<std::string> FedFile::ContentWith(const std::string& list, const std::string& old) const {
  if (options_.kind != "hosts") return list;
  if (std::optional<std::string> content = WithHostsBlock(old, options_.service, list)) {
    return *std::move(content);
  }
  return Failure{ExitCode::kError, "cannot find the block of this feed in " + options_.to,
                 "it needs one line '" + MarkOfBlock("BEGIN", options_.service) +
                     "', and then one line '" + MarkOfBlock("END", options_.service) + "'",
                 "add the missing line, or remove the whole block"};
}

std::optional<Failure> FedFile::Check(const std::string& path, const std::string& content) {
  const std::optional<int> exit_code =
      context_.process.RunShell({options_.check, content, kCommandLimit, {{"NEW_FILE", path}}});
  if (exit_code == 0) return std::nullopt;
  return Failure{ExitCode::kError,
                 "the check of the new file " + DescribeEnd(exit_code) + ", so " + options_.to +
                     " stays as it is",
                 options_.check, "to see the new file, run this feed with --to - --once"};
}

std::optional<Failure> FedFile::Rescue(const std::string& old) {
  if (options_.kind == "hosts" || old.empty() || old == written_ || old == rescued_) {
    return std::nullopt;
  }
  if (!written_ && is_own_(old)) return std::nullopt;
  const Result<std::string> copy = KeepCopy(options_.to, old);
  if (!copy.ok()) return copy.failure();
  rescued_ = old;
  context_.output.Talk("this feed did not write " + TerminalSafe(options_.to) + "; a copy is in " +
                       TerminalSafe(*copy));
  return std::nullopt;
}

}  // namespace muster::cli
