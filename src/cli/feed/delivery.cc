#include "src/cli/feed/delivery.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <system_error>
#include <utility>

#include "absl/strings/str_split.h"
#include "src/api/client/client.h"
#include "src/api/incidents/summary.h"
#include "src/base/strings.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/feed/flap_filter.h"
#include "src/cli/feed/target_file.h"

namespace muster::cli {
namespace {

constexpr Duration kNoHurry = Duration::Seconds(30);
// For what failed. HAProxy is compared with the list as often, because it forgets its servers when
// it restarts.
constexpr Duration kCheckPeriod = Duration::Seconds(1);
// For a file that somebody has removed or changed, and for one that --check has refused.
constexpr Duration kLookPeriod = Duration::Seconds(5);
// For --exec and --check, as for the handlers of the agent. The feed stands still meanwhile.
constexpr Duration kCommandLimit = Duration::Seconds(30);
constexpr Duration kShortestPause = Duration::Millis(200);
constexpr Duration kPauseAfterFailure = Duration::Seconds(1);  // doubles each time
constexpr Duration kLongestPause = Duration::Seconds(60);
// Any user can lock a directory, so a lock must not stop a feed indefinitely.
constexpr Duration kLockTimeout = Duration::Seconds(3);
constexpr Duration kLockPause = Duration::Millis(10);

std::string Meanwhile(const FeedOptions& options) {
  return options.once ? "run the feed again after you have fixed this" : "it will be retried";
}

}  // namespace

Duration CommandLimit(const FeedOptions& options) {
  return options.exec_timeout.value_or(kCommandLimit);
}

std::string PrintingCommand(const FeedOptions& options) {
  std::string line =
      "muster feed " + ShellWord(options.kind) + " --service " + ShellWord(options.service);
  for (const std::string& tag : options.tags) line += " --tag " + ShellWord(tag);
  if (!options.near.parameter().empty()) line += " --near-min " + options.near.parameter();
  if (!options.status.empty()) line += " --status " + ShellWord(options.status);
  if (options.raw_text) line += " --raw-text";
  if (options.allow_dots) line += " --allow-dots";
  return line + (options.allow_empty ? " --allow-empty" : "") + " --to - --once";
}

std::string DescribeEnd(const std::string& command, const std::optional<int>& exit_code,
                        const FeedOptions& options) {
  return exit_code ? command + " failed with exit code " + std::to_string(*exit_code)
                   : command + " did not finish within " + FormatSpan(CommandLimit(options)) +
                         " and was killed (--exec-timeout sets that limit)";
}

bool LastingProblem::Note(const std::optional<Failure>& failure) {
  if (!failure) {
    if (!what_.empty()) {
      output_.Talk(is_agent_gone_ ? "reconnected to the agent"
                                  : "problem resolved: " + TerminalSafe(what_));
    }
    what_.clear();
  } else if (std::exchange(what_, failure->what) != failure->what || !has_warned_) {
    has_warned_ = true;
    is_agent_gone_ = failure->is_agent_gone;
    output_.Talk("warning: " + TerminalSafe(what_) + "; " + meanwhile_);
    if (!failure->fact.empty()) output_.Talk("  " + TerminalSafe(failure->fact));
    if (!failure->remedy.empty()) output_.Talk("  try: " + TerminalSafe(failure->remedy));
  }
  return !failure;
}

Delivery::Delivery(Context& context, const FeedOptions& options, IsOwn is_own)
    : context_(context),
      options_(options),
      is_own_(std::move(is_own)),
      haproxy_problem_(context.output, Meanwhile(options)),
      file_problem_(context.output, Meanwhile(options)),
      command_problem_(context.output, Meanwhile(options)) {
  // --once writes the file with which HAProxy starts.
  if (!options.haproxy_socket.empty() && !options.once) {
    haproxy_.emplace(options.haproxy_socket, &context.output, &numbers_);
  } else {
    // An earlier feed can have been killed after it wrote the file, and before it ran the command.
    WantCommand();
  }
  if (options.kind != "haproxy" || options.to.empty() || options.to == "-") return;
  const auto old = ReadTarget(options.to);
  if (!old.ok() || !*old) return;  // Write() reports a file that cannot be read
  if (haproxy_) haproxy_->Inherit(**old);
  for (auto& [name, backend] : ReadHaproxyBackends(**old))
    numbers_[name] = std::move(backend.numbers);
}

void Delivery::SetText(std::string text) {
  if (has_list_ && text == text_) return;
  is_new_ = true;
  next_look_ = context_.clock.Now();
  text_ = std::move(text);
}

void Delivery::Take(std::optional<std::string> text, std::vector<Instance> instances, size_t held,
                    size_t kept) {
  if (text && options_.kind != "haproxy") SetText(*std::move(text));
  has_list_ = true;
  instances_ = std::move(instances);
  held_ = held;
  kept_ = kept;
}

bool Delivery::MayReplaceList() const {
  std::error_code error;
  if (options_.to.empty() || options_.to == "-") return true;
  if (std::filesystem::exists(options_.haproxy_socket, error)) return true;
  const Result<std::optional<std::string>> old = ReadTarget(options_.to);
  if (!old.ok()) return true;
  if (!*old || (*old)->empty()) return false;
  if (options_.kind != "hosts" || HasHeadOfFeed(**old)) return true;
  const std::string mark = MarkOfBlock("BEGIN", options_.service);
  for (const absl::string_view line : absl::StrSplit(**old, '\n')) {
    if (Trim(ToStd(line)) == mark) return true;
  }
  return false;
}

bool Delivery::Run() {
  if (!has_list_) return false;
  const bool is_file = !options_.to.empty() && options_.to != "-";
  const std::optional<Failure> failure =
      haproxy_ ? haproxy_->UpdateAll(options_.service, instances_) : std::nullopt;
  if (options_.kind == "haproxy") {
    SetText(
        HaproxyBackends(options_.service, instances_, !options_.haproxy_socket.empty(), &numbers_));
  }
  const bool needs_new_slots = is_file && failure && haproxy_->lacks_slots();
  const bool has_haproxy_all = haproxy_ && !needs_new_slots && haproxy_problem_.Note(failure);
  if (context_.clock.Now() >= next_look_) {
    const Result<bool> changed = CatchOutOfMemory([this] { return Write(); });
    const bool is_urgent = !changed.ok() && options_.check.empty();
    next_look_ = is_file ? context_.clock.Now() + (is_urgent ? kCheckPeriod : kLookPeriod)
                         : TimePoint::Never();
    is_new_ = !file_problem_.Note(changed.error());
    // An HAProxy that took all changes through its socket needs no reload.
    if (changed.ok() && *changed && !has_haproxy_all) WantCommand();
  }
  if (needs_new_slots) NoteSlotShortage(*failure);
  return !is_new_ && RunCommand() && (!haproxy_ || has_haproxy_all);
}

void Delivery::NoteSlotShortage(Failure shortage) {
  const bool is_reload_due = !is_new_ && wants_command_ && !command_problem_.exists();
  if (is_reload_due) return;
  shortage.remedy =
      "reload HAProxy, and check that it reads " + options_.to + ", to which the feed adds slots";
  haproxy_problem_.Note(shortage);
}

Duration Delivery::patience() const {
  if (!has_list_) return kNoHurry;
  const Duration until_look = std::max(next_look_ - context_.clock.Now(), Duration::Zero());
  return std::min(
      {haproxy_ ? kCheckPeriod : kNoHurry, until_look, is_new_ ? Duration::Max() : UntilCommand()});
}

Result<bool> Delivery::Write() {
  if (options_.to.empty()) return false;
  if (options_.to == "-") {
    context_.output.Data(text_);
    return true;
  }
  Result<bool> changed = options_.kind == "hosts" ? UpdateSharedFile() : UpdateFile();
  if (changed.ok() && *changed) {
    const auto listed = std::ranges::count(instances_, false, &Instance::is_draining);
    const size_t up = static_cast<size_t>(listed) - held_ - kept_;
    std::string line = std::to_string(up) + (up == 1 ? " instance is up" : " instances are up");
    if (kept_ > 0) {
      line += "; the list keeps " + std::to_string(kept_) +
              (kept_ == 1 ? " that is not" : " that are not");
    }
    if (held_ > 0) {
      line += "; because all are flapping, the list keeps " + std::to_string(held_) +
              (held_ == 1 ? " that is" : " that are") + " down for up to " +
              FormatSpan(FlapFilter::kGoneAfter);
    }
    context_.output.Talk(TerminalSafe(options_.to + ": " + line + TakeListChanges()));
  }
  return changed;
}

std::string Delivery::TakeListChanges() {
  std::set<std::string> now;
  for (const Instance& each : instances_) {
    if (each.is_draining) continue;
    now.insert(each.service + ":" + std::to_string(each.address.port()) + " on " + each.member);
  }
  const std::optional<std::set<std::string>> before = std::exchange(logged_, std::move(now));
  if (!before) return "";
  const auto describe = [](const char* verb, const auto& these, const auto& but_not_those) {
    std::vector<std::string> names;
    std::ranges::set_difference(these, but_not_those, std::back_inserter(names));
    return names.empty() ? "" : verb + api::ListNames(names, false);
  };
  return describe("; removed ", *before, *logged_) + describe("; added ", *logged_, *before);
}

Result<bool> Delivery::UpdateSharedFile() {
  if (const auto old = ReadTarget(options_.to); !old.ok()) {
    return old.failure();
  } else if (*old && WithHostsBlock(**old, options_.service, text_) == *old) {
    written_ = ChecksumOf(text_);
    return false;
  }
  // A feed holds the lock while its --check runs.
  const Duration limit = options_.check.empty() ? kLockTimeout : CommandLimit(options_);
  const TimePoint until = context_.clock.Now() + limit;
  while (context_.clock.Now() < until) {
    if (const TargetLock lock(options_.to); !lock.is_busy()) return UpdateFile();
    if (context_.clock.Now() >= context_.deadline) return StoppedAfter(context_.timeout);
    context_.clock.Pause(kLockPause);
  }
  context_.output.Talk("warning: another process has locked " + TerminalSafe(options_.to) +
                       " or its directory for " + FormatSpan(limit) +
                       "; the feed writes the file without the lock");
  return UpdateFile();
}

Result<bool> Delivery::UpdateFile() {
  Result<std::optional<std::string>> read = ReadTarget(options_.to);
  if (!read.ok()) return read.failure();
  const bool existed = read->has_value();
  std::string old = (*std::move(read)).value_or("");
  const bool is_hosts = options_.kind == "hosts";
  const Result<std::string> hosts = is_hosts ? HostsContent(old) : std::string();
  if (!hosts.ok()) return hosts.failure();
  const std::string& content = is_hosts ? *hosts : text_;
  if (existed && old == content) {
    written_ = ChecksumOf(text_);
    return false;
  }
  if (std::optional<Failure> failure = Rescue(old)) return *failure;
  const size_t old_checksum = ChecksumOf(old);
  std::string().swap(old);  // frees memory for the input of --check
  Replacement replacement{content};
  // Several feeds can have their blocks in one hosts file.
  if (is_hosts) replacement.writer = "." + api::Client::EscapePath(options_.service);
  if (!options_.check.empty()) {
    replacement.check = [&](const std::string& path) -> std::optional<Failure> {
      if (std::optional<Failure> failure = Check(path, content)) return failure;
      const Result<std::optional<std::string>> now = ReadTarget(options_.to);
      if (!now.ok()) return now.failure();
      if (*now ? existed && ChecksumOf(**now) == old_checksum : !existed) return std::nullopt;
      return Failure{errors::kFeedFile,
                     "another process changed " + options_.to + " while --check was running", "",
                     ""};
    };
  }
  if (std::optional<Failure> failure = ReplaceFile(options_.to, replacement)) return *failure;
  if (!is_own_) SaveChecksum(options_.to, content);
  const size_t checksum = ChecksumOf(text_);
  if (written_ == checksum) {
    context_.output.Talk(existed ? "warning: another process changed " + TerminalSafe(options_.to) +
                                       "; the list was restored"
                                 : "warning: another process removed " + TerminalSafe(options_.to) +
                                       "; the list was restored");
  }
  written_ = checksum;
  return true;
}

Result<std::string> Delivery::HostsContent(const std::string& old) const {
  if (std::optional<std::string> content = WithHostsBlock(old, options_.service, text_)) {
    return *std::move(content);
  }
  return Failure{errors::kFeedFile, "cannot find this feed's block in " + options_.to,
                 "the file must contain one line '" + MarkOfBlock("BEGIN", options_.service) +
                     "', followed by one line '" + MarkOfBlock("END", options_.service) + "'",
                 "add the missing line, or remove the whole block"};
}

std::optional<Failure> Delivery::Check(const std::string& path, const std::string& content) {
  const std::optional<int> exit_code =
      context_.process.RunShell({options_.check,
                                 content,
                                 context_.WithinDeadline(CommandLimit(options_)),
                                 {{"NEW_FILE", path}}});
  if (exit_code == 0) return std::nullopt;
  if (!exit_code && context_.clock.Now() >= context_.deadline)
    return StoppedAfter(context_.timeout);
  return Failure{errors::kCommandFailed,
                 DescribeEnd("the --check command", exit_code, options_) + ", so " + options_.to +
                     " was not changed",
                 options_.check,
                 exit_code == kNoSuchProgram
                     ? kInstallProgram
                     : "to see the new file, run: " + PrintingCommand(options_)};
}

std::optional<Failure> Delivery::Rescue(const std::string& old) {
  if (options_.kind == "hosts" || old.empty()) return std::nullopt;
  const size_t checksum = ChecksumOf(old);
  if (checksum == written_ || checksum == rescued_) return std::nullopt;
  if (!written_ && (is_own_ ? is_own_(old) : HasChecksum(options_.to, old))) return std::nullopt;
  const Result<std::string> copy = KeepCopy(options_.to, old);
  if (!copy.ok()) return copy.failure();
  rescued_ = checksum;
  context_.output.Talk("this feed did not write " + TerminalSafe(options_.to) +
                       "; a backup was saved as " + TerminalSafe(*copy));
  return std::nullopt;
}

void Delivery::WantCommand() {
  wants_command_ = !options_.exec.empty();
  command_problem_.WarnAgain();  // otherwise the log would end with the new list
  pause_ = kShortestPause;
}

bool Delivery::RunCommand() {
  if (UntilCommand() > Duration::Zero()) return !wants_command_;
  const std::optional<int> exit_code = context_.process.RunShell(
      {options_.exec, "", context_.WithinDeadline(CommandLimit(options_))});
  if (!exit_code && context_.clock.Now() >= context_.deadline) return false;
  last_run_ = context_.clock.Now();
  wants_command_ = exit_code != 0;
  if (!wants_command_) return command_problem_.Note(std::nullopt);
  pause_ = std::clamp(pause_ * 2, kPauseAfterFailure, kLongestPause);
  return command_problem_.Note(
      Failure{errors::kCommandFailed, DescribeEnd("the command", exit_code, options_),
              options_.exec, exit_code == kNoSuchProgram ? kInstallProgram : ""});
}

Duration Delivery::UntilCommand() const {
  if (!wants_command_) return Duration::Max();
  return std::max(last_run_ + pause_ - context_.clock.Now(), Duration::Zero());
}

}  // namespace muster::cli
