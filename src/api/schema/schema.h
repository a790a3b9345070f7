#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/api/schema/findings.h"
#include "src/api/schema/json.h"
#include "src/base/error.h"
#include "src/base/secret_text.h"
#include "src/base/time.h"
#include "src/model/names.h"

// The events of this agent, in streams and in the history.

namespace muster::api {

// A member as it was at the time of the event.
struct EventMember {
  std::string name, id;
  TextOrNull address;
  StringMap tags;
  MUSTER_JSON_FIELDS(name, id, address, tags)
};

// The program that an event of a service is about.
struct EventService {
  std::string name, address;
  StringMap tags;
  IfSet<bool> failing = {};  // as in ServiceAnswer
  IfSet<std::string> phase = {};
  IfSet<int64_t> crashes = {};
  MUSTER_JSON_FIELDS(name, address, tags, failing, phase, crashes)
};

// The event "hello" also has the fields of MembersAnswer.
struct EventAnswer {
  std::string id, time, type;
  // Events of members and of services:
  IfSet<EventMember> member;
  IfSet<EventService> service;
  IfSet<TextOrNull> from;  // status before; null: new
  IfSet<TextOrNull> to;    // status after; null: gone
  IfSet<std::string> incarnation;
  IfSet<std::vector<std::string>> by;
  IfSet<std::string> reason;
  IfSet<bool> unconfirmed;
  IfSet<uint64_t> batch;
  IfSet<bool> known;  // of `member.joined`: it was a live member in this agent's last run
  // Events of this agent:
  IfSet<int64_t> health;
  IfSet<bool> isolated, probation, agreeing;
  IfSet<std::string> last_ran;  // until then this agent ran; it did not until `time`
  IfSet<std::string> detail;    // of the datastore, a failure, or why a stream has lost events
  IfSet<uint64_t> version;
  IfSet<bool> new_cursor;  // of `hello`: the cursor did not exist, or had expired
  MUSTER_JSON_FIELDS(id, time, type, member, service, from, to, incarnation, by, reason,
                     unconfirmed, batch, health, isolated, probation, agreeing, last_ran, detail,
                     version, new_cursor, known)
};

// The requests and answers of the HTTP API, for the agent and the commands. Fields can be added,
// but not renamed. Ids are 32 hex digits. Times are RFC 3339 in UTC with milliseconds.

// ---- Members ----

struct MemberReference {
  std::string name, id;
  TextOrNull address;
  MUSTER_JSON_FIELDS(name, id, address)
};

struct MemberStatus : MemberReference {
  std::string status;  // alive, suspect, away, failed, leaving, left; unknown: not a member
  std::string json;    // the JSON that was read
  MUSTER_JSON_FIELDS_AFTER(MemberReference, status)
};

struct MemberAnswer : MemberStatus {
  std::string incarnation;  // Incarnation::ToString()
  std::string since;
  StringMap tags;
  std::optional<double> rtt_ms;  // null: never measured
  int64_t health = 0;
  bool self = false;
  std::vector<std::string> notes;  // such as "no udp"
  std::string reason;              // why it is not alive
  bool unconfirmed = false;        // the reason: no other member has confirmed it
  std::string agent;               // version of its program
  IfSet<std::string> away_until;   // when an absent member should be back
  MUSTER_JSON_FIELDS_AFTER(MemberStatus, incarnation, since, tags, rtt_ms, health, self, notes,
                           reason, unconfirmed, agent, away_until)
};

struct MembersAnswer {
  std::string cluster;
  std::string self;  // id
  uint64_t version = 0;
  std::vector<MemberAnswer> members;
  IfSet<std::string> next_cursor;
  IfSet<std::string> warning;    // why the list may be wrong
  IfSet<int64_t> not_back = {};  // members of this agent's last run that the list does not have yet
  MUSTER_JSON_FIELDS(cluster, self, version, members, next_cursor, warning, not_back)
};

// It is about the first of the members that were meant.
struct ForceLeaveAnswer : MemberStatus {
  bool pruned = false;
  IfSet<std::vector<MemberReference>> others = {};
  IfSet<MemberReference> stays = {};  // a live member of the same name
  MUSTER_JSON_FIELDS_AFTER(MemberStatus, pruned, others, stays)
};

struct PingAnswer {
  bool answered = false;
  std::optional<double> rtt_ms;
  std::vector<std::string> tried;  // the paths without an answer, such as "tcp: refused"
  MUSTER_JSON_FIELDS(answered, rtt_ms, tried)
};

struct ReachabilityAnswer {
  int64_t asked = 0, answered = 0;
  std::vector<MemberStatus> missing, indirect;
  MUSTER_JSON_FIELDS(asked, answered, missing, indirect)
};

// ---- The datastore ----

// An error inside an answer that has succeeded. Agents before 0.10.0 send only its text.
struct Problem {
  std::string cause, message;
  TextOrNull hint;
  MUSTER_JSON_FIELDS(cause, message, hint)

