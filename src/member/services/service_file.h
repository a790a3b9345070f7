#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/core/node.h"
#include "src/member/common/folder_writer.h"
#include "src/member/common/host_lines.h"
#include "src/member/model/service_directory.h"
#include "src/member/services/maintenance.h"
#include "src/model/json.h"

// The services in the data folder, for the next run. Reading waits for the disk, so do it before
// the loop runs.
namespace muster::member {

// What the saved statuses do not show. The lists contain ServiceKey::ToString().
struct SavedLifecycles {
  bool was_away = false;  // the host was in planned downtime
  std::vector<std::string> starting = {}, stopped = {}, never_up = {};
  MUSTER_JSON_FIELDS(was_away, starting, stopped, never_up)
  friend bool operator==(const SavedLifecycles&, const SavedLifecycles&) = default;
};

// The services of this host as the data folder has them: in services.json, and in extended.json,
// which older versions neither read nor change.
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
    model::StringMap tags;
    std::string json = {};  // the whole entry as it was read, also with fields of a later version
    bool is_extended = false;  // versions before 0.10.0 would misread it
    // These are copied from and to model::ServiceFields() by name.
    model::IfSet<std::string> address = {}, check_host = {}, check_ca = {}, check_status = {};
    model::IfSet<bool> check_insecure = {};
    model::IfSet<std::string> check_timeout = {};
    model::IfSet<int64_t> weight = {};
    // Versions before 0.14.0 ignore these two.
    model::IfSet<int64_t> deregister_after_ms = {};
    model::IfSet<int64_t> failed_us = {};  // when it crashed; wall clock
    // Versions before 1.1.0 ignore this.
    model::IfSet<std::string> start_period = {};
    MUSTER_JSON_FIELDS(name, port, owner, check, every_ms, status, reason, since_us, tags, address,
                       check_host, check_ca, check_status, check_insecure, check_timeout, weight,
                       deregister_after_ms, failed_us, start_period)
  };
  int64_t saved_us = 0;      // wall clock
  bool has_stopped = false;  // the agent stopped on purpose, and has said so to all members
  std::vector<Entry> services;
  std::vector<std::string> unread = {};  // whole entries that only a later version understands
  Maintenance::State maintenance = {};   // in maintenance.json, which older versions leave alone
  model::IfSet<SavedLifecycles> lifecycles = {};  // in extended.json
  MUSTER_JSON_FIELDS(saved_us, has_stopped, services, lifecycles)
};

uint16_t WeightOf(const model::IfSet<int64_t>& saved);

// Without a file, the result is empty. Skips unknown fields.
absl::StatusOr<SavedServices> ReadServices(const std::string& folder);
// Its file is read by itself, so damage to the others ends no maintenance.
absl::StatusOr<Maintenance::State> ReadMaintenance(const std::string& folder);

// If the agent stopped during planned downtime, its applications may have stopped afterwards. This
// then clears each status `up` that a health check or a reconnecting process can confirm.
void ClearStatusesAfterDowntime(SavedServices* saved);

// Writes `json` of each entry back, with the present values in it.
FolderWriter::Job WriteServices(const std::string& folder, SavedServices services);

// servers.jsonl: the servers of other members that balancers use (DOUBT.md). Those with an address
// of their own are in addressed.jsonl, which older versions do not read. Logs what cannot be read.
std::vector<model::KeptServer> ReadServers(const std::string& folder);
// Those two files, in that order. `servers_of`: what they should hold of one host.
std::vector<HostLines> ServerLists(
    const std::string& folder, const model::ServiceDirectory& services,
    const std::function<std::vector<model::KeptServer>(const HostId&)>& servers_of);

}  // namespace muster::member
