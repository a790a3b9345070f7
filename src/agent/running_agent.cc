#include "src/agent/running_agent.h"

#include <glog/logging.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/agent/common/error_codes.h"
#include "src/agent/common/print_failure.h"
#include "src/agent/datastore/sealed_store.h"
#include "src/agent/events/event_ids.h"
#include "src/agent/restart_checks.h"
#include "src/agent/start/logging.h"
#include "src/agent/start/options.h"
#include "src/agent/start/preparation.h"
#include "src/api/offer/query_shapes.h"
#include "src/base/error_codes.h"
#include "src/base/exit_code.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/version.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/programs/child.h"
#include "src/runtime/programs/environment.h"
#include "src/store/datastore/presence_factory.h"

namespace muster::agent {
namespace {

// A restarted agent handles signals when it has joined again, or after this time. Otherwise nobody
// would hear that it leaves.
constexpr uint64_t kRejoinMs = 1000;

// After a restart in place, programs that answer queries have this long to reconnect.
constexpr Duration kReconnectTime = Duration::Seconds(2);

// The other members get no answer while the log is flushed for a restart.
constexpr int kFlushMillisMax = 100;

// For the config file and the files that it names. The installed program gets as long.
constexpr uint64_t kRereadMs = Trial::kLimitMs;

bool HasServiceManager() { return std::getenv("NOTIFY_SOCKET") != nullptr; }

void ReserveCursors(const std::vector<HandlerSettings>& handlers, EventKeeper* events) {
  events->EndReservations();
  for (const HandlerSettings& each : handlers) {
    if (each.events) events->ReserveForHandler(each.CursorName());
  }
}

// The settings that a restart would use, and whether their paths are usable.
struct NextStart {
  std::optional<Settings> settings;
  absl::Status paths;
};

// `keys` is set if the agent uses encryption.
NextStart ReadNextStart(const Config& config, const PathsInUse& running,
                        std::optional<member::KeySettings> keys) {
  NextStart next;
  // The installed program has accepted the file. It may know options that this one does not.
  if (const absl::StatusOr<Config> fresh = config.reload ? config.reload() : config; fresh.ok()) {
    const CheckedSettings checked = CheckSettings(*fresh, member::ReadHostFacts());
    next.settings = checked.settings;
    if (checked.problems.empty()) {
      next.paths = CheckNewPaths(checked.settings, running);
      if (keys) keys = checked.settings.keys;
    }
  }
  if (keys) next.paths.Update(CheckKeepsEncryption(*keys));
  return next;
}

}  // namespace

RunningAgent::RunningAgent(const Config& config, Settings settings, member::StartKeys keys,
                           api::HttpAccess access, const Handover& handover)
    : config_(config),
      settings_(std::move(settings)),
      is_restart_(handover.is_restart()),
      disk_(&loop_, kRereadMs),
      member_(&loop_, &settings_, std::move(keys), {handover.lock, {handover.udp, handover.tcp}}),
      listeners_(&loop_, &settings_, &member_, std::move(access), handover) {
  member_.own_keys().OnSecret(ForbidCoreDumps);
}

// ---- The start ----

absl::Status RunningAgent::Start() {
  const TimePoint started = runtime::MonotonicNow();
  MUSTER_RETURN_IF_ERROR(OpenFolder());
  MUSTER_RETURN_IF_ERROR(StartMember(started));
  MUSTER_RETURN_IF_ERROR(StartPresence());
  MUSTER_RETURN_IF_ERROR(StartListeners());
  const bool rejoins = is_restart_ && member_.driver().join_state() == core::JoinState::kJoining;
  MUSTER_RETURN_IF_ERROR(signals_.Start(&loop_, rejoins ? kRejoinMs : 0,
                                        std::bind_front(&RunningAgent::HandleSignal, this)));
  has_run_ = true;
  handlers_->Start(&backend_->events());
  member_.queries().Open(is_restart_ ? kReconnectTime : Duration::Zero());
  history_->Start(
      is_restart_, [this](const api::SelfEvent& event) { backend_->events().Publish(event); },
      [this] { return node().NextDeadline(); });
  binding_->Start([this](const std::string& news) {
    backend_->events().Publish(api::SelfEvent{"cluster.data", news, 0});
  });
  StartJoinLimit();
  report_->TellListening(settings_, listeners_.api_urls());
  for (const std::string& note : settings_.notes) LOG(INFO) << runtime::DetailLine("note", note);
  if (runtime::WithholdsDatastore({})) {
    LOG(INFO) << runtime::DetailLine("note", runtime::kDatastoreWithheld);
  }
  member_.own_keys().WarnIfOpen();
  report_->TellReady();
  return absl::OkStatus();
}

absl::Status RunningAgent::OpenFolder() {
  MUSTER_RETURN_IF_ERROR(member_.Open());
  binding_ = std::make_unique<ClusterBinding>(&member_, settings_.has_cluster_setting,
                                              settings_.event_limits);
  if (!settings_.group_id || !settings_.socket_path.starts_with(settings_.data_dir + "/")) {
    return absl::OkStatus();
  }
  const absl::Status admitted = member_.identity().folder.AdmitGroup(*settings_.group_id);
  // A read-only disk must not stop the agent. The socket will be elsewhere.
  return member_.identity().saved.ok() ? admitted : absl::OkStatus();
}

absl::Status RunningAgent::StartMember(TimePoint started) {
  MUSTER_RETURN_IF_ERROR(member_.Bind([this] {
    const store::IdentityRecord& record = member_.identity().record;
    events_ = std::make_unique<EventKeeper>(
        EventKeeper::Options{&member_.folder(), settings_.event_limits, record.id(), record.epoch,
                             EventKeeper::kPatienceMs, FirstEventNumber(record.id())});
    history_ = std::make_unique<HistoryKeeper>(&member_.folder());
    return member::Member::Hooks{
        .user_events = binding_->TakeStart(events_.get()),
        .on_event_reports = [this](const auto& reports) { binding_->OnReports(reports); },
        .on_service_change = [this](const auto& change) { backend_->events().Publish(change); },
        .on_services_moved = [this] { backend_->events().NoteServicesChanged(); },
        .summarize = [this] { return api::OwnSummary(*backend_); },
        .add_facts =
            [this](standing::Facts* facts) {
              facts->min_members = static_cast<size_t>(settings_.min_members);
              facts->stops_if_isolated = settings_.exit_if_isolated;
              facts->rows = presence_ == nullptr ? standing::Sightings{.is_first_look = true}
                                                 : presence_->sightings();
            },
        .cluster_change = [this] { return binding_->Describe(); }};
  }));
  settings_.advertise = member_.first_address();
  events_->Attach({&member_.user_events(),
                   [this](const auto& command) { return member_.driver().Command(command); },
                   [this](const HostId& id) {
                     const core::MemberTable& members = node().members();
                     const int64_t index = members.IndexOf(id);
                     return index < 0 ? "" : members.DisplayName(static_cast<size_t>(index));
                   }});
  StartHandlers();
  report_ = std::make_unique<SelfReport>(&member_.driver());
  StartBackend(started);
  // Readers come first, so that they hear of an event that stops the agent.
  member_.Start(
      [this](TimePoint now, const core::Event& event) {
        backend_->events().Publish(now, event);
        if (presence_ != nullptr) presence_->OnEvent(event);
        report_->OnEvent(event);
      },
      [this](const core::Event& event) { OnEvent(event); });
  return absl::OkStatus();
}

void RunningAgent::StartHandlers() {
  ReserveCursors(settings_.handlers, events_.get());
  handlers_ = std::make_unique<Handlers>(
      &loop_, settings_.handlers, events_.get(),
      [this](const HostId& id) -> const wire::Tags* {
        const core::MemberView* const member = node().members().Find(id);
        return member == nullptr ? nullptr : &member->attributes().tags;
      },
      [this](const api::Queries::Incoming& query) { return api::QueryInput(*backend_, query); },
      &member_.folder());
  member_.queries().AddTaker(handlers_->query_taker());
}

void RunningAgent::StartBackend(TimePoint started) {
  api::Parts parts;
  parts.user_events = events_.get();
  parts.history = history_.get();
  parts.services = &member_.services();
  parts.cluster_keys = &member_.cluster_keys();
  parts.inquiries = &member_.inquiries();
  parts.queries = &member_.queries();
  parts.encryption = &member_.own_keys();
  parts.folder = &member_.folder().state();
  parts.handlers = &handlers_->stats();
  parts.facts = [this] { return member_.facts(); };
  parts.config = [this] {
    api::ConfigState state = reloads_.state();
    if (!member_.own_keys().state().error.ok()) state.has_reload_failed = true;
    return state;
  };
  parts.judge = [this] { return member_.Judge(); };
  parts.leave = [this] { return member_.leave().Begin(); };
  parts.leave_warning = [this] { return member_.leave().warning(); };
  parts.find_superseded = [this](const HostId& id) { return api::FindSuperseded(node(), id); };
  parts.former_peers = [this] { return binding_->AbsentPeers(); };
  parts.forget_former_peer = [this](const HostId& id) { return binding_->ForgetPeer(id); };
  parts.change_tags = [this](const auto& set, const auto& remove) {
    return member_.ChangeTags(set, remove);
  };
  parts.save = [this](api::Stored what, member::FolderWriter::Done done) {
    // In the order of Stored.
    constexpr member::FolderWriter::File kFiles[] = {member::FolderWriter::kIdentity,
                                                     member::FolderWriter::kServices,
                                                     member::FolderWriter::kEvents};
    member_.folder().Save(kFiles[static_cast<size_t>(what)], std::move(done));
  };
  api::AgentInfo info;
  info.version = kVersion;
  info.profile = core::ProfileName(settings_.profile);
  info.started = started;
  info.run_offset = member::RandomBits() >> 33;
  info.first_version = (node().identity().epoch << 32) + info.run_offset;
  backend_ =
      std::make_unique<api::DriverBackend>(&member_.driver(), std::move(parts), std::move(info));
  backend_->events().RecallMembers();
}

absl::Status RunningAgent::StartPresence() {
  const absl::StatusOr<store::DatastoreUrl> url = FindDatastore(settings_);
  if (!url.ok()) return url.status();
  first_datastore_ = *url;
  PresenceKeeper::Options options;
  options.driver = &member_.driver();
  options.kind = url->kind;
  options.url = url->shown;
  options.ttl = settings_.record_ttl;
  options.seed = member::RandomBits();
  if (!url->is_none()) {
    options.open = [this, url = *url](store::PresenceOptions wanted) {
      return SealRows(store::OpenPresenceStore(url, DatastoreSource(settings_), std::move(wanted)),
                      member_.own_keys().Provide(nullptr));
    };
  }
  options.on_event = [this](api::StoreEvent event, const std::string& detail) {
    backend_->events().Publish(event, detail);
  };
  presence_ = std::make_unique<PresenceKeeper>(std::move(options));
  backend_->set_presence(presence_.get());
  // A host that has only the new key cannot read a record that is encrypted with the old one.
  member_.own_keys().OnChange([this] { presence_->RefreshSoon(); });
  return absl::OkStatus();
}

absl::Status RunningAgent::StartListeners() {
  api::Server::Options options;
  options.backend = backend_.get();
  options.on_left = [this] { Stop(ExitCode::kOk); };
  options.on_reload = [this](api::Reloaded done) { Reload(std::move(done)); };
  options.on_end_request = [this](int process) { handlers_->NoteRequest(process); };
  options.on_restart = std::bind_front(&RunningAgent::Restart, this);
  options.on_examine = std::bind_front(&RunningAgent::Examine, this);
  return listeners_.Start(std::move(options));
}

void RunningAgent::StartJoinLimit(bool is_extended) {
  if (!settings_.join_timeout || member_.driver().join_state() == core::JoinState::kAlone) return;
  if (is_restart_) return;  // it had joined
  const int64_t limit_ms = settings_.join_timeout->millis_ceil();
  const int64_t wait_ms = is_extended ? NameWaitMax(member_.facts()).millis() : limit_ms;
  join_limit_.Start(static_cast<uint64_t>(wait_ms), [this, limit_ms, is_extended] {
    if (member_.driver().join_state() == core::JoinState::kJoined) return;
    const Error last = member_.driver().last_join_error();
    // A peer has responded, and waits for the member that had this name to fail.
    const bool is_deferred =
        last.Is(errors::kPeerBusy) || !node().own_state().deferred_at.is_never();
    if (is_deferred && !is_extended) return StartJoinLimit(/*is_extended=*/true);
    const Error silence(errors::kPeerSilent, "no peer has responded",
                        "use a longer --join-timeout; check that a --join peer is reachable over "
                        "UDP and TCP, and that its name resolves quickly");
    PrintFailure((last.ok() ? silence : last)
                     .During(absl::StrCat("could not join within ", limit_ms / 1000.0, "s")));
    Stop(ExitCode::kTimedOut);
  });
}

// ---- Events and signals ----

void RunningAgent::OnEvent(const core::Event& event) {
  listeners_.OnEvent(event);
  binding_->OnChange();
  history_->SetMembers(node().members().up_count());
  switch (event.type) {
    case core::EventType::kLeaveDone:
      lifecycle_.OnLeft();
      break;
    case core::EventType::kStopEvicted:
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

void RunningAgent::HandleSignal(int signal, pid_t sender) {
  if (signal == SIGHUP) return Reload([](const auto&) {});
  if (signal == SIGQUIT) {
    return handlers_->NoteSignal(sender, [this] { ExitAtOnce(ExitCode::kOk); });
  }
  handlers_->NoteSignal(sender, [] {});
  lifecycle_.OnSignal(signal);
}

void RunningAgent::Leave(int signal) {
  report_->TellStopping();
  LOG(INFO) << "event=leaving signal=" << signal;
  // This fails if the agent is already leaving. It then stops at the end of that leave.
  if (const absl::Status left = member_.leave().Begin(); !left.ok()) {
    LOG(INFO) << runtime::DetailLine("leaving", ToStd(left.message()));
  }
}

void RunningAgent::Reload(api::Reloaded done) {
  ReopenLog(settings_.log_file);
  disk_.Ask([config = config_, running = settings_,
             datastore = first_datastore_] { return ReadCurrentFiles(config, running, datastore); },
            [this, done = std::move(done)](const Error& unread, CurrentFiles files) {
              if (!unread.ok()) {
                const absl::Status failure = unread.At("cannot read the configuration files");
                files.access = failure;
                files.settings = failure;
              }
              TakeFiles(files, done);
            });
}

void RunningAgent::TakeFiles(const CurrentFiles& files, api::Reloaded done) {
  const absl::Status access = listeners_.ReloadAccess(files);
  absl::StatusOr<api::ReloadResult> fixed = TakeConfig(files);
  if (!settings_.datastore_file.empty()) presence_->RefreshSoon();
  if (fixed.ok() && !files.datastore.ok()) fixed = files.datastore;
  if (!fixed.ok())
    LOG(ERROR) << runtime::DetailLine("reload.failed", ToStd(fixed.status().message()));
  member_.own_keys().Reload([this, access, files, fixed = std::move(fixed),
                             done = std::move(done)](const absl::Status& keys) mutable {
    if (fixed.ok()) {
      fixed->needs_restart = PendingChanges(files);
      reloads_.NotePending(fixed->needs_restart);
    }
    reloads_.NoteReload(access.ok() ? fixed.status() : access);
    for (const absl::Status& status : {keys, access, fixed.status()}) {
      if (status.ok()) continue;
      Error error = Error::Of(status).WithKind(errors::Kind::kFailedPrecondition);
      error.fact += "; the previous values remain in use";
      return done(absl::Status(error));
    }
    done(fixed);
  });
}

std::vector<std::string> RunningAgent::PendingChanges(const CurrentFiles& files) {
  std::vector<std::string> names;
  if (files.settings.ok()) names = FixedDifferences(settings_, *files.settings);
  if (files.has_new_config) names.emplace_back("config");
  if (files.datastore_needs_restart) names.emplace_back("datastore-file");
  // Without the setting, the first key turns encryption on, but only at a start.
  if (!settings_.keys.encryption && !is_encrypting() && !member_.own_keys().ring().empty() &&
      std::ranges::count(names, "encryption") == 0) {
    names.emplace_back("encryption");
  }
  return names;
}

absl::StatusOr<api::ReloadResult> RunningAgent::TakeConfig(const CurrentFiles& files) {
  if (!config_.reload) {
    LOG(INFO) << runtime::DetailLine(
        "reload", "the tags and log level were not reloaded, because the agent has no config file");
    return api::ReloadResult();
  }
  const absl::StatusOr<Settings>& wanted = files.settings;
  MUSTER_RETURN_IF_ERROR(wanted.status());
  MUSTER_RETURN_IF_ERROR(member_.services().CanConfigure(wanted->services));
  if (!wanted->keeps_last_tags && wanted->tags != member_.identity().record.tags) {
    MUSTER_RETURN_IF_ERROR(member_.ConfigureTags(wanted->tags));
  }
  for (const std::string& warning : files.warnings)
    LOG(WARNING) << runtime::DetailLine("reload.warning", warning);
  member_.services().Configure(wanted->services);
  ReserveCursors(wanted->handlers, events_.get());
  BacklogReport report = handlers_->Configure(wanted->handlers);
  report.warnings.insert(report.warnings.begin(), files.warnings.begin(), files.warnings.end());
  settings_.tags = wanted->tags;
  settings_.log_level = wanted->log_level;
  applied_ = files.config;
  std::vector<std::string> fixed = PendingChanges(files);
  LOG(INFO) << "event=reload taken=tags,log-level,service,handler needs_restart="
            << (fixed.empty() ? "none" : absl::StrJoin(fixed, ","));
  SetLogLevel(wanted->log_level);
  return api::ReloadResult{std::move(fixed), std::move(report.warnings), std::move(report.notes)};
}

// ---- A restart ----

void RunningAgent::Restart(const api::RestartOrder& order, const api::ProgramTried& tried) {
  const auto answer = [this, tried](const absl::StatusOr<std::string>& version) {
    if (lifecycle_.state() == Lifecycle::State::kRunning && !is_member_leaving()) {
      handlers_->ForgetRequests();
      if (!version.ok()) binding_->state().OrderRestore("", [](const absl::Status&) {});
    }
    // A package upgrade restarts the agent, too, but nobody has looked at its status then.
    if (version.ok() && *version == kVersion) binding_->state().Acknowledge();
    tried(version, next_cluster_ != settings_.cluster);
  };
  const auto begin = [this, answer, order] {
    // A second request is rejected, and must not change the first one.
    if (lifecycle_.state() == Lifecycle::State::kRunning) cluster_data_ = order.cluster_data;
    lifecycle_.Restart(answer);
  };
  if (order.restore.empty()) return begin();
  binding_->state().OrderRestore(order.restore, [begin, answer](const absl::Status& ordered) {
    ordered.ok() ? begin() : answer(ordered);
  });
}

void RunningAgent::TryProgram(Lifecycle::Tried done) {
  CheckNextStart(&trial_, [this, done = std::move(done)](const auto& version, const auto& wanted) {
    next_cluster_ = wanted ? wanted->cluster : settings_.cluster;
    absl::Status usable = version.status();
    if (usable.ok() && cluster_data_ != api::ClusterData::kInfer) {
      usable = CheckClusterData(*version, wanted.has_value());
    }
    reloads_.NoteRestart(usable);
    done(usable.ok() ? version : usable);
  });
}

void RunningAgent::CheckNextStart(Trial* trial, const StartChecked& done) {
  absl::StatusOr<Program> program = Program::OfThisProcess();
  if (!program.ok()) return done(program.status(), std::nullopt);
  program_ = *std::move(program);
  trial->Start(&loop_, program_, [this, done](const auto& version) {
    if (!version.ok()) return done(version, std::nullopt);
    const PathsInUse paths = {settings_.data_dir, member_.identity().folder.lock_fd(),
                              settings_.socket_path, settings_.socket_group};
    const auto keys = is_encrypting() ? std::optional(settings_.keys) : std::nullopt;
    disk_.Ask([config = config_, paths, keys] { return ReadNextStart(config, paths, keys); },
              [this, done, version](const Error& unread, const NextStart& next) {
                Error error = unread.ok() ? Error::Of(next.paths)
                                          : unread.At("cannot read the configuration files");
                if (error.ok() && next.settings) error = Error::Of(TryNewAddresses(*next.settings));
                if (error.ok()) return done(version, next.settings);
                done(error.WithKind(errors::Kind::kFailedPrecondition), next.settings);
              });
  });
}

absl::Status RunningAgent::TryNewAddresses(const Settings& wanted) {
  const member::HostFacts host = member::ReadHostFacts();
  absl::Status tried = listeners_.TryAddresses(wanted);
  if (wanted.address_rule && wanted.cluster == settings_.cluster) {
    tried.Update(member::ChooseAddress(host, *wanted.address_rule,
                                       member::SeedAddresses(wanted.seeds),
                                       member_.identity().record.peers)
                     .status());
  }
  return tried;
}

void RunningAgent::SaveIdentity(std::function<void(const absl::Status&)> saved) {
  member_.Save([this, saved = std::move(saved)](const absl::Status& status) {
    const bool has_choice = cluster_data_ != api::ClusterData::kInfer;
    if (!status.ok() || !has_choice || next_cluster_ == settings_.cluster) return saved(status);
    binding_->state().OrderChoice({next_cluster_, cluster_data_ == api::ClusterData::kArchive},
                                  saved);
  });
}

void RunningAgent::HandOverApi(Lifecycle::Then then) {
  member_.queries().Suspend("its agent is restarting");
  handlers_->NoteRestart();
  handlers_->Stop([] {});
  listeners_.HandOverApi([this, then = std::move(then)] {
    // Mostly their programs have ended meanwhile. The new program could not wait for them.
    handlers_->Stop(then);
  });
}

bool RunningAgent::ChangesCluster() {
  if (next_cluster_ == settings_.cluster) return false;
  LOG(INFO) << runtime::DetailLine(
      "leaving", absl::StrCat("the restart changes the cluster from '", settings_.cluster, "' to '",
                              next_cluster_, "'"));
  return true;
}

void RunningAgent::SaveAll(std::function<void(bool is_saved)> then) {
  // A connection that is accepted now would end before its query is read.
  listeners_.PauseDns();
  member_.folder().Flush(std::move(then), member::FolderWriter::kSaveMs);
}

void RunningAgent::ReplaceProgram() {
  const runtime::Driver::Sockets gossip = member_.driver().sockets();
  Handover handover = listeners_.sockets();
  handover.lock = lock_fd();
  handover.udp = gossip.udp;
  handover.tcp = gossip.tcp;
  LOG(INFO) << runtime::DetailLine("restart", program_.path);
  events_->WarnOfDroppedEvents();
  FlushLog(kFlushMillisMax);
  runtime::Child::KillAll();
  const absl::Status failed = program_.Replace(handover.Only(trial_.taken()));
  LOG(ERROR) << runtime::DetailLine("restart.failed", ToStd(failed.message()));
}

absl::Status RunningAgent::ReopenApi() {
  absl::Status served = listeners_.Reopen();
  handlers_->Start(&backend_->events());
  member_.queries().Open(kReconnectTime);
  return served;
}

// ---- The end ----

ExitCode RunningAgent::Run() {
  uv_run(&loop_, UV_RUN_DEFAULT);
  return lifecycle_.exit_code();
}

void RunningAgent::StopWithMessage(const core::Event& event, ExitCode exit_code) {
  const absl::Status reason = member::StopReason(event);
  LOG(ERROR) << runtime::DetailLine("stop", ToStd(reason.message()));
  PrintFailure(reason);
  stop_reason_ = ToStd(reason.message());
  Stop(exit_code);
}

void RunningAgent::Exit(ExitCode exit_code, const char* why) {
  LOG(INFO) << runtime::DetailLine("stop", why);
  if (events_ != nullptr) events_->WarnOfDroppedEvents();
  listeners_.UnlinkSockets();
  runtime::Child::KillAll();
  FlushLog();
  std::_Exit(static_cast<int>(exit_code));
}

void RunningAgent::BeginStop(bool was_leaving) {
  if (!was_leaving && report_ != nullptr) report_->TellStopping();
  join_limit_.Close();
  if (binding_ != nullptr) binding_->Close();
  trial_.Cancel();
  retrial_.Cancel();
  examiners_.clear();
  disk_.Close();
}

void RunningAgent::Close() {
  if (backend_ == nullptr) return ClosePresence();
  if (stop_reason_.empty()) {
    stop_reason_ = member_.has_said_goodbye() ? "it left the cluster" : "it was stopped";
  }
  if (has_run_) backend_->events().Publish(api::SelfEvent{"self.stopped", stop_reason_, 0});
  backend_->events().Close();
  events_->WarnOfUnsavedEvents();
  member_.queries().Suspend("its agent is stopping");
  handlers_->Stop([this] { listeners_.Close([this] { ClosePresence(); }); });
}

void RunningAgent::ClosePresence() {
  member_.CloseServices();
  if (presence_ == nullptr) return CloseMember(true);
  presence_->Close(member_.has_said_goodbye(), [this](bool clean) { CloseMember(clean); });
}

void RunningAgent::CloseMember(bool is_store_closed) {
  const auto close_events = [this] {
    if (events_ != nullptr) events_->Close();
  };
  member_.Close(close_events, [this, is_store_closed](bool clean) {
    // Everything else is done, so do not wait for the disk.
    if (!is_store_closed || !clean) Exit(lifecycle_.exit_code(), "a disk is not responding");
    if (events_ != nullptr) events_->WarnOfDroppedEvents();
    // Signals are handled until the end, so that a second signal can end a slow stop.
    signals_.Close();
    if (report_ != nullptr) report_->Close();
  });
}

}  // namespace muster::agent
