#pragma once

#include <sys/eventfd.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

namespace muster::runtime {

// A bounded, thread-safe queue from the library to the host application. Writers never block: if
// the queue is full, its contents are replaced by one overflow marker.
template <typename T>
// A bounded, thread-safe queue from the library to the host application. Push() never waits for the
// reader, so a slow application cannot stall the event loop. If the queue is full, its contents are
// replaced by the `marker` item given to the constructor, which the reader must treat as a sign of
// lost items.
class Mailbox {
 public:
  struct Limits {
    size_t count = 0;
    size_t bytes = 0;
  };

  Mailbox(const Limits& limits, T marker) : limits_(limits), marker_(std::move(marker)) {}
  ~Mailbox() {
    if (fd_ >= 0) close(fd_);
  }

  // Returns an eventfd that is readable while the queue has items, or -1 if its creation failed.
  int fd() const { return fd_; }
  uint64_t overflows() const {
    const std::lock_guard held(mutex_);
    return overflows_;
  }

  // Appends `item`, whose size is `bytes`. If `is_last` is true, the queue is closed: later items
  // are dropped, and Take() no longer blocks.
  void Push(T item, size_t bytes, bool is_last = false) {
    const std::lock_guard held(mutex_);
    if (is_over_) return;
    is_over_ = is_last;
    if (items_.empty()) eventfd_write(fd_, 1);
    if (!is_last && (items_.size() >= limits_.count || bytes_ + bytes > limits_.bytes)) {
      ++overflows_;
      items_.clear();
      items_.emplace_back(marker_, 0);
      bytes_ = 0;
    }
    items_.emplace_back(std::move(item), bytes);
    bytes_ += bytes;
    is_last ? filled_.notify_all() : filled_.notify_one();
  }

  // Removes the oldest item. Waits up to `ms` for one, or indefinitely if `ms` is negative.
  std::optional<T> Take(int ms) {
    std::unique_lock held(mutex_);
    const auto has_news = [this] { return is_over_ || !items_.empty(); };
    if (ms < 0) filled_.wait(held, has_news);
    if (ms > 0) filled_.wait_for(held, std::chrono::milliseconds(ms), has_news);
    if (items_.empty()) return std::nullopt;
    std::optional<T> first = std::move(items_.front().first);
    bytes_ -= items_.front().second;
    items_.pop_front();
    if (eventfd_t count = 0; items_.empty()) eventfd_read(fd_, &count);
    return first;
  }

 private:
  const Limits limits_;
  const T marker_;
  const int fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

  mutable std::mutex mutex_;  // guards the fields below
  std::condition_variable filled_;
  std::deque<std::pair<T, size_t>> items_;  // each item with its size in bytes
  size_t bytes_ = 0;
  uint64_t overflows_ = 0;
  bool is_over_ = false;
};

}  // namespace muster::runtime
