#include "src/agent/keys/key_keeper.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"

namespace muster::agent {

KeyKeeper::KeyKeeper(uv_loop_t* loop, KeyFile file, seal::KeyRing ring)
    : file_(std::move(file)), ring_(std::move(ring)), pool_(loop) {}

void KeyKeeper::Change(std::function<absl::Status(seal::KeyRing* ring)> change, Done done) {
  requests_.push_back({std::move(change), std::move(done)});
  Begin();
}

void KeyKeeper::Reload(Done done) {
  requests_.push_back({nullptr, std::move(done)});
  Begin();
}

void KeyKeeper::Begin() {
  if (is_busy_ || requests_.empty()) return;
  is_busy_ = true;
  const Request request = std::move(requests_.front());
  requests_.pop_front();
  const bool is_change = request.change != nullptr;
  auto next = std::make_shared<absl::StatusOr<seal::KeyRing>>(ring_.Copy());
  if (is_change) {
    const absl::Status changed = request.change(&**next);
    if (!changed.ok()) *next = changed;
  }
  // Also a refused change takes this way, so that `done` always runs later.
  pool_.Push(
      [this, is_change, next] {
        if (!is_change) {
          *next = file_.Read();
          if (next->ok() && (*next)->empty() && !ring_.empty()) {
            *next = absl::NotFoundError(absl::StrCat("there is no file ", file_.path()));
          }
        } else if (next->ok()) {
          const absl::Status written = file_.Write(**next);
          if (!written.ok()) *next = written;
        }
      },
      [this, next, done = request.done] {
        const absl::Status status = next->status();
        if (status.ok()) ring_ = *std::move(*next);
        is_busy_ = false;
        done(status);
        Begin();
      });
}

}  // namespace muster::agent
