#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "src/api/client/client.h"
#include "src/api/schema/json.h"
#include "src/base/time.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"

namespace muster::agent {
struct Config;
}

namespace muster::cli {

// The text of a command's help and man page.
struct CommandText {
  // The full name of the command, including its group if it has one, such as "keys list".
  const char* name;
  const char* arguments;  // the usage synopsis, such as "[NAME-GLOB]"
  const char* summary;    // a one-line description of the command
  const char* examples;   // example invocations, as complete lines indented by two spaces
  const char* details;    // the long description, as complete lines; may be empty
};

// Parses and stores an option's value. Returns an error message, or an empty string on success.
using Setter = std::function<std::string(const std::string&)>;

// SpanSetter parses a duration into `out`, and CountSetter parses a non-negative integer. `out`
// must outlive the returned setter.
Setter SpanSetter(std::optional<Duration>* out);
Setter CountSetter(std::optional<int64_t>* out);

// Returns the usage error for an invalid value of `flag`. `fact` explains why it is invalid.
Failure BadValue(const char* flag, const std::string& value, const std::string& fact,
                 const std::string& remedy);
// Parses KEY=VALUE arguments into tags. Fails if a key is repeated.
Result<api::StringMap> ReadTagWords(const std::vector<std::string>& words);

// Prints a hint if the name pattern `glob` looks like a subcommand. For example,
// `muster members list` is valid, but selects the members named "list". Call this when `glob` has
// matched nothing.
void NoteIfVerb(Output& output, const std::string& command, const std::string& glob);

// Where an option's value can come from, besides the command line.
enum class Layers { kNone, kEnvironment, kEnvironmentAndFile };

// The definition of one command-line option. The option's flag, environment variable, config file
// key, help line and shell completion are all derived from it, so they stay consistent. The
// variable that `target` points to must stay valid while options are parsed.
struct OptionDef {
  // The short and long flags, such as "-o,--output". A name without leading dashes defines a
  // positional argument.
  std::string flags;
  std::string value;  // the value's name in the help text; empty for a boolean flag
  std::string help;
  // Receives the option's value. If the flag is repeated, a vector gets all values, and any other
  // target gets the last value.
  std::variant<bool*, std::string*, std::vector<std::string>*, Setter> target;
  Layers layers = Layers::kNone;
  bool required = false;
  bool adds_up = false;  // repeated values are joined with commas into one value

  bool is_positional() const { return !flags.starts_with('-'); }
  bool is_list() const { return std::holds_alternative<std::vector<std::string>*>(target); }
  std::string flag() const;  // returns the long flag, such as "--output"
  std::string env() const;   // returns the environment variable, such as "MUSTER_OUTPUT"
  std::string key() const;   // returns the key in the config file, such as "output"
};

// Returns the option with this long or short flag, or null.
const OptionDef* FlagIn(const std::vector<OptionDef>& defs, std::string_view flag);

// Defines a required positional argument.
template <typename Target>
OptionDef Required(const char* name, Target* target) {
  return {name, "", "", target, Layers::kNone, true};
}

inline OptionDef AddingUp(OptionDef def) {
  def.adds_up = true;
  return def;
}

// Locates the agent, and returns a client for it.
using Connect = std::function<Result<api::Client>()>;
// Sends a GET request for shell completion. Returns the response body, or an empty string if the
// agent does not respond promptly. If not empty, `agent` and `token_file` override the values of
// --agent and --token-file.
using Peek = std::function<std::string(const std::string& agent, const std::string& token_file,
                                       const std::string& path)>;
// Shows progress on a terminal. Each line replaces the previous one, and an empty line clears it.
// The function may be null.
using ProgressLine = std::function<void(std::string_view line)>;

// The dependencies of a command that starts without a connection to the agent. The command prints,
// connects and starts an agent through these fields, so that tests can substitute fakes.
struct Outside {
  Output& output;
  Connect connect;
  Peek peek;
  ProgressLine progress;
  std::function<ExitCode(const agent::Config& config)> run_agent;
};

// The result of a command: its exit code, or a failure that has not been printed yet.
using Outcome = Result<ExitCode>;
ExitCode Conclude(Output& output, const Outcome& outcome);

// The complete definition of a command. The parser, the help, the man page and shell completion all
// read this object, so they stay consistent. Each command must be listed in CommandDefs().
struct CommandDef {
  // `work` implements the command, and returns an Outcome. Its parameter is a `Context&` if it
  // needs a connection to the agent, and an `Outside&` otherwise.
  template <typename Work>
  CommandDef(const CommandText& text_in, Work work) : text(text_in) {
    if constexpr (std::is_invocable_v<Work, Context&>) {
      ask = [work](Context& context) { return Conclude(context.output, work(context)); };
    } else {
      run = [work](Outside& outside) { return Conclude(outside.output, work(outside)); };
    }
  }
  // Defines a command with options. The `target` of each option must point into `*values_in`, which
  // the command's implementation, `work`, receives as its second argument. If `check_in` is not
  // null, it validates the parsed values first.
  template <typename Values, typename Work>
  CommandDef(const CommandText& text_in, const std::shared_ptr<Values>& values_in,
             std::vector<OptionDef> options_in, Work work,
             std::optional<Failure> (*check_in)(const std::type_identity_t<Values>&) = nullptr)
      : text(text_in), options(std::move(options_in)), values(values_in) {
    if constexpr (std::is_invocable_v<Work, Context&, const Values&>) {
      ask = [work, values_in](Context& context) {
        return Conclude(context.output, work(context, *values_in));
      };
    } else {
      run = [work, values_in](Outside& outside) {
        return Conclude(outside.output, work(outside, *values_in));
      };
    }
    if (check_in != nullptr) check = [check_in, values_in] { return check_in(*values_in); };
  }

  // Returns the parsed option values, or null if their type is not `Values`.
  template <typename Values>
  Values* ValuesAs() const {
    const auto* const pointer = std::any_cast<std::shared_ptr<Values>>(&values);
    return pointer != nullptr ? pointer->get() : nullptr;
  }
  // Returns the group of a subcommand, such as "keys" for "keys list", or an empty string if the
  // command has no group.
  std::string group() const;
  std::string word() const;  // returns the name's last word, such as "list" for "keys list"

  CommandText text;
  const char* topic = "";  // the heading under which `muster --help` lists the command
  const char* page = "";   // the page of the manual that describes the command
  std::vector<OptionDef> options;
  std::any values;
  // Validates the options before the agent is contacted. It may be null.
  std::function<std::optional<Failure>()> check;
  // Returns how long the command may run beyond --timeout. A query gives members up to --timeout to
  // respond, so the command needs extra time to receive the results.
  std::function<Duration()> overtime = [] { return Duration::Zero(); };
  // The command's implementation is `ask` if it needs a connection to the agent, and `run`
  // otherwise. The unused function is null.
  std::function<ExitCode(Context&)> ask;
  std::function<ExitCode(Outside&)> run;
  bool has_addresses = false;  // the command supports the output format `-o address`
  bool keeps_signals = false;  // the command handles SIGINT itself
  // If true, the command starts even if no agent is running, and calls Transport::Connect() itself.
  bool waits_for_agent = false;
  std::vector<std::string>* program = nullptr;  // receives the arguments after "--", unchanged
};

}  // namespace muster::cli
