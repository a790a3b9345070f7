#include "src/cli/help.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <map>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "src/agent/common/config.h"
#include "src/base/manual_link.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/base/version.h"
#include "src/cli/command_line.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

const CommandText kProgramText = {
    "muster", "", "cluster membership, failure detection and service discovery",
    R"(  muster agent --join 10.0.0.7          run an agent and join a cluster through any member
  muster members                        list the members
  muster members --status failed        list only the members that failed
  muster wait --for 'count>=3'          wait until three members are alive
  muster history --since 1h             explain what happened in the last hour
  muster events -o jsonl                print changes as they happen, as JSON
  muster send cache.drop user:7         send an event to all members
  muster query version                  query all members and group their responses
  muster run --service web:80 -- ./web  run a program and register it as a service
  muster sim --members 500 --loss 5%    simulate a cluster of this size and packet loss
)",
    R"(Exit codes:
  0 ok; 1 error; 2 usage error; 3 unknown name, or a check failed; 4 timed out;
  5 cannot reach the agent; 6 not permitted; 130 interrupted
)"};

constexpr char kGlobalsPointer[] =
    "\nGlobal flags, such as --agent, -o and --timeout: see 'muster --help'.\n";

// Where descriptions begin.
constexpr size_t kFlagColumn = 34;
constexpr size_t kCommandColumn = 18;
constexpr size_t kWidth = 100;

// "  LEFT    description"; a long description is wrapped within its column.
std::string Line(const std::string& left, const std::string& description,
                 size_t column = kFlagColumn) {
  std::string text = "  " + left;
  size_t width = text.size();
  if (width + 2 > column) {
    text += '\n';
    width = 0;
  }
  text.append(column - width, ' ');
  width = column;
  for (const absl::string_view word : absl::StrSplit(description, ' ')) {
    if (width > column && width + 1 + word.size() > kWidth) {
      text += '\n' + std::string(column, ' ');
      width = column;
    } else if (width > column) {
      text += ' ';
      ++width;
    }
    text += ToStd(word);
    width += word.size();
  }
  return text + "\n";
}

// "-o, --output"
std::string Spelling(const OptionDef& option) {
  return absl::StrReplaceAll(option.flags, {{",", ", "}});
}

std::string FlagLines(const std::string& title, const std::vector<OptionDef>& options) {
  std::string text;
  for (const OptionDef& option : options) {
    if (option.is_positional()) continue;
    text += Line(Spelling(option) + (option.value.empty() ? "" : " " + option.value),
                 option.help + (option.layers != Layers::kNone ? " [" + option.env() + "]" : ""));
  }
  return text.empty() ? text : "\n" + title + ":\n" + text;
}

std::string GlobalLines(const std::vector<OptionDef>& globals) {
  return FlagLines("Global flags, before or after the command", globals) +
         Line("--version", "print the version") + Line("-h, --help", "show this help");
}

std::string Details(const CommandText& text) {
  return *text.details == '\0' ? std::string() : std::string("\n") + text.details;
}

std::string ManualLine(const char* page) {
  return std::string("Manual: ") + kManualFolder + page + "\n";
}

// Text as roff shows it unchanged. Without the backslash, '-' becomes a typographic hyphen.
std::string Escaped(std::string_view text) {
  const std::string out = absl::StrReplaceAll(ToAbsl(text), {{"\\", "\\e"}, {"-", "\\-"}});
  // At the start of a line, these characters mean a request.
  return out.starts_with('.') || out.starts_with('\'') ? "\\&" + out : out;
}

// "keys list" as "muster-keys-list".
std::string PageName(std::string_view command) {
  std::string name = command.empty() ? "muster" : "muster-" + std::string(command);
  std::replace(name.begin(), name.end(), ' ', '-');
  return name;
}

