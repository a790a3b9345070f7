#include "tests/lifecycle/fates.h"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/lifecycle/cluster.h"

namespace muster::lifecycle {
namespace {

constexpr int kFates = 30;
constexpr std::array kWayNames = {"muster run",          "[[service]]",        "API with a check",
                                  "API with a status",   "bare holder",        "client library",
                                  "holder with a check", "holder with crash=1"};

enum class Process : uint8_t { kNone, kStarting, kReady, kHung };
enum class Exit : uint8_t { kClean, kCrash, kKilled, kRequested };

struct App {
  InstanceId id;
  Setup setup;
  bool changes_port = false;
  Process process = Process::kNone;
  TimePoint launched = {};
  bool is_draining = false;
  std::optional<Report> report = {};  // the last status that this process reported
  Agent::Connection connection = 0;

  Way way() const { return setup.way; }
  bool is_running() const { return process != Process::kNone; }
  bool reports() const { return !IsChecked(way()) && way() != Way::kBareHolder; }
};

class Player {
 public:
  explicit Player(uint64_t seed) : rng_(seed), cluster_(rng_.Fork(1)), truth_(cluster_.truth()) {}

  Outcome Play() {
    for (const char* const name : kServiceNames) {
      AddApp(0, name);
      if (rng_.Chance(1, 4)) AddApp(1, name);
    }
    StartAgent(1);
    StartAgent(0);
    for (App& app : apps_) Deploy(&app);
    const int64_t late_start = rng_.Between(2, kFates - 1);
    for (int fate = 0; fate < kFates && !cluster_.has_failed(); ++fate) {
      if (fate == late_start) StartAgent(kLateHost);
      ChooseFate();
    }
    return {cluster_.has_failed(), cluster_.story()};
  }

 private:
  void AddApp(int host, const char* name) {
    App app{
        {host, name, 1000 * (static_cast<int>(apps_.size()) + 1)},
        {static_cast<Way>(rng_.Below(kWays)), Duration::Seconds(rng_.Chance(1, 3) ? 20 : 90), {}}};
    app.changes_port = IsHeld(app.way()) && rng_.Chance(1, 3);
    const bool expires =
        (app.way() == Way::kApiCheck || app.way() == Way::kApiReport) && rng_.Chance(1, 3);
    if (expires) app.setup.deregister_after = Duration::Seconds(300);
    if (app.way() == Way::kBareHolder) app.setup.start_period = Duration::Seconds(90);
    Tell(app, absl::StrCat("uses ", kWayNames[static_cast<size_t>(app.way())], ", start period ",
                           app.setup.start_period.seconds(), " s",
                           app.changes_port ? ", random ports" : "",
                           expires ? ", deregister_after 300 s" : ""));
    apps_.push_back(std::move(app));
  }

  Agent& AgentOf(const App& app) { return cluster_.agent(app.id.host); }
  bool HasAgent(const App& app) { return AgentOf(app).is_running(); }
  MemberState FirstState() const { return cluster_.member(0).state; }
  void Tell(const App& app, const std::string& action) {
    cluster_.Tell(app.id.ToString() + " " + action);
  }
  void Request(int host, const char* method, const std::string& target,
               const std::string& body = "") {
    const std::string error = cluster_.agent(host).Request(method, target, body);
    if (!error.empty()) cluster_.Fail(absl::StrCat(method, " ", target, " ", body, ": ", error));
  }
  static std::string PathOf(const InstanceId& id) { return "/v1/services/" + id.key(); }

  // ---- Time ----

  Port Probe(const InstanceId& id) const {
    for (const App& app : apps_) {
      if (app.id.host != id.host || app.id.port != id.port) continue;
      if (app.process == Process::kReady) return Port::kHealthy;
      if (app.process == Process::kHung) return Port::kHung;
    }
    return Port::kClosed;
  }

  void RunChecks() {
    cluster_.Settle();
    for (int host = 0; host < kLateHost; ++host) {
      if (!cluster_.agent(host).is_running()) continue;
      cluster_.agent(host).RunChecks([&](int port) { return Probe({host, "", port}); });
      for (const InstanceId& id : truth_.InstancesOf(host)) {
        if (truth_.HasCheck(id)) truth_.Checked(id, Probe(id));
      }
    }
    for (App& app : apps_) {
      const bool is_overdue = app.way() == Way::kRun && app.process == Process::kStarting &&
                              !app.report && cluster_.now() > app.launched + app.setup.start_period;
      if (!is_overdue) continue;
      Tell(app, "misses its start period");
      Send(&app, {Report::kOverdue, ReasonOf(Port::kClosed)});
    }
    cluster_.Settle();
  }

