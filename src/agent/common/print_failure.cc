#include "src/agent/common/print_failure.h"

#include "src/base/error.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/log_writer.h"

namespace muster::agent {

void PrintFailure(const absl::Status& status) {
  runtime::LogWriter::StandardError().Write(member::FormatFailure(Error::Of(status)));
}

}  // namespace muster::agent
