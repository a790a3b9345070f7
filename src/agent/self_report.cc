#include "src/agent/self_report.h"

#include <glog/logging.h>

#include <cstddef>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/agent/start/logging.h"
#include "src/base/version.h"
#include "src/core/node.h"
#include "src/runtime/event_log.h"
#include "src/wire/message.h"

namespace muster::agent {
namespace {

std::string ReportLine(std::string_view event, std::string_view note, std::string_view detail) {
  return runtime::LogLine().Add("event", event).Add("note", note).Add("detail", detail).text();
}

// The default datastore is a file in the data directory, where no other member has a record.
bool HasSharedDatastore(const Settings& settings) {
  if (!settings.datastore_file.empty()) return true;
  return !settings.datastore.is_none() &&
         settings.datastore.text != "sqlite:" + settings.data_dir + "/presence.db";
}

}  // namespace

void SelfReport::TellListening(const Settings& settings, const std::vector<std::string>& apis) {
  const std::string facts = runtime::LogLine()
                                .Add("name", settings.name)
                                .Add("id", driver_.node().id().ToHex())
                                .Add("cluster", settings.cluster)
                                .Add("gossip", settings.advertise.ToString())
                                .Add("api", absl::StrJoin(apis, ","))
                                .text();
  Announce(absl::StrCat("muster ", kVersion, " listening: ", facts),
           absl::StrCat("event=listening version=", kVersion, " ", facts));
  if (driver_.join_state() == core::JoinState::kAlone) {
    const char* const text =
        HasSharedDatastore(settings) ? "looking for other members in the datastore"
        : settings.seeds.empty()
            ? "no --join: waiting for other members"
            : "--join lists only the advertised address: waiting for other members";
    Announce(text, runtime::DetailLine("alone", text));
  }
}

void SelfReport::OnEvent(const core::Event& event) {
  if (!has_told_joined_) TellJoined();
  if (event.member == driver_.node().id() && event.record) TellNotes(event.record->attributes);
}

// Waits until users see the members that this agent has found.
void SelfReport::TellJoined() {
  const core::Node& node = driver_.node();
  if (driver_.join_state() != core::JoinState::kJoined || node.showing().is_arriving) return;
  const size_t up = node.shown_count(wire::State::kAlive) + node.shown_count(wire::State::kSuspect);
  if (up < 2) return;  // only this agent
  has_told_joined_ = true;
  const size_t others = up - 1;
  Announce(absl::StrCat("joined ", others, others == 1 ? " member" : " members"),
           absl::StrCat("event=joined members=", others));
}

void SelfReport::TellNotes(const wire::Attributes& own) {
  const uint32_t began = own.notes & ~notes_;
  const uint32_t ended = notes_ & ~own.notes;
  notes_ = own.notes;
  if ((began & wire::kNoUdp) != 0) {
    LOG(WARNING) << ReportLine(
        "note.began", "no udp",
        absl::StrCat(
            "UDP packets to or from this host are being lost, but TCP works; allow UDP port ",
            own.address.port(), " in both directions"));
  }
  if ((began & wire::kPartlyReachable) != 0) {
    LOG(WARNING) << ReportLine("note.began", "partly reachable",
                               "some members cannot reach this host directly; run 'muster "
                               "reachability' on this host to list them");
  }
  if ((ended & wire::kNoUdp) != 0)
    LOG(INFO) << ReportLine("note.ended", "no udp", "UDP works again");
  if ((ended & wire::kPartlyReachable) != 0) {
    LOG(INFO) << ReportLine("note.ended", "partly reachable",
                            "all members can reach this host again");
  }
}

}  // namespace muster::agent
