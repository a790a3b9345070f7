#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/base/time.h"

// Use it only on the loop's thread. Each `done` runs once, on the loop, and never within the call.

namespace muster::model {

// The keys of the cluster. A key can go in, but only ids of keys come out (8 hex digits).
class ClusterKeys {
 public:
  virtual ~ClusterKeys() = default;

  enum class Action : uint8_t { kList, kAdd, kUse, kRemove, kRotate, kReplace };
  // What a user wants.
  struct Order {
    Action action = Action::kList;
    // kAdd: the text of a key; empty: a new key is made. kUse, kRemove: the id of a key. kRotate:
    // the id that the last answer named; empty: the agent decides. kReplace: the text of a key.
    std::string key;
    bool is_forced = false;  // also if members are missing
    // kList: how long it waits for members that do not answer. Zero: as long as other actions.
    Duration patience = Duration::Zero();
  };

  // The keys of a member.
  struct Member {
    HostId id;
    std::vector<std::string> keys;  // it sends with the first one; empty: it has not answered
    std::string encryption;         // off, accept, on
    std::string error;              // why it has not done what the order says
    bool is_unsaved = false;        // it has its keys only in memory
  };
  // A member that left by itself. Each reboot does that, so it may return, with its old keys.
  struct Absentee {
    HostId id;
    std::string name;
    Address address;
  };
  static constexpr char kHowToGetKeys[] =
      "replace the key file of that host (/var/lib/muster/keys with the package) with a copy from "
      "a member, and keep its owner and mode; if its agent is running, run 'muster reload'";

  struct Result {
    absl::Status status;  // an error: nothing was changed

    std::string key;  // the id of the key that was added, used or removed
    int gates = 0;    // kRotate, kReplace: how many of the three gates are passed
    std::vector<Member> members;
    std::vector<std::string> open = {};  // what keeps the cluster from having just one key
    std::vector<Absentee> left = {};     // they were not asked; sorted by name
  };
  static constexpr int kGates = 3;

  // Takes seconds if members do not answer.
  virtual void Run(Order order, std::function<void(const Result&)> done) = 0;
};

// How this agent is protected, for `muster status` and the metrics.
struct EncryptionState {
  // A host that has no key in common with this agent.
  struct Stranger {
    std::string address;  // without a port if it called over TCP
    std::string key;      // id of its key; empty: it is not sealed
    std::string advice;   // what does not fit, and what to do
    TimePoint last;       // when it was last heard
    uint64_t count = 0;   // datagrams and streams
    Error problem = {};   // `advice` with its cause, and with fact and remedy apart
  };
  std::string mode = "off";         // off, accept, on
  std::string key;                  // id of the key that this agent sends with; empty: it has none
  size_t keys = 0;                  // all that it has
  size_t plain_members = 0;         // members that are up and not sealed
  Error error;                      // of the key file, when it was last read again
  std::vector<Stranger> strangers;  // the last few
};

// The keys of this agent.
class Encryption {
 public:
  virtual ~Encryption() = default;
  virtual EncryptionState state() const = 0;

  // Adds keys, each as in a key file, and sends with the first one. `done` runs later, on the loop,
  // when they are on disk. True: the agent began without encryption, and uses them after a restart.
  // kInvalidArgument: not a key. kFailedPrecondition: other members would be cut off, or the
  // settings forbid encryption.
  using Installed = std::function<void(const absl::StatusOr<bool>& needs_restart)>;
  virtual void Install(const std::vector<std::string>& keys, Installed done) = 0;
};

}  // namespace muster::model