  static IfSet<Problem> Of(const Error& error) {
    if (error.ok()) return {};
    return Problem{error.code, error.Summary(), HideSecrets(error.remedy)};
  }
};

struct StoreAnswer {
  std::string kind;   // none, sqlite, redis, postgresql
  std::string url;    // without secrets
  std::string state;  // off, starting, ok, failing
  TextOrNull error, since;
  int64_t rows = 0;
  int64_t unsealed_rows = 0;  // ignored: no member of this cluster wrote them
  TextOrNull last_refresh, next_refresh, last_look;
  uint64_t refreshes = 0, refresh_errors = 0, looks = 0, look_errors = 0;
  uint64_t erases = 0, erase_errors = 0, damaged_rows = 0, notices = 0;
  IfSet<Problem> problem = {};
  MUSTER_JSON_FIELDS(kind, url, state, error, problem, since, rows, unsealed_rows, last_refresh,
                     next_refresh, last_look, refreshes, refresh_errors, looks, look_errors, erases,
                     erase_errors, damaged_rows, notices)

  bool fails() const { return state == "failing"; }
};

struct RowAnswer : MemberReference {
  std::string incarnation;  // Incarnation::ToString()
  StringMap tags;
  std::string agent;  // version of the program that wrote the row
  TextOrNull created;
  std::string refreshed, expires;
  int64_t age_ms = 0;  // since it was refreshed
  std::string status;  // as in MemberStatus
  bool self = false;
  std::string json;  // the JSON that was read
  MUSTER_JSON_FIELDS_AFTER(MemberReference, incarnation, tags, agent, created, refreshed, expires,
                           age_ms, status, self)
};

struct PresenceAnswer {
  StoreAnswer store;
  std::vector<RowAnswer> rows;
  MUSTER_JSON_FIELDS(store, rows)
};

struct PurgeAnswer {
  int64_t removed = 0;
  std::vector<MemberStatus> rows;
  MUSTER_JSON_FIELDS(removed, rows)
};

// ---- The agent ----

struct ViewStatus {
  uint64_t version = 0;
  std::string digest, changed;
  int64_t held = 0;  // changes that wait for their batch
  MUSTER_JSON_FIELDS(version, digest, changed, held)
};

struct DifferingPeer {
  std::string name, since;
  MUSTER_JSON_FIELDS(name, since)
};

// The values of AgreementStatus::level.
inline constexpr char kNoAgreement[] = "none";
inline constexpr char kConverging[] = "converging";
inline constexpr char kFullAgreement[] = "full";

struct AgreementStatus {
  int64_t peers = 0;                     // heard from lately
  int64_t agreeing = 0;                  // all but those whose list has differed for 15 s
  std::vector<DifferingPeer> differing;  // all whose list differs now, even if only for a moment
  IfSet<bool> hears_nobody = {};         // although members are missed; then nobody agrees
  IfSet<std::string> level = {};         // unset: the agent is older than 0.12.0
  MUSTER_JSON_FIELDS(peers, agreeing, differing, hears_nobody, level)
};

struct JoinStatus {
  std::string state;  // joined, joining, alone
  TextOrNull last_error;
  IfSet<bool> was_member = {};  // then `joining` is no fault
  IfSet<Problem> problem = {};
  MUSTER_JSON_FIELDS(state, last_error, problem, was_member)
};

struct LoopLag {
  double p50 = 0, p99 = 0;
  MUSTER_JSON_FIELDS(p50, p99)
};

struct Traffic {
  uint64_t udp_packets_out = 0, udp_packets_in = 0, udp_bytes_out = 0, udp_bytes_in = 0;
  uint64_t tcp_bytes_out = 0, tcp_bytes_in = 0;
  MUSTER_JSON_FIELDS(udp_packets_out, udp_packets_in, udp_bytes_out, udp_bytes_in, tcp_bytes_out,
                     tcp_bytes_in)
};

struct DataFolderAnswer {
  std::string path;
  TextOrNull error, since;  // null: it can be written
  MUSTER_JSON_FIELDS(path, error, since)
};

// A host that has no key in common with this agent.
struct StrangerAnswer {
  std::string address;
  TextOrNull key;      // id of its key; null: it is not sealed
  std::string advice;  // what does not fit, and what to do
  std::string last;    // when it was last heard
  uint64_t count = 0;
  MUSTER_JSON_FIELDS(address, key, advice, last, count)
};

struct EncryptionAnswer {
  std::string mode;  // off, accept, on
  TextOrNull key;    // id of the key that this agent sends with
  int64_t keys = 0;  // all that it has
  int64_t plain_members = 0;
  TextOrNull error;  // of the key file
  std::vector<StrangerAnswer> strangers;
  MUSTER_JSON_FIELDS(mode, key, keys, plain_members, error, strangers)
};

struct DnsAnswer {
  std::string address;
  std::vector<std::string> domains;
  int64_t ttl_ms = 0;
  CountMap queries;  // by result
  int64_t cut = 0;   // answers without room for all records
  MUSTER_JSON_FIELDS(address, domains, ttl_ms, queries, cut)
};

// A zone without a live member, whose last two or more members failed together.
struct LostZoneAnswer {
  std::string zone;
  int64_t members = 0;
  std::string since;    // when the last of them failed
  std::string finding;  // one sentence
  MUSTER_JSON_FIELDS(zone, members, since, finding)
};

struct StatusAnswer {
  std::string name, id, cluster;
  std::string version;  // of the program
  std::string started;
  TextOrNull address;
  std::vector<std::string> api;    // where clients connect
  IfSet<std::string> read_socket;  // the path of a socket with only the right `read`
  std::string profile;
  int64_t tolerance_ms = 0;
  CountMap members;  // by status
  ViewStatus view;
  AgreementStatus agreement;
  int64_t health = 0;
  bool isolated = false, probation = false, ready = false;
  std::vector<std::string> notes;  // as in MemberAnswer, of this agent
  TextOrNull warning;              // why the list of members may be wrong
  IfSet<FaultAnswer> fault;
  IfSet<std::string> remark;  // on the other members, if this agent has no fault
  JoinStatus join;
  CountMap rejected;  // by reason
  LoopLag loop_lag_ms;
  Traffic traffic;
  EncryptionAnswer encryption;
  DataFolderAnswer data_folder;
  StoreAnswer store;
  IfSet<DnsAnswer> dns;
  IfSet<std::string> zone = {};  // of this member
  IfSet<std::vector<LostZoneAnswer>> lost_zones = {};
  IfSet<std::vector<FindingAnswer>> findings = {};  // unset: the agent is older than 0.10.1
  IfSet<std::string> state = {};                    // unset: the agent is older than 0.12.0
  IfSet<std::vector<FaultAnswer>> cluster_problems = {};
  MUSTER_JSON_FIELDS(name, id, cluster, version, started, address, api, profile, tolerance_ms,
                     members, view, agreement, health, isolated, probation, ready, notes, warning,
                     join, rejected, loop_lag_ms, traffic, encryption, data_folder, store,
                     read_socket, fault, remark, dns, zone, lost_zones, findings, state,
                     cluster_problems)

