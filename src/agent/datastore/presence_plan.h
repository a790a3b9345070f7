#pragma once

#include <cstddef>
#include <cstdint>

#include "src/base/rng.h"
#include "src/base/time.h"

namespace muster::agent {

// Decides when the agent writes its own record to the datastore, and when it looks for the records
// of others. Has no store and no clock. README.md describes the whole life of a record.
//
//   start      look, and dial the hosts that were found. Write the own record when a host has
//              answered, when no address is left to try, or after kFirstRefreshMax
//   refresh    every TTL/10, at most kRefreshMax
//   look       while the store has more rows than this agent knows members: every kLookEvery, and
//              every kLookLater once kEager has passed since the start or since the isolation
//   error      repeat after kRetryFirst, then double the time up to kRetryMax
class PresencePlan {
 public:
  static constexpr Duration kLookEvery = Duration::Seconds(3);
  static constexpr Duration kEager = Duration::Seconds(60);
  static constexpr Duration kLookLater = Duration::Seconds(30);
  static constexpr Duration kRefreshMax = Duration::Seconds(30);
  static constexpr Duration kFirstRefreshMax = Duration::Seconds(1);
  static constexpr Duration kChangeDelay = Duration::Millis(500);  // own changes come in bursts
  static constexpr Duration kRetryFirst = Duration::Seconds(1);
  static constexpr Duration kRetryMax = Duration::Seconds(30);
  // In a large cluster, about this many members look at a time.
  static constexpr uint64_t kLookersOfCluster = 32;

  // The state when an operation has ended.
  struct Known {
    size_t rows = 0;     // in the store, not expired
    size_t matched = 0;  // rows in the last scan whose hosts are members here
    size_t members = 0;  // members that can have rows: all but those that left
    size_t up = 1;       // members that are alive or suspect, with this one
  };

  PresencePlan(TimePoint now, Duration ttl, uint64_t seed);

  TimePoint next() const;
  bool IsLookDue(TimePoint now) const { return !looking_ && next_look_ <= now; }
  bool IsRefreshDue(TimePoint now) const { return !refreshing_ && next_refresh_ <= now; }
  TimePoint next_refresh(TimePoint now) const { return refreshing_ ? now : next_refresh_; }

  // An operation begins. No other of its kind is due until it has ended.
  void LookStarted();
  void RefreshStarted();
  void LookDone(TimePoint now, const Known& known, bool has_strangers);
  void LookFailed(TimePoint now);
  void RefreshDone(TimePoint now, const Known& known);
  void RefreshFailed(TimePoint now);

  // The first attempts to join through rows are over. Write the own record now.
  void Settled(TimePoint now);
  // The own record has changed.
  void Changed(TimePoint now);
  // The caller needs a look at `when` or before.
  void LookBy(TimePoint when);
  // The store works again. Repeat failed operations at once.
  void TryAgain(TimePoint now);
  // This agent hears no other member. Look as often as after the start.
  void Lonely(TimePoint now);
  bool is_first_refresh() const { return first_refresh_; }

 private:
  bool IsEager(TimePoint now) const { return now < eager_until_; }
  bool Wins(size_t up);
  Duration RefreshEvery();
  Duration Jitter(Duration span);

  Rng rng_;
  Duration ttl_;
  TimePoint eager_until_;
  TimePoint next_look_;
  TimePoint next_refresh_ = TimePoint::Never();
  bool looking_ = false;
  bool refreshing_ = false;
  bool first_look_ = true;
  bool first_refresh_ = true;
  bool changed_ = false;  // the record changed during a refresh
  Duration look_retry_ = kRetryFirst;
  Duration refresh_retry_ = kRetryFirst;
};

}  // namespace muster::agent
