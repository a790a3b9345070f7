#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include "src/api/access/certificate.h"
#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"
#include "src/api/http/long_places.h"
#include "src/base/address.h"
#include "src/base/time.h"

namespace muster::api {

// One open connection of a listener.
struct Connection {
  enum class Stage : uint8_t {
    kIdle,     // between two requests
    kWaiting,  // for a request, or for the client to read its refusal
    kQueued,   // its short request waits for a place
    kShort,    // its short request is being answered
    kLong,     // its long request is being answered
    kResting,  // after a long request; it keeps the place for the next one
    kDropped,  // shut down; libmicrohttpd closes it soon
  };

  int fd = -1;
  Peer peer;
  Stage stage = Stage::kWaiting;
  TimePoint since;                // start of the stage
  bool has_asked = false;         // it has sent the first line of a request
  bool is_receiving = false;      // a request has begun, and is not complete
  bool has_completed = false;     // it has sent a whole request
  bool is_sending = false;        // its answer is made, and the client has not read all of it
  std::optional<Reply> refusal;   // its last answer
  std::function<void()> on_turn;  // runs when it leaves the queue
  std::shared_ptr<const Certificate> certificate;  // of its TLS session
  std::list<Connection>::iterator position;        // in the list of its stage
};

// The open connections of one listener. It decides which of them may stay, and which request is
// answered when. Slow clients and long connections cannot keep others out. Has no clock.
class Connections {
 public:
  // `limits` and `places` must outlive this object.
  Connections(const Limits* limits, LongPlaces* places) : limits_(limits), places_(places) {}

  // Adds a connection. If there are too many, drops the oldest that has not sent a whole request.
  Connection* Add(int fd, const Peer& peer, TimePoint now);
  // libmicrohttpd is about to close the connection. A client that has sent something else than HTTP
  // gets a 400.
  void Remove(Connection* connection);
  // The first line of a request has arrived.
  void BeginRequest(Connection* connection, TimePoint now);
  // The request is complete. Afterwards the stage is kShort, kLong or kQueued, or there is a
  // refusal.
  void BeginAnswer(Connection* connection, const Request& request, TimePoint now);
  // The answer is sent, or the client is gone. After an error, a long connection loses its place.
  void EndAnswer(Connection* connection, bool is_error, TimePoint now);
  // The client of a long request has closed its side. Over TCP, it may be gone or still reading, so
  // it is dropped only if another request needs its slot. Then `abandon` runs.
  void NoteHangup(Connection* connection, std::function<void()> abandon);

  // Drops the connections that have not sent a whole request in time, and ends waits in the queue.
  void DropLate(TimePoint now);
  // When DropLate has something to do.
  TimePoint NextDeadline() const;
  size_t size() const;

 private:
  using Stage = Connection::Stage;
  // Connections of one IP address, without the long ones.
  struct Counts {
    size_t open = 0;
    size_t answering = 0;
  };

  std::list<Connection>& In(Stage stage) { return stages_[static_cast<size_t>(stage)]; }
  const std::list<Connection>& In(Stage stage) const { return stages_[static_cast<size_t>(stage)]; }
  void Move(Connection* connection, Stage stage, TimePoint now);
  void Count(const Connection& connection, bool is_added);
  Counts CountsOf(const Peer& peer) const;
  // The connection that has waited longest for a request, or null. `source` can be null.
  Connection* OldestUnused(const Address* source);
  // For one more connection that is not long.
  void MakeRoom(const Peer& peer, TimePoint now);
  void Drop(Connection* connection, TimePoint now);
  // Drops the oldest connection whose client does not read its short answer, if it began before
  // this time.
  bool DropSlowReader(TimePoint began_before, TimePoint now);
  bool HasPlace(const Peer& peer) const;
  // A process of the agent's user or root that has few requests open, as a command has.
  bool IsOperator(const Peer& peer) const;
  void RefuseShort(Connection* connection, TimePoint now);
  void AdvanceQueue(TimePoint now);
  TimePoint DeadlineOf(Stage stage) const;

  const Limits* limits_;
  LongPlaces* places_;
  std::array<std::list<Connection>, 7> stages_;  // the oldest first
  std::map<Address, Counts> sources_;
};

}  // namespace muster::api