  int64_t members_up() const {
    int64_t up = 0;
    for (const auto& [status, count] : members) {
      if (model::IsUp(status)) up = Duration::SaturatingAdd(up, count);
    }
    return up;
  }
  // The agent decides it. Only for an older one is it derived from the other fields.
  std::string agreement_level() const {
    if (agreement.level) return *agreement.level;
    if (agreement.agreeing < agreement.peers || agreement.hears_nobody.value_or(false) ||
        join.state == "joining" || isolated || fault) {
      return kNoAgreement;
    }
    return agreement.differing.empty() ? kFullAgreement : kConverging;
  }
  bool agrees() const { return agreement_level() == kFullAgreement; }
};

struct LiveAnswer {
  bool live = true;
  MUSTER_JSON_FIELDS(live)
};

struct ReadyAnswer {
  bool ready = false;
  std::vector<std::string> reasons;   // why the agent is not ready
  std::vector<std::string> warnings;  // problems of an agent that can be ready all the same
  MUSTER_JSON_FIELDS(ready, reasons, warnings)
};

struct JoinRequest {
  std::vector<std::string> addresses;  // HOST[:PORT]
  // Keys of that cluster, as in a key file. The agent saves them, and then joins.
  IfSet<std::vector<std::string>> keys;
  MUSTER_JSON_FIELDS(addresses, keys)
};

struct JoinResult {
  std::string address;
  bool ok = false;
  TextOrNull error;
  std::string target;           // as in the request
  std::string json;             // the JSON that was read
  IfSet<Problem> problem = {};  // `error` in its parts
  MUSTER_JSON_FIELDS(address, ok, error, target, problem)
};

struct JoinAnswer {
  int64_t joined = 0;
  std::vector<JoinResult> results;
  IfSet<bool> needs_restart;  // the agent has the keys now; restart it, then join
  MUSTER_JSON_FIELDS(joined, results, needs_restart)
};

struct LeaveAnswer {
  int64_t asked = 0, confirmed = 0;
  IfSet<std::string> warning = {};
  MUSTER_JSON_FIELDS(asked, confirmed, warning)
};

struct ReloadAnswer {
  std::vector<std::string> needs_restart;  // settings that have changed, but are not in use yet
  IfSet<std::vector<std::string>> warnings = {}, notes = {};
  MUSTER_JSON_FIELDS(needs_restart, warnings, notes)
};

struct RestartAnswer {
  std::string version;  // of the new program
  int64_t process = 0;
  IfSet<std::string> note = {};
  MUSTER_JSON_FIELDS(version, process, note)
};

// ---- User events ----

struct EventSender {
  std::string name, id;
  MUSTER_JSON_FIELDS(name, id)
};

// The events "user" and "gap", and a retained event. In other events, `from` is a text.
struct UserEventAnswer {
  IfSet<std::string> id;  // a retained event has none
  std::string time, type;
  EventSender from;
  // user:
  IfSet<std::string> name, payload, payload_base64, key;
  IfSet<bool> retained;
  IfSet<std::string> sequence;  // with from.id, it names the event at every agent
  // gap: the events that are lost
  IfSet<std::string> first, last;
  std::string json;  // the JSON that was read
  MUSTER_JSON_FIELDS(id, time, type, from, name, payload, payload_base64, key, retained, sequence,
                     first, last)
};

struct SendRequest {
  std::string name;
  IfSet<std::string> payload, payload_base64;  // one of them, or none
  IfSet<std::string> key;
  IfSet<bool> retain;
  IfSet<std::string> wait;     // "all", "12" or "90%"
  IfSet<std::string> timeout;  // for the receipts
  MUSTER_JSON_FIELDS(name, payload, payload_base64, key, retain, wait, timeout)
};

struct SendAnswer {
  std::string id;  // HOSTID:SEQUENCE
  // Only with `wait`:
  IfSet<bool> enough;
  IfSet<int64_t> received, expected;
  IfSet<std::vector<MemberStatus>> missing;
  IfSet<std::vector<MemberStatus>> absent = {};  // failed: they get it when they return
  IfSet<bool> unsaved = {};  // with or without `wait`: a crash of the agent can lose the event
  MUSTER_JSON_FIELDS(id, enough, received, expected, missing, absent, unsaved)
};

struct BatchEvent {
  std::string name;
  IfSet<std::string> payload, payload_base64, key;  // as in SendRequest
  IfSet<bool> retain;
  MUSTER_JSON_FIELDS(name, payload, payload_base64, key, retain)
};

struct BatchRequest {
  std::vector<BatchEvent> events;
  MUSTER_JSON_FIELDS(events)
};

// If an event is refused, the ErrorAnswer has this field, too.
struct BatchAnswer {
  std::vector<std::string> ids;  // of the events that were taken: the first ones of the request
  IfSet<bool> unsaved = {};      // as in SendAnswer
  MUSTER_JSON_FIELDS(ids, unsaved)
};

struct RetainedAnswer {
  std::vector<UserEventAnswer> events;
  IfSet<std::string> warning = {};  // why values may be missing or old
  MUSTER_JSON_FIELDS(events, warning)
};

// The request and the answer.
struct CursorPosition {
  std::string after;  // the id of the last event that the reader has handled
  MUSTER_JSON_FIELDS(after)
};

struct CursorAnswer {
  std::string name, after;
  int64_t readers = 0;  // streams and handlers that use it now
  std::string last_read;
  TextOrNull expires;  // null: it has a reader
  std::string json;    // the JSON that was read
  MUSTER_JSON_FIELDS(name, after, readers, last_read, expires)
};

struct CursorsAnswer {
  std::vector<CursorAnswer> cursors;
  MUSTER_JSON_FIELDS(cursors)
};

struct RemovedCursors {
  std::vector<std::string> removed;
  std::vector<std::string> in_use;  // these match, too, but stay
  MUSTER_JSON_FIELDS(removed, in_use)
};

// ---- Keys ----

struct KeysMember : MemberStatus {
  TextOrNull sends_with;          // the id of a key; null: the member has not answered
  std::vector<std::string> keys;  // ids
  TextOrNull encryption;          // off, accept, on
  TextOrNull error;               // why the member has not done what the request says
  IfSet<bool> unsaved = {};
  MUSTER_JSON_FIELDS_AFTER(MemberStatus, sends_with, keys, encryption, error, unsaved)
};

// Follows the names of the members that have `unsaved`.
inline constexpr char kUnsavedKeysAdvice[] =
    "update their 'key' or 'key-secret' after each key change; otherwise they revert to their old "
    "keys at the next start, even if one of them was leaked";

struct KeysAnswer {
  IfSet<std::string> key;  // the id of the key that was added, used or removed
  IfSet<int64_t> gates;    // of a rotation: how many of its three gates are passed
  std::vector<KeysMember> members;
  IfSet<std::vector<std::string>> open;  // what the keys do not protect yet, for people
  IfSet<std::vector<MemberReference>> left;
  IfSet<std::string> left_hint;
  MUSTER_JSON_FIELDS(key, gates, members, open, left, left_hint)
};

struct KeysRequest {
  std::string action;      // add, use, remove, rotate, replace
  IfSet<std::string> key;  // add: a key, or none for a new one; replace: a key; else an id
  IfSet<bool> force;       // also if members are missing
  MUSTER_JSON_FIELDS(action, key, force)
};

// ---- The API itself ----

struct RouteAnswer {
  std::string method;
  std::string path;                     // {name} stands for one segment
  std::vector<std::string> parameters;  // that the query may have
  std::string right;                    // that a caller needs
  std::string summary;
  MUSTER_JSON_FIELDS(method, path, parameters, right, summary)
};

struct RoutesAnswer {
  std::vector<RouteAnswer> routes;
  MUSTER_JSON_FIELDS(routes)
};

// ---- Errors ----

struct ErrorText {
  std::string code, message;
  IfSet<std::string> hint;
  std::string cause = {};  // ErrorCode::name; empty from agents before 0.10.0
  MUSTER_JSON_FIELDS(code, cause, message, hint)
};

struct ErrorAnswer {
  ErrorText error;
  MUSTER_JSON_FIELDS(error)
};

// Answers: why a member failed, and what is wrong with a host.

struct VerdictAnswer {
  std::string time, type;       // as in EventAnswer
  std::vector<std::string> by;  // names
  std::string reason;
  bool unconfirmed = false;
  MUSTER_JSON_FIELDS(time, type, by, reason, unconfirmed)
};

struct PathAnswer {
  std::string path;    // udp, tcp
  TextOrNull via;      // the member that relayed the probes; null: none
  std::string result;  // such as "no answer" or "refused"
  int64_t probes = 0;
  MUSTER_JSON_FIELDS(path, via, result, probes)
};

// What the other members answered when an accuser asked them.
struct VotesAnswer {
  int64_t silent = 0, reached = 0, unsure = 0, missing = 0;
  MUSTER_JSON_FIELDS(silent, reached, unsure, missing)
};

// What one member has seen of one silence.
struct EvidenceAnswer {
  MemberReference from;
  std::string role;  // accuser, witness
  std::string began;
  TextOrNull last_answer;
  std::string last_try;
  TextOrNull ended;     // null: the member is still silent
  std::string outcome;  // open, failed, answered, reached by others, refuted, left
  std::vector<PathAnswer> paths;
  std::optional<VotesAnswer> votes;     // of an accuser
  std::vector<std::string> reached_by;  // names
  MUSTER_JSON_FIELDS(from, role, began, last_answer, last_try, ended, outcome, paths, votes,
                     reached_by)
};

struct WhyAnswer : MemberStatus {
  std::string since, reason;
  bool unconfirmed = false;
  std::string cause;  // one sentence
  TextOrNull advice;
  std::vector<VerdictAnswer> verdicts;   // the newest first
  std::vector<EvidenceAnswer> evidence;  // the newest first
  std::vector<MemberStatus> missing;     // accusers whose evidence is lost
  IfSet<std::string> history_error;      // why verdicts from before this run are not known
  IfSet<LostZoneAnswer> lost_zone = {};  // that of the member
  IfSet<int64_t> not_asked = {};         // members of a large cluster
  MUSTER_JSON_FIELDS_AFTER(MemberStatus, since, reason, unconfirmed, cause, advice, verdicts,
                           evidence, missing, history_error, lost_zone, not_asked)
};

// The checks of `muster doctor` that mention problems elsewhere in the cluster. They never fail.
inline constexpr char kOtherMembersCheck[] = "other members";
inline constexpr char kAllServicesCheck[] = "all services";

struct CheckAnswer {
  std::string name;
  std::string result;  // ok, wrong, skipped
  std::string finding;
  TextOrNull remedy;
  IfSet<int64_t> rank = {};
  IfSet<bool> symptom = {};
  MUSTER_JSON_FIELDS(name, result, finding, remedy, rank, symptom)
};

struct DoctorAnswer {
  bool ok = false;  // no check is wrong
  std::vector<CheckAnswer> checks;
  MUSTER_JSON_FIELDS(ok, checks)
};

// Requests and answers about this agent's own member: /v1/self/...

struct TagsRequest {
  IfSet<StringMap> tags;                   // to set
  IfSet<std::vector<std::string>> remove;  // keys of tags that were set so
  MUSTER_JSON_FIELDS(tags, remove)
};

struct TagsAnswer {
  StringMap tags;  // all of this member
  MUSTER_JSON_FIELDS(tags)
};

struct AwayRequest {
  std::string duration;  // "5m"; "0s" ends the absence
  MUSTER_JSON_FIELDS(duration)
};

struct AwayAnswer {
  TextOrNull away_until;  // null: the member is back
  MUSTER_JSON_FIELDS(away_until)
};

}  // namespace muster::api
