#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/agent/common/delayed_writer.h"
#include "src/agent/common/folder_watch.h"
#include "src/api/schema/json.h"

namespace muster::agent {

// The services of this host as services.json in the data folder has them.
struct SavedServices {
  struct Entry {
    std::string name;
    int64_t port = 0;
    std::string owner;  // "config", "api" or "program"
    std::string check;
    int64_t every_ms = 0;
    std::string status;  // up, draining, down
    std::string reason;
    int64_t since_us = 0;  // wall clock
    api::StringMap tags;
    std::string json = {};  // the whole entry as it was read, also with fields of a later version
    MUSTER_JSON_FIELDS(name, port, owner, check, every_ms, status, reason, since_us, tags)
  };
  int64_t saved_us = 0;      // wall clock
  bool has_stopped = false;  // the agent stopped on purpose, and has said so to all members
  std::vector<Entry> services;
  std::vector<std::string> unread = {};  // whole entries that only a later version understands
  MUSTER_JSON_FIELDS(saved_us, has_stopped, services)
};

// Reads this file, and keeps it up to date.
class ServiceFile {
 public:
  // A save that is not urgent waits so long, because a service can change its status all the time.
  static constexpr uint64_t kPauseMs = DelayedWriter::kPauseMs;

  ServiceFile(uv_loop_t* loop, const std::string& folder, FolderWatch* watch)
      : writer_(loop, folder + "/services.json", watch, FolderWatch::kServices) {}
  ServiceFile(const ServiceFile&) = delete;
  ServiceFile& operator=(const ServiceFile&) = delete;

  // Waits for the disk, so call it before the loop runs. Without a file, the result is empty. Skips
  // unknown fields.
  absl::StatusOr<SavedServices> Read() const;
  // Writes `json` of each entry back, with the present values in it.
  void Save(const SavedServices& services, bool is_urgent);
  // As in DelayedWriter.
  void Flush(std::function<void(bool clean)> done) { writer_.Flush(std::move(done)); }
  void Close(std::function<void(bool clean)> done) { writer_.Close(std::move(done)); }

 private:
  DelayedWriter writer_;
};

}  // namespace muster::agent