  void Pass(int64_t ticks) {
    const int64_t tick = (cluster_.now() - TimePoint()) / Cluster::kTick;
    cluster_.AdvanceTo(TimePoint() + Cluster::kTick * (tick + ticks));
    if (ticks > 1) cluster_.Verify();
    RunChecks();
    cluster_.Verify();
  }

  // Ends each action. Sometimes the next one follows immediately.
  void Conclude() {
    if (rng_.Chance(1, 3)) cluster_.Verify();  // before the next health check
    RunChecks();
    const bool is_early = cluster_.now().micros() % Cluster::kTick.micros() < 400'000;
    if (is_early && rng_.Chance(1, 4)) return cluster_.Verify();
    Pass(1);
  }

  void Wait() {
    constexpr std::array kTicks = {2, 4, 9, 12, 14, 14, 45, 80, 88, 88, 435, 520};
    const int ticks = kTicks[rng_.Below(kTicks.size())];
    cluster_.Tell(absl::StrCat((Cluster::kTick * ticks).seconds(), " s pass"));
    Pass(ticks);
  }

  // ---- Requests ----

  static std::string StatusFields(const Report& report) {
    if (report.kind == Report::kUp) return R"("check": "", "status": "up")";
    if (report.kind == Report::kDraining) return R"("check": "", "status": "draining")";
    return absl::StrCat(R"("check": "", "status": "down", "reason": ")", report.reason, "\"");
  }

  static std::string PeriodField(const App& app) {
    return absl::StrCat(R"("start_period": ")", app.setup.start_period.seconds(), "s\"");
  }

  static std::string RegistrationBody(const App& app) {
    if (app.way() == Way::kBareHolder) return "{}";
    std::string fields = app.report ? StatusFields(*app.report) : R"("check": "tcp")";
    if (app.way() != Way::kRun) absl::StrAppend(&fields, ", ", PeriodField(app));
    if (app.setup.deregister_after != Duration::Zero()) fields += R"(, "deregister_after": "300s")";
    return "{" + fields + "}";
  }

  // Sends the complete registration, if the application has anything to register.
  void Register(App* app) {
    const Way way = app->way();
    if (!HasAgent(*app) || (!app->report && !IsChecked(way))) return;
    const std::string path = PathOf(app->id), body = RegistrationBody(*app);
    if (way == Way::kConfig) {
      Agent::Config& config = configs_[static_cast<size_t>(app->id.host)];
      config[app->id] = app->setup.start_period;
      AgentOf(*app).Configure(config);
    } else if (!IsHeld(way) || app->connection != 0) {
      Request(app->id.host, "PUT", path, body);
    } else {
      const bool is_overdue = app->report && app->report->kind == Report::kOverdue;
      const std::string target =
          absl::StrCat(path, "?hold=1", way == Way::kCrashHolder ? "&crash=1" : "",
                       is_overdue ? "&overdue=1" : "");
      app->connection = AgentOf(*app).Hold(target, body);
      if (app->connection == 0) return cluster_.Fail("PUT " + target + " was rejected");
      if (way == Way::kRun && app->is_running()) {
        Request(app->id.host, "PUT", path + "?update=1&crash=1", "{" + PeriodField(*app) + "}");
      }
    }
    truth_.Register(app->id, app->setup);
    if (app->report) truth_.Reported(app->id, *app->report);
    truth_.Observe();
  }

  void Send(App* app, const Report& report) {
    app->report = report;
    if (app->connection == 0) return Register(app);
    Request(app->id.host, "PUT", PathOf(app->id) + "?update=1", "{" + StatusFields(report) + "}");
    truth_.Reported(app->id, report);
    truth_.Observe();
  }

  // ---- What an application does ----

  void Launch(App* app) {
    if (app->is_running() || (app->id.host == 0 && !has_power_)) return;
    if (app->changes_port) ++app->id.port;
    Tell(*app, "is launched");
    app->process = Process::kStarting;
    app->launched = cluster_.now();
    app->is_draining = false;
    app->report.reset();
    if (app->way() == Way::kCheckedHolder) Register(app);
    Conclude();
  }

