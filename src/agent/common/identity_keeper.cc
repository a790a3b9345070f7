#include "src/agent/common/identity_keeper.h"

#include <utility>

namespace muster::agent {
namespace {

constexpr size_t kStackBytes = 256 * 1024;

}  // namespace

IdentityKeeper::IdentityKeeper(uv_loop_t* loop, store::IdentityFile* file,
                               store::IdentityRecord record, absl::Status saved, FolderWatch* watch)
    : file_(file),
      wanted_(std::move(record)),
      watch_(*watch),
      timer_(loop),
      save_status_(std::move(saved)) {
  uv_async_init(loop, &done_, OnSaved);
  done_.data = this;
  // This handle alone must not keep the loop running.
  uv_unref(reinterpret_cast<uv_handle_t*>(&done_));
  watch_.Note(FolderWatch::kIdentity, save_status_);
  if (save_status_.ok()) {
    saved_ = wanted_;
  } else {
    RetryLater();
  }
}

void IdentityKeeper::SetPeers(std::vector<Address> peers) {
  if (closing_) return;
  if (peers.size() > store::IdentityRecord::kPeersMax) {
    peers.resize(store::IdentityRecord::kPeersMax);
  }
  if (peers == wanted_.peers) return;
  wanted_.peers = std::move(peers);
  if (!saving_) BeginSave();
}

void IdentityKeeper::SetTags(const wire::Tags& configured, const wire::Tags& set) {
  if (closing_ || (configured == wanted_.tags && set == wanted_.set_tags)) return;
  wanted_.tags = configured;
  wanted_.set_tags = set;
  if (!saving_) BeginSave();
}

void IdentityKeeper::RaiseEpoch(uint64_t epoch) {
  if (closing_ || epoch <= wanted_.epoch) return;
  wanted_.epoch = epoch;
  if (!saving_) BeginSave();
}

void IdentityKeeper::Save(std::function<void(const absl::Status&)> saved) {
  if (closing_) return;
  on_saved_ = std::move(saved);
  saved_ = store::IdentityRecord();  // so that a failed save is tried again
  if (!saving_) BeginSave();
}

void IdentityKeeper::RetryLater() {
  timer_.Start(kSaveEveryMs, [this] {
    if (!saving_ && is_dirty()) BeginSave();
  });
}

void IdentityKeeper::BeginSave() {
  timer_.Stop();
  saving_ = true;
  being_saved_ = wanted_;
  uv_ref(reinterpret_cast<uv_handle_t*>(&done_));
  uv_thread_options_t options{};
  options.flags = UV_THREAD_HAS_STACK_SIZE;
  options.stack_size = kStackBytes;
  if (const int error = uv_thread_create_ex(&thread_, &options, RunSave, this); error != 0) {
    save_status_ = absl::ResourceExhaustedError(uv_strerror(error));
    EndSave();
  }
}

void IdentityKeeper::RunSave(void* arg) {
  auto* self = static_cast<IdentityKeeper*>(arg);
  self->save_status_ = self->file_->Save(self->being_saved_);
  uv_async_send(&self->done_);
}

void IdentityKeeper::OnSaved(uv_async_t* async) {
  auto* self = static_cast<IdentityKeeper*>(async->data);
  if (!self->saving_) return;
  uv_thread_join(&self->thread_);
  self->EndSave();
}

void IdentityKeeper::EndSave() {
  saving_ = false;
  uv_unref(reinterpret_cast<uv_handle_t*>(&done_));
  if (save_status_.ok()) saved_ = being_saved_;
  watch_.Note(FolderWatch::kIdentity, save_status_);
  const bool changed_meanwhile = is_dirty() && save_status_.ok();
  if (changed_meanwhile) {
    BeginSave();
  } else if (closing_) {
    CloseHandles();
  } else {
    if (is_dirty()) RetryLater();
    if (on_saved_) std::exchange(on_saved_, nullptr)(save_status_);
  }
}

void IdentityKeeper::Close(std::function<void()> closed) {
  closing_ = true;
  closed_ = std::move(closed);
  if (saving_) return;
  if (is_dirty()) {
    BeginSave();
  } else {
    CloseHandles();
  }
}

void IdentityKeeper::CloseHandles() {
  timer_.Close();
  uv_close(reinterpret_cast<uv_handle_t*>(&done_), OnClosed);
}

void IdentityKeeper::OnClosed(uv_handle_t* handle) {
  auto* self = static_cast<IdentityKeeper*>(handle->data);
  const std::function<void()> closed = std::move(self->closed_);
  closed();
}

}  // namespace muster::agent
