#include "src/api/incidents/incidents.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/incidents/deployments.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/services.h"
#include "src/model/names.h"
#include "src/model/phase.h"
#include "src/model/service_reasons.h"

namespace muster::api {
namespace {

// Changes within this time can belong together.
constexpr int64_t kTogetherUs = 5'000'000;
// An instance that goes down again within this time continues its incident.
constexpr int64_t kRepeatUs = 60'000'000;
// So does one that has not been up in between, as during a restart of its host.
constexpr int64_t kResumeUs = 600'000'000;
// An incident of instances names this many different reasons.
constexpr size_t kReasonsMax = 3;
// Before 0.10.1, events do not say `known`. Then a join so soon after a start is taken for one.
constexpr int64_t kArrivalUs = 30'000'000;

std::string ExplainIncident(const EventAnswer& event) {
  if (event.type == "member.failed" && event.detail) return *event.detail;
  return MeaningOfReason(event.reason.value_or(""));
}

void AddOnce(const std::string& text, std::vector<std::string>* list) {
  if (std::find(list->begin(), list->end(), text) == list->end()) list->push_back(text);
}

// `event` is one that Finder::TakeService() has renamed.
Deployments::Instance InstanceOf(const EventAnswer& event, const std::string& service,
                                 const StringMap& tags, int64_t since_us,
                                 const std::string& drain_reason = "") {
  return {event.member->id, service, event.member->name, tags, since_us, drain_reason};
}

class Finder {
 public:
  Finder(size_t cluster_size, const ZoneLosses& zones)
      : cluster_size_(cluster_size), zones_(zones) {}

  void Take(const EventAnswer& event);
  std::vector<Incident> Finish();

 private:
  // A member that does not answer now, or a program that is not up.
  struct Trouble {
    std::string name;
    int64_t begin_us = 0;
    std::optional<size_t> failure;  // an incident; unset: it is only suspect, or drains
    bool is_draining = false;
    std::string reason = {};  // why it drains
    StringMap tags = {};      // when it began to drain
  };
  // The latest failure of an instance.
  struct LastFailure {
    size_t incident = 0;
    int64_t last_us = 0;  // when it last began or ended
    int64_t crashes = 0;  // as in its latest event
    // The instance is no longer broken, but has neither recovered nor ended.
    bool is_suspended = false;
  };
  // Why an incident continues.
  struct Group {
    std::string kind;
    int64_t last_us = 0;
    std::set<std::string> reasons = {};  // of its outages
    bool names_release = false;
  };

  // Begins now, unless the member is in trouble already.
  Trouble& TroubleOf(const EventMember& member) {
    return troubles_.try_emplace(member.id, Trouble{member.name, now_us_, {}}).first->second;
  }
  void TakeMember(const EventAnswer& event, const std::string& type);
  void TakeService(EventAnswer event);
  // In these three, `service` identifies the service on its member.
  void RecoverInstance(const EventAnswer& event, const std::string& service);
  void StopInstance(const EventAnswer& event, const std::string& service, bool is_news);
  void FailInstance(const EventAnswer& event, const std::string& service);
  // Adds the tags that have changed since the instance was stopped to its failure.
  void NameFailedRelease(const EventAnswer& event, const StringMap& before);
  // The instance is not broken. `has_ended`: it has recovered or has been stopped.
  void EndInstanceFailure(const EventAnswer& event, bool has_ended);
  // A stop for maintenance that has not ended gets the end `unfinished`.
  void AddStops(const std::vector<Deployments::Stop>& stops, Incident::End unfinished);
  void AddDeployment(Incident incident);
  void TakeSelf(const EventAnswer& event, const std::string& type);
  void Fail(const EventAnswer& event, const std::string& what);
  // The incident, if this agent only shows the change because it hears nobody.
  std::optional<size_t> CutOff(const EventAnswer& event) const;
  // The incident, if the member failed with its whole zone.
  std::optional<size_t> ZoneLoss(const EventAnswer& event, int64_t begin_us);
  void Return(const EventAnswer& event);
  void Leave(const EventAnswer& event);
  void EndFailure(const Trouble& trouble);
  void EndTrouble(const EventAnswer& event);
  // A member is gone on purpose. That is no trouble, but its return ends it.
  void BeginAbsence(const EventAnswer& event, const std::string& what, const std::string& why);
  void EndAbsence(const EventAnswer& event);
  void Joined(const EventAnswer& event);
  void Started(const EventAnswer& event);
  // The incident of this kind that began a moment ago, or a new one.
  size_t Find(const std::string& kind, int64_t begin_us, const std::string& what,
              const std::string& why);
  void Add(const EventAnswer& event, const std::string& what, const std::string& why);
  // An incident of this agent that begins or ends.
  void Toggle(const EventAnswer& event, bool begins, const std::string& what,
              const std::string& why);
  void End(size_t incident, int64_t now_us);

