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

// The agent's DNS service. It owns the server, and keeps its NameTable up to date without waking an
// idle loop. After its destruction, the loop must run one more iteration to release the handles.
class DnsKeeper : public api::Dns {
 public:
  // These objects must outlive the DnsKeeper.
  struct Sources {
    const runtime::Driver* driver = nullptr;
    const api::Backend* backend = nullptr;
    member::ServiceKeeper* services = nullptr;
  };
  DnsKeeper(dns::Settings settings, Sources sources);
  ~DnsKeeper() override { Close(); }

  // Fills the name table and starts serving DNS. `taken_over` holds any sockets that were inherited
  // in a restart.
  absl::Status Start(dns::Server::Sockets taken_over);
  // Call this for every event of the driver.
  void OnEvent(const core::Event& event);
  void Close();

  // A restart uses sockets() and SetPaused() to hand the DNS sockets over to the new binary.
  dns::Server::Sockets sockets() const { return server_.sockets(); }
  void SetPaused(bool is_paused) { server_.SetPaused(is_paused); }

  // ---- api::Dns ----
  State state() const override;
  void Examine(Examined done) override;

 private:
  // Polls for changes that produce no event. It runs in every loop iteration, so it must be cheap.
  void Refresh();
  void UpdateListFreshness(bool has_changed);
  // Updates a member's entry. Returns false, and changes nothing, if the node knows the member but
  // does not list it yet, as after a restart.
  bool Update(const HostId& id);
  void UpdateAll();

  dns::Settings settings_;
  const Sources sources_;
  NameTable table_;
  dns::Server server_;
  DnsDoctor doctor_;
  runtime::Handle<uv_prepare_t> each_turn_;
  std::vector<HostId> awaited_;  // members from before the restart that are not listed yet
  uint64_t version_ = 0;         // the version of the member list at the last refresh
  uint64_t reviewed_ms_ = 0;     // the loop time of the last check of `awaited_`
  bool is_complete_ = false;
  bool is_doubtful_ = false;
};

// Checks that this process could listen at the `wanted` address. A restart calls this first,
// because the new binary would exit otherwise. `running` is unset if DNS is off.
absl::Status TryDnsAddress(uv_loop_t* loop, const dns::Settings& wanted, const Address& running);

}  // namespace muster::agent
