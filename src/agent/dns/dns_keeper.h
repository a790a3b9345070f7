#pragma once

#include <uv.h>

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/dns/dns_doctor.h"
#include "src/agent/dns/name_table.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/parts.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/core/node.h"
#include "src/dns/server.h"
#include "src/dns/settings.h"
#include "src/member/services/service_keeper.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/handle.h"

namespace muster::agent {

// The DNS server of an agent, and the table from which it answers. It causes no wake-up. After its
// end, the loop must turn once more.
class DnsKeeper : public api::Dns {
 public:
  // All three must outlive it.
  struct Sources {
    const runtime::Driver* driver = nullptr;
    const api::Backend* backend = nullptr;
    member::ServiceKeeper* services = nullptr;
  };
  DnsKeeper(dns::Settings settings, Sources sources);
  ~DnsKeeper() override { Close(); }

  // As dns::Server::Open.
  absl::Status Start(dns::Server::Sockets taken_over);
  // For the driver.
  void OnEvent(const core::Event& event);
  void Close();

  // For a restart.
  dns::Server::Sockets sockets() const { return server_.sockets(); }
  void SetPaused(bool is_paused) { server_.SetPaused(is_paused); }

  // ---- api::Dns ----
  State state() const override;
  void Examine(Examined done) override;

 private:
  // Reads what no event tells. Runs in each turn of the loop, so it is cheap unless that changed.
  void Refresh();
  void RefreshStanding(bool has_changed);
  // False: the member is of the last run, and users do not see it yet.
  bool Update(const HostId& id);
  void UpdateAll();

  dns::Settings settings_;
  const Sources sources_;
  NameTable table_;
  dns::Server server_;
  DnsDoctor doctor_;
  runtime::Handle<uv_prepare_t> each_turn_;
  std::vector<HostId> awaited_;  // in the table, but not shown
  uint64_t version_ = 0;         // of the members, at the last refresh
  uint64_t reviewed_ms_ = 0;     // the loop's time
  bool is_complete_ = false;
  bool is_doubtful_ = false;
};

// Whether this process could listen where `wanted` says. `running` is unset if DNS is off. A
// restart asks first, because the next program would end with this error.
absl::Status TryDnsAddress(uv_loop_t* loop, const dns::Settings& wanted, const Address& running);

}  // namespace muster::agent
