#include "src/agent/listeners.h"

#include <glog/logging.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <utility>

#include "src/agent/restart_checks.h"
#include "src/base/status_macros.h"
#include "src/dns/server.h"
#include "src/runtime/event_log.h"
#include "src/runtime/sockaddr.h"

namespace muster::agent {
namespace {

// Creates the folder of the spare socket, and the one above. The server reports errors.
void MakeFoldersOf(const std::string& socket_path) {
  const std::filesystem::path folder = std::filesystem::path(socket_path).parent_path();
  for (const std::filesystem::path& each : {folder.parent_path(), folder}) {
    mkdir(each.c_str(), 0755);
  }
}

}  // namespace

Listeners::Listeners(uv_loop_t* loop, const Settings* settings, member::Member* member,
                     api::HttpAccess access, const Handover& inherited)
    : loop_(loop),
      settings_(*settings),
      member_(*member),
      access_(loop, settings->http, std::move(access)),
      access_hash_(HashAccessFiles(settings->http)),
      inherited_dns_{inherited.dns_udp, inherited.dns_tcp},
      api_sockets_{inherited.api, inherited.http, inherited.api_read, inherited.consul_http} {}

absl::Status Listeners::Start(api::Server::Options options) {
  options_ = std::move(options);
  MUSTER_RETURN_IF_ERROR(StartDns());
  MUSTER_RETURN_IF_ERROR(StartServer());
  access_.Start();
  if (const Address& address = settings_.http.consul_address; address.is_set()) {
    LOG(INFO) << "event=consul.serving address=" << address.ToString()
              << " datacenter=" << settings_.http.consul_datacenter;
  }
  return absl::OkStatus();
}

absl::Status Listeners::StartDns() {
  if (!settings_.dns.address.is_set()) {
    // Clients would wait there for ever.
    for (const int fd : {inherited_dns_.udp, inherited_dns_.tcp}) {
      if (fd >= 0) close(fd);
    }
    return absl::OkStatus();
  }
  dns_ = std::make_unique<DnsKeeper>(
      settings_.dns, DnsKeeper::Sources{&member_.driver(), options_.backend, &member_.services()});
  options_.backend->set_dns(dns_.get());
  return dns_->Start(inherited_dns_);
}

absl::Status Listeners::StartServer() {
  api::Server::Options options = options_;
  // If the previous program used the spare socket, clients wait there.
  const std::string& spare = settings_.spare_socket_path;
  const bool is_at_spare = !spare.empty() && runtime::UnixPathOf(api_sockets_.unix_socket) == spare;
  options.socket_path = is_at_spare ? spare : settings_.socket_path;
  options.socket_group = settings_.socket_group;
  options.http = settings_.http.address;
  options.consul_http = settings_.http.consul_address;
  options.consul_datacenter = settings_.http.consul_datacenter;
  options.access = access_.access();
  options.taken_over = api_sockets_;
  absl::StatusOr<std::unique_ptr<api::Server>> server = api::Server::Start(options);
  if (!server.ok() && !member_.identity().saved.ok() && !spare.empty()) {
    // A read-only folder takes no socket, but `muster status` must be able to say so.
    options.socket_path = spare;
    options.taken_over = {};
    MakeFoldersOf(spare);
    server = api::Server::Start(std::move(options));
  }
  MUSTER_ASSIGN_OR_RETURN(server_, std::move(server));
  if (const std::string warning = server_->warning(); !warning.empty()) {
    LOG(WARNING) << runtime::DetailLine("start.warning", warning);
  }
  return absl::OkStatus();
}

void Listeners::OnEvent(const core::Event& event) {
  if (dns_ != nullptr) dns_->OnEvent(event);
}

void Listeners::Close(const std::function<void()>& done) {
  const auto close_dns = [this, done] {
    if (dns_ != nullptr) dns_->Close();
    done();
  };
  server_ == nullptr ? close_dns() : server_->Close(close_dns);
}

void Listeners::UnlinkSockets() {
  if (server_ != nullptr) server_->UnlinkSockets();
}

std::vector<api::Dns::Check> Listeners::Examine() const {
  return server_ != nullptr ? server_->Examine() : std::vector<api::Dns::Check>();
}

absl::Status Listeners::ReloadAccess(const CurrentFiles& files) {
  MUSTER_RETURN_IF_ERROR(access_.Take(files.access));
  if (server_ != nullptr) server_->SetAccess(access_.access());
  access_hash_ = files.access_hash;
  return absl::OkStatus();
}

absl::Status Listeners::TryAddresses(const Settings& wanted) const {
  MUSTER_RETURN_IF_ERROR(TryDnsAddress(loop_, wanted.dns, settings_.dns.address));
  const PortsInUse ports = {PortOfSocket(member_.driver().sockets().udp),
                            PortOfSocket(dns_ != nullptr ? dns_->sockets().udp : -1),
                            (server_ != nullptr ? server_->http_address() : Address()).port(),
                            settings_.http.consul_address.port()};
  return TryNewListeners(wanted, settings_, ports);
}

void Listeners::HandOverApi(std::function<void()> done) {
  server_->HandOver([this, done = std::move(done)](const api::Server::Sockets& open) {
    api_sockets_ = open;
    done();
  });
}

void Listeners::PauseDns() {
  if (dns_ != nullptr) dns_->SetPaused(true);
}

Handover Listeners::sockets() const {
  const dns::Server::Sockets dns = dns_ != nullptr ? dns_->sockets() : dns::Server::Sockets();
  return {.api = api_sockets_.unix_socket,
          .http = api_sockets_.http,
          .dns_udp = dns.udp,
          .dns_tcp = dns.tcp,
          .api_read = api_sockets_.read_socket,
          .consul_http = api_sockets_.consul};
}

absl::Status Listeners::Reopen() {
  server_.reset();
  member_.services().AwaitHolders();
  if (dns_ != nullptr) dns_->SetPaused(false);
  return StartServer();
}

}  // namespace muster::agent
