// Compares the hand-written pages of the manual with the table of commands. tools/reference
// generates and tests the command reference.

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

constexpr char kPage[] = "src/manual/commands.md";

// The tables of a section, row by row, each as its first cell and the others.
std::vector<std::pair<std::string, std::string>> ReadTables(const std::string& title) {
  std::vector<std::pair<std::string, std::string>> rows;
  std::ifstream lines(kPage);
  EXPECT_TRUE(lines.good()) << kPage;
  bool is_below = false;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("## ")) is_below = line == title;
    if (!is_below || !line.starts_with("| `")) continue;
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

TEST(ReferenceTest, ThePageHasEachGlobalFlag) {
  GlobalOptions global;
  std::set<std::string> flags, listed;
  for (const OptionDef& def : GlobalDefs(&global)) flags.insert(def.flag());
  for (const auto& [names, text] : ReadTables("## Global flags")) {
    listed.insert(FlagOf(CodeIn(names).back()));
  }
  EXPECT_EQ(listed, flags);
}

TEST(ReferenceTest, EachCommandNamesAPageOfTheManual) {
  for (const CommandDef& command : CommandDefs()) {
    std::string title;
    std::getline(std::ifstream(std::string("src/manual/") + command.page), title);
    EXPECT_TRUE(title.starts_with("# ")) << command.text.name << ": " << command.page;
  }
}

}  // namespace
}  // namespace muster::cli
