#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/current_files.h"
#include "src/agent/dns/dns_keeper.h"
#include "src/agent/http_access_keeper.h"
#include "src/agent/restart/handover.h"
#include "src/agent/start/settings.h"
#include "src/api/access/tokens.h"
#include "src/api/server.h"
#include "src/core/node.h"
#include "src/member/member.h"

namespace muster::agent {

// The sockets on which the agent serves its clients: DNS, the API and the Consul catalog. This
// class opens them, keeps their tokens and certificate current, and passes them on at a restart.
class Listeners {
 public:
  // The pointers must outlive this object. `inherited` has the sockets of the previous program.
  Listeners(uv_loop_t* loop, const Settings* settings, member::Member* member,
            api::HttpAccess access, const Handover& inherited);

  // `options` needs only the backend and the callbacks. Call Close() even if this fails.
  absl::Status Start(api::Server::Options options);
  void OnEvent(const core::Event& event);
  void Close(const std::function<void()>& done);
  // Removes the socket files, for a process that exits without Close().
  void UnlinkSockets();

  const std::vector<std::string>& api_urls() const { return server_->urls(); }
  std::vector<api::Dns::Check> Examine() const;

  // Applies the tokens and the certificate. If they are invalid, the previous ones remain in use.
  absl::Status ReloadAccess(const CurrentFiles& files);
  bool NeedsReload(const CurrentFiles& files) const {
    return files.access.ok() && files.access_hash != access_hash_;
  }

  // ---- The steps of a restart, in order ----
  // Checks that the next program could bind the addresses that have changed.
  absl::Status TryAddresses(const Settings& wanted) const;
  // Stops serving HTTP. New clients wait in the sockets' backlogs.
  void HandOverApi(std::function<void()> done);
  void PauseDns();
  // The sockets for the next program. The descriptors of the member are unset.
  Handover sockets() const;
  // Resumes serving if the next program could not be started.
  absl::Status Reopen();

 private:
  absl::Status StartDns();
  absl::Status StartServer();

  uv_loop_t* loop_;
  const Settings& settings_;
  member::Member& member_;
  HttpAccessKeeper access_;
  size_t access_hash_;
  dns::Server::Sockets inherited_dns_;
  api::Server::Sockets api_sockets_;  // valid only while no server runs
  api::Server::Options options_;
  std::unique_ptr<DnsKeeper> dns_;  // null: off
  std::unique_ptr<api::Server> server_;
};

}  // namespace muster::agent