  void BecomeReady(App* app) {
    if (!app->is_running() || app->process == Process::kReady) return;
    Tell(*app, "is ready");
    app->process = Process::kReady;
    if (app->reports() || (app->way() == Way::kBareHolder && !app->report)) Send(app, {});
    Conclude();
  }

  void Hang(App* app) {
    if (app->process != Process::kReady || app->is_draining) return;
    Tell(*app, "hangs");
    app->process = Process::kHung;
    if (app->reports()) Send(app, {Report::kUnwell, ReasonOf(Port::kHung)});
    Conclude();
  }

  void Drain(App* app) {
    const bool can_drain = app->reports() || app->way() == Way::kCheckedHolder;
    if (!can_drain || app->process != Process::kReady || app->is_draining) return;
    Tell(*app, "drains");
    app->is_draining = true;
    Send(app, {Report::kDraining});
    Conclude();
  }

  void End(App* app, Exit exit) {
    constexpr std::array kActions = {"exits with 0", "crashes", "is killed", "stops on request"};
    if (!app->is_running()) return;
    Tell(*app, kActions[static_cast<size_t>(exit)]);
    app->process = Process::kNone;
    if (app->way() == Way::kRun && exit != Exit::kKilled) {
      if (exit == Exit::kCrash && !app->is_draining) {
        Send(app, {Report::kCrashed, "the application failed with exit code 1"});
      } else if (app->connection != 0) {
        Send(app, {Report::kExited, "the application stopped with exit code 0"});
      }
    } else if (app->way() == Way::kApiReport && exit == Exit::kRequested) {
      Send(app, {Report::kUnwell, "shut down"});
    }
    if (app->connection != 0) {
      AgentOf(*app).Disconnect(std::exchange(app->connection, 0));
      truth_.Disconnected(app->id);
    }
    if (IsHeld(app->way())) app->report.reset();
    Conclude();
  }

  // ---- The fates of an application ----

  void Start(App* app) {
    Launch(app);
    if (rng_.Chance(1, 5) && app->process == Process::kStarting) Wait();  // a slow start
    if (rng_.Chance(5, 6)) BecomeReady(app);
  }

  void Deploy(App* app) {
    if (!IsHeld(app->way()) || app->connection != 0) {
      Tell(*app, "sends its registration");
      Register(app);
      Conclude();
    }
    Start(app);
  }

  void Shutdown(App* app) {
    Drain(app);
    End(app, Exit::kRequested);
  }

  void EndSomehow(App* app) {
    if (rng_.Chance(2, 5)) return Shutdown(app);
    End(app, static_cast<Exit>(rng_.Below(4)));
  }

  // A supervisor restarts it each time.
  void CrashLoop(App* app) {
    if (!HasAgent(*app)) return;
    const TimePoint began = cluster_.now();
    const int64_t rounds = rng_.Chance(1, 10) ? 17 : rng_.Between(2, 4);
    const bool is_unseen = rng_.Chance(1, 4);  // other hosts receive only its outcome
    cluster_.HoldBackGossip(is_unseen);
    for (int64_t round = 0; round < rounds; ++round) {
      End(app, Exit::kCrash);
      Launch(app);
      // Some registration methods show nothing until the application is ready, and only outages
      // within 60 s form one incident.
      if (round == rounds - 1 || round % 3 == 2 || rng_.Chance(2, 3)) BecomeReady(app);
    }
    cluster_.HoldBackGossip(false);
    Pass(1);
    for (int host = 0; host < kHosts; ++host) {
      if (!cluster_.agent(host).is_running() || (is_unseen && host != app->id.host)) continue;
      const auto is_of_loop = [&](const Failure& each) {
        return each.began >= began && each.services.contains(app->id.name) &&
               each.hosts.contains(HostName(app->id.host));
      };
      if (std::ranges::count_if(cluster_.agent(host).Failures(), is_of_loop) <= 1) continue;
      cluster_.Fail("as seen by " + HostName(host) + ", the crash loop has several incidents");
    }
  }

