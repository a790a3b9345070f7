#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "tests/lifecycle/terms.h"

namespace muster::lifecycle {

enum class Way : uint8_t {
  kRun,            // muster run
  kConfig,         // [[service]]
  kApiCheck,       // PUT with a check
  kApiReport,      // PUT with a status
  kBareHolder,     // hold=1, and nothing else
  kClient,         // hold=1 with statuses, as the client libraries send them
  kCheckedHolder,  // hold=1 with a check
  kCrashHolder,    // like kClient, with crash=1
};
inline constexpr int kWays = 8;

constexpr bool IsHeld(Way way) { return way == Way::kRun || way >= Way::kBareHolder; }
constexpr bool IsChecked(Way way) {
  return way == Way::kConfig || way == Way::kApiCheck || way == Way::kCheckedHolder;
}

struct Setup {
  Way way = Way::kRun;
  Duration start_period;
  Duration deregister_after;  // zero: never
};

// What an application, or its supervisor, reports.
struct Report {
  enum Kind : uint8_t { kUp, kDraining, kUnwell, kOverdue, kExited, kCrashed };
  Kind kind = kUp;
  std::string reason = {};

  friend bool operator==(const Report&, const Report&) = default;
};

// kMaybe stands for a case in which the manual allows both results.
enum class Answer : uint8_t { kNo, kMaybe, kYes };

// What an agent must show of an instance.
struct Expected {
  Answer is_listed = Answer::kYes;  // in the default list
  std::string status, phase;
  std::set<std::string> reasons;
  bool is_failing = false;
  int crashes_min = 0, crashes_max = 0;
  int known_crashes_max = 0;   // a higher count includes outages that only a check saw
  bool is_slow_start = false;  // `muster run` lists it, although it has never been up
};

// Knows the state of each instance from what has happened to it. It uses no code of the product.
// Call Advance() before any other method at a new time.
class Truth {
 public:
  // What was true at any moment since the last ClearRecent().
  struct Recent {
    TimePoint since;
    std::set<InstanceId> broken, up;
    bool has_host_fault = false;
    std::set<InstanceId> deregistered = {};  // without the slow starts
  };

  void Advance(TimePoint now);

  // A repeated registration changes nothing.
  void Register(const InstanceId& id, const Setup& setup);
  void Reported(const InstanceId& id, const Report& report);
  void Checked(const InstanceId& id, Port port);
  void Disconnected(const InstanceId& id);
  void NotReconnected(const InstanceId& id);
  void Deregistered(const InstanceId& id);
  // Returns false if the agent must reject it.
  bool Retire(int host, const std::string& name);
  // An id without a name stands for all services of its host.
  void SetMaintenance(const InstanceId& id, bool is_on);

  void SetMember(int host, MemberState state);
  bool HasLeft(int host) const { return HostOf(host).state == MemberState::kLeft; }
  void AgentStopped(int host, Stop how);
  void AgentStarted(int host, bool have_applications_survived);

  // Records the present state in recent(), and applies it to the retired names.
  void Observe();
  void ClearRecent();

  std::map<InstanceId, Expected> ListOf(int viewer) const;
  // Whether `muster doctor` must name each instance of this host.
  std::map<InstanceId, Answer> DoctorOf(int host) const;
  Answer IsRetired(int host, const std::string& name) const;
  const Recent& recent() const { return recent_; }

  std::vector<InstanceId> InstancesOf(int host) const;
  bool IsListed(const InstanceId& id) const { return instances_.contains(id); }
  bool IsRegistered(const InstanceId& id) const;
  bool HasCheck(const InstanceId& id) const;
  bool HasMaintenance(const InstanceId& id) const { return maintenance_.contains(id); }
  // Whether it is in maintenance, or its host is away.
  bool IsPlanned(const InstanceId& id) const;

 private:
  enum class State : uint8_t { kHealthy, kDraining, kStarting, kStopped, kBroken };
  // Failures, until there has been none for ten minutes.
  struct Tally {
    int crashes = 0, outages = 0;
    TimePoint last;
  };
  struct Instance {
    Setup setup;
    State state = State::kStarting;
    std::string reason;
    bool has_check = false;
    bool has_result = false;    // since its check last began
    bool awaits_check = false;  // it was healthy when its maintenance ended
    bool has_ended = false;     // its holder is gone
    bool has_crashed = false;
    bool is_replaced = false;  // it has crashed, and its service has started on another port
    bool is_slow_start = false;
    bool is_returning = false;  // its start period follows planned downtime of its host
    bool is_in_outage = false;  // a check has seen it go down, and has not seen it recover
    Answer was_up = Answer::kNo;
    TimePoint starts_until, crashed_at;
    TimePoint down_since;
    TimePoint unusable_since = TimePoint::Never();  // includes the absence of its member
    // `certain` has the crashes, and the outages that the agent's check saw. `possible` also has
    // those that the application reported, which the agent need not count.
    Tally certain, possible;

    bool is_down() const { return state >= State::kStarting; }
  };
  struct Retirement {
    TimePoint certain_until, possible_until;
  };
  struct Host {
    MemberState state = MemberState::kForgotten;
    TimePoint since;
    TimePoint started;  // its agent
    bool is_running = false;
    bool was_away = false;  // when its agent started
    Stop last_stop = Stop::kGraceful;
    std::map<std::string, Retirement> retired;
  };

  Host& HostOf(int host) { return hosts_[static_cast<size_t>(host)]; }
  const Host& HostOf(int host) const { return hosts_[static_cast<size_t>(host)]; }
  bool IsInMaintenance(const InstanceId& id) const;
  State StateOf(const InstanceId& id) const;
  Expected Expect(const InstanceId& id) const;
  void GoDown(Instance* instance, State state, const std::string& reason) const;
  void ComeUp(const InstanceId& id);
  void Crash(const InstanceId& id, const std::string& reason);
  void CountOutage(const InstanceId& id, bool is_certain);
  void BeginStartPeriod(Instance* instance) const;
  void EndAway(int host);
  bool IsOver(const Instance& instance) const;

  TimePoint now_;
  std::array<Host, kHosts> hosts_;
  std::map<InstanceId, Instance> instances_;
  std::set<InstanceId> maintenance_;
  std::set<InstanceId> once_up_;          // with port 0: the services that have been up on a host
  std::set<InstanceId> up_before_start_;  // held instances of the agent's previous run
  Recent recent_;
};

}  // namespace muster::lifecycle
