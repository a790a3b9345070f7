#include "src/agent/join_limit.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace muster::agent {

void JoinLimit::Start(runtime::Driver* driver, Duration limit,
                      std::function<void(const absl::Status& error)> expired) {
  timer_.emplace(driver->loop());
  timer_->Start(static_cast<uint64_t>(limit.millis_ceil()), [driver, limit,
                                                             expired = std::move(expired)] {
    if (driver->join_state() == core::JoinState::kJoined) return;
    const std::string error = driver->last_join_error();
    expired(absl::DeadlineExceededError(absl::StrCat(
        "could not join within ", limit.millis_ceil() / 1000.0, "s\n",
        error.empty() ? "no peer has answered" : error,
        "\ncheck that a --join peer runs with the same --cluster, and that UDP and TCP reach it")));
  });
}

}  // namespace muster::agent
