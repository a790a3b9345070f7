// Compares the written reference of the commands with their table in the code. The rule
// "documented" of tools/tidy does the same for the options of the agent.

#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "src/cli/command_line.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;

constexpr char kPage[] = "src/cli/README.md";

// The table below a title, row by row, each as its first cell and the others.
std::vector<std::pair<std::string, std::string>> ReadTable(const std::string& title) {
  std::vector<std::pair<std::string, std::string>> rows;
  std::ifstream lines(kPage);
  EXPECT_TRUE(lines.good()) << kPage;
  bool is_below = false;
  for (std::string line; std::getline(lines, line);) {
    is_below = is_below || line.starts_with(title);
    if (!is_below || !line.starts_with("| `")) {
      if (rows.empty()) continue;
      break;
    }
    const size_t end = line.find(" | ");
    rows.emplace_back(line.substr(2, end - 2), line.substr(end));
  }
  EXPECT_FALSE(rows.empty()) << title;
  return rows;
}

// The parts of a cell that are code.
Strings CodeIn(const std::string& cell) {
  Strings parts;
  for (size_t begin = cell.find('`'); begin != std::string::npos; begin = cell.find('`', begin)) {
    const size_t end = cell.find('`', begin + 1);
    parts.push_back(cell.substr(begin + 1, end - begin - 1));
    begin = end + 1;
  }
  return parts;
}

// "--join" of "--join HOST[:PORT]".
std::string FlagOf(const std::string& code) {
  return code.starts_with("--") ? code.substr(0, code.find_first_of(" =")) : "";
}

TEST(ReferenceTest, ThePageOfTheCommandsHasEachCommandAndNoOtherFlag) {
  GlobalOptions global;
  const std::vector<CommandDef> commands = CommandDefs();
  // The text above the table explains these.
  std::set<std::string> missing;
  for (const CommandDef& command : commands) missing.insert(command.text.name);
  for (const char* const name : {"agent", "sim", "explain"}) EXPECT_EQ(missing.erase(name), 1u);

  for (const auto& [names, text] : ReadTable("## Commands")) {
    std::set<std::string> flags;
    for (const OptionDef& def : GlobalDefs(&global)) flags.insert(def.flag());
    for (const std::string& code : CodeIn(names)) {
      const CommandDef* found = nullptr;
      for (const CommandDef& command : commands) {
        const std::string name = command.text.name;
        if (code == name || code.starts_with(name + " ")) found = &command;
      }
      ASSERT_NE(found, nullptr) << "there is no command '" << code << "'";
      missing.erase(found->text.name);
      for (const OptionDef& def : found->options) flags.insert(def.flag());
    }
    for (const std::string& code : CodeIn(names + text)) {
      const std::string flag = FlagOf(code);
      EXPECT_TRUE(flag.empty() || flags.count(flag) > 0) << names << " has no " << flag;
    }
  }
  EXPECT_EQ(missing, std::set<std::string>()) << "not in " << kPage;
}

}  // namespace
}  // namespace muster::cli