  const size_t cluster_size_;
  const ZoneLosses& zones_;
  std::map<size_t, size_t> zone_incidents_;  // by index in zones_.losses
  std::vector<Incident> found_;
  std::vector<Group> groups_;                // of found_
  std::map<std::string, Trouble> troubles_;  // by id
  std::map<std::string, Trouble> absences_;  // by id
  std::set<std::string> present_;            // ids of members that have joined, and not left
  std::map<std::string, size_t> open_;       // of this agent, by type
  std::optional<size_t> start_;              // the last "self.started" but the first
  std::optional<std::string> stop_reason_;   // why this agent stopped
  // The host and the service behind each entry of Incident::members that is not a plain name.
  std::map<std::string, std::pair<std::string, std::string>> subjects_;
  // By the id of the instance. An instance can get a new port at each start, so these are also
  // stored by service and member, with and without the reason.
  std::map<std::string, LastFailure> last_failures_;
  Deployments deployments_;
  int64_t now_us_ = 0;
};

size_t Finder::Find(const std::string& kind, int64_t begin_us, const std::string& what,
                    const std::string& why) {
  for (size_t i = found_.size(); i-- > 0;) {
    if (std::abs(now_us_ - groups_[i].last_us) > kTogetherUs || groups_[i].kind != kind) continue;
    groups_[i].last_us = now_us_;
    found_[i].begin_us = std::min(found_[i].begin_us, begin_us);
    return i;
  }
  Incident incident;
  incident.begin_us = begin_us;
  incident.what = what;
  incident.why = why;
  found_.push_back(std::move(incident));
  groups_.push_back({kind, now_us_});
  return found_.size() - 1;
}

void Finder::Add(const EventAnswer& event, const std::string& what, const std::string& why) {
  Incident& incident = found_[Find(event.type + why, now_us_, what, why)];
  AddOnce(event.member->name, &incident.members);
}

void Finder::End(size_t incident, int64_t now_us) {
  found_[incident].end = Incident::End::kKnown;
  found_[incident].end_us = std::max(found_[incident].end_us, now_us);
}

void Finder::Toggle(const EventAnswer& event, bool begins, const std::string& what,
                    const std::string& why) {
  const auto found = open_.find(event.type);
  if (begins == (found != open_.end())) return;
  if (!begins) {
    End(found->second, now_us_);
    open_.erase(found);
    return;
  }
  Incident incident;
  incident.begin_us = now_us_;
  incident.end = Incident::End::kOpen;
  if (event.member) incident.members.push_back(event.member->name + " (this agent)");
  incident.what = what;
  incident.why = why;
  incident.is_failure = true;
  open_[event.type] = found_.size();
  found_.push_back(std::move(incident));
  groups_.push_back({event.type, now_us_});
}

std::optional<size_t> Finder::CutOff(const EventAnswer& event) const {
  const auto cut_off = open_.find("self.isolated");
  if (cut_off == open_.end() || !event.unconfirmed.value_or(false)) return std::nullopt;
  return cut_off->second;
}

std::optional<size_t> Finder::ZoneLoss(const EventAnswer& event, int64_t begin_us) {
  const auto loss = zones_.by_event.find(event.id);
  if (loss == zones_.by_event.end()) return std::nullopt;
  const auto [known, is_new] = zone_incidents_.try_emplace(loss->second);
  if (is_new) {
    const LostZone& zone = zones_.losses[loss->second];
    known->second = Find("zone " + event.id, begin_us, zone.what, zone.why);
  }
  Incident& incident = found_[known->second];
  incident.is_lost_zone = true;
  incident.begin_us = std::min(incident.begin_us, begin_us);
  return known->second;
}

void Finder::Fail(const EventAnswer& event, const std::string& what) {
  Trouble& trouble = TroubleOf(*event.member);
  if (trouble.failure) return;
  trouble.failure = CutOff(event);
  if (trouble.failure) return;
  const std::string why = ExplainIncident(event);
  trouble.failure = ZoneLoss(event, trouble.begin_us);
  if (!trouble.failure) trouble.failure = Find(what + why, trouble.begin_us, what, why);
  Incident& incident = found_[*trouble.failure];
  incident.end = Incident::End::kOpen;
  incident.is_failure = true;
  incident.does_host_answer = event.reason == "process gone" || event.reason == "process frozen";
  AddOnce(event.member->name, &incident.members);
  AddOnce(event.member->name, &incident.missing);
  for (const std::string& name : event.by.value_or(std::vector<std::string>())) {
    AddOnce(name, &incident.by);
  }
}

void Finder::Return(const EventAnswer& event) {
  EndAbsence(event);
  const auto found = troubles_.find(event.member->id);
  if (found == troubles_.end()) return;
  const Trouble trouble = found->second;
  troubles_.erase(found);
  if (!trouble.failure) {
    const size_t index =
        trouble.is_draining
            ? Find("drained" + trouble.reason, trouble.begin_us, "was draining", trouble.reason)
            : Find("silent", trouble.begin_us, "did not respond, but recovered in time",
                   "not reported as failed");
    AddOnce(event.member->name, &found_[index].members);
    found_[index].is_planned = trouble.is_draining;
    End(index, now_us_);
    return;
  }
  EndFailure(trouble);
}

void Finder::EndFailure(const Trouble& trouble) {
  Incident& incident = found_[*trouble.failure];
  const bool was_missing = std::erase(incident.missing, trouble.name) > 0;
  if (was_missing && incident.missing.empty()) End(*trouble.failure, now_us_);
}

void Finder::EndTrouble(const EventAnswer& event) {
  const auto trouble = troubles_.extract(event.member->id);
  if (trouble && trouble.mapped().failure) EndFailure(trouble.mapped());
}

void Finder::BeginAbsence(const EventAnswer& event, const std::string& what,
                          const std::string& why) {
  EndTrouble(event);
  EndAbsence(event);
  const size_t index = Find(event.type + what + why, now_us_, what, why);
  Incident& incident = found_[index];
  // A member that has left need not come back.
  incident.end = event.to == "away" ? Incident::End::kOpen : Incident::End::kNone;
  incident.is_planned = event.reason != "replaced";
  AddOnce(event.member->name, &incident.members);
  AddOnce(event.member->name, &incident.missing);
  absences_[event.member->id] = {event.member->name, now_us_, index};
}

void Finder::EndAbsence(const EventAnswer& event) {
  if (const auto absence = absences_.extract(event.member->id)) EndFailure(absence.mapped());
}

void Finder::Leave(const EventAnswer& event) {
  present_.erase(event.member->id);
  deployments_.EndStopsOfMember(event.member->id, now_us_);
  const char* const what = event.from == "failed" ? "was marked as left" : "left";
  BeginAbsence(event, event.reason == "replaced" ? "was replaced" : what, ExplainIncident(event));
}

void Finder::Joined(const EventAnswer& event) {
  Return(event);
  // After a restart, this agent meets all members again.
  const bool was_seen = !present_.insert(event.member->id).second;
  const bool is_after_start = start_ && now_us_ - found_[*start_].end_us < kArrivalUs;
  if (!event.known.value_or(was_seen || is_after_start)) Add(event, "joined", "");
}

void Finder::Started(const EventAnswer& event) {
  const std::string reason = event.reason.value_or("");
  for (const Deployments::Stop& stop : deployments_.TakeAllStops()) {
    // A restart in place is too short to miss the end of maintenance.
    if (reason == "muster restart" && stop.IsForMaintenance() && !stop.end_us) {
      deployments_.KeepPending(stop);
    } else {
      AddStops({stop}, Incident::End::kUnknown);
    }
  }
  // Nobody watched the members meanwhile.
  for (const auto& [id, trouble] : troubles_) {
    if (!trouble.failure) continue;
    found_[*trouble.failure].end = Incident::End::kUnknown;
    if (last_failures_.contains(id)) std::erase(found_[*trouble.failure].missing, trouble.name);
  }
  for (const auto& [type, incident] : open_) found_[incident].end = Incident::End::kUnknown;
  for (const auto& [id, absence] : std::exchange(absences_, {})) {
    Incident::End& end = found_[*absence.failure].end;
    if (end == Incident::End::kOpen) end = Incident::End::kUnknown;
  }
  // An instance that is still broken continues its incident.
  for (auto& [id, last] : last_failures_) {
    const auto trouble = troubles_.find(id);
    if (trouble == troubles_.end() || !trouble->second.failure) continue;
    last.last_us = ParseTime(event.last_ran.value_or("")).value_or(last.last_us);
    last.is_suspended = true;
  }
  troubles_.clear();
  open_.clear();
  Incident incident;
  const std::optional<int64_t> last_ran = ParseTime(event.last_ran.value_or(""));
  incident.begin_us = last_ran.value_or(now_us_);
  incident.end_us = now_us_;
  incident.end = last_ran ? Incident::End::kKnown : Incident::End::kNone;
  incident.members.push_back(event.member ? event.member->name + " (this agent)" : "this agent");
  incident.what = !last_ran                    ? "started"
                  : reason == "muster restart" ? "restarted"
                                               : "was not running";
  incident.why = stop_reason_ ? *stop_reason_ : reason;
  incident.is_planned = reason == "muster restart";
  stop_reason_.reset();
  if (last_ran) start_ = found_.size();
  found_.push_back(std::move(incident));
  groups_.push_back({event.type, now_us_});
}

void Finder::TakeMember(const EventAnswer& event, const std::string& type) {
  if (event.from == "away" && event.to != "away") EndAbsence(event);
  if (type == "member.away") {
    BeginAbsence(event, "was away", "planned downtime");
  } else if (type == "member.suspected") {
    Trouble& trouble = TroubleOf(*event.member);
    if (!trouble.failure) trouble.failure = CutOff(event);
  } else if (type == "member.failed") {
    Fail(event, "failed");
  } else if (type == "member.refuted" || type == "member.returned") {
    Return(event);
  } else if (type == "member.joined") {
    Joined(event);
  } else if (type == "member.restarted") {
    troubles_.erase(event.member->id);
    // Each is news of its own, also in an upgrade of all hosts.
    const size_t index = Find(type + event.id, now_us_, "restarted its agent", "");
    AddOnce(event.member->name, &found_[index].members);
  } else if (type == "member.left") {
    Leave(event);
  } else if (type == "member.updated") {
    Add(event, "changed", "its address, tags or notes");
  } else if (type == "member.reaped") {
    deployments_.EndStopsOfMember(event.member->id, now_us_);
    EndTrouble(event);
    Add(event, "was removed from the list", "it had failed or left before");
  } else if (type == "conflict") {
    Add(event, "has a conflict", event.reason.value_or(""));
  }
}

// Treats a program as a member of its own, such as "web:8080 on n1".
void Finder::TakeService(EventAnswer event) {
  const std::string& address = event.service->address;
  const std::string port = address.substr(std::min(address.rfind(':'), address.size()));
  const std::string program = event.service->name + port + " on ";
  const bool is_member_in_trouble = troubles_.contains(event.member->id);
  const std::string service = event.service->name + " on " + event.member->id;
  subjects_.try_emplace(program + event.member->name, event.member->name, event.service->name);
  event.member->id += " " + program;
  event.member->name.insert(0, program);
  const std::string reason = event.reason.value_or("");
  // An older agent sends no phase.
  const model::Phase phase = model::ParsePhase(event.service->phase.value_or(""))
                                 .value_or(model::PhaseOfReason(reason, event.from == "draining"));
  const model::ReasonKind kind = model::KindOfReason(reason);
  const auto trouble = troubles_.find(event.member->id);
  const bool is_failing = trouble != troubles_.end() && trouble->second.failure;
  if (event.type == "service.draining" || phase == model::Phase::kBroken ||
      kind == model::ReasonKind::kRemoved) {
    deployments_.EndStop(event.member->id, now_us_);
  }
  if (event.type == "service.up") {
    RecoverInstance(event, service);
  } else if (event.type == "service.draining") {
    EndInstanceFailure(event, true);
    Trouble& drain = TroubleOf(*event.member);
    if (!std::exchange(drain.is_draining, true)) drain.tags = event.service->tags;
    drain.reason = reason;
  } else if (phase == model::Phase::kBroken) {
    const std::vector<Deployments::Stop> stops = deployments_.TakeStop(event.member->id);
    AddStops(stops, Incident::End::kNone);
    FailInstance(event, service);
    if (!stops.empty()) NameFailedRelease(event, stops[0].instance.tags);
  } else if (event.type == model::kInstanceChanged || phase == model::Phase::kStarting) {
    EndInstanceFailure(event, kind == model::ReasonKind::kRemoved);
    // This ends a drain, which may be part of a deployment.
    deployments_.HasStopped(event.member->id) ? EndTrouble(event) : Return(event);
  } else if (phase == model::Phase::kLost && !is_member_in_trouble && event.from != "down") {
    FailInstance(event, service);  // the events of its member are not in this history
  } else if (phase == model::Phase::kLost || kind == model::ReasonKind::kAwayMember ||
             kind == model::ReasonKind::kLeftMember) {
    // The member has an incident. An earlier one of the instance can continue when it returns.
    EndInstanceFailure(event, kind == model::ReasonKind::kLeftMember);
    EndTrouble(event);
  } else {
    // While it is stopped, its health check can report one reason after another.
    const bool is_news =
        is_failing || event.from != "down" || kind == model::ReasonKind::kStoppedApplication;
    StopInstance(event, service, is_news);
  }
}

void Finder::RecoverInstance(const EventAnswer& event, const std::string& service) {
  const auto trouble = troubles_.find(event.member->id);
  const bool was_failing = trouble != troubles_.end() && trouble->second.failure;
  std::optional<Deployments::Instance> drained;
  if (trouble != troubles_.end() && trouble->second.is_draining) {
    drained = InstanceOf(event, service, trouble->second.tags, trouble->second.begin_us,
                         trouble->second.reason);
  }
  EndInstanceFailure(event, true);
  const Deployments::Instance instance = InstanceOf(event, service, event.service->tags, now_us_);
  const bool is_new = !was_failing && event.from != "up" && event.from != "draining";
  std::optional<Incident> deployment = deployments_.NoteUp(instance, drained, is_new);
  if (!deployment) return Return(event);
  EndTrouble(event);
  AddDeployment(*std::move(deployment));
}

void Finder::StopInstance(const EventAnswer& event, const std::string& service, bool is_news) {
  const auto trouble = troubles_.find(event.member->id);
  const bool has_drained = trouble != troubles_.end() && trouble->second.is_draining;
  const Deployments::Instance instance =
      has_drained ? InstanceOf(event, service, trouble->second.tags, trouble->second.begin_us,
                               trouble->second.reason)
                  : InstanceOf(event, service, event.service->tags, now_us_);
  EndInstanceFailure(event, true);
  EndTrouble(event);
  if (!is_news) return;
  std::optional<Incident> replacement = deployments_.NoteStop(
      {instance, now_us_, event.reason.value_or(""), event.service->failing.value_or(false)});
  if (replacement) AddDeployment(*std::move(replacement));
}

void Finder::AddStops(const std::vector<Deployments::Stop>& stops, Incident::End unfinished) {
  const int64_t now_us = now_us_;
  for (const Deployments::Stop& stop : stops) {
    now_us_ = stop.at_us;
    const std::string& service = subjects_.at(stop.instance.label).second;
    const std::string why = JoinReasons(stop.instance.drain_reason, stop.reason);
    const size_t index = Find(absl::StrCat("stopped ", service, " ", why), now_us_, "stopped", why);
    Incident& incident = found_[index];
    incident.is_planned = true;
    AddOnce(stop.instance.label, &incident.members);
    if (!stop.IsForMaintenance()) continue;
    if (!stop.end_us) {
      incident.end = unfinished;
      AddOnce(stop.instance.label, &incident.missing);
    } else if (incident.missing.empty()) {
      End(index, *stop.end_us);
    }
  }
  now_us_ = now_us;
}

void Finder::AddDeployment(Incident incident) {
  found_.push_back(std::move(incident));
  groups_.push_back({"deployment", now_us_});
}

void Finder::FailInstance(const EventAnswer& event, const std::string& service) {
  const std::string& id = event.member->id;
  const std::string why = ExplainIncident(event);
  const int64_t crashes = event.service->crashes.value_or(0);
  const auto recent = [this](const std::string& key) -> const LastFailure* {
    const auto found = last_failures_.find(key);
    if (found == last_failures_.end()) return nullptr;
    const LastFailure& last = found->second;
    return now_us_ - last.last_us < (last.is_suspended ? kResumeUs : kRepeatUs) ? &last : nullptr;
  };
  if (!TroubleOf(*event.member).failure) troubles_.erase(id);  // the outage excludes a drain
  Trouble& trouble = TroubleOf(*event.member);
  const LastFailure* const last = trouble.failure ? &last_failures_[id] : recent(id);
  // The first crash can follow a failed health check of the same outage.
  const bool has_crashed_again = last != nullptr && last->crashes > 0 && crashes > last->crashes;
  const bool is_new_outage =
      has_crashed_again || (!trouble.failure && (last == nullptr || !last->is_suspended));
  if (!trouble.failure) {
    const LastFailure* earlier = last != nullptr ? last : recent(service + why);
    // The count has moved on from another port. Different exit codes are worth a line each.
    const bool has_exit_code =
        model::KindOfReason(event.reason.value_or("")) == model::ReasonKind::kFailedApplication;
    if (earlier == nullptr && crashes > 1 && !has_exit_code) earlier = recent(service);
    const std::string kind = "went down " + event.service->name + " " + why;
    trouble.failure =
        earlier != nullptr ? earlier->incident : Find(kind, now_us_, "went down", why);
  }
  Incident& incident = found_[*trouble.failure];
  incident.end = Incident::End::kOpen;
  incident.is_failure = true;
  AddOnce(event.member->name, &incident.members);
  AddOnce(event.member->name, &incident.missing);
  for (const std::string& key : {id, service, service + why}) {
    last_failures_[key] = {*trouble.failure, now_us_, crashes};
  }
  if (is_new_outage) ++incident.outages;
  std::set<std::string>& reasons = groups_[*trouble.failure].reasons;
  if (reasons.size() < kReasonsMax && reasons.insert(why).second && reasons.size() > 1) {
    incident.why += "; " + why;
  }
}

void Finder::NameFailedRelease(const EventAnswer& event, const StringMap& before) {
  const std::string changes = DescribeTagChanges(before, event.service->tags);
  const size_t index = *TroubleOf(*event.member).failure;
  if (changes.empty() || std::exchange(groups_[index].names_release, true)) return;
  found_[index].why = JoinReasons(found_[index].why, "after a deployment: " + changes);
}

void Finder::EndInstanceFailure(const EventAnswer& event, bool has_ended) {
  const auto found = last_failures_.find(event.member->id);
  if (found == last_failures_.end()) return;
  LastFailure& last = found->second;
  const auto trouble = troubles_.find(event.member->id);
  if (trouble != troubles_.end() && trouble->second.failure) {
    EndTrouble(event);
  } else if (!has_ended || !last.is_suspended || now_us_ - last.last_us >= kResumeUs) {
    return;
  } else if (found_[last.incident].end == Incident::End::kKnown) {
    End(last.incident, now_us_);
  }
  last.last_us = now_us_;
  last.is_suspended = !has_ended;
}

void Finder::TakeSelf(const EventAnswer& event, const std::string& type) {
  if (type == "self.isolated") {
    Toggle(event, event.isolated.value_or(false), "was isolated",
           "it received nothing from the other members, so it showed all of them as failed");
  } else if (type == "self.probation") {
    Toggle(event, event.probation.value_or(false), "was on probation",
           "the other members had seen it fail repeatedly or lose many packets");
  } else if (type == "agreement") {
    Toggle(event, !event.agreeing.value_or(true), "Some members had a different member list", "");
  } else if (type == "store.failed" || type == "store.recovered") {
    EventAnswer store = event;
    store.type = "store";
    Toggle(store, type == "store.failed", "The datastore failed", event.detail.value_or(""));
  } else if (type == "self.started") {
    Started(event);
  } else if (type == "self.stopped") {
    stop_reason_ = event.reason.value_or("");
  } else if (type == "self.paused") {
    Toggle(event, true, "was paused", event.reason.value_or(""));
    Incident& incident = found_[open_[type]];
    incident.begin_us = ParseTime(event.last_ran.value_or("")).value_or(now_us_);
    Toggle(event, false, "", "");
  } else if (type == "self.clock" || type == "history.lost" || type == "store.replaced" ||
             type.starts_with("cluster.")) {
    Find(type + event.id, now_us_, "", event.reason.value_or(event.detail.value_or("")));
  }
}

void Finder::Take(const EventAnswer& event) {
  now_us_ = ParseTime(event.time).value_or(now_us_);
  if (event.type.starts_with("member.") || event.type == "conflict") {
    if (event.member) TakeMember(event, event.type);
  } else if (event.type.starts_with("service.") || event.type == model::kInstanceChanged) {
    if (event.member && event.service) TakeService(event);
  } else {
    if (event.member) {
      subjects_.try_emplace(event.member->name + " (this agent)", event.member->name, "");
    }
    TakeSelf(event, event.type);
  }
}

std::vector<Incident> Finder::Finish() {
  AddStops(deployments_.TakeAllStops(), Incident::End::kOpen);
  for (const auto& [id, trouble] : troubles_) {
    if (trouble.failure) continue;
    // This is how it is at this moment.
    now_us_ = trouble.begin_us;
    Incident& incident =
        found_[trouble.is_draining
                   ? Find("draining" + trouble.reason, now_us_, "is draining", trouble.reason)
                   : Find("suspect", now_us_, "is not responding", "")];
    incident.members.push_back(trouble.name);
    incident.is_planned = trouble.is_draining;
    incident.end = Incident::End::kOpen;
  }
  for (Incident& incident : found_) {
    for (const std::string& name : incident.members) {
      const auto& [host, service] = subjects_.try_emplace(name, name, "").first->second;
      incident.hosts.insert(host);
      if (!service.empty()) incident.services.insert(service);
    }
    if (incident.missing.size() == incident.members.size()) incident.missing.clear();
    if (incident.outages > incident.members.size()) {
      incident.what += " " + std::to_string(incident.outages) + " times";
    }
    if (incident.what != "failed" || incident.members.size() == 1) continue;
    incident.what = "failed together";
    if (incident.does_host_answer) continue;
    incident.why += incident.members.size() * 2 > cluster_size_
                        ? "; this agent was probably on the smaller side of a network partition"
                        : "; the cause may be a network partition or a shared outage";
  }
  std::stable_sort(found_.begin(), found_.end(),
                   [](const Incident& a, const Incident& b) { return a.begin_us < b.begin_us; });
  return std::move(found_);
}

}  // namespace

std::string MeaningOfReason(const std::string& reason) {
  static const std::map<std::string, std::string> kMeanings = {
      {"process gone",
       "connections are refused: its agent is not running, or a firewall rejects them"},
      {"process frozen",
       "connections are accepted but get no response: its agent is frozen, or the host is down "
       "behind a proxy"},
      {"host unreachable", "the host is down or unreachable"},
      {"lossy", "its network lost 40% or more of its packets"},
      {"flapping", "it failed again soon after recovering"},
      {"no answer", "it did not respond"},
      {"left by itself", "graceful shutdown"},
      {"forced to leave", "removed with 'muster force-leave'"},
      {"evicted", "evicted with 'muster force-leave --evict'"},
      {"replaced", "another host took over its name or address"},
  };
  const auto found = kMeanings.find(reason);
  return found == kMeanings.end() ? reason : found->second;
}

std::vector<Incident> FindIncidents(const std::vector<EventAnswer>& events, size_t cluster_size,
                                    const ZoneLosses& zones) {
  Finder finder(cluster_size, zones);
  for (const EventAnswer& event : events) finder.Take(event);
  return finder.Finish();
}

InSteps<std::vector<Incident>> FindIncidentsInSteps(std::span<const EventAnswer> events,
                                                    size_t cluster_size, const ZoneLosses& zones) {
  return [events, finder = Finder(cluster_size, zones),
          next = size_t{0}]() mutable -> std::optional<std::vector<Incident>> {
    if (next == events.size()) return finder.Finish();
    finder.Take(events[next++]);
    return std::nullopt;
  };
}

}  // namespace muster::api
