#include "src/agent/common/print_failure.h"

#include "src/base/error.h"
#include "src/base/manual_link.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/log_writer.h"
#include "src/runtime/programs/journal.h"

namespace muster::agent {

void PrintFailure(const absl::Status& status, bool with_link) {
  const Error error = Error::Of(status);
  runtime::LogWriter::StandardError().Write(runtime::WithJournalPriority(
      runtime::kJournalError,
      member::FormatFailure(error) + (with_link ? ErrorLinkLine(error) : "")));
}

}  // namespace muster::agent
