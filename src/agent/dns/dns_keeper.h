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

// The agent's DNS service. It owns the DNS server, and copies changes of members and services into
// the NameTable from which the server responds. The updates need no timer, so they never wake an
// idle agent.
//
// The owner must call Start(), and then OnEvent() for each membership event. After destruction, the
// event loop must run one more iteration to free the libuv handles.
class DnsKeeper : public api::Dns {
 public:
  // The objects that provide the member and service data. They must outlive the DnsKeeper.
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
  // Updates the DNS entry of the member that `event` is about. Call it for every event that the
  // runtime::Driver emits.
  void OnEvent(const core::Event& event);
  void Close();

  // A restart uses sockets() and SetPaused() to hand the DNS sockets over to the new binary.
  dns::Server::Sockets sockets() const { return server_.sockets(); }
  void SetPaused(bool is_paused) { server_.SetPaused(is_paused); }

  // ---- api::Dns ----
  State state() const override;
  void Examine(Examined done) override;

 private:
  // Polls for changes that OnEvent() does not receive, such as the service list becoming
  // synchronized. It runs in every event loop iteration, so it must be cheap.
  void Refresh();
  void UpdateListFreshness(bool has_changed);
  // Copies a member's current state into the name table. Returns false, and changes nothing, if the
  // member is known but not yet visible in the member list, which happens after this agent
  // restarts.
  bool Update(const HostId& id);
  void UpdateAll();

  dns::Settings settings_;
  const Sources sources_;
  NameTable table_;
  dns::Server server_;
  DnsDoctor doctor_;
  runtime::Handle<uv_prepare_t> each_turn_;
  // The members that were known before this agent restarted, and are not yet visible in its member
  // list.
  std::vector<HostId> awaited_;
  uint64_t version_ = 0;  // the version of the member list at the last refresh
  // The event loop time at which Refresh() last retried Update() for the members in `awaited_`.
  uint64_t reviewed_ms_ = 0;
  bool is_complete_ = false;
  bool is_doubtful_ = false;
};

// Checks that this process could serve DNS at `wanted.address`. The agent calls this before a
// restart, because the new binary would exit if it could not bind that address. `running` is the
// DNS address in use, which is unset if DNS is off.
absl::Status TryDnsAddress(uv_loop_t* loop, const dns::Settings& wanted, const Address& running);

}  // namespace muster::agent
