#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "src/cli/ask/commands.h"
#include "src/cli/command_line.h"
#include "src/cli/help.h"

namespace muster::cli {
namespace {

struct PrintedPage {
  ExitCode exit = ExitCode::kOk;
  std::string data, talk;
};

PrintedPage PrintMan(const ManOptions& options) {
  PrintedPage printed;
  Output output({}, {}, [&printed](Output::Stream stream, std::string_view text) {
    (stream == Output::Stream::kData ? printed.data : printed.talk) += text;
    return true;
  });
  printed.exit = RunMan(output, options);
  return printed;
}

// What roff shows of this text.
std::string Shown(const std::string& text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size() && text[i + 1] == '-') continue;
    out += text[i];
  }
  return out;
}

TEST(ManPageTest, EveryPageHasItsCommandAndFlags) {
  GlobalOptions global;
  const std::vector<OptionDef> globals = GlobalDefs(&global);
  const std::string program = Shown(PrintMan({}).data);
  for (const CommandDef& command : CommandDefs()) {
    std::vector<std::string> words;
    if (!command.group().empty()) words.push_back(command.group());
    words.push_back(command.word());
    const PrintedPage page = PrintMan({words});
    EXPECT_EQ(page.exit, ExitCode::kOk) << page.talk;
    const std::string shown = Shown(page.data);
    EXPECT_NE(shown.find(std::string("\\fBmuster ") + command.text.name + "\\fR"),
              std::string::npos)
        << shown;
    EXPECT_NE(program.find(command.text.summary), std::string::npos) << command.text.name;
    for (const std::vector<OptionDef>& defs : {command.options, globals}) {
      for (const OptionDef& def : defs) {
        if (def.is_positional()) continue;
        EXPECT_NE(shown.find(def.help), std::string::npos) << command.text.name << def.flag();
      }
    }
  }
}

TEST(ManPageTest, TextCannotBecomeARequest) {
  const CommandText text = {"odd", "", "a-b", "  .. 'x' \\ y\n",
                            "'odd' begins.\n.so /etc/passwd\n"};
  const std::string page = ManPage({text, RunDoctor}, {});
  EXPECT_NE(page.find("\n  .. 'x' \\e y\n"), std::string::npos) << page;
  EXPECT_NE(page.find("\n\\&'odd' begins.\n\\&.so /etc/passwd\n"), std::string::npos) << page;
  EXPECT_NE(page.find("muster\\-odd \\- a\\-b\n"), std::string::npos) << page;
}

TEST(ManPageTest, AllPagesAreWritten) {
  char path[] = "/tmp/muster-man-XXXXXX";
  const std::string folder = mkdtemp(path);
  EXPECT_EQ(PrintMan({{}, folder}).exit, ExitCode::kOk);
  size_t files = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    std::ifstream file(entry.path());
    const std::string all(std::istreambuf_iterator<char>(file), {});
    EXPECT_TRUE(all.starts_with(".TH ")) << entry.path();
    ++files;
  }
  EXPECT_EQ(files, CommandDefs().size() + 1);
  EXPECT_TRUE(std::filesystem::exists(folder + "/muster-keys-list.1"));
  std::filesystem::remove_all(folder);
  const PrintedPage gone = PrintMan({{}, folder});
  EXPECT_EQ(gone.exit, ExitCode::kError);
  EXPECT_NE(gone.talk.find("cannot write " + folder + "/muster.1"), std::string::npos) << gone.talk;
}

TEST(ManPageTest, UnknownCommandsAreRefused) {
  const PrintedPage printed = PrintMan({{"keys", "lst"}});
  EXPECT_EQ(printed.exit, ExitCode::kUsage);
  EXPECT_NE(printed.talk.find("did you mean 'keys list'?"), std::string::npos) << printed.talk;
}

}  // namespace
}  // namespace muster::cli
