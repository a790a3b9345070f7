#include "src/agent/start/service_manager.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

namespace muster::agent {

bool HasServiceManager() { return std::getenv("NOTIFY_SOCKET") != nullptr; }

bool IsStandardErrorTheJournal() {
  // DEVICE:INODE. A child whose standard error goes elsewhere inherits the variable, too.
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat own = {};
  return stream != nullptr && fstat(STDERR_FILENO, &own) == 0 &&
         std::to_string(own.st_dev) + ":" + std::to_string(own.st_ino) == stream;
}

}  // namespace muster::agent
