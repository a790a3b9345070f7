#include "src/runtime/programs/journal.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

namespace muster::runtime {

bool IsStandardErrorTheJournal() {
  // Compare the variable's DEVICE:INODE with standard error, because a child process inherits the
  // variable even if its standard error is redirected.
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat own = {};
  return stream != nullptr && fstat(STDERR_FILENO, &own) == 0 &&
         std::to_string(own.st_dev) + ":" + std::to_string(own.st_ino) == stream;
}

std::string WithJournalPriority(std::string_view priority, std::string_view lines) {
  static const bool is_journal = IsStandardErrorTheJournal();
  if (!is_journal) return std::string(lines);
  std::string text;
  for (const char c : lines) {
    if (text.empty() || text.back() == '\n') text += priority;
    text += c;
  }
  return text;
}

}  // namespace muster::runtime
