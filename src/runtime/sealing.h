#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/runtime/udp_socket.h"
#include "src/seal/cluster_key.h"
#include "src/seal/datagram_sealer.h"
#include "src/wire/level.h"

namespace muster::runtime {

// A host that talks to this agent and has no key in common with it.
struct Stranger {
  Address address;      // port 0: it called over TCP, which shows only its IP
  seal::KeyId key = 0;  // the key that it sends with; 0: it is not sealed
  TimePoint last = {};  // when it was last heard
  uint64_t count = 0;   // datagrams and streams
  // This agent has understood that address since, so nobody must report the entry.
  bool is_refuted = false;
  // It called again soon after it was refuted, so a member has the same IP, as behind a NAT.
  bool shares_ip = false;
};

// The last few strangers. Anybody can forge them, so they take no more memory than this.
class Strangers {
 public:
  static constexpr size_t kMax = 8;
  static constexpr Duration kLogEvery = Duration::Seconds(10);
  // A host that wants to join tries again within this time.
  static constexpr Duration kRetriesWithin = Duration::Seconds(60);
  enum class Evidence : uint8_t { kDatagram, kStream };

  const Stranger& Note(TimePoint now, const Address& address, seal::KeyId key);
  // This agent has understood `from`. Refutes the entries of that address, and those of callers
  // with its IP. If a member shares that IP, its steady datagrams do not count.
  void Refute(const Address& from, Evidence evidence);
  // Whether it is time for a line in the log. True at most once in kLogEvery.
  bool IsLogDue(TimePoint now);
  const std::vector<Stranger>& all() const { return all_; }  // the last one heard is the last

 private:
  std::vector<Stranger> all_;
  TimePoint next_log_;
};

// Seals the datagrams of one agent, opens those that it gets, and remembers the hosts that it does
// not understand.
class Sealing {
 public:
  // Call it once, before all others. `logs`: write a line about strangers. kInvalidArgument:
  // encryption without a key.
  absl::Status Start(const seal::Credentials& credentials, const core::Identity& identity,
                     bool logs);
  // Sets what the node must know of the seal.
  void Configure(core::Options* options) const;
  void set_epoch(uint64_t epoch) { sealer_->set_epoch(epoch); }

  void set_level(wire::Level level) { sealer_->VaryNonces(level > wire::Level::kFirst); }
  // Call it before datagrams are sent. `wall_lead`: the wall clock minus the monotonic one. True:
  // it has jumped, as after a return to a snapshot, so the node needs a new epoch.
  bool NoteClocks(Duration wall_lead);

  void Send(const core::Effects::Datagram& datagram, std::string_view bytes, UdpSocket* udp);
  // False: it is dropped, and `node` has counted it. Otherwise `*bytes` is what the node gets.
  bool Open(TimePoint now, const Address& from, std::string_view* bytes, core::Node* node);
  // A host has no key in common with this agent. `theirs` as in Stranger.
  void NoteStranger(TimePoint now, const Address& peer, seal::KeyId theirs, const core::Node& node);
  // A stream has carried a valid frame of `peer`, which sends its datagrams with the key `theirs`.
  void NoteFrame(const Address& peer, seal::KeyId theirs);

  const Strangers& strangers() const { return strangers_; }
  // Members that are up, and from which no sealed datagram has come.
  size_t PlainMembers(const core::Node& node) const;

 private:
  seal::Credentials credentials_;
  bool logs_ = false;
  std::optional<Duration> wall_lead_;
  std::optional<seal::DatagramSealer> sealer_;
  Strangers strangers_;
};

}  // namespace muster::runtime