  void SetMaintenance(const InstanceId& id, bool is_on) {
    const bool is_of_all = id.name.empty();
    if (!cluster_.agent(id.host).is_running() || truth_.HasMaintenance(id) == is_on) return;
    if (is_on && !is_of_all && !truth_.IsRegistered(id)) return;
    cluster_.Tell(absl::StrCat(is_of_all ? HostName(id.host) : id.ToString(),
                               is_on ? " enters" : " leaves", " maintenance"));
    Request(id.host, is_on ? "PUT" : "DELETE",
            is_of_all ? "/v1/maintenance" : PathOf(id) + "/maintenance");
    truth_.SetMaintenance(id, is_on);
    Conclude();
  }

  // The new release is good or broken, and the agent may have no check result for it yet.
  void Release(App* app) {
    const InstanceId id = rng_.Chance(1, 4) ? InstanceId{app->id.host, "", 0} : app->id;
    SetMaintenance(id, true);
    if (!IsHeld(app->way()) && app->process == Process::kReady && HasAgent(*app) &&
        truth_.HasMaintenance(id) && !app->reports() && rng_.Chance(1, 2)) {
      Tell(*app, "is replaced between two health checks");
      app->process = rng_.Chance(1, 2) ? Process::kReady : Process::kStarting;
    } else {
      EndSomehow(app);
      Start(app);
      if (rng_.Chance(1, 6)) return;
    }
    SetMaintenance(id, false);
  }

  void Deregister(App* app) {
    if (!HasAgent(*app) || !truth_.IsListed(app->id) || app->connection != 0) return;
    Tell(*app, "is deregistered");
    if (app->way() == Way::kConfig) {
      Agent::Config& config = configs_[static_cast<size_t>(app->id.host)];
      config.erase(app->id);
      AgentOf(*app).Configure(config);
    } else {
      Request(app->id.host, "DELETE", PathOf(app->id));
    }
    truth_.Deregistered(app->id);
    Conclude();
  }

  void Retire(App* app) {
    if (!HasAgent(*app)) return;
    Tell(*app, "is retired");
    const std::string error =
        AgentOf(*app).Request("POST", "/v1/services/" + app->id.name + "/retire");
    if (error.empty() != truth_.Retire(app->id.host, app->id.name)) {
      cluster_.Fail(error.empty() ? "an instance is up, so this must fail" : error);
    }
    Conclude();
  }

  // ---- The fates of a host ----

  void StartAgent(int host) {
    if (cluster_.agent(host).is_running()) return;
    if (host == 0) PowerOn();
    cluster_.Tell("the agent of " + HostName(host) + " starts");
    const TimePoint started = cluster_.now();
    cluster_.StartAgent(host);
    cluster_.Settle();
    std::vector<InstanceId> awaited = truth_.InstancesOf(host);
    std::erase_if(awaited, [this](const InstanceId& id) { return !truth_.IsRegistered(id); });
    for (App& app : apps_) {
      if (app.id.host != host) continue;
      if (IsHeld(app.way()) && app.is_running()) Register(&app);
      if (!IsHeld(app.way()) || app.connection != 0) std::erase(awaited, app.id);
    }
    // The restarted agent waits for each application that registered with `hold` to reconnect. It
    // marks the instance down once its port refuses connections, or after 10 s at the latest, so
    // update the expected state after each of these two points.
    for (const int seconds : {3, 12}) {
      if (awaited.empty()) break;
      RunChecks();
      cluster_.AdvanceTo(started + Duration::Seconds(seconds));
      std::erase_if(awaited, [&](const InstanceId& id) {
        if (seconds < 10 && truth_.HasCheck(id)) return false;
        truth_.NotReconnected(id);
        return true;
      });
      RunChecks();
    }
    Conclude();
  }

  void StopAgent(Stop how) {
    constexpr std::array kActions = {"restarts in place", "is stopped", "is killed"};
    if (!cluster_.agent(0).is_running()) return;
    cluster_.Tell(absl::StrCat("the agent of n1 ", kActions[static_cast<size_t>(how)]));
    cluster_.StopAgent(0, how);
    for (App& app : apps_) {
      if (app.id.host == 0) app.connection = 0;
    }
    cluster_.Settle();
    if (how == Stop::kInPlace) return StartAgent(0);
    if (FirstState() == MemberState::kAlive) {
      // Its supervisor can restart it before the other members notice.
      if (has_power_ && rng_.Chance(1, 2)) return StartAgent(0);
      SetFirstState(MemberState::kFailed, "n1 is marked failed");
    } else {
      Conclude();
    }
  }

