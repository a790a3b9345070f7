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

// A bounded queue from our threads to those of another program. Writers never wait: if it is full,
// one marker replaces all that it holds. Any thread may call any method.
template <typename T>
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

  // Readable while an item waits. -1: the system has none.
  int fd() const { return fd_; }
  uint64_t overflows() const {
    const std::lock_guard held(mutex_);
    return overflows_;
  }

  // After the last item, all others are dropped, and Take() does not wait any more.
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

  // Waits at most `ms`; below 0, without a limit.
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

  mutable std::mutex mutex_;  // for all that follows
  std::condition_variable filled_;
  std::deque<std::pair<T, size_t>> items_;  // with their bytes
  size_t bytes_ = 0;
  uint64_t overflows_ = 0;
  bool is_over_ = false;
};

}  // namespace muster::runtime
