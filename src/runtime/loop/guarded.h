#pragma once

#include <mutex>
#include <utility>

namespace muster::runtime {

// A value that one thread hands to another. Any thread may call any method.
template <typename T>
class Guarded {
 public:
  explicit Guarded(T value = T()) : value_(std::move(value)) {}

  T Get() const {
    const std::lock_guard held(mutex_);
    return value_;
  }
  // Returns the value that was there.
  T Exchange(T value) {
    const std::lock_guard held(mutex_);
    return std::exchange(value_, std::move(value));
  }

 private:
  mutable std::mutex mutex_;
  T value_;
};

}  // namespace muster::runtime
