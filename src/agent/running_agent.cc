#include "src/agent/running_agent.h"

#include <glog/logging.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/agent/common/error_codes.h"
#include "src/agent/common/start_failure.h"
#include "src/agent/keys/sealed_store.h"
#include "src/agent/query_views.h"
#include "src/agent/start/logging.h"
#include "src/agent/start/options.h"
#include "src/agent/start/preparation.h"
#include "src/base/error_codes.h"
#include "src/base/exit_code.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/version.h"
#include "src/dns/server.h"
#include "src/dns/settings.h"
#include "src/runtime/event_log.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/sockaddr.h"
#include "src/store/presence_factory.h"

namespace muster::agent {
namespace {

// A restarted agent handles signals when it has joined again, or after this time. Otherwise nobody
// would hear that it leaves.
constexpr uint64_t kRejoinMs = 1000;

// After a restart in place, programs that answer queries have this long to reconnect.
constexpr Duration kReconnectTime = Duration::Seconds(2);

// The other members get no answer while the log is flushed for a restart.
constexpr int kFlushMillisMax = 100;

bool HasServiceManager() { return std::getenv("NOTIFY_SOCKET") != nullptr; }

// Creates the folder of the spare socket, and the one above. The server reports errors.
void MakeFoldersOf(const std::string& socket_path) {
  const std::filesystem::path folder = std::filesystem::path(socket_path).parent_path();
  for (const std::filesystem::path& each : {folder.parent_path(), folder}) {
    mkdir(each.c_str(), 0755);
  }
}

// A socket that stays at its address is handed over, even if the host has lost that address.
absl::Status TryNewListener(const char* flag, const Address& wanted, const Address& running) {
  const bool is_new = wanted.is_set() && wanted != running;
  if (!is_new || runtime::CanListenAt(wanted)) return absl::OkStatus();
  return runtime::BindError("TCP", wanted, UV_EADDRNOTAVAIL, flag);
}

// Calls `then` when the part is closed, or at once if it was never started.
template <typename Part, typename Then>
void CloseThen(const std::unique_ptr<Part>& part, const Then& then) {
  part == nullptr ? then() : part->Close(then);
}

}  // namespace

RunningAgent::RunningAgent(const Config& config, Settings settings, StartKeys keys,
                           api::HttpAccess access, const Handover& handover)
    : config_(config),
      settings_(std::move(settings)),
      handover_(handover),
      keys_(&loop_, settings_.keys, std::move(keys)),
      folder_(&loop_, settings_.data_dir),
      http_access_(&loop_, settings_.http, std::move(access)) {}

// ---- The start ----

absl::Status RunningAgent::Start() {
  const TimePoint started = runtime::MonotonicNow();
  MUSTER_RETURN_IF_ERROR(TakeIdentity());
  MUSTER_RETURN_IF_ERROR(StartDriver(started));
  MUSTER_RETURN_IF_ERROR(StartPresence());
  MUSTER_RETURN_IF_ERROR(StartDns());
  MUSTER_RETURN_IF_ERROR(StartServer());
  const bool rejoins = handover_.is_restart() && driver_->join_state() == core::JoinState::kJoining;
  MUSTER_RETURN_IF_ERROR(signals_.Start(&loop_, rejoins ? kRejoinMs : 0,
                                        [this](int signal) { HandleSignal(signal); }));
  end_.has_run = true;
  handlers_->Start(&backend_->events());
  asking_.queries->Open(handover_.is_restart() ? kReconnectTime : Duration::Zero());
  history_->Start(
      handover_.is_restart(),
      [this](const api::SelfEvent& event) { backend_->events().Publish(event); },
      [this] { return driver_->node().NextDeadline(); });
  http_access_.Start();
  StartJoinLimit();
  report_->TellListening(settings_, server_->urls());
  for (const std::string& note : settings_.notes) LOG(INFO) << runtime::DetailLine("note", note);
  keys_.WarnIfOpen();
  report_->TellReady();
  return absl::OkStatus();
}

absl::Status RunningAgent::TakeIdentity() {
  std::optional<wire::Tags> tags;
  if (!settings_.keeps_last_tags) tags = settings_.tags;
  MUSTER_ASSIGN_OR_RETURN(OwnIdentity opened, OpenIdentity(settings_.data_dir, settings_.cluster,
                                                           tags, handover_.lock));
  identity_.emplace(std::move(opened));
  if (!settings_.group_id || !settings_.socket_path.starts_with(settings_.data_dir + "/")) {
    return absl::OkStatus();
  }
  const absl::Status admitted = identity_->folder.AdmitGroup(*settings_.group_id);
  // A read-only disk must not stop the agent. The socket will be elsewhere.
  return identity_->saved.ok() ? admitted : absl::OkStatus();
}

absl::StatusOr<runtime::Driver::Config> RunningAgent::ConfigureDriver() {
  const std::vector<Address>& former_peers = identity_->record.peers;
  address_ = std::make_unique<AddressKeeper>(settings_.address_rule, SeedAddresses(settings_.seeds),
                                             former_peers);
  MUSTER_ASSIGN_OR_RETURN(settings_.advertise, address_->ChooseFirst(settings_.advertise));
  FormerMembers former = ReadFormerMembers(settings_.data_dir, former_peers);
  runtime::Driver::Config config;
  config.bind = settings_.bind;
  config.adds_ipv6 = settings_.adds_ipv6;
  config.taken_over = {handover_.udp, handover_.tcp};
  config.seeds = settings_.seeds;
  config.remembered = std::move(former.other_peers);
  config.start.former = std::move(former.members);
  config.options = settings_.options;
  config.identity.id = identity_->record.id();
  config.identity.epoch = identity_->record.epoch;
  config.identity.cluster = settings_.cluster;
  config.identity.attributes.name = settings_.name;
  config.identity.attributes.address = settings_.advertise;
  config.identity.attributes.tags = AllTags(identity_->record);
  config.identity.attributes.boot = static_cast<uint64_t>(runtime::UnixMicrosNow());
  config.identity.attributes.agent = kVersion;
  config.seed = RandomBits();
  config.credentials = keys_.Provide(identity_->record.key.get());
  // After a restart in place, the agent has missed nothing, and must not be silent.
  if (!handover_.is_restart()) {
    std::vector<Address> peers = SeedAddresses(settings_.seeds);
    peers.insert(peers.end(), former_peers.begin(), former_peers.end());
    keys_.CatchUp(config.credentials.host, settings_.bind, peers);
  }
  return config;
}

absl::Status RunningAgent::StartDriver(TimePoint started) {
  MUSTER_ASSIGN_OR_RETURN(runtime::Driver::Config config, ConfigureDriver());
  events_ = std::make_unique<EventKeeper>(EventKeeper::Options{
      &folder_, settings_.event_limits, identity_->record.id(), identity_->record.epoch});
  history_ = std::make_unique<HistoryKeeper>(&folder_);
  services_ = std::make_unique<ServiceKeeper>(ServiceKeeper::Options{
      &folder_, identity_->record.id(), settings_.advertise,
      [this](const api::ServiceChange& change) { backend_->events().Publish(change); },
      [this] { backend_->events().NoteServicesChanged(); }});
  core::events::Port* port = nullptr;
  core::asking::Port* asking = nullptr;
  core::asking::QueryPort* queries = nullptr;
  config.start.guests = {core::events::MakeGuest(events_->TakeStart(), &port),
                         services_->MakeGuest(), core::asking::MakeGuest(&asking, &queries)};
  config.on_event_reports = [this](const auto& reports) {
    events_->OnReports(reports);
    services_->OnReports(reports);
  };
  config.on_ask_reports = [this](const auto& reports) {
    for (const core::AskReport& report : reports) {
      if (report.kind != core::AskReport::Kind::kQuestion) {
        asking_.questions->OnReport(report);
      } else if (!asking_.inquiries->OnQuestion(report)) {
        asking_.keys->OnQuestion(report);
      }
    }
  };
  config.on_query_reports = [this](const auto& reports) { asking_.queries->OnReports(reports); };
  MUSTER_ASSIGN_OR_RETURN(driver_, runtime::Driver::Start(&loop_, std::move(config)));
  keys_.Watch(driver_.get());
  asking_.questions = std::make_unique<Questions>(
      &loop_, asking, [this](const auto& command) { return driver_->Command(command); });
  asking_.inquiries =
      std::make_unique<Inquiries>(asking_.questions.get(), driver_.get(), settings_.data_dir);
  asking_.keys = std::make_unique<KeyService>(asking_.questions.get(), &keys_,
                                              KeyService::MembersOf(&driver_->node()));
  services_->Start(driver_.get(), settings_.services, handover_.is_restart());
  events_->Attach({port, [this](const auto& command) { return driver_->Command(command); },
                   [this](const HostId& id) {
                     const core::MemberTable& members = driver_->node().members();
                     const int64_t index = members.IndexOf(id);
                     return index < 0 ? "" : members.DisplayName(static_cast<size_t>(index));
                   }});
  StartHandlers(queries);
  keeper_ = std::make_unique<IdentityKeeper>(&folder_, &*identity_, driver_.get());
  members_ = std::make_unique<MemberFile>(
      &folder_, *driver_, [this](auto peers) { keeper_->SetPeers(std::move(peers)); });
  report_ = std::make_unique<SelfReport>(driver_.get());
  StartBackend(started);
  address_->Start(driver_.get());
  return absl::OkStatus();
}

void RunningAgent::StartHandlers(core::asking::QueryPort* port) {
  for (const HandlerSettings& each : settings_.handlers) {
    if (each.events) events_->ReserveForHandler(each.CursorName());
  }
  handlers_ = std::make_unique<Handlers>(
      &loop_, settings_.handlers, events_.get(),
      [this](const HostId& id) -> const wire::Tags* {
        const core::MemberView* const member = driver_->node().members().Find(id);
        return member == nullptr ? nullptr : &member->attributes().tags;
      },
      [this](const api::Queries::Incoming& query) { return QueryInput(*backend_, query); });
  asking_.queries = std::make_unique<QueryHub>(
      QueryHub::Options{.loop = &loop_,
                        .port = port,
                        .run = [this](const auto& command) { return driver_->Command(command); },
                        .summary = [this] { return OwnSummary(*backend_); },
                        .takers = {handlers_->query_taker()}});
}

void RunningAgent::StartBackend(TimePoint started) {
  api::Parts parts;
  parts.user_events = events_.get();
  parts.history = history_.get();
  parts.services = services_.get();
  parts.cluster_keys = asking_.keys.get();
  parts.inquiries = asking_.inquiries.get();
  parts.queries = asking_.queries.get();
  parts.encryption = &keys_;
  parts.folder = &folder_.state();
  parts.handlers = &handlers_->stats();
  parts.address_fault = &address_->fault();
  parts.change_tags = [this](const auto& set, const auto& remove) {
    return keeper_->ChangeTags(set, remove, settings_.tags);
  };
  parts.save = [this](api::Stored what, FolderWriter::Done done) {
    // In the order of Stored.
    constexpr FolderWriter::File kFiles[] = {FolderWriter::kIdentity, FolderWriter::kServices,
                                             FolderWriter::kEvents};
    folder_.Save(kFiles[static_cast<size_t>(what)], std::move(done));
  };
  api::AgentInfo info;
  info.version = kVersion;
  info.profile = core::ProfileName(settings_.profile);
  info.started = started;
  info.min_members = static_cast<size_t>(settings_.min_members);
  info.stops_if_isolated = settings_.exit_if_isolated;
  backend_ = std::make_unique<api::DriverBackend>(driver_.get(), std::move(parts), std::move(info));
  driver_->AddListener([this](TimePoint now, const core::Event& event) {
    // First, so that readers hear of an event that stops the agent.
    backend_->events().Publish(now, event);
    OnEvent(event);
  });
}

absl::Status RunningAgent::StartPresence() {
  const absl::StatusOr<store::DatastoreUrl> url = FindDatastore(settings_);
  if (!url.ok()) return url.status();
  PresenceKeeper::Options options;
  options.driver = driver_.get();
  options.kind = url->kind;
  options.url = url->shown;
  options.ttl = settings_.record_ttl;
  options.seed = RandomBits();
  if (!url->is_none()) {
    options.open = [this, url = *url](store::PresenceOptions wanted) {
      return SealRows(store::OpenPresenceStore(url, DatastoreSource(settings_), std::move(wanted)),
                      keys_.Provide(nullptr));
    };
  }
  options.on_event = [this](api::StoreEvent event, const std::string& detail) {
    backend_->events().Publish(event, detail);
  };
  presence_ = std::make_unique<PresenceKeeper>(std::move(options));
  backend_->set_presence(presence_.get());
  return absl::OkStatus();
}

absl::Status RunningAgent::StartDns() {
  if (!settings_.dns.address.is_set()) {
    // Clients would wait there for ever.
    for (const int fd : {handover_.dns_udp, handover_.dns_tcp}) {
      if (fd >= 0) close(fd);
    }
    return absl::OkStatus();
  }
  dns_ = std::make_unique<DnsKeeper>(
      settings_.dns, DnsKeeper::Sources{driver_.get(), backend_.get(), services_.get()});
  backend_->set_dns(dns_.get());
  return dns_->Start({handover_.dns_udp, handover_.dns_tcp});
}

absl::Status RunningAgent::StartServer() {
  api::Server::Options options;
  options.backend = backend_.get();
  // If the previous program used the spare socket, clients wait there.
  const std::string& spare = settings_.spare_socket_path;
  const bool is_at_spare = !spare.empty() && runtime::UnixPathOf(handover_.api) == spare;
  options.socket_path = is_at_spare ? spare : settings_.socket_path;
  options.socket_group = settings_.socket_group;
  options.http = settings_.http.address;
  options.access = http_access_.access();
  options.on_left = [this] { Stop(ExitCode::kOk); };
  options.on_reload = [this](api::Reloaded done) { Reload(std::move(done)); };
  options.on_restart = [this](const api::ProgramTried& tried) { TryProgram(tried); };
  options.on_examine = [this] {
    std::vector<api::Dns::Check> checks = handlers_->Examine();
    for (api::Dns::Check& check : services_->Examine()) checks.push_back(std::move(check));
    return checks;
  };
  options.taken_over = {handover_.api, handover_.http};
  absl::StatusOr<std::unique_ptr<api::Server>> server = api::Server::Start(options);
  if (!server.ok() && !identity_->saved.ok() && !spare.empty()) {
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

void RunningAgent::StartJoinLimit() {
  if (!settings_.join_timeout || driver_->join_state() == core::JoinState::kAlone) return;
  if (handover_.is_restart()) return;  // it had joined
  const int64_t limit_ms = settings_.join_timeout->millis_ceil();
  end_.join_limit.Start(static_cast<uint64_t>(limit_ms), [this, limit_ms] {
    if (driver_->join_state() == core::JoinState::kJoined) return;
    const Error last = driver_->last_join_error();
    const Error silence(errors::kPeerSilent, "no peer has answered",
                        "use a longer --join-timeout; check that UDP and TCP reach a --join peer, "
                        "and that its name resolves quickly");
    PrintFailure((last.ok() ? silence : last)
                     .During(absl::StrCat("could not join within ", limit_ms / 1000.0, "s")));
    Stop(ExitCode::kTimedOut);
  });
}

// ---- Events and signals ----

void RunningAgent::OnEvent(const core::Event& event) {
  if (presence_ != nullptr) presence_->OnEvent(event);
  services_->OnEvent(event);
  if (dns_ != nullptr) dns_->OnEvent(event);
  report_->OnEvent(event);
  members_->OnEvent(event);
  address_->OnEvent(event);
  switch (event.type) {
    case core::EventType::kEpochRaised:
      keeper_->RaiseEpoch(event.value);
      break;
    case core::EventType::kLeaveDone:
      end_.is_goodbye = driver_->node().members().self().state != wire::State::kAway;
      if (restart_.after_leave) {
        std::exchange(restart_.after_leave, nullptr)();
      } else if (end_.is_leaving || restart_.is_handing_over()) {
        // If the API asked for the leave, the server first answers, then calls on_left.
        Stop(ExitCode::kOk);
      }
      break;
    case core::EventType::kStopEvicted:
      end_.is_goodbye = true;
      // With another code, systemd starts it again. See tools/debian/muster.service.
      StopWithMessage(event, ExitCode::kNotPermitted);
      break;
    case core::EventType::kStopConflict:
    case core::EventType::kStopRefused:
      // The same here: each new start would be refused again.
      StopWithMessage(event, HasServiceManager() ? ExitCode::kNotPermitted : ExitCode::kError);
      break;
    case core::EventType::kIsolationLasts:
      if (settings_.exit_if_isolated) StopWithMessage(event, ExitCode::kUnreachable);
      break;
    case core::EventType::kJoinTried:
      if (event.value == 1) signals_.Release();
      break;
    default:
      break;
  }
}

void RunningAgent::HandleSignal(int signal) {
  if (signal == SIGHUP) return Reload([](const auto&) {});
  constexpr const char* kWithoutLeaving = "at once, without leaving";
  if (signal == SIGQUIT) EndAtOnce(ExitCode::kOk, kWithoutLeaving);
  if (end_.is_leaving || end_.has_begun) EndAtOnce(ExitCode::kInterrupted, kWithoutLeaving);
  end_.is_leaving = true;
  report_->TellStopping();
  LOG(INFO) << "event=leaving signal=" << signal;
  // This fails if the agent is already leaving. It then stops at the end of that leave.
  if (const absl::Status left = driver_->Leave(); !left.ok()) {
    LOG(INFO) << runtime::DetailLine("leaving", ToStd(left.message()));
  }
}

void RunningAgent::Reload(api::Reloaded done) {
  ReopenLog(settings_.log_file);
  const absl::Status access = http_access_.Reload();
  if (access.ok() && server_ != nullptr) server_->SetAccess(http_access_.access());
  const absl::StatusOr<std::vector<std::string>> fixed = ReloadConfig();
  if (!fixed.ok())
    LOG(ERROR) << runtime::DetailLine("reload.failed", ToStd(fixed.status().message()));
  keys_.Reload([access, fixed, done = std::move(done)](const absl::Status& keys) {
    for (const absl::Status& status : {keys, access, fixed.status()}) {
      if (status.ok()) continue;
      Error error = Error::Of(status).WithKind(errors::Kind::kFailedPrecondition);
      error.fact += "; the old values stay in use";
      return done(absl::Status(error));
    }
    done(fixed);
  });
}

absl::StatusOr<std::vector<std::string>> RunningAgent::ReloadConfig() {
  if (!config_.reload) {
    LOG(INFO) << runtime::DetailLine("reload",
                                     "no tags and log level were read: there is no --config file");
    return std::vector<std::string>();
  }
  const absl::StatusOr<Config> fresh = config_.reload();
  MUSTER_RETURN_IF_ERROR(fresh.status());
  const absl::StatusOr<Settings> wanted = ResolveSettings(*fresh, ReadHostFacts());
  MUSTER_RETURN_IF_ERROR(wanted.status());
  if (!wanted->keeps_last_tags && wanted->tags != identity_->record.tags) {
    MUSTER_RETURN_IF_ERROR(keeper_->ConfigureTags(wanted->tags));
  }
  for (const std::string& warning : fresh->warnings)
    LOG(WARNING) << runtime::DetailLine("reload.warning", warning);
  settings_.tags = wanted->tags;
  settings_.log_level = wanted->log_level;
  std::vector<std::string> fixed = FixedDifferences(settings_, *wanted);
  LOG(INFO) << "event=reload taken=tags,log-level needs_restart="
            << (fixed.empty() ? "none" : absl::StrJoin(fixed, ","));
  SetLogLevel(wanted->log_level);
  return fixed;
}

// ---- A restart ----

void RunningAgent::TryProgram(const api::ProgramTried& tried) {
  if (restart_.step != Restart::Step::kNone) {
    return tried(Error(errors::kRestartUnderWay, "a restart is already under way"));
  }
  restart_.step = Restart::Step::kPreparing;
  restart_.tried = tried;
  absl::StatusOr<Program> program = Program::OfThisProcess();
  if (!program.ok()) return DecideRestart(program.status());
  if (is_ending()) return DecideRestart(std::string());
  restart_.program = *std::move(program);
  restart_.trial.Start(&loop_, restart_.program, [this](const auto& version) {
    if (!version.ok()) return DecideRestart(version);
    if (const absl::Status usable = TryNewAddresses(); !usable.ok()) return DecideRestart(usable);
    // The new program needs the epoch and the peers. Without them the others could miss it.
    members_->Save();
    folder_.Flush([this, version](bool) {
      keeper_->Save([this, version](const absl::Status& saved) {
        DecideRestart(saved.ok() ? version
                                 : absl::Status(Error::Of(saved).WithKind(
                                       errors::Kind::kFailedPrecondition)));
      });
    });
  });
}

absl::Status RunningAgent::TryNewAddresses() {
  // The installed program has accepted the file. It may know options that this one does not.
  const absl::StatusOr<Config> fresh = config_.reload ? config_.reload() : config_;
  if (!fresh.ok()) return absl::OkStatus();
  const HostFacts host = ReadHostFacts();
  const Settings wanted = CheckSettings(*fresh, host).settings;
  absl::Status tried = TryDnsAddress(&loop_, wanted.dns, settings_.dns.address);
  tried.Update(TryNewListener("--bind", wanted.bind, settings_.bind));
  tried.Update(TryNewListener("--http", wanted.http.address, settings_.http.address));
  if (wanted.address_rule && wanted.cluster == settings_.cluster) {
    tried.Update(ChooseAddress(host, *wanted.address_rule, SeedAddresses(wanted.seeds),
                               identity_->record.peers)
                     .status());
  }
  return Error::Of(tried).WithKind(errors::Kind::kFailedPrecondition);
}

void RunningAgent::DecideRestart(absl::StatusOr<std::string> version) {
  if (is_ending()) version = Error(errors::kAgentLeaving, "this agent is leaving");
  restart_.step = version.ok() ? Restart::Step::kHandingOver : Restart::Step::kNone;
  std::exchange(restart_.tried, nullptr)(version);
  if (version.ok()) return HandOver();
  LOG(WARNING) << runtime::DetailLine("restart.refused", ToStd(version.status().message()));
}

void RunningAgent::HandOver() {
  asking_.queries->Suspend("its agent is restarting");
  handlers_->Stop([] {});
  server_->HandOver([this](const api::Server::Sockets& sockets) {
    // Mostly their programs have ended meanwhile. The new program could not wait for them.
    handlers_->Stop([this, sockets] {
      LeaveOldCluster([this, sockets] {
        // A connection that is accepted now would end before its query is read.
        if (dns_ != nullptr) dns_->SetPaused(true);
        folder_.Flush([this, sockets](bool) { Replace(sockets); });
      });
    });
  });
}

// An agent with another cluster answers none of its present peers, so they would call it failed.
void RunningAgent::LeaveOldCluster(const std::function<void()>& then) {
  if (is_ending() || !config_.reload) return then();
  const absl::StatusOr<Config> fresh = config_.reload();
  if (!fresh.ok() || fresh->cluster == settings_.cluster) return then();
  LOG(INFO) << runtime::DetailLine(
      "leaving", absl::StrCat("the restart changes the cluster from '", settings_.cluster, "' to '",
                              fresh->cluster, "'"));
  restart_.leaves_cluster = true;
  restart_.after_leave = then;
  if (!backend_->Leave().ok()) std::exchange(restart_.after_leave, nullptr)();
}

void RunningAgent::Replace(const api::Server::Sockets& sockets) {
  const runtime::Driver::Sockets gossip = driver_->sockets();
  const dns::Server::Sockets dns = dns_ != nullptr ? dns_->sockets() : dns::Server::Sockets();
  const Handover handover = {identity_->folder.lock_fd(),
                             gossip.udp,
                             gossip.tcp,
                             sockets.unix_socket,
                             sockets.http,
                             dns.udp,
                             dns.tcp};
  if (!is_ending()) {
    LOG(INFO) << runtime::DetailLine("restart", restart_.program.path);
    FlushLog(kFlushMillisMax);
    const absl::Status failed = restart_.program.Replace(handover.Only(restart_.trial.taken()));
    LOG(ERROR) << runtime::DetailLine("restart.failed", ToStd(failed.message()));
  }
  // An agent that has left cannot run on.
  if (restart_.leaves_cluster) Stop(end_.is_leaving ? ExitCode::kOk : ExitCode::kError);
  restart_.step = Restart::Step::kNone;
  RunOn(handover);
}

void RunningAgent::RunOn(const Handover& sockets) {
  handover_ = sockets;
  server_.reset();
  services_->AwaitHolders();
  if (dns_ != nullptr) dns_->SetPaused(false);
  // The new server would not know of a leave that began at the old one.
  end_.is_leaving = end_.is_leaving || driver_->node().own_state().is_leaving;
  const absl::Status served = StartServer();
  handlers_->Start(&backend_->events());
  asking_.queries->Open(kReconnectTime);
  if (end_.has_begun) {
    CloseServer();
  } else if (!served.ok()) {
    PrintFailure(served);
    Stop(ExitCode::kError);
  }
}

// ---- The end ----

ExitCode RunningAgent::Run() {
  uv_run(&loop_, UV_RUN_DEFAULT);
  return end_.exit_code;
}

void RunningAgent::StopWithMessage(const core::Event& event, ExitCode exit_code) {
  const absl::Status reason = StopReason(event);
  LOG(ERROR) << runtime::DetailLine("stop", ToStd(reason.message()));
  PrintFailure(reason);
  end_.reason = ToStd(reason.message());
  Stop(exit_code);
}

void RunningAgent::EndAtOnce(ExitCode exit_code, const char* why) {
  LOG(INFO) << runtime::DetailLine("stop", why);
  if (server_ != nullptr) server_->UnlinkSockets();
  FlushLog();
  std::_Exit(static_cast<int>(exit_code));
}

void RunningAgent::Stop(ExitCode exit_code) {
  if (end_.has_begun) return;
  end_.has_begun = true;
  end_.exit_code = exit_code;
  if (!end_.is_leaving && report_ != nullptr) report_->TellStopping();
  end_.join_limit.Close();
  restart_.trial.Cancel();
  // During a hand-over, RunOn() does it.
  if (!restart_.is_handing_over()) CloseServer();
}

void RunningAgent::CloseServer() {
  if (backend_ == nullptr) return ClosePresence();
  if (end_.reason.empty()) end_.reason = end_.is_goodbye ? "it left the cluster" : "it was stopped";
  if (end_.has_run) backend_->events().Publish(api::SelfEvent{"self.stopped", end_.reason, 0});
  backend_->events().Close();
  asking_.queries->Suspend("its agent is stopping");
  handlers_->Stop([this] { CloseThen(server_, [this] { ClosePresence(); }); });
}

void RunningAgent::ClosePresence() {
  if (dns_ != nullptr) dns_->Close();
  if (services_ != nullptr) services_->Close(end_.is_goodbye);
  const auto close_driver = [this](bool clean) {
    end_.is_stuck = !clean;
    CloseThen(driver_, [this] { CloseFolder(); });
  };
  presence_ == nullptr ? close_driver(true) : presence_->Close(end_.is_goodbye, close_driver);
}

void RunningAgent::CloseFolder() {
  if (address_ != nullptr) address_->Close();
  if (asking_.questions != nullptr) asking_.questions->Close();
  if (asking_.queries != nullptr) asking_.queries->Close();
  if (events_ != nullptr) events_->Close();
  if (members_ != nullptr) members_->Save();
  folder_.Flush([this](bool clean) {
    // Everything else is done, so do not wait for the disk.
    if (end_.is_stuck || !clean) EndAtOnce(end_.exit_code, "a disk does not answer");
    // Signals are handled until the end, so that a second signal can end a slow stop.
    signals_.Close();
    if (report_ != nullptr) report_->Close();
  });
}

absl::Status StopReason(const core::Event& event) {
  if (event.type == core::EventType::kIsolationLasts) {
    return Error(errors::kIsolated, "this agent is isolated, so it stops (--on-isolation exit)",
                 "no other member answers",
                 "check the network of this host, then start the agent again");
  }
  const char* what = "this agent was evicted from the cluster";
  if (event.type == core::EventType::kStopConflict)
    what = "another agent has the same identity as this one";
  if (event.type == core::EventType::kStopRefused) what = "the cluster refused this agent";
  return event.error->During(what);
}

}  // namespace muster::agent
