#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"

namespace muster::sim {

// The state of one member, as another one shows it.
enum class Standing : uint8_t { kUnknown, kAlive, kSuspect, kFailed, kLeft };

// A change that a member shows its users. All protocols are scored by these.
enum class Sight : uint8_t {
  kJoined,     // seen for the first time
  kSuspected,  // alive -> suspect
  kRefuted,    // suspect -> alive
  kFailed,     // -> failed
  kLeft,       // -> left, by itself or by a command
  kReturned,   // failed or left -> alive
};

// One change in one member's view.
struct Sighting {
  TimePoint at;      // true time; the cluster sets it
  int observer = 0;  // the cluster sets it
  Sight sight = Sight::kJoined;
  int subject = -1;  // index of the host; -1: no host ever ran this member
  bool own = false;  // the observer's own verdict; false: it heard of it
  // Failed: the observer heard nobody, and said so.
  bool is_unconfirmed = false;
};

// The other side of a stream.
struct StreamPeer {
  Address address;
  HostId opener;  // the host that opened the stream; zero if the process opened it
};

// The output of one call into a process: core::Effects for all that is sent, and the changes in its
// view. The cluster carries it out and clears it after every call.
class Outputs {
 public:
  // ---- For processes ----
  // Datagrams and streams. If a datagram has a non-zero `probe_sequence` and leaves late, the
  // process is told by Process::OnLateSend.
  core::Effects& effects() { return effects_; }
  // Sends a datagram of `bytes` bytes (without headers of IP and UDP). It begins with `payload`;
  // the rest is zeros. For models that write less than they claim to send.
  void SendDatagram(const Address& to, std::string_view payload, size_t bytes, uint32_t tag = 0) {
    effects_.AddDatagram(to, Append(payload, bytes), tag);
  }
  // Sends one message on a stream, padded in the same way. It arrives as one OnStreamMessage.
  void SendOnStream(core::StreamId stream, std::string_view payload, size_t bytes) {
    effects_.SendOnStream(stream, Append(payload, bytes));
  }
  void Tell(Sight sight, int subject, bool own) {
    sightings_.push_back({TimePoint(), 0, sight, subject, own});
  }
  // The process exits normally after this output was carried out.
  void Exit() { exits_ = true; }
  // True: output is sent only when the block ends, before Process::OnUnblocked.
  bool is_blocked() const { return is_blocked_; }

  // ---- For the cluster ----
  const std::vector<Sighting>& sightings() const { return sightings_; }
  bool exits() const { return exits_; }
  void Clear() {
    effects_.Clear();
    sightings_.clear();
    exits_ = false;
  }
  void set_blocked(bool is_blocked) { is_blocked_ = is_blocked; }

 private:
  size_t Append(std::string_view payload, size_t bytes) {
    const size_t size = std::max(bytes, payload.size());
    effects_.arena().append(payload);
    effects_.arena().append(size - payload.size(), '\0');
    return size;
  }

  core::Effects effects_;
  std::vector<Sighting> sightings_;
  bool exits_ = false;
  bool is_blocked_ = false;
};

// One simulated process: any membership protocol, as a state machine without input or output of its
// own. The cluster calls it by the host contract of src/core/README.md; `now` is the host's own
// clock. Members are named by the index of their host. DefaultAddress (host_table.h) gives a
// member's address.
class Process {
 public:
  virtual ~Process() = default;

  // ---- Inputs ----
  virtual void OnStart(TimePoint now, Outputs& out) = 0;
  virtual void OnDatagram(TimePoint now, const Address& from, std::string_view bytes,
                          Outputs& out) = 0;
  // Streams as in the core: the process opens streams with odd ids that it chooses; accepted ones
  // have even ids. It gets no call for streams that it closes itself. Opened: accepted from `peer`,
  // or its own open has succeeded.
  virtual void OnStreamOpened(TimePoint now, core::StreamId stream, const StreamPeer& peer,
                              Outputs& out) = 0;
  // One message: what one SendOnStream wrote, or a part of it if MessageSize returns less.
  virtual void OnStreamMessage(TimePoint now, core::StreamId stream, std::string_view message,
                               Outputs& out) = 0;
  virtual void OnStreamEnded(TimePoint now, core::StreamId stream, core::StreamEnd end,
                             Outputs& out) = 0;
  // `now` tells if the call is late. It is never early.
  virtual void OnDeadline(TimePoint now, core::Backlog backlog, Outputs& out) = 0;
  // A user asks the process to leave. It ends with Outputs::Exit, now or later.
  virtual void OnLeave(TimePoint now, Outputs& out) = 0;
  // The datagram with this tag left late, at `sent_at`.
  virtual void OnLateSend(TimePoint /*sent_at*/, uint32_t /*tag*/) {}
  // The block of input and output is over. All kept output has been sent. The waiting input comes
  // next.
  virtual void OnUnblocked(TimePoint /*now*/, Outputs& /*out*/) {}

  // ---- When to call OnDeadline ----
  virtual TimePoint NextDeadline() const = 0;

  // ---- Views, for checkers and scores ----
  virtual Standing StandingOf(int member, const HostId& id) const = 0;
  // Members that users see as up (alive, suspect or leaving), itself included.
  virtual size_t UpCount() const = 0;
  // Members that the protocol knows as up, if users see another number.
  virtual size_t ViewCount() const { return UpCount(); }
  // Equal for two members of one protocol that know the same members as up.
  virtual uint64_t ViewHash() const = 0;
  // Updates that wait to be sent.
  virtual size_t QueueDepth() const = 0;
  // Digest of everything that happened to the process; equal for equal runs.
  virtual uint64_t digest() const = 0;
  // Aborts if its state is inconsistent. May take long.
  virtual void Check() const {}

  // ---- Limits ----
  // The largest datagram that it may send, and the longest life of an accepted stream.
  virtual size_t DatagramBytesMax() const = 0;
  virtual Duration StreamBudget() const = 0;
  // Size of the first message in `bytes`. `bytes` is not empty and begins with a message.
  virtual size_t MessageSize(std::string_view bytes) const { return bytes.size(); }
};

// What a process knows when it starts. Views are valid during the call of the factory.
struct ProcessStart {
  TimePoint now;  // by the host's clock
  int host = 0;
  HostId id;
  uint64_t epoch = 1;  // number of starts from this disk
  uint64_t seed = 0;   // for all its random choices
  Address address;
  const std::vector<Address>* seeds = nullptr;  // peers to join through
};
using ProcessFactory = std::function<std::unique_ptr<Process>(const ProcessStart& start)>;

}  // namespace muster::sim
