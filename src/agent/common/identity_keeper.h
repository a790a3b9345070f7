#pragma once

#include <uv.h>

#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/folder_watch.h"
#include "src/base/address.h"
#include "src/runtime/loop/timer.h"
#include "src/store/disk/identity_file.h"
#include "src/wire/message.h"

namespace muster::agent {

// Saves changes of the identity file while the agent runs. The loop never waits for the disk: each
// save has its own short-lived thread, so an idle agent has only one thread. Each change is saved
// at once. On a full or read-only disk, the agent runs on with what it has in memory. The keeper
// logs that once, and tries again every kSaveEveryMs.
//
// Use it only on the loop's thread. `file` must outlive it, and nothing else may use `file`.
class IdentityKeeper {
 public:
  static constexpr uint64_t kSaveEveryMs = 5000;

  // `saved`: whether `record` is on disk already.
  IdentityKeeper(uv_loop_t* loop, store::IdentityFile* file, store::IdentityRecord record,
                 absl::Status saved, FolderWatch* watch);
  IdentityKeeper(const IdentityKeeper&) = delete;
  IdentityKeeper& operator=(const IdentityKeeper&) = delete;

  // The peers to contact after a restart.
  void SetPeers(std::vector<Address> peers);
  // The tags to have after a restart: `configured`, unless flags or config file then name others,
  // and over them those that users have set.
  void SetTags(const wire::Tags& configured, const wire::Tags& set);
  // Lower epochs are ignored.
  void RaiseEpoch(uint64_t epoch);
  const store::IdentityRecord& record() const { return wanted_; }
  // Saves now, even without a change. `saved` gets the result, on the loop. It never runs if the
  // keeper closes first. One call at a time.
  void Save(std::function<void(const absl::Status&)> saved);

  // Saves the last changes, and closes. `closed` runs later, on the loop.
  void Close(std::function<void()> closed);

 private:
  static void RunSave(void* self);
  static void OnSaved(uv_async_t* async);
  static void OnClosed(uv_handle_t* handle);
  bool is_dirty() const { return !(wanted_ == saved_) || !save_status_.ok(); }
  void BeginSave();
  void EndSave();
  void RetryLater();
  void CloseHandles();

  store::IdentityFile* file_;
  store::IdentityRecord wanted_;
  store::IdentityRecord saved_;  // empty: the version on disk is of an earlier run
  FolderWatch& watch_;
  runtime::Timer timer_;  // active only after an error
  uv_async_t done_;
  bool saving_ = false;
  uv_thread_t thread_{};
  store::IdentityRecord being_saved_;  // only the thread uses this until it ends
  absl::Status save_status_;           // only the thread uses this until it ends
  std::function<void(const absl::Status&)> on_saved_;
  std::function<void()> closed_;
  bool closing_ = false;
};

}  // namespace muster::agent
