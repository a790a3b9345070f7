#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/sim/cluster.h"
#include "src/wire/codec.h"

namespace muster::sim {

// The kinds of faults. Each run uses a random selection of them, so some runs have many faults of
// one kind and none of another (swarm testing, Groce et al. 2012).
enum class Fault : uint8_t {
  kCrash,
  kPowerOff,
  kLostDisk,
  kPause,
  kLongPause,
  kPartition,
  kOneWayCut,
  kUdpOff,
  kLoss,
  kNoise,  // duplicates, flipped bits, packets held back
  kLateness,
  kLeave,
  kTags,
  kBlock,     // input and output stand still, but timers run
  kCpuShare,  // a few slices of CPU a second
  kClock,     // skew, a jump, or a step of the wall clock
  kBursts,    // loss in bursts
  kHostLoss,  // of one host, one way or both
  kSlowLine,  // delay, and a rate with a short queue
  kAway,      // a planned absence, with a restart during it or after it
};
inline constexpr int kFaultCount = 20;
const char* FaultName(Fault fault);

// A run. The seed decides everything. The other fields leave out parts of it. Without some members
// or faults, the rest happens unchanged, at the same times.
struct SwarmPlan {
  uint64_t seed = 1;
  int members = 0;               // how many members to keep, from the first; 0: all
  bool all_faults = true;        // false: only those listed
  std::vector<int> faults = {};  // numbers, in order of time
  bool sends_events = true;
  bool changes_services = true;
  bool sends_bursts = true;  // only with events
  bool has_zones = true;     // only two of five seeds have any
  bool sends_queries = true;
  bool has_tomorrow = false;  // every third member runs a later version (tomorrow.h)
};
// The arguments for swarm_test that repeat this run: "--seed=17 --members=9 --faults=3,17".
std::string PlanArguments(const SwarmPlan& plan);

struct SwarmReport {
  std::vector<Violation> violations;
  uint64_t services_changed = 0;
  uint64_t power_cuts = 0;
  uint64_t events_sent = 0;
  BurstCounts bursts;
  QueryCounts queries;
  uint64_t events_recovered = 0;  // by members that had missed them
  bool stayed_calm = false;       // no member was suspected after the faults were over
  std::string disagreement;       // the different views, if it did not converge
  uint64_t fired[kFaultCount] = {};
  NetworkCounts network;
  StreamCounts streams;
  uint64_t refutations = 0;
  uint64_t verdicts = 0;
  uint64_t relayed = 0;
  HostFaultCounts host_faults;
  int members = 0;
  std::vector<int> faults;  // the numbers of the faults that happened
  bool failed() const { return !violations.empty() || !stayed_calm; }
  uint64_t digest = 0;
  std::string log;  // one line for each fault, repair and suspicion
};

// One run: 16 to 32 hosts with the local or lan profile, and a minute of random faults. Then all
// faults end. All members must agree within CalmBound (Rule::kConvergence), so all hosts that run
// have met. They suspect no member after that.
class Swarm {
 public:
  static constexpr Duration kChaos = Duration::Seconds(60);
  // Probes that were on their way when the faults ended can still fail.
  static constexpr Duration kSettle = Duration::Seconds(3);
  // Then all must soon have the same events and services.
  static constexpr Duration kEventsSettle = Duration::Seconds(10);

  explicit Swarm(const SwarmPlan& plan);
  explicit Swarm(uint64_t seed) : Swarm(SwarmPlan{.seed = seed}) {}
  // Writes every packet of this part of the run into the log. Call it before Run.
  void TracePackets(TimePoint from, TimePoint to);
  SwarmReport Run();
  // Describes the run, for the message of a failed test.
  std::string Describe() const;

 private:
  struct Repair {
    TimePoint at;
    std::function<void()> action;
  };

  bool Enabled(Fault fault) const { return (enabled_ >> static_cast<int>(fault) & 1) != 0; }
  bool HasBursts() const { return plan_.sends_events && plan_.sends_bursts; }
  void AddHosts();
  void AddZones();
  void Later(Duration after, std::function<void()> action);
  void RunRepairs();
  // Chooses fault `number` at random and injects it, unless the plan leaves it out.
  void Inject(int number);
  bool IsPlanned(int number) const;
  // False if this fault is not possible now.
  bool InjectOnHost(Fault fault, int host);
  void EndProcessOf(Fault fault, int host);
  void PauseFor(Fault fault, int host);
  void SlowDown(Fault fault, int host);
  void Unhinge(int host);  // its clocks
  void InjectOnNetwork(Fault fault);
  void CutOff(Fault fault);
  void LosePackets(Fault fault);
  // Random members send a few events each.
  void SendEvents(int number);
  // Now and then, a random member sends many events in one command.
  void SendBurst(int number);
  // A member sends several times its share of the history, while packets are lost and another
  // member pauses. No member fails meanwhile, so none may have a gap.
  void Flood();
  // A random member has other services, now and then.
  void ChangeServices(int number);
  // Now and then, a random member asks some others or all. They answer in every possible way.
  void SendQuery(int number);
  // A random member asks all, and all must answer.
  void CallRoll();
  // In every fourth run, half of the hosts lose power at once, and start without their seeds.
  void CutPower();
  void Mend();
  void Calm();
  void Collect();
  void Log(const std::string& line);
  void LogPacket(int from, int to, Transports transport, std::string_view bytes);
  void LogEvent(const Recorded& recorded);
  std::string Disagreement() const;
  std::string EventDisagreement() const;
  std::string ServicesDisagreement() const;
  bool IsUntroubled() const;
  std::vector<int> RandomHosts();

  SwarmPlan plan_;
  Rng rng_;    // for the run, then for the present fault
  int drawn_;  // members from the seed
  int hosts_;  // members that the plan keeps
  bool local_;
  uint32_t enabled_;
  int zones_ = 1;
  std::unique_ptr<Cluster> cluster_;
  std::vector<Repair> repairs_;
  wire::Codec codec_{"default"};  // for the trace
  SwarmReport report_;
};

}  // namespace muster::sim
