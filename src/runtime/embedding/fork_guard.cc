#include "src/runtime/embedding/fork_guard.h"

#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <mutex>
#include <vector>

namespace muster::runtime {
namespace {

struct Guards {
  std::mutex mutex;  // held during a fork()
  std::vector<const ForkGuard*> all;
};

// Never destroyed: members may still run while the program exits.
Guards& TheGuards() {
  static Guards* const guards = new Guards;
  return *guards;
}

void CloseInChild() {
  Guards& guards = TheGuards();
  for (const ForkGuard* guard : guards.all) guard->CloseAll();
  guards.all.clear();
  guards.mutex.unlock();
}

}  // namespace

ForkGuard::Descriptor ForkGuard::Descriptor::Of(int fd) {
  struct stat info {};
  return fstat(fd, &info) == 0 ? Descriptor{fd, info.st_dev, info.st_ino} : Descriptor();
}

ForkGuard::ForkGuard() {
  Guards& guards = TheGuards();
  [[maybe_unused]] static const int registered = pthread_atfork(
      [] { TheGuards().mutex.lock(); }, [] { TheGuards().mutex.unlock(); }, CloseInChild);
  const std::lock_guard held(guards.mutex);
  guards.all.push_back(this);
}

ForkGuard::~ForkGuard() {
  const std::lock_guard held(TheGuards().mutex);
  std::erase(TheGuards().all, this);
}

void ForkGuard::Watch(const Driver* driver, int lock) {
  driver_ = driver;
  lock_ = lock;
  Look();
  each_turn_.Open(this, uv_prepare_init, driver->loop());
  uv_prepare_start(each_turn_.get(),
                   [](uv_prepare_t* turn) { static_cast<ForkGuard*>(turn->data)->Look(); });
}

// Updates the guarded descriptors, because the driver replaces its sockets when it adds IPv6.
void ForkGuard::Look() {
  const Driver::Sockets sockets = driver_->sockets();
  const Address bound = driver_->bound();
  if (bound == bound_ && sockets.udp == held_[0].fd && sockets.tcp == held_[1].fd) return;
  bound_ = bound;
  const std::lock_guard held(TheGuards().mutex);
  held_ = {Descriptor::Of(sockets.udp), Descriptor::Of(sockets.tcp), Descriptor::Of(lock_)};
}

void ForkGuard::CloseAll() const {
  for (const Descriptor& each : held_) {
    if (each.fd >= 0 && Descriptor::Of(each.fd) == each) close(each.fd);
  }
}

}  // namespace muster::runtime
