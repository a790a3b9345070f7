#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/base/ids.h"
#include "src/core/common/effects.h"
#include "src/core/common/flight.h"
#include "src/core/common/lists.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/core/network/own_network.h"
#include "src/core/probing/prober.h"
#include "src/wire/message.h"

namespace muster::core {

// What the operator can do if a cluster with so many members is full.
std::string RemedyWhenFull(size_t members);

// Admits or refuses joiners, and confirms to members that they have left. If another member has the
// name, address or id of a joiner, that member is probed first. If it answers, the joiner is
// refused. So is a joiner that cannot be reached where it says.
class Doorkeeper : public Part {
 public:
  static constexpr size_t kMax = 128;  // further joiners are told to try again

  // A joiner that waits for a probe. The *holder* seems to have its name, address or id.
  struct Visitor {
    StreamId stream = 0;
    wire::Update joiner;       // its own full record
    uint64_t epoch_known = 0;  // of the joiner, when it came
    HostId holder = {};
    wire::JoinVerdict refusal = wire::JoinVerdict::kNameTaken;  // if the holder answers
    TimePoint since = {};
    bool is_new_host = false;

    // Whether the holder has answered, and is not the joiner's own run.
    bool IsRefusedBy(const ProbeAnswer& answer) const;
  };

  Doorkeeper(Turn* turn, const View& view, Streams* streams, OwnNetwork* network, Prober* prober,
             Claims* claims)
      : Part(turn),
        view_(view),
        streams_(*streams),
        network_(*network),
        prober_(*prober),
        claims_(*claims) {}

  // False: the message is not a valid join, or not a valid leave. `recalled_epoch`: that of the
  // joiner in our last run; 0: none.
  bool OnJoin(StreamId stream, const wire::StreamMessage& message, uint64_t recalled_epoch = 0,
              bool is_new_host = true);
  bool OnLeave(StreamId stream, wire::StreamMessage* message);
  // Tells our cluster's name to a joiner of another cluster.
  void OnWrongCluster(StreamId stream);
  // Refuses a joiner that only remembers our address from another host.
  void OnWrongHost(StreamId stream);
  // The member that conflicts with the joiner on this stream was probed. `is_port_closed`: its host
  // refused the connection.
  void OnHolder(StreamId joiner, const ProbeAnswer& answer, bool is_port_closed = false);
  // The joiner was probed at the address that it advertises.
  void OnJoiner(StreamId joiner, bool has_answered);
  void OnStreamEnded(StreamId stream) { TakeBy(visitors_, &Visitor::stream, stream); }
  // Whether a joiner waits on this stream. It must not send anything else.
  bool IsWaiting(StreamId stream) const { return FindBy(visitors_, &Visitor::stream, stream); }

  void Check() const;

 private:
  bool HasPlaceFor(const HostId& joiner) const;
  // Finds the member that has the joiner's id, name or address. `is_cleared`: the id was checked
  // already.
  bool FindHolder(bool is_cleared, Visitor* visitor) const;
  void ProbeHolder(const Visitor& visitor);
  void ProbeJoiner(const Visitor& visitor);
  void ReplaceAtAddress(const Visitor& visitor);
  void Wait(const Visitor& visitor);
  std::optional<Visitor> EndWait(StreamId stream);
  void Admit(StreamId stream, const wire::Update& joiner, uint64_t epoch_known);
  bool AppendTombstones(wire::Level reader, std::string* pieces) const;
  void Refuse(StreamId stream, wire::JoinVerdict verdict, const HostId& other);

  const View& view_;
  Streams& streams_;
  OwnNetwork& network_;
  Prober& prober_;
  Claims& claims_;
  std::vector<Visitor> visitors_;
};

}  // namespace muster::core
