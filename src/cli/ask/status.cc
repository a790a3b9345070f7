#include <cstdio>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/agent_state.h"
#include "src/cli/show/member_rows.h"

namespace muster::cli {
namespace {

// "2 of 4 peers agree; these do not: n2 (3s), n5 (1s)".
std::string Agreement(const api::AgreementStatus& agreement, int64_t now_us) {
  std::string text = std::to_string(agreement.agreeing) + " of " + std::to_string(agreement.peers) +
                     " peers agree";
  if (agreement.agreeing >= agreement.peers) return text;  // the others just wait for news
  const char* separator = "; these do not: ";
  for (const api::DifferingPeer& peer : agreement.differing) {
    text += separator + TerminalSafe(peer.name) + " (" + FormatSince(peer.since, now_us) + ")";
    separator = ", ";
  }
  return text;
}

// "17: bad_magic 10, foreign_cluster 7". Leaves out counts of zero, unless `zeros` is set.
std::string Counted(const api::CountMap& counts, bool zeros) {
  int64_t sum = 0;
  std::string text;
  for (const auto& [name, count] : counts) {
    sum = Duration::SaturatingAdd(sum, count);
    if (count == 0 && !zeros) continue;
    text += (text.empty() ? ": " : ", ") + TerminalSafe(name) + " " + std::to_string(count);
  }
  return std::to_string(sum) + text;
}

std::string Bytes(uint64_t bytes) {
  constexpr const char* kUnits[] = {"B", "kB", "MB", "GB", "TB"};
  double value = static_cast<double>(bytes);
  size_t unit = 0;
  for (; value >= 1000 && unit + 1 < std::size(kUnits); ++unit) value /= 1000;
  char text[32];
  std::snprintf(text, sizeof text, unit == 0 ? "%.0f %s" : "%.1f %s", value, kUnits[unit]);
  return text;
}

std::string Traffic(const api::Traffic& traffic) {
  return "UDP out " + std::to_string(traffic.udp_packets_out) + " packets, " +
         Bytes(traffic.udp_bytes_out) + "; UDP in " + std::to_string(traffic.udp_packets_in) +
         " packets, " + Bytes(traffic.udp_bytes_in) + "; TCP out " + Bytes(traffic.tcp_bytes_out) +
         ", in " + Bytes(traffic.tcp_bytes_in);
}

// The state of the datastore, and the last and next refresh of this agent's row.
std::string Store(const api::StoreAnswer& store, int64_t now_us) {
  std::string text = FormatStore(store, now_us);
  if (store.kind == "none") return text;
  text += (store.fails() ? "; " : ", ") + std::to_string(store.rows) +
          (store.rows == 1 ? " row" : " rows") + (store.fails() ? " when last seen" : "");
  text +=
      ", " + (store.last_refresh.empty() ? "never refreshed"
                                         : "refreshed " + FormatAgo(store.last_refresh, now_us));
  if (!store.next_refresh.empty()) text += ", next in " + FormatUntil(store.next_refresh, now_us);
  if (store.unsealed_rows > 0) {
    text += "; ignored rows that no member of this cluster wrote: " +
            std::to_string(store.unsealed_rows);
  }
  return text;
}

// What a note means for this agent.
std::string ExplainStatus(const std::string& note) {
  if (note == "no udp") {
    return "no udp: UDP packets to or from this host are lost, TCP works; let UDP through to the "
           "port of each member";
  }
  if (note == "partly reachable") {
    return "partly reachable: some members cannot reach this host; look at 'muster reachability'";
  }
  return TerminalSafe(note);
}

std::string DataFolder(const api::DataFolderAnswer& folder, int64_t now_us) {
  return "failing for " + FormatSince(folder.since, now_us) + ": " + TerminalSafe(folder.error);
}

std::string RenderStatus(const api::StatusAnswer& status, int64_t now_us, bool wide,
                         const Output& output) {
  Table table;
  const auto add = [&](const char* title, const std::string& text, Paint paint = Paint::kNone) {
    table.AddRow({{title, Paint::kBold}, {text, paint}});
  };
  char lag[64];
  std::snprintf(lag, sizeof lag, "p50 %.1fms, p99 %.1fms", status.loop_lag_ms.p50,
                status.loop_lag_ms.p99);
  std::string api;
  for (const std::string& url : status.api) api += (api.empty() ? "" : ", ") + TerminalSafe(url);

  add("Agent", TerminalSafe(status.name) + ", muster " + TerminalSafe(status.version) +
                   ", started " + FormatAgo(status.started, now_us));
  add("Id", TerminalSafe(status.id));
  add("Cluster", TerminalSafe(status.cluster) + ", profile " + TerminalSafe(status.profile) +
                     ", tolerance " + FormatSpan(Duration::Millis(status.tolerance_ms)));
  add("Address", TerminalSafe(status.address));
  add("API", api.empty() ? "-" : api);
  add("Members", Counted(status.members, true));
  add("View", "version " + std::to_string(status.view.version) + ", digest " +
                  TerminalSafe(status.view.digest) + ", changed " +
                  FormatAgo(status.view.changed, now_us));
  add("Agreement", Agreement(status.agreement, now_us),
      status.agreement.agreeing >= status.agreement.peers ? Paint::kGood : Paint::kWarning);
  add("Join",
      TerminalSafe(status.join.state) +
          (status.join.last_error.empty() ? "" : ": " + TerminalSafe(status.join.last_error)),
      status.join.state == "joining" ? Paint::kWarning : Paint::kNone);
  add("Ready", status.ready ? "yes" : "no", status.ready ? Paint::kGood : Paint::kBad);
  add("Isolated", status.isolated ? "yes" : "no", status.isolated ? Paint::kBad : Paint::kNone);
  if (status.probation) add("Probation", "yes", Paint::kBad);
  for (const std::string& note : status.notes) add("Note", ExplainStatus(note), Paint::kWarning);
  add("Health", std::to_string(status.health) + (status.health == 0 ? " (good)" : " (0 is good)"),
      status.health == 0 ? Paint::kNone : Paint::kWarning);
  add("Loop lag", lag);
  add("Rejected", Counted(status.rejected, wide));
  add("Traffic", Traffic(status.traffic));
  if (!status.encryption.mode.empty()) {
    const bool is_sound = status.encryption.mode == "on" && status.encryption.error.empty();
    add("Encryption", FormatEncryption(status.encryption),
        is_sound ? Paint::kNone : Paint::kWarning);
  }
  for (const std::string& stranger : FormatStrangers(status.encryption, now_us)) {
    add("Stranger", stranger, Paint::kWarning);
  }
  if (!status.data_folder.error.empty()) {
    add("Data folder", DataFolder(status.data_folder, now_us), Paint::kWarning);
  }
  if (!status.store.kind.empty()) {
    add("Store", Store(status.store, now_us),
        status.store.fails() ? Paint::kWarning : Paint::kNone);
  }
  return table.Render(output);
}

// What is wrong with the agent; empty if nothing is.
std::string Problems(const api::StatusAnswer& status, int64_t now_us) {
  std::string text;
  const auto add = [&](const std::string& problem) {
    text += (text.empty() ? "" : "; ") + problem;
  };
  // Agents before 0.5.0 name no fault.
  if (status.fault) {
    add(status.fault->finding);
  } else if (status.isolated) {
    add("isolated: no other member answers");
  }
  if (status.probation) {
    add("on probation: the others report this agent as failed, because it lost too many packets or "
        "failed repeatedly; it returns when its network has been good for a while");
  }
  if (!status.ready) add("not ready");
  for (const std::string& note : status.notes) add(ExplainStatus(note));
  if (status.join.state == "joining" && !status.fault && !status.join.was_member) {
    add("still joining" + (status.join.last_error.empty() ? "" : ": " + status.join.last_error));
  }
  if (status.agreement.agreeing < status.agreement.peers) add(Agreement(status.agreement, now_us));
  return text;
}

std::string Standing(const api::StatusAnswer& status, int64_t now_us) {
  if (!status.remark) return Agreement(status.agreement, now_us);
  const std::string remark = TerminalSafe(*status.remark);
  return status.members_up() <= 1 ? remark
                                  : Agreement(status.agreement, now_us) + "; note: " + remark;
}

// These problems are mentioned, but do not fail the check.
std::string Notes(const api::StatusAnswer& status, int64_t now_us) {
  std::string text;
  const api::EncryptionAnswer& encryption = status.encryption;
  if (encryption.plain_members > 0 || !encryption.error.empty()) {
    text += "; note: encryption is " + FormatEncryption(encryption);
  }
  for (const std::string& stranger : FormatStrangers(encryption, now_us)) {
    text += "; note: " + stranger;
  }
  if (status.store.fails()) text += "; note: the datastore " + FormatStore(status.store, now_us);
  if (!status.data_folder.error.empty()) {
    text += "; note: the data folder is " + DataFolder(status.data_folder, now_us);
  }
  return text;
}

}  // namespace

ExitCode RunStatus(Context& context, const StatusOptions& options) {
  Output& output = context.output;
  const auto status = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (!status.ok()) return output.Fail(status.failure());
  const int64_t now_us = context.clock.UnixMicros();
  const std::string problems = Problems(*status, now_us);

  PrintAnswer(output, status->body, status->name, [&] {
    if (!options.check) {
      output.Data(RenderStatus(*status, now_us, output.format() == Format::kWide, output));
    } else if (problems.empty()) {
      output.DataLine("ok: " + Standing(*status, now_us) + Notes(*status, now_us));
    }
  });
  if (!options.check || problems.empty()) return ExitCode::kOk;
  return output.Fail({ExitCode::kNoMatch, "the agent '" + status->name + "' has a problem",
                      problems + Notes(*status, now_us),
                      status->fault ? status->fault->remedy
                                    : "look at 'muster status' and 'muster reachability'"});
}

const CommandText kStatusText = {"status", "",
                                 "show the agent's state, and whether its peers agree with it",
                                 R"(  muster status
  muster status --check && echo fine        for scripts: exit code 3 if something is wrong
  muster status -o json
)",
                                 R"(--check passes if:
  - the agent is ready, and has joined or is the first of its cluster
  - it is not isolated and not on probation
  - no peer has had another list of members for 15 s
Some problems are reported, but do not fail the check: a failing datastore, members that do not
encrypt, and hosts that call with another key.
)"};

CommandDef StatusCommand() {
  const auto values = std::make_shared<StatusOptions>();
  return {kStatusText,
          values,
          {{"--check", "", "print one line; exit code 3 if something is wrong", &values->check}},
          RunStatus};
}

}  // namespace muster::cli
