// The part of RunningAgent that answers `muster doctor`.

#include <algorithm>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "src/agent/restart_checks.h"
#include "src/agent/running_agent.h"
#include "src/member/keys/key_settings.h"
#include "src/seal/cluster_key.h"

namespace muster::agent {

struct RunningAgent::ExaminedFiles : CurrentFiles {
  bool is_config_pipe = false;  // a pipe can be read only once
  absl::StatusOr<seal::KeyRing> ring;
  absl::Status next_keys;  // whether the next start could read its keys
};

void RunningAgent::Examine(api::Dns::Examined done) {
  // Both parts run concurrently, because each can wait for a disk.
  const auto checks = std::make_shared<std::vector<api::Dns::Check>>();
  const auto finish = [checks, open = std::make_shared<int>(2), done = std::move(done)] {
    if (--*open == 0) done(*checks);
  };
  handlers_->Examine([this, checks, finish](std::vector<api::Dns::Check> found) {
    for (const api::Dns::Check& check : member_.services().Examine()) found.push_back(check);
    if (const auto check = binding_->Examine()) found.push_back(*check);
    for (const api::Dns::Check& check : listeners_.Examine()) found.push_back(check);
    checks->insert(checks->begin(), found.begin(), found.end());
    finish();
  });
  examiners_.emplace_back([this, checks, finish](const ReloadRecord::Present& present) {
    if (const auto check = reloads_.Examine(present)) checks->push_back(*check);
    finish();
  });
  if (examiners_.size() == 1) ExamineFiles();
}

void RunningAgent::ExamineFiles() {
  const auto read = [config = config_, running = settings_, datastore = first_datastore_] {
    ExaminedFiles files{ReadCurrentFiles(config, running, datastore), false, seal::KeyRing(), {}};
    std::error_code ignored;
    files.is_config_pipe = std::filesystem::is_other(config.config_file, ignored);
    seal::KeyId replacement = 0;
    files.ring = member::ReadKeyFile(running.keys.file, running.keys.is_default_file, &replacement);
    const member::KeySettings& next = files.settings.ok() ? files.settings->keys : running.keys;
    files.next_keys = member::ReadKeys(next).status();
    files.next_keys.Update(CheckKeepsEncryption(next));
    return files;
  };
  const auto answer = [this](const ReloadRecord::Present& present) {
    for (const auto& examiner : std::exchange(examiners_, {})) examiner(present);
  };
  disk_.Ask(read, [this, answer](const Error& unread, const ExaminedFiles& files) {
    const bool was_rejected = reloads_.state().has_restart_failed;
    ReloadRecord::Present present;
    if (!unread.ok()) {
      present.reload = unread.At("cannot read the configuration files");
      if (was_rejected) present.restart = present.reload;
      return answer(present);
    }
    present = CompareFiles(files);
    if (!was_rejected) return answer(present);
    CheckNextStart(&retrial_, [answer, present](const auto& version, const auto&) {
      ReloadRecord::Present complete = present;
      complete.restart = Error::Of(version.status());
      answer(complete);
    });
  });
}

ReloadRecord::Present RunningAgent::CompareFiles(const ExaminedFiles& files) {
  ReloadRecord::Present present;
  absl::Status reload = files.access.status();
  if (files.settings.ok()) {
    reload.Update(member_.services().CanConfigure(files.settings->services));
    present.needs_reload = ReloadableDifferences(applied_, files.config);
  } else if (config_.reload && (!files.is_config_pipe || reloads_.state().has_reload_failed)) {
    reload.Update(files.settings.status());
  }
  reload.Update(files.datastore);
  present.reload = Error::Of(reload);
  if (files.settings.ok() || !config_.reload) present.needs_restart = PendingChanges(files);
  if (listeners_.NeedsReload(files)) {
    present.needs_reload.emplace_back("the tokens or the certificate");
  }
  present.secrets = Error::Of(files.datastore);

  member::OwnKeys& keys = member_.own_keys();
  const bool is_reported = !keys.state().error.ok();  // by the encryption check
  if (is_encrypting() && !is_reported && !files.next_keys.ok()) {
    present.secrets = Error::Of(files.next_keys);
  }
  if (!files.ring.ok()) return present;
  if (std::ranges::equal(files.ring->keys(), keys.ring().keys(), {}, &seal::ClusterKey::id,
                         &seal::ClusterKey::id)) {
    keys.ClearError();
  } else if (!files.ring->empty()) {
    present.needs_reload.emplace_back("the key file");
  }
  return present;
}

}  // namespace muster::agent
