#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"

// Use it only on the loop's thread. Each `done` runs once, on the loop, and never within the call.

namespace muster::model {

// What this agent asks other members for its users. It takes seconds if members do not answer.
class Inquiries {
 public:
  virtual ~Inquiries() = default;

  // What one member has seen of the silences of another one. Times are by this agent's monotonic
  // clock. Ids in the evidence can be half ids.
  struct Testimony {
    HostId from;
    core::Evidence evidence;
  };
  struct Testimonies {
    absl::Status status;  // an error: nobody was asked
    std::vector<Testimony> all;
    size_t not_asked = 0;  // members that are up
  };
  // Asks all members about `subject`. In a large cluster: its accuser, its observers, and some
  // more.
  virtual void CollectEvidence(const HostId& subject,
                               std::function<void(const Testimonies&)> done) = 0;

  // What a few other members and this host say about this host.
  struct Peer {
    HostId id;
    bool gets_udp = false;  // it answered a probe over UDP alone
    bool gets_tcp = false;
    bool has_answered = false;  // the next three are known
    bool reaches_udp = false;   // this agent answered its probe over UDP alone
    bool reaches_tcp = false;
    Duration clock_lead = Duration();  // of its wall clock over ours; negative: it is behind
    // Its response was on the way for up to this time, so the true lead can be that much larger.
    Duration clock_error = Duration();
  };
  struct Checkup {
    absl::Status status;  // an error: no member was asked
    std::vector<Peer> peers;
    std::vector<Address> own_addresses;  // of this host, without ports
    bool is_link_down = false;           // of the interface that has the advertised address
    uint64_t descriptors = 0;            // open in this process
    uint64_t descriptors_max = 0;
    uint64_t disk_free = 0;  // bytes, on the disk of the data folder
    bool is_disk_known = false;
    Error disk_error;             // the disk hangs, or there is no thread to read it
    uint64_t neighbours = 0;      // members on the link of the advertised address
    uint64_t neighbours_max = 0;  // that the kernel keeps; 0: unknown
  };
  virtual void Examine(std::function<void(const Checkup&)> done) = 0;
};

}  // namespace muster::model
