#include "src/agent/http_access_keeper.h"

#include <glog/logging.h>

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/runtime/event_log.h"

namespace muster::agent {

void HttpAccessKeeper::Start(Duration period) {
  if (access_.certificate == nullptr) return;
  period_ = period;
  timer_.Repeat(static_cast<uint64_t>(period_.millis_ceil()), [this] { Warn(); });
}

absl::Status HttpAccessKeeper::Take(absl::StatusOr<api::HttpAccess> fresh) {
  if (settings_.tokens_file.empty() && settings_.certificate_file.empty()) return absl::OkStatus();
  if (!fresh.ok()) {
    const std::string detail = absl::StrCat("the previous tokens and certificate remain in use: ",
                                            fresh.status().message());
    LOG(ERROR) << runtime::DetailLine("reload.failed", detail);
    return fresh.status();
  }
  access_ = *std::move(fresh);
  LOG(INFO) << "event=reload taken=http-tokens,tls-cert";
  Warn();
  Start(period_);
  return absl::OkStatus();
}

void HttpAccessKeeper::Warn() const {
  for (const std::string& warning : HttpAccessWarnings(settings_, access_)) {
    LOG(WARNING) << runtime::DetailLine("http.access", warning);
  }
}

}  // namespace muster::agent
