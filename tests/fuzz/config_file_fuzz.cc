// The config file of the agent. The input is the file.

#include <sys/mman.h>
#include <unistd.h>

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "src/base/check.h"
#include "src/cli/command_line.h"
#include "src/cli/settings/config_file.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/showable.h"

namespace muster::cli {
namespace {

// Writes a file in memory, and returns its path.
std::string WriteFile(std::string_view text) {
  static const int fd = memfd_create("config", MFD_CLOEXEC);
  MUSTER_CHECK(fd >= 0 && ftruncate(fd, 0) == 0);
  MUSTER_CHECK(pwrite(fd, text.data(), text.size(), 0) == static_cast<ssize_t>(text.size()));
  return "/proc/self/fd/" + std::to_string(fd);
}

// An error names the problem and the remedy.
void CheckFailure(const Failure& failure) {
  MUSTER_CHECK(failure.exit == ExitCode::kUsage);
  MUSTER_CHECK(!failure.what.empty() && !failure.remedy.empty());
  MUSTER_CHECK(IsShowable(FormatFailure(failure)));
}

void Try(std::string_view text) {
  const std::string path = WriteFile(text);
  const Result<ConfigFile> file = ReadConfigFile(path);
  if (!file.ok()) return CheckFailure(file.failure());
  int line = 1;
  for (const ConfigItem& item : file->items) {
    MUSTER_CHECK(item.is_list || item.values.size() == 1);
    MUSTER_CHECK(item.line >= line);
    line = item.line;
  }
  const Parsed parsed =
      ParseCommandLine({{"agent", "--config=" + path},
                        [](const std::string&) { return std::optional<std::string>(); },
                        [](const std::string& relative) { return relative; }});
  MUSTER_CHECK(!std::holds_alternative<std::string>(parsed));
  if (const auto* failure = std::get_if<Failure>(&parsed)) CheckFailure(*failure);
}

}  // namespace
}  // namespace muster::cli

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::cli::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