  void PowerOff() {
    if (!std::exchange(has_power_, false)) return;
    cluster_.Tell("n1 is powered off");
    for (App& app : apps_) {
      if (app.id.host != 0) continue;
      app.process = Process::kNone;
      app.report.reset();
    }
    StopAgent(Stop::kKilled);
  }

  void PowerOn() {
    if (std::exchange(has_power_, true)) return;
    cluster_.Tell("n1 boots");
    cluster_.Boot(0);
  }

  void SetFirstState(MemberState state, const char* action) {
    cluster_.Tell(action);
    cluster_.SetMember(0, state);
    Conclude();
  }

  void SetAway(bool is_away) {
    if (!cluster_.agent(0).is_running() || (FirstState() == MemberState::kAway) == is_away) return;
    SetFirstState(is_away ? MemberState::kAway : MemberState::kAlive,
                  is_away ? "n1 is away" : "n1 ends its downtime");
  }

  // Calls `action` for each application of n1, and with null for its agent.
  void InAnyOrder(const std::function<void(App*)>& action) {
    std::vector<App*> order = {nullptr};
    for (App& app : apps_) {
      if (app.id.host == 0) order.push_back(&app);
    }
    rng_.Shuffle(&order);
    for (App* app : order) action(app);
  }

  void StartAll() {
    PowerOn();
    InAnyOrder([this](App* app) { app == nullptr ? StartAgent(0) : Start(app); });
  }

  void Reboot() {
    if (rng_.Chance(3, 4)) SetAway(true);
    InAnyOrder([this](App* app) {
      if (rng_.Chance(1, 8)) return;
      app == nullptr ? StopAgent(Stop::kGraceful) : EndSomehow(app);
    });
    if (rng_.Chance(3, 4)) PowerOff();
    if (rng_.Chance(1, 4)) Wait();
    StartAll();
    SetAway(false);
  }

  void ChooseFateWithoutAgent() {
    const uint64_t choice = rng_.Below(8);
    if (choice < 3) return Wait();
    if (choice == 3 && FirstState() == MemberState::kAway) {
      return SetFirstState(MemberState::kFailed, "n1 is not back in time");
    }
    if (choice == 3 && FirstState() == MemberState::kFailed) {
      return SetFirstState(MemberState::kLeft, "n1 is removed with force-leave");
    }
    choice < 6 ? StartAgent(0) : StartAll();
  }

  void ChooseFate() {
    if (!cluster_.agent(0).is_running() && rng_.Chance(3, 4)) return ChooseFateWithoutAgent();
    App* const app = &apps_[rng_.Below(apps_.size())];
    const std::vector<std::pair<uint64_t, std::function<void()>>> fates = {
        {8, [&] { Wait(); }},
        {8, [&] { Deploy(app); }},
        {2, [&] { Launch(app); }},
        {3, [&] { Hang(app); }},
        {1, [&] { Drain(app); }},
        {8, [&] { EndSomehow(app); }},
        {2, [&] { CrashLoop(app); }},
        {3, [&] { Release(app); }},
        {1, [&] { SetMaintenance(app->id, !truth_.HasMaintenance(app->id)); }},
        {1,
         [&] {
           SetMaintenance({app->id.host, "", 0}, false);
         }},
        {4, [&] { Deregister(app); }},
        {1, [&] { Retire(app); }},
        {1, [&] { SetAway(true); }},
        {3, [&] { SetAway(false); }},
        {2, [&] { Reboot(); }},
        {4, [&] { StopAgent(static_cast<Stop>(rng_.Below(3))); }},
        {1, [&] { PowerOff(); }}};
    uint64_t total = 0;
    for (const auto& fate : fates) total += fate.first;
    uint64_t choice = rng_.Below(total);
    for (const auto& [weight, fate] : fates) {
      if (choice < weight) return fate();
      choice -= weight;
    }
  }

  Rng rng_;
  Cluster cluster_;
  Truth& truth_;
  std::vector<App> apps_;
  std::array<Agent::Config, kHosts> configs_;
  bool has_power_ = true;  // whether n1 is powered on
};

}  // namespace

Outcome Play(uint64_t seed) { return Player(seed).Play(); }

}  // namespace muster::lifecycle
