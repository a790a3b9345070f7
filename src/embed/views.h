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

// What the program sees of a member. Each view is a copy, which any thread may own. Make them on
// the member's loop.

namespace muster::embed {

// As muster_member.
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

// As muster_list.
struct Roster {
  std::vector<Peer> peers;
  std::string doubt;
};

// As muster_event.
struct Notice {
  const char* type = "";
  std::string detail = {};
  std::string name = {};  // unless it is a user event
  std::optional<Peer> peer = {};
  UserEventRef user = nullptr;
  int value = 0;

  size_t bytes() const;  // about, for the limit of the queue
};

Roster MembersOf(const member::Member& member);
Roster ServersOf(const member::Member& member, const std::string& service);
// Without a name: all.
std::vector<Notice> RetainedOf(const member::Member& member,
                               const std::optional<std::string>& name);

// Unset: users do not see it.
std::optional<Notice> NoticeOf(const core::Node& node, const core::Event& event);
std::optional<Notice> NoticeOf(const core::Node& node, const core::EventReport& report);
Notice NoticeOf(const core::Node& node, const model::ServiceChange& change);

model::MemberSummary SummaryOf(const member::Member& member, TimePoint started);
// "name=value"
std::vector<std::string> CountersOf(const member::Member& member);

}  // namespace muster::embed
