// Commands that read the answer of an agent. The first line of the input is the name of the
// command, the rest is the answer. A member can choose its name and tags, and any program can
// listen at the address of an agent.

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/base/check.h"
#include "src/cli/command_line.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/output.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/showable.h"

namespace muster::cli {
namespace {

// Gives the same answer to each request.
class OneAnswer : public Transport {
 public:
  OneAnswer(std::string_view body, int status) : body_(body), status_(status) {}

  const std::string& url() const override { return url_; }
  absl::StatusOr<api::Response> Call(std::string_view, std::string_view, std::string_view,
                                     Duration) override {
    return api::Response{status_, body_, "", body_.substr(0, body_.find('\n'))};
  }
  absl::StatusOr<api::Response> Stream(
      std::string_view, Duration, const std::function<bool(std::string_view)>& on_line) override {
    std::string_view rest = body_;
    while (!rest.empty()) {
      const std::string_view line = rest.substr(0, rest.find('\n'));
      if (!on_line(line)) break;
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    }
    return api::Response{status_, "", ""};
  }

 private:
  const std::string url_ = "unix:/run/agent.sock";
  const std::string body_;
  const int status_;
};

class FixedClock : public Clock {
 public:
  TimePoint Now() override { return TimePoint::FromMicros(1'000'000); }
  int64_t UnixMicros() override { return 1'795'176'000'000'000; }
  void Pause(Duration) override {}
};

class NoProcess : public Process {
 public:
  std::string ReadInput(size_t) override { return ""; }
  std::optional<int> RunShell(const ShellCommand&) override { return 0; }
  std::string Login() override { return "me@host"; }
};

CommandDef Typed(const std::vector<std::string>& words) {
  const Sources sources = {words, [](const std::string&) { return std::nullopt; }, nullptr};
  return std::get<CommandLine>(ParseCommandLine(sources)).command;
}

// Null if no case has this name.
const CommandDef* CaseNamed(std::string_view name) {
  static const std::map<std::string_view, CommandDef> kCases = {
      {"members", Typed({"members"})},
      {"members by rtt", Typed({"members", "--sort=rtt"})},
      {"member", Typed({"member", "web-1"})},
      {"why", Typed({"why", "web-1"})},
      {"doctor", Typed({"doctor"})},
      {"history", Typed({"history"})},
      {"ping", Typed({"ping", "web-1"})},
      {"page", Typed({"page"})},
      {"status", Typed({"status"})},
      {"status check", Typed({"status", "--check"})},
      {"status all", Typed({"status", "--all"})},
      {"query", Typed({"query", "x"})},
      {"join", Typed({"join", "10.0.0.1"})},
      {"leave", Typed({"leave"})},
      {"reachability", Typed({"reachability"})},
      {"services", Typed({"services"})},
      {"owner", Typed({"owner", "k"})},
      {"events", Typed({"events"})},
      {"send", Typed({"send", "x", "--wait=all"})},
      {"retained", Typed({"retained"})},
      {"presence list", Typed({"presence", "list"})},
      {"presence purge", Typed({"presence", "purge", "web-1"})},
  };
  const auto found = kCases.find(name);
  return found == kCases.end() ? nullptr : &found->second;
}

// What people read must be safe for their terminal. Programs get JSON, one value a line.
void Run(const CommandDef& command, std::string_view answer, int status, Format format) {
  std::string out, messages;
  Output output({.format = format}, {}, [&](Output::Stream stream, std::string_view text) {
    (stream == Output::Stream::kData ? out : messages) += text;
    return true;
  });
  OneAnswer transport(answer, status);
  FixedClock clock;
  NoProcess process;
  Context context{transport, output, clock, process};
  command.ask(context);
  MUSTER_CHECK(IsShowable(messages));
  if (format != Format::kJsonl) {
    MUSTER_CHECK(IsShowable(out));
    return;
  }
  for (std::string_view rest = out; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    MUSTER_CHECK(api::ParseJson(line).ok());
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  }
}

}  // namespace
}  // namespace muster::cli

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using muster::cli::Format;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::string_view name = bytes.substr(0, bytes.find('\n'));
  const std::string_view answer = bytes.substr(std::min(name.size() + 1, size));
  const muster::cli::CommandDef* const command = muster::cli::CaseNamed(name);
  if (command == nullptr) return 0;
  for (const Format format : {Format::kWide, Format::kName, Format::kJsonl}) {
    muster::cli::Run(*command, answer, 200, format);
  }
  muster::cli::Run(*command, answer, 409, Format::kTable);
  return 0;
}
