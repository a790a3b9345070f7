#include "tests/lifecycle/compare.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace muster::lifecycle {
namespace {

constexpr int kCrashLoop = 3;

bool Allows(Answer answer, bool value) { return answer != (value ? Answer::kNo : Answer::kYes); }

std::string TextOf(const Row& row) {
  return absl::StrCat(row.id.ToString(), ": ", row.status, " ", row.phase, " '", row.reason,
                      "' crashes=", row.crashes, row.is_inferred ? " inferred" : "",
                      row.is_failing ? " failing" : "", row.is_delisted ? " delisted" : "");
}

}  // namespace

std::vector<std::string> Comparison::Run(bool is_thorough, bool has_seen_failure) {
  expected_ = truth_->ListOf(host_);
  rows_ = agent_->List(true);
  events_ = agent_->TakeEvents();
  CompareList();
  CompareEvents();
  CompareIncidents(has_seen_failure);
  CompareDoctor();
  if (is_thorough) CompareMetrics();
  if (is_thorough) CompareCatalog();
  return std::exchange(differences_, {});
}

std::string Comparison::Describe() const {
  std::string text;
  for (const Row& row : rows_) absl::StrAppend(&text, "  lists ", TextOf(row), "\n");
  for (const InstanceEvent& event : events_) {
    absl::StrAppend(&text, "  new event ", event.type, " ", event.id.ToString(), " ", event.phase,
                    "\n");
  }
  for (const Failure& failure : agent_->Failures()) {
    absl::StrAppend(&text, "  ", failure.is_open ? "open" : "past", " failure at ",
                    failure.began.micros() / 1'000'000, " s: ", failure.summary, "\n");
  }
  return absl::StrCat(text, "  doctor: ", agent_->Doctor().text, "\n");
}

void Comparison::Require(bool holds, const std::string& subject, const std::string& complaint) {
  if (!holds) differences_.push_back(absl::StrCat(subject, " ", complaint));
}

void Comparison::CompareRow(const Row& row, const Expected& expected) {
  const std::string id = row.id.ToString();
  Require(Allows(expected.is_listed, !row.is_delisted), id,
          row.is_delisted ? "must be in the default list" : "must not be in the default list");
  Require(!row.is_delisted || row.phase == "lost", id, "is delisted, but not lost");
  Require(row.status == expected.status, id, "must have the status " + expected.status);
  Require(row.phase == expected.phase, id, "must have the phase '" + expected.phase + "'");
  Require(expected.reasons.contains(row.reason), id,
          "must have the reason '" + *expected.reasons.begin() + "'");
  Require(row.is_failing == expected.is_failing, id, "has the wrong value of `failing`");
  Require(
      row.crashes >= expected.crashes_min && row.crashes <= expected.crashes_max, id,
      absl::StrCat("must have ", expected.crashes_min, " to ", expected.crashes_max, " crashes"));
  Require(row.is_inferred ? row.crashes > 0 && expected.crashes_max > 0
                          : row.crashes <= expected.known_crashes_max,
          id, "has the wrong value of `crashes_inferred`");
}

void Comparison::CompareList() {
  std::set<InstanceId> listed;
  for (const Row& row : rows_) {
    const auto expected = expected_.find(row.id);
    const bool is_due = expected != expected_.end() && listed.insert(row.id).second;
    Require(is_due, row.id.ToString(), "must not be listed");
    if (is_due) CompareRow(row, expected->second);
  }
  for (const auto& [id, expected] : expected_) {
    const bool is_due = expected.is_listed == Answer::kYes || expected.phase == "lost";
    Require(!is_due || listed.contains(id), id.ToString(), "must be listed");
  }
}

// The Consul catalog is the list without planned stops and members that have left. Only instances
// that are up pass.
void Comparison::CompareCatalog() {
  std::map<InstanceId, bool> catalog = agent_->Catalog();
  for (const Row& row : rows_) {
    const bool is_stopping = row.status == "draining" && !row.reason.starts_with("maintenance");
    if (is_stopping || row.phase == "stopped" || truth_->HasLeft(row.id.host)) continue;
    const auto entry = catalog.extract(row.id);
    const bool must_pass = row.status == "up";
    Require(entry && entry.mapped() == must_pass, row.id.ToString(),
            must_pass ? "must be passing in the catalog" : "must be critical in the catalog");
  }
  for (const auto& [id, passes] : catalog)
    Require(false, id.ToString(), "must not be in the catalog");
}

