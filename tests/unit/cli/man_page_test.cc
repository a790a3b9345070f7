#include <gtest/gtest.h>

#include <filesystem>

#include "src/cli/command_line.h"
#include "src/cli/help.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using ManPageTest = CommandTest;

// What roff shows of this text.
std::string Shown(const std::string& text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size() && text[i + 1] == '-') continue;
    out += text[i];
  }
  return out;
}

TEST_F(ManPageTest, EveryPageHasItsCommandAndFlags) {
  GlobalOptions global;
  const std::vector<OptionDef> globals = GlobalDefs(&global);
  const std::string program = Shown(OutputOf("man"));
  for (const CommandDef& command : CommandDefs()) {
    const std::string shown = Shown(OutputOf(std::string("man ") + command.text.name));
    EXPECT_TRUE(HasPart(shown, std::string("\\fBmuster ") + command.text.name + "\\fR"));
    EXPECT_NE(program.find(command.text.summary), std::string::npos) << command.text.name;
    for (const std::vector<OptionDef>& defs : {command.options, globals}) {
      for (const OptionDef& def : defs) {
        if (def.is_positional()) continue;
        EXPECT_NE(shown.find(def.help), std::string::npos) << command.text.name << def.flag();
      }
    }
  }
}

TEST_F(ManPageTest, TextCannotBecomeARequest) {
  const CommandText text = {"odd", "", "a-b", "  .. 'x' \\ y\n",
                            "'odd' begins.\n.so /etc/passwd\n"};
  const std::string page = ManPage({text, [](Context&) { return ExitCode::kOk; }}, {});
  EXPECT_TRUE(HasPart(page, "\n  .. 'x' \\e y\n"));
  EXPECT_TRUE(HasPart(page, "\n\\&'odd' begins.\n\\&.so /etc/passwd\n"));
  EXPECT_TRUE(HasPart(page, "muster\\-odd \\- a\\-b\n"));
}

TEST_F(ManPageTest, AllPagesAreWritten) {
  const TempFolder temp;
  const std::string& folder = temp.path();
  EXPECT_EQ(Run("man --to " + folder), ExitCode::kOk);
  size_t files = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    EXPECT_TRUE(temp.Read(entry.path().filename()).starts_with(".TH ")) << entry.path();
    ++files;
  }
  EXPECT_EQ(files, CommandDefs().size() + 1);
  EXPECT_TRUE(std::filesystem::exists(folder + "/muster-keys-list.1"));
  std::filesystem::remove_all(folder);
  EXPECT_EQ(Run("man --to " + folder), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, "cannot write " + folder + "/muster.1"));
}

TEST_F(ManPageTest, UnknownCommandsAreRefused) {
  EXPECT_EQ(Run("man keys lst"), ExitCode::kUsage);
  EXPECT_TRUE(HasPart(err_, "did you mean 'keys list'?"));
}

}  // namespace
}  // namespace muster::cli
