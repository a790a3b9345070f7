#pragma once

#include <cstdint>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/core/common/flight.h"
#include "src/wire/message.h"

namespace muster::core {

struct MemberView;

// A member whose record another member lacks.
struct RecordToSend {
  HostId id;
  bool full = true;  // false: the receiver has its attributes and needs only the claim
  friend bool operator==(const RecordToSend&, const RecordToSend&) = default;
};

// Where a message came from, and how far that is proven.
struct Source {
  HostId sender;
  Address from = Address();
  bool known = false;      // id and address match the member table
  bool answered = false;   // it answers what we sent to that address, so the address is not forged
  bool on_stream = false;  // not a datagram; then `from` is the member's address, if it is known
  bool is_misled = false;  // it is wrong about us, so the answer states our own claim
  bool is_detoured = false;  // a datagram that came on a stream, where it may have waited for long
  uint64_t epoch = 0;        // of the sender of a datagram
};

// Interfaces that lead up from the parts. The prober implements Probes, and the node the others.

// Takes in claims about members.
class Claims {
 public:
  virtual ~Claims() = default;
  // Merges our own claim as it is: a verdict, a leave, a bar. `is_full`: send the attributes to
  // others too, even if they did not change.
  virtual void State(const wire::Update& claim, bool is_full = false) = 0;
  // Checks the claim of another member, then merges it. Changes of live members are not gossiped
  // but added to `untold`, if it is given.
  virtual void Hear(const wire::Update& claim, const Source& source,
                    std::vector<RecordToSend>* untold = nullptr) = 0;
  // Merges a claim of another member without the check.
  virtual void Accept(const wire::Update& claim, const HostId& source) = 0;
  // Takes in all claims of one message. Completes half ids.
  virtual void HearAll(std::vector<wire::Update>* claims, const Source& source,
                       std::vector<RecordToSend>* untold = nullptr) = 0;
  // A tombstone expired, and the view has removed it.
  virtual void Expired(const MemberView& tombstone) = 0;
};

// Sends probes for a part that lies below the prober.
class Probes {
 public:
  virtual ~Probes() = default;
  virtual void Ask(const MemberView& target, ProbeKind kind, ProbePaths paths) = 0;
  virtual bool IsProbing(const HostId& target, ProbeKind kind) = 0;
};

// The way on which a probe was answered.
enum class AnswerPath : uint8_t {
  kDatagram,  // the first ping
  kRepeated,  // a later ping
  kRelay,
  kStream,
};

// Results of probes. The node passes them to the part that asked for the probe (ProbeKind).
class ProbeResults {
 public:
  virtual ~ProbeResults() = default;
  // The target answered, perhaps late.
  virtual void Answered(const Flight& flight, AnswerPath path) = 0;
  // The loss history of a member has changed.
  virtual void Sampled(const HostId& id) = 0;
  // The probe has ended, and its result counts. A user's ping ends with an event instead.
  virtual void Ended(const Flight& flight, const ProbeAnswer& answer) = 0;
};

}  // namespace muster::core
