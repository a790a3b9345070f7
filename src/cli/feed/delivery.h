#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/time.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"
#include "src/cli/feed/feed.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/haproxy.h"

namespace muster::cli {

// The time limit for each command that a feed runs.
Duration CommandLimit(const FeedOptions& options);
// A command line that prints the list of this feed.
std::string PrintingCommand(const FeedOptions& options);
// `command` is its name in the message. Without an exit code, the command has reached its limit.
std::string DescribeEnd(const std::string& command, const std::optional<int>& exit_code,
                        const FeedOptions& options);

// Warns of a problem once, however often it is found, and says when it is over.
class LastingProblem {
 public:
  // `meanwhile`: what holds until it is over.
  LastingProblem(Output& output, std::string meanwhile)
      : output_(output), meanwhile_(std::move(meanwhile)) {}

  // Takes the result of each try. True if that has succeeded.
  bool Note(const std::optional<Failure>& failure);
  // The next failure gets a warning, even if the problem is the same.
  void WarnAgain() { has_warned_ = false; }
  bool exists() const { return !what_.empty(); }

 private:
  Output& output_;
  const std::string meanwhile_;
  std::string what_;  // empty: no problem
  bool has_warned_ = false;
  bool is_agent_gone_ = false;  // the kind of the problem
};

// Brings each list to a running HAProxy and into the file, and then runs the command. What fails is
// tried again. Nothing that others have written into the file gets lost.
class Delivery {
 public:
  // Whether a feed with these options can have written this content. If null, a checksum decides.
  using IsOwn = std::function<bool(std::string_view content)>;

  Delivery(Context& context, const FeedOptions& options, IsOwn is_own);

  // `text` is for the file, except that HAProxy's is made from `instances`. `held` of them are no
  // longer up, but are listed because all instances are flapping. `kept` others are listed because
  // no instance of their service is up.
  // Without `text`, the previous one stays.
  void Take(std::optional<std::string> text, std::vector<Instance> instances, size_t held,
            size_t kept);
  // Whether the destination may already have a list, from whatever source.
  bool MayReplaceList() const;
  // Does what is due. True if nothing is left to do.
  bool Run();
  // The checksum of the last text, if the file has it.
  std::optional<size_t> delivered() const { return is_new_ ? std::nullopt : written_; }
  // Run() must be called again after this time, even without a new list.
  Duration patience() const;

 private:
  void SetText(std::string text);
  // These return whether the content was another one.
  Result<bool> Write();
  // Names the instances that were removed or added since the last call.
  std::string TakeListChanges();
  Result<bool> UpdateFile();        // looks at the file, and gives it the list unless it has it
  Result<bool> UpdateSharedFile();  // the same, in turn with other feeds
  Result<std::string> HostsContent(const std::string& old) const;
  std::optional<Failure> Check(const std::string& path, const std::string& content);
  // Keeps a copy of content that is about to get lost.
  std::optional<Failure> Rescue(const std::string& old);
  // The file has enough slots, so this warns only if --exec is not about to reload HAProxy.
  void NoteSlotShortage(Failure shortage);
  // --exec runs after changes, and again if it fails or hangs. Many changes in a row become a few
  // runs.
  void WantCommand();
  bool RunCommand();  // if it is due; true if nothing is left to do
  Duration UntilCommand() const;

  Context& context_;
  const FeedOptions& options_;
  const IsOwn is_own_;
  bool has_list_ = false;
  std::string text_;
  std::vector<Instance> instances_;
  std::optional<std::set<std::string>> logged_;  // the instances of the last logged list
  size_t held_ = 0;
  size_t kept_ = 0;
  bool is_new_ = false;            // the text has not been delivered
  TimePoint next_look_;            // at the file
  std::optional<size_t> written_;  // checksum of the last list that the file was seen to have
  std::optional<size_t> rescued_;  // checksum of the last content of which there is a copy
  NumbersByBackend numbers_;
  std::optional<HaproxySocket> haproxy_;
  bool wants_command_ = false;
  TimePoint last_run_;  // of the command
  Duration pause_;      // after the last run
  LastingProblem haproxy_problem_, file_problem_, command_problem_;
};

}  // namespace muster::cli