// Handlers and client libraries see only the events, so replaying them must reproduce the list.
void Comparison::CompareEvents() {
  const Truth::Recent& recent = truth_->recent();
  std::set<InstanceId> deregistered = recent.deregistered;
  for (const InstanceEvent& event : events_) {
    const std::string id = event.id.ToString();
    const auto expected = expected_.find(event.id);
    Require(event.phase != "broken" || recent.broken.contains(event.id), id,
            "was not broken, but an event says so");
    Require(event.type != "service.up" || recent.up.contains(event.id), id,
            "was not up, but an event says so");
    if (event.type == "self.started") last_event_.clear();
    if (!absl::StartsWith(event.type, "service.")) continue;
    last_event_[event.id] = event.type;
    // This event belongs to an earlier instance with the same id.
    if (event.phase == "stopped" && deregistered.erase(event.id) > 0) continue;
    Require(expected == expected_.end() || !expected->second.is_slow_start, id,
            "is only slow to start under 'muster run', but has caused " + event.type);
  }
  for (const Row& row : rows_) {
    const std::string& type = last_event_.try_emplace(row.id, "service.down").first->second;
    Require(type == "service." + row.status, row.id.ToString(), "has the last event " + type);
  }
}

void Comparison::CompareIncidents(bool has_seen_failure) {
  const Truth::Recent& recent = truth_->recent();
  const std::vector<Failure>& failures = agent_->Failures();
  const auto is_about = [](const Failure& failure, const InstanceId& id) {
    return failure.services.contains(id.name) && failure.hosts.contains(HostName(id.host));
  };
  const auto has_open = [&failures](const auto& test) {
    return std::ranges::any_of(failures,
                               [&](const Failure& each) { return each.is_open && test(each); });
  };
  std::vector<InstanceId> broken;
  for (const Row& row : rows_) {
    if (row.phase != "broken") continue;
    broken.push_back(row.id);
    Require(has_open([&](const Failure& each) { return is_about(each, row.id); }),
            row.id.ToString(), "is broken, but has no open incident");
  }
  const auto is_of_member = [](const Failure& each) {
    return each.outages == 0 && each.hosts.contains(HostName(0));
  };
  Require(!has_seen_failure || has_open(is_of_member), HostName(0),
          "has failed, but has no open incident");
  for (const Failure& failure : failures) {
    const auto is_in = [&](const auto& ids) {
      return std::ranges::any_of(ids, [&](const InstanceId& id) { return is_about(failure, id); });
    };
    const std::string subject = "the incident '" + failure.summary + "'";
    Require(!failure.is_open || failure.outages == 0 || is_in(broken), subject,
            "is open, but nothing is broken");
    if (failure.began <= recent.since) continue;
    Require(failure.outages == 0 ? recent.has_host_fault : is_in(recent.broken), subject,
            "is a false alarm");
  }
}

void Comparison::CompareDoctor() {
  const DoctorRow row = agent_->Doctor();
  const bool is_shortened = absl::EndsWith(row.text, " more");
  Answer is_wrong = Answer::kNo;
  for (const auto& [id, answer] : truth_->DoctorOf(host_)) {
    const bool is_named = absl::StrContains(row.text, id.key() + " is down");
    Require(Allows(answer, is_named) || (is_shortened && !is_named), id.ToString(),
            is_named ? "must not be reported by doctor" : "must be reported by doctor");
    is_wrong = std::max(is_wrong, answer);
  }
  Require(Allows(is_wrong, row.is_wrong), "doctor", row.is_wrong ? "must pass" : "must fail");
}

// The list has been compared with the truth, so the metrics and the default list must agree with
// it.
void Comparison::CompareMetrics() {
  std::map<std::string, int> wanted;
  std::vector<std::string> listed, by_default;
  for (const Row& row : rows_) {
    const auto count = [&](const char* metric, const char* label, const std::string& value) {
      ++wanted[absl::StrCat("muster_service_", metric, "{service=\"", row.id.name, "\",", label,
                            "=\"", value, "\"}")];
    };
    if (row.phase == "broken" || row.phase == "lost") count("problems", "problem", row.phase);
    if (row.crashes >= kCrashLoop) count("problems", "problem", "crash_loop");
    if (row.is_delisted) continue;
    count("instances", "status", row.status);
    listed.push_back(TextOf(row));
  }
  for (const Row& row : agent_->List(false)) by_default.push_back(TextOf(row));
  std::ranges::sort(listed);
  std::ranges::sort(by_default);
  Require(listed == by_default, "the default list", "is " + absl::StrJoin(by_default, "; "));

  std::map<std::string, int> metrics = agent_->Metrics();
  for (const char* const name : kServiceNames) {
    const bool is_retired =
        metrics.erase(absl::StrCat("muster_service_retired{service=\"", name, "\"}")) > 0;
    Require(Allows(truth_->IsRetired(host_, name), is_retired), name,
            is_retired ? "must not be retired" : "must be retired");
  }
  const auto text_of = [](const auto& samples) {
    return absl::StrJoin(samples, ", ", absl::PairFormatter(" "));
  };
  Require(metrics == wanted, "the metrics",
          absl::StrCat("are ", text_of(metrics), ", but must be ", text_of(wanted)));
}

}  // namespace muster::lifecycle