std::string Head(std::string_view command, std::string_view summary) {
  const std::string name = PageName(command);
  const std::string title = absl::AsciiStrToUpper(name);
  return ".TH \"" + Escaped(title) + "\" 1 \"\" \"muster " + kVersion + "\" Muster\n.SH NAME\n" +
         Escaped(name) + " \\- " + Escaped(summary) + "\n";
}

// Indented lines stay as they are. All others are paragraphs, which man fills.
std::string Body(std::string_view text) {
  std::string out;
  bool is_fixed = false;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const bool fixed = line.starts_with(' ') || (line.empty() && is_fixed && text.starts_with(' '));
    if (fixed != is_fixed) out += fixed ? ".PP\n.EX\n" : ".EE\n";
    is_fixed = fixed;
    out += (line.empty() && !fixed ? ".PP" : Escaped(line)) + "\n";
  }
  return out + (is_fixed ? ".EE\n" : "");
}

std::string Section(const char* title, std::string_view text) {
  return text.empty() ? "" : std::string(".SH ") + title + "\n" + Body(text);
}

std::string Flags(const char* title, const std::vector<OptionDef>& options) {
  std::string text;
  for (const OptionDef& option : options) {
    if (option.is_positional()) continue;
    text += ".TP\n\\fB" + Escaped(Spelling(option)) + "\\fR";
    if (!option.value.empty()) text += " \\fI" + Escaped(option.value) + "\\fR";
    text += "\n" + Escaped(option.help) + "\n";
    if (option.layers != Layers::kNone) text += "Environment: " + option.env() + ".\n";
  }
  return text.empty() ? "" : std::string(".SH ") + title + "\n" + text;
}

// The page muster(1), which lists the commands.
std::string ProgramManPage(const std::vector<CommandDef>& commands,
                           const std::vector<OptionDef>& globals) {
  std::string list;
  std::string_view topic;
  for (const CommandDef& command : commands) {
    if (std::exchange(topic, command.topic) != command.topic)
      list += ".SS " + Escaped(topic) + "\n";
    list += ".TP\n.BR " + Escaped(PageName(command.text.name)) + " (1)\n" +
            Escaped(command.text.summary) + "\n";
  }
  return Head("", kProgramText.summary) + ".SH SYNOPSIS\n\\fBmuster\\fR COMMAND [flags]\n" +
         Section("EXAMPLES", kProgramText.examples) + ".SH COMMANDS\n" + list +
         Flags("GLOBAL FLAGS", globals) + Section("EXIT STATUS", kProgramText.details) +
         Section("SEE ALSO", ManualLine("README.md"));
}

struct ManOptions {
  std::vector<std::string> command;  // "keys list" is two words; empty: the program
  std::string folder;                // --to DIR: write all pages
};

// Prints the page of a command, or writes the pages of all commands into a folder.
Outcome RunMan(Outside& outside, const ManOptions& options) {
  GlobalOptions unused;
  const std::vector<OptionDef> globals = GlobalDefs(&unused);
  const std::vector<CommandDef> commands = CommandDefs();
  std::map<std::string, std::string> pages = {{"", ProgramManPage(commands, globals)}};
  std::vector<std::string> names;
  for (const CommandDef& command : commands) {
    pages[names.emplace_back(command.text.name)] = ManPage(command, globals);
  }
  if (options.folder.empty()) {
    const std::string wanted = absl::StrJoin(options.command, " ");
    if (!pages.contains(wanted)) {
      return Failure{errors::kBadUsage, "unknown command '" + wanted + "'",
                     DidYouMean(wanted, names), "muster --help"};
    }
    outside.output.Data(pages[wanted]);
    return ExitCode::kOk;
  }
  for (const auto& [name, page] : pages) {
    const std::string path = member::FromUserFolder(options.folder) + "/" + PageName(name) + ".1";
    errno = 0;
    std::ofstream file(path, std::ios::binary);
    file << page;
    file.close();
    if (file.good()) continue;
    return Failure(ExitCode::kError, FileError(errno, path).During("cannot write " + path));
  }
  return ExitCode::kOk;
}

