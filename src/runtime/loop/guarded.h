#pragma once

#include <mutex>
#include <utility>

namespace muster::runtime {

// A mutex-protected value for passing data between threads. All methods are thread-safe.
template <typename T>
class Guarded {
 public:
  explicit Guarded(T value = T()) : value_(std::move(value)) {}

  T Get() const {
    const std::lock_guard held(mutex_);
    return value_;
  }
  // Stores `value`, and returns the previous value.
  T Exchange(T value) {
    const std::lock_guard held(mutex_);
    return std::exchange(value_, std::move(value));
  }

 private:
  mutable std::mutex mutex_;
  T value_;
};

}  // namespace muster::runtime
