#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/node.h"
#include "src/member/member.h"
#include "src/member/model/queries.h"
#include "src/member/model/rendezvous.h"
#include "src/member/model/service_directory.h"
#include "src/wire/message.h"

// Snapshots of a member's state for the application. Call these functions on the member's event
// loop. Their results are copies, which can be passed to any thread.

namespace muster::embed {

// A member or a service instance: the C++ form of muster_member.
struct Peer {
  model::Rendezvous::Candidate candidate;
  std::string name = {};
  Address address = {};
  const char* status = "unknown";
  wire::Tags tags = {};
  std::string zone = {};
  bool is_up = false;
  bool is_self = false;
};

// A list of members or service instances: the C++ form of muster_list.
struct Roster {
  std::vector<Peer> peers;
  std::string doubt;  // why the list may be stale, or empty
};

// An event for the application: the C++ form of muster_event.
struct LibraryEvent {
  const char* type = "";
  std::string detail = {};
  // The service name or the log level. The name of a user event is in `user` instead.
  std::string name = {};
  std::optional<Peer> peer = {};
  UserEventRef user = nullptr;
  int value = 0;

  // Estimates the memory use, which counts toward the size limit of the event queue.
  size_t bytes() const;
};

Roster MembersOf(const member::Member& member);
Roster ServersOf(const member::Member& member, const std::string& service);
// Returns the retained values (the latest retained event for each name and key). If `name` is set,
// only values with that event name are returned.
std::vector<LibraryEvent> RetainedOf(const member::Member& member,
                                     const std::optional<std::string>& name);

// Each overload converts an event for the application. Internal events yield nullopt.
std::optional<LibraryEvent> LibraryEventOf(const core::Node& node, const core::Event& event);
std::optional<LibraryEvent> LibraryEventOf(const core::Node& node, const core::EventReport& report);
LibraryEvent LibraryEventOf(const core::Node& node, const model::ServiceChange& change);

model::MemberSummary SummaryOf(const member::Member& member, TimePoint started);
// Returns the member's counters, each as "name=value".
std::vector<std::string> CountersOf(const member::Member& member);

}  // namespace muster::embed
