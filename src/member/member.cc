#include "src/member/member.h"

#include <cstdint>
#include <utility>

#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/version.h"
#include "src/member/standing/state.h"
#include "src/runtime/join_remedy.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/stand_in.h"

namespace muster::member {
namespace {

constexpr uint64_t kMilestonePollMs = 20;

}  // namespace

Member::Member(uv_loop_t* loop, const Settings* settings, StartKeys keys,
               const Inherited& inherited)
    : loop_(loop),
      settings_(*settings),
      inherited_(inherited),
      keys_(loop, settings_.keys, std::move(keys)),
      folder_(loop, settings_.data_dir),
      milestone_timer_(loop) {}

// ---- The start ----

absl::Status Member::Open() {
  std::optional<wire::Tags> tags;
  if (!settings_.keeps_last_tags) tags = settings_.tags;
  // During a restart in place, peers keep probing us, so a hung disk must not block for long.
  if (is_restart()) folder_.LimitWaits(FolderWriter::kSaveMs);
  MUSTER_ASSIGN_OR_RETURN(OwnIdentity opened,
                          OpenIdentity(settings_.data_dir, settings_.cluster, tags, inherited_.lock,
                                       &folder_, settings_.serves_host));
  identity_.emplace(std::move(opened));
  return absl::OkStatus();
}

absl::StatusOr<runtime::Driver::Config> Member::ConfigureDriver() {
  const std::vector<Address>& former_peers = identity_->record.peers;
  address_ = std::make_unique<AddressTracker>(settings_.address_rule,
                                              SeedAddresses(settings_.seeds), former_peers);
  MUSTER_ASSIGN_OR_RETURN(first_address_, address_->ChooseFirst(settings_.advertise));
  runtime::Driver::Config config;
  config.bind = settings_.bind;
  config.adds_ipv6 = settings_.adds_ipv6;
  config.taken_over = inherited_.sockets;
  config.seeds = settings_.seeds;
  config.options = settings_.options;
  config.identity.id = identity_->record.id();
  config.identity.epoch = identity_->record.epoch;
  config.identity.cluster = settings_.cluster;
  config.identity.attributes.name = settings_.name;
  config.identity.attributes.address = first_address_;
  config.identity.attributes.tags = AllTags(identity_->record);
  config.identity.attributes.boot = static_cast<uint64_t>(runtime::UnixMicrosNow());
  config.identity.attributes.agent = kVersion;
  config.seed = RandomBits();
  config.credentials = keys_.Provide(identity_->record.key.get());
  // After a restart in place, no key change was missed, but probes must be answered during startup.
  if (is_restart()) {
    config.stand_in = std::make_shared<runtime::StandIn>(inherited_.sockets.udp, config.identity,
                                                         config.credentials);
  } else {
    std::vector<Address> peers = SeedAddresses(settings_.seeds);
    peers.insert(peers.end(), former_peers.begin(), former_peers.end());
    keys_.CatchUp(config.credentials.host, settings_.bind, peers);
  }
  FormerMembers former = ReadFormerMembers(settings_.data_dir, former_peers);
  config.remembered = std::move(former.other_peers);
  config.start.former = std::move(former.members);
  return config;
}

absl::Status Member::Bind(const std::function<Hooks()>& make_hooks) {
  MUSTER_ASSIGN_OR_RETURN(runtime::Driver::Config config, ConfigureDriver());
  Hooks hooks = make_hooks();
  services_ = std::make_unique<ServiceKeeper>(ServiceKeeper::Options{
      &folder_, identity_->record.id(), first_address_, std::move(hooks.on_service_change),
      std::move(hooks.on_services_moved), settings_.serves_host, settings_.options.tombstone_for,
      settings_.check_output});
  add_facts_ = std::move(hooks.add_facts);
  cluster_change_ = std::move(hooks.cluster_change);
  const bool is_confined = hooks.user_events.is_confined;
  core::events::Port* events = nullptr;
  core::asking::Port* asking = nullptr;
  core::asking::QueryPort* queries = nullptr;
  config.start.guests = {core::events::MakeGuest(std::move(hooks.user_events), &events),
                         services_->MakeGuest(settings_.options),
                         core::asking::MakeGuest(&asking, &queries)};
  config.on_event_reports = [this, tell = std::move(hooks.on_event_reports)](const auto& reports) {
    tell(reports);
    services_->OnReports(reports);
    user_events_->OnReports(reports, driver_->node().id());
    if (data_origin_ != nullptr) data_origin_->OnReports(reports);
  };
  config.on_ask_reports = [this](const auto& reports) {
    for (const core::AskReport& report : reports) OnAskReport(report);
  };
  config.on_query_reports = [this](const auto& reports) { queries_->OnReports(reports); };
  MUSTER_ASSIGN_OR_RETURN(driver_, runtime::Driver::Start(loop_, std::move(config)));

  const auto run = [this](const std::function<void()>& command) {
    return driver_->Command(command);
  };
  StartUserEvents(events, is_confined);
  leave_ = std::make_unique<GracefulLeave>(driver_.get(), events,
                                           [this] { return facts().dials_seeds; });
  keys_.Watch(driver_.get());
  questions_ = std::make_unique<Questions>(loop_, asking, run);
  inquiries_ = std::make_unique<Inquiries>(questions_.get(), driver_.get(), settings_.data_dir);
  data_origin_ = std::make_unique<DataOrigin>(questions_.get(), driver_.get(), events);
  cluster_keys_ = std::make_unique<KeyService>(questions_.get(), &keys_,
                                               KeyService::MembersOf(&driver_->node()));
  const auto report_checks = [this](const model::CheckQuery& query) {
    return services_->ReportChecksTo(keys_.encryption() == seal::Encryption::kOn
                                         ? model::CheckReader::kEncryptedPeer
                                         : model::CheckReader::kUnencryptedPeer,
                                     query);
  };
  queries_ = std::make_unique<QueryHub>(QueryHub::Options{.loop = loop_,
                                                          .port = queries,
                                                          .run = run,
                                                          .summary = std::move(hooks.summarize),
                                                          .report_checks = report_checks});
  services_->Start(driver_.get(), settings_.services, is_restart());
  keeper_ = std::make_unique<IdentityKeeper>(&folder_, &*identity_, driver_.get());
  members_ = std::make_unique<MemberFile>(
      &folder_, *driver_, [this](auto peers) { keeper_->SetPeers(std::move(peers)); });
  return absl::OkStatus();
}

void Member::StartUserEvents(core::events::Port* port, bool is_confined) {
  user_events_ = std::make_unique<PreSyncValues>(
      loop_,
      PreSyncValues::Node{port, [this](const auto& command) { return driver_->Command(command); },
                          [this] { return IsWhole(facts(), standing::List::kValues); },
                          settings_.serves_host});
  if (driver_->was_member() || is_confined) return;
  for (const UserEventRef& value : port->retained()) {
    if (value->sender == driver_->node().id()) user_events_->ProtectValue(value);
  }
}

void Member::Start(std::function<void(TimePoint now, const core::Event&)> before,
                   std::function<void(const core::Event&)> after) {
  driver_->AddListener([this, before = std::move(before), after = std::move(after)](
                           TimePoint now, const core::Event& event) {
    before(now, event);
    OnEvent(event);
    after(event);
  });
  address_->Start(driver_.get());
  WatchMilestones();
}

// ---- While it runs ----

standing::Facts Member::facts() const {
  standing::Facts facts = standing::FactsOf(driver_->node(), driver_->now());
  facts.address_fault = address_->fault();
  facts.never_had_address = address_->never_had_address();
  if (facts.own.refused_as.is_set() && !facts.never_had_address) {
    facts.address_remedy =
        runtime::RemedyForOwnAddresses({driver_->bound(), facts.address}, facts.own.refused_as);
  }
  if (facts.join == core::JoinState::kAlone) facts.join = driver_->join_state();
  facts.dials_seeds = facts.join == core::JoinState::kJoining && has_seeds();
  facts.was_member = driver_->was_member();
  facts.join_error = driver_->last_join_error();
  facts.services = services_->proof();
  facts.events = user_events_->proof();
  add_facts_(&facts);
  refusals_.AddTo(&facts, driver_->node(),
                  [this](const Address& address) { return driver_->IsSeed(address); });
  facts.milestones = milestones_;
  facts.milestones = milestones_ = Advance(facts);
  return facts;
}

// No event reports the end of the search for peers or of the initial sync, so a new member polls.
void Member::WatchMilestones() {
  if (milestones_.was_complete || driver_->was_member() || milestone_timer_.is_active()) return;
  milestone_timer_.Start(kMilestonePollMs, [this] {
    const standing::State state = StateOf(facts());
    if (state == standing::State::kSearching || state == standing::State::kSyncing) {
      WatchMilestones();
    }
  });
}

standing::Standing Member::Judge() const {
  standing::Details details = standing::DetailsOf(driver_->node(), driver_->now());
  details.is_first_host = driver_->joins_only_itself() && driver_->node().members().size() == 1;
  details.cluster_change = cluster_change_();
  return standing::Judge(facts(), details);
}

void Member::OnAskReport(const core::AskReport& report) {
  if (report.kind != core::AskReport::Kind::kQuestion) {
    questions_->OnReport(report);
  } else if (!inquiries_->OnQuestion(report) && !data_origin_->OnQuestion(report)) {
    cluster_keys_->OnQuestion(report);
  }
}

void Member::OnEvent(const core::Event& event) {
  refusals_.OnEvent(event, driver_->node().id());
  services_->OnEvent(event);
  members_->OnEvent(event);
  data_origin_->OnChange();
  address_->OnEvent(event);
  WatchMilestones();
  if (event.type == core::EventType::kEpochRaised) keeper_->RaiseEpoch(event.value);
  if (event.type == core::EventType::kStopEvicted) has_said_goodbye_ = true;
  if (event.type == core::EventType::kLeaveDone) {
    has_said_goodbye_ = driver_->node().members().self().state != wire::State::kAway;
  }
}

void Member::Save(FolderWriter::Done done) {
  members_->Save();
  folder_.Flush([this, done = std::move(done)](bool) { keeper_->Save(done); });
}

// ---- The end ----

void Member::CloseServices() {
  if (services_ != nullptr) services_->Close(has_said_goodbye_);
}

void Member::Close(std::function<void()> before_flush, std::function<void(bool clean)> closed) {
  CloseServices();
  if (leave_ != nullptr) leave_->Close();
  auto close_parts = [this, before_flush = std::move(before_flush), closed = std::move(closed)] {
    milestone_timer_.Close();
    if (address_ != nullptr) address_->Close();
    if (user_events_ != nullptr) user_events_->Close();
    if (inquiries_ != nullptr) inquiries_->Close();
    if (questions_ != nullptr) questions_->Close();
    if (queries_ != nullptr) queries_->Close();
    before_flush();
    if (members_ != nullptr) members_->Save();
    folder_.Flush(closed);
  };
  driver_ == nullptr ? close_parts() : driver_->Close(std::move(close_parts));
}

absl::Status StopReason(const core::Event& event) {
  if (event.type == core::EventType::kIsolationLasts) {
    return Error(errors::kIsolated, "this agent is isolated, so it stops (--on-isolation exit)",
                 "no other member responds",
                 "check the network of this host, then start the agent again");
  }
  const char* what = "this agent was evicted from the cluster";
  if (event.type == core::EventType::kStopConflict)
    what = "another agent has the same identity as this one";
  if (event.type == core::EventType::kStopRefused) what = "the cluster rejected this agent";
  return event.error->During(what);
}

}  // namespace muster::member
