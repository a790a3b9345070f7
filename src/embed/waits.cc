#include "src/embed/waits.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"

namespace muster::embed {

void Waits::Add(int ms, Look look, Done done) {
  Wait wait{ms, timer_.now_ms(), std::move(look), std::move(done)};
  if (Try(wait)) return;
  waits_.push_back(std::move(wait));
  if (timer_.is_active()) return;
  timer_.Repeat(kLookEveryMs, [this] {
    waits_.remove_if([this](const Wait& each) { return Try(each); });
    if (waits_.empty()) timer_.Stop();
  });
}

bool Waits::Try(const Wait& wait) const {
  const bool is_late =
      wait.ms >= 0 && timer_.now_ms() - wait.since_ms >= static_cast<uint64_t>(wait.ms);
  std::optional<absl::Status> result = wait.look(is_late);
  if (!result && is_late) {
    result =
        Error(errors::kTimedOut,
              absl::StrCat("the operation did not finish within ", wait.ms, " ms"), "wait longer");
  }
  if (result) wait.done(*result);
  return result.has_value();
}

}  // namespace muster::embed