const CommandText kManText = {
    "man", "[COMMAND]", "print the man page of a command",
    R"(  muster man members | man -l -
  muster man --to /usr/local/share/man/man1    write the pages of all commands
)",
    R"(The Debian package installs all pages: 'man muster', 'man muster-members'.
)"};

const CommandText kVersionText = {"version", "", "print the version of this binary",
                                  R"(  muster version
  muster version -o json
)",
                                  R"('muster status' prints the version of the running agent.
)"};

}  // namespace

std::string ProgramHelp(const std::vector<CommandDef>& commands,
                        const std::vector<OptionDef>& globals) {
  std::string text = std::string("Examples:\n") + kProgramText.examples +
                     "\nmuster: " + kProgramText.summary +
                     "\n\nUsage: muster COMMAND [flags]\n\n"
                     "Commands (for details: 'muster COMMAND --help'):\n";
  std::string_view topic;
  for (const CommandDef& command : commands) {
    if (std::exchange(topic, command.topic) != command.topic) {
      text += std::string("\n") + command.topic + ":\n";
    }
    text += Line(command.text.name, command.text.summary, kCommandColumn);
  }
  return text + GlobalLines(globals) + Details(kProgramText) + "\n" + ManualLine("README.md");
}

std::string GroupHelp(const std::string& group, const std::vector<CommandDef>& commands) {
  const char* page = "";
  std::string examples;
  std::string lines;
  for (const CommandDef& command : commands) {
    if (command.group() != group) continue;
    examples += command.text.examples;
    lines += Line(command.text.name, command.text.summary, kCommandColumn);
    page = command.page;
  }
  return "Examples:\n" + examples + "\nUsage: muster " + group + " COMMAND [flags]\n\n" +
         "Commands (for details: 'muster " + group + " COMMAND --help'):\n" + lines +
         kGlobalsPointer + ManualLine(page);
}

std::string CommandHelp(const CommandDef& command) {
  const CommandText& text = command.text;
  const std::string name = std::string("muster ") + text.name;
  const std::string arguments = *text.arguments == '\0' ? "" : std::string(" ") + text.arguments;
  return std::string("Examples:\n") + text.examples + "\n" + name + ": " + text.summary +
         "\n\nUsage: " + name + arguments + " [flags]\n" + FlagLines("Flags", command.options) +
         Details(text) + kGlobalsPointer + ManualLine(command.page);
}

std::string ManPage(const CommandDef& command, const std::vector<OptionDef>& globals) {
  const CommandText& text = command.text;
  const std::string arguments = *text.arguments == '\0' ? "" : std::string(text.arguments) + " ";
  return Head(text.name, text.summary) + ".SH SYNOPSIS\n\\fB" +
         Escaped(std::string("muster ") + text.name) + "\\fR " + Escaped(arguments) + "[flags]\n" +
         Section("EXAMPLES", text.examples) + Section("DESCRIPTION", text.details) +
         Flags("FLAGS", command.options) + Flags("GLOBAL FLAGS", globals) +
         ".SH SEE ALSO\n.BR muster (1)\n.PP\n" + Escaped(ManualLine(command.page));
}

CommandDef ManCommand() {
  const auto values = std::make_shared<ManOptions>();
  return {
      kManText,
      values,
      {{"COMMAND", "", "", &values->command},
       {"--to", "DIR", "write the man pages of all commands to this directory", &values->folder}},
      RunMan};
}

CommandDef VersionCommand() {
  return {kVersionText, [](Outside& outside) {
            PrintAnswer(outside.output, std::string("{\"version\":\"") + kVersion + "\"}", kVersion,
                        [&outside] { outside.output.DataLine(std::string("muster ") + kVersion); });
            return ExitCode::kOk;
          }};
}

}  // namespace muster::cli
