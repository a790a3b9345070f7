#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/core/common/lists.h"

namespace muster::core {

// The outbound side of joining (README.md, "Joining"): which addresses are tried, when, and how
// each attempt ended. `Joining` opens the streams.
class Joiner {
 public:
  static constexpr size_t kParallelMax = 16;  // seeds in a wave

  struct Attempt {
    StreamId stream = 0;
    Address address;
    uint64_t request = 0;   // the id of a user's command; 0: our own attempt
    bool hint = false;      // from a datastore
    HostId target = {};     // the member that is expected there; zero: any host will do
    bool is_knock = false;  // of a member, whom no refusal stops
    // Since when it waits for an unresponsive member with our name to fail.
    TimePoint deferred_at = TimePoint::Never();
  };

  Joiner(const Address& self, Duration retry_max) : self_(self), retry_max_(retry_max) {}

  // Replaces the seeds. If one of them is new, a round is due now. Our own address is ignored.
  void SetSeeds(TimePoint now, std::vector<Address> configured, std::vector<Address> remembered);
  void set_self(const Address& self) { self_ = self; }
  bool has_seeds() const { return !configured_.empty() || !remembered_.empty(); }
  bool has_configured() const { return !configured_.empty(); }
  const std::vector<Address>& configured() const { return configured_; }
  const std::vector<Address>& remembered() const { return remembered_; }

  // When the next wave of attempts is due. Never, if we have joined.
  TimePoint next_round() const { return next_round_; }
  // The addresses that are due, at most kParallelMax. A *round* has the configured ones, then the
  // remembered ones in random order. Its waves do not wait for answers; only rounds back off.
  std::vector<Address> TakeWave(TimePoint now, Rng& rng);
  bool is_in_round() const { return !waiting_.empty(); }
  // The round has more addresses than can be tried at once, so silent ones must make room soon.
  // Every second such round takes its time, for a slow link.
  bool is_hurried() const { return is_hurried_; }
  // A member was busy or undecided. The next round comes soon.
  void RetrySoon(TimePoint now);

  void Started(const Attempt& attempt) { attempts_.push_back(attempt); }
  const Attempt* Find(StreamId stream) const { return FindBy(attempts_, &Attempt::stream, stream); }
  const std::vector<Attempt>& attempts() const { return attempts_; }
  bool IsTrying(const Address& address) const;
  size_t hint_attempts() const;
  // Ends the attempt on this stream, which must exist, and returns it.
  Attempt Finish(StreamId stream, const Error& error);
  void Joined();
  bool joined() const { return joined_; }
  // Whether at least one whole round has failed.
  bool HasFailedRound() const { return failed_rounds_ > 0; }
  const Error& last_error() const { return last_error_; }

 private:
  void StartRound(Rng& rng);

  Address self_;
  Duration retry_max_;
  std::vector<Address> configured_;
  std::vector<Address> remembered_;
  std::deque<Address> waiting_;  // the rest of the round
  bool has_had_round_ = false;   // later ones have only some of the remembered addresses
  bool is_hurried_ = false;
  std::vector<Attempt> attempts_;
  TimePoint next_round_ = TimePoint::Never();
  Duration backoff_ = kFirstRetry;
  int failed_rounds_ = 0;
  bool joined_ = false;
  Error last_error_;

  static constexpr Duration kFirstRetry = Duration::Millis(50);
  static constexpr Duration kSoon = Duration::Millis(200);  // after a busy member
};

// Addresses of possible members from a datastore, most promising first, and the pace at which they
// are dialled (README.md, "Hints"). Many may be dead, and the datastore cannot tell. So they are
// dialled in parallel waves, each twice the size of the one before, until one answers. 200 dead
// addresses cost a third of a second.
class Hints {
 public:
  static constexpr size_t kMax = 4096;  // further addresses are ignored
  // Addresses with one IP. Without this limit, anybody who can write rows could make every agent
  // dial all ports of some host.
  static constexpr size_t kPerHostMax = 64;
  static constexpr size_t kFirstWave = 4;      // attempts
  static constexpr size_t kInFlightMax = 192;  // attempts; each takes a socket
  static constexpr Duration kWaveEvery = Duration::Millis(50);
  // Time limit of one attempt. A lost SYN is sent again after 1 s (RFC 6298, 2.1).
  static constexpr Duration kAttemptBudget = Duration::Millis(1500);
  // If there are other members already, all members together try this many hints, and each at least
  // kTriesMin. Healing tries the rest.
  static constexpr size_t kTriesOfCluster = 96;
  static constexpr size_t kTriesMin = 3;
  // An agent counts as joining for this long after its first list of hints. Later lists do not
  // count: otherwise rows of dead hosts would make the agent unready again and again.
  static constexpr Duration kJoiningFor = Duration::Seconds(2);

  // Replaces the list. The first wave is due now. `members_up`: members that are up in our table.
  // If waves of the old list were still to come, addresses that were not tried yet come first.
  // Otherwise a list that is often replaced would never be tried to its end.
  void Set(TimePoint now, std::vector<Address> addresses, size_t members_up);
  // The addresses of the wave that is due. `in_flight`: attempts under way, which limit its size.
  std::vector<Address> TakeWave(TimePoint now, size_t in_flight);
  // No more waves of this list: one address answered.
  void Stop();

  TimePoint next_wave() const { return next_wave_; }
  bool has_waves() const { return !next_wave_.is_never(); }
  bool IsJoining(TimePoint now) const { return now < joining_until_; }
  const std::vector<Address>& addresses() const { return addresses_; }

 private:
  std::vector<Address> addresses_;
  std::set<Address> had_turn_;  // addresses tried since the waves last ended
  size_t taken_ = 0;            // how many of `addresses_` have been handed out
  size_t allowed_ = 0;
  size_t wave_ = kFirstWave;
  TimePoint next_wave_ = TimePoint::Never();
  TimePoint joining_until_ = TimePoint::Never();  // never: no list yet
};

}  // namespace muster::core
