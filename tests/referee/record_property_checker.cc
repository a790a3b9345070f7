#include "tests/referee/record_property_checker.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/base/rng.h"

namespace muster::referee {
namespace {

constexpr size_t kFields = 3;
constexpr uint64_t kTicksBetweenChanges = 60;

std::string TextOf(const wire::Tags& tags) {
  return absl::StrJoin(tags, ",", absl::PairFormatter("="));
}

}  // namespace

RecordPropertyChecker::RecordPropertyChecker(const History& history, sim::Cluster* cluster,
                                             const GroundTruth& truth, const Lists& lists,
                                             Findings* findings)
    : history_(history),
      bounds_(history.Tolerance()),
      cluster_(*cluster),
      truth_(truth),
      lists_(lists),
      findings_(*findings),
      values_(static_cast<size_t>(truth.members()), std::vector<std::vector<Value>>(kFields)) {}

void RecordPropertyChecker::ChangeSome(int tick) {
  for (int host = 0; host < truth_.members() && history_.has_changes != 0; ++host) {
    // Each host and tick has its own generator, so that minimising a scenario keeps its changes.
    Rng rng(
        ~(static_cast<uint64_t>(history_.seed) << 32 | static_cast<uint64_t>(tick * 64 + host)));
    if (!rng.Chance(1, kTicksBetweenChanges)) continue;
    if (!truth_.Runs(host) || truth_.host(host).is_leaving) continue;
    const std::string value = absl::StrCat(tick);
    if (rng.Chance(1, 2)) {
      wire::Tags tags = cluster_.config(host).tags;  // keeps the zone tag
      std::erase_if(tags, [](const auto& tag) { return tag.first == "v"; });
      tags.emplace(tags.begin(), "v", value);
      // This fails if the host has used up its incarnation numbers. The old tags then remain valid.
      cluster_.SetTags(host, std::move(tags)).IgnoreError();
    } else {
      // A change of the last line travels as a patch.
      cluster_.services().Set(host, rng.Chance(1, 8) ? "" : std::string(60, 's') + "\n" + value);
    }
  }
}

std::string RecordPropertyChecker::AddressAt(int observer, int subject) const {
  return cluster_.ViewOf(observer, cluster_.disk(subject).id)->attributes().address.ToString();
}

std::string RecordPropertyChecker::TagsAt(int observer, int subject) const {
  return TextOf(cluster_.ViewOf(observer, cluster_.disk(subject).id)->attributes().tags);
}

std::string RecordPropertyChecker::ServicesAt(int observer, int subject) const {
  for (const UserEventRef& value : cluster_.services().port(observer).retained()) {
    if (value->sender == cluster_.disk(subject).id) return value->payload;
  }
  return "";
}

void RecordPropertyChecker::NoteTruth(int host, const std::vector<std::string>& texts) {
  for (size_t i = 0; i < kFields; ++i) {
    std::vector<Value>& values = values_[host][i];
    if (values.empty() || values.back().text != texts[i]) values.push_back({texts[i]});
    values.back().until = truth_.Now();
  }
}

void RecordPropertyChecker::Judge() {
  static constexpr std::array<Field, kFields> kAll = {
      {{"address", &RecordPropertyChecker::AddressAt},
       {"tags", &RecordPropertyChecker::TagsAt},
       {"services", &RecordPropertyChecker::ServicesAt}}};
  if (!history_.IsWide()) return;
  for (int subject = 0; subject < truth_.members(); ++subject) {
    const sim::HostConfig& config = cluster_.config(subject);
    NoteTruth(subject,
              {config.address.ToString(), TextOf(config.tags), cluster_.disk(subject).services});
    for (int observer = 0; observer < truth_.members(); ++observer) {
      // A member that is not shown as up is reported by the list checker instead.
      if (observer == subject || !truth_.link(observer, subject).is_good) continue;
      if (!truth_.Runs(observer) || !lists_.entry(observer, subject).IsUp()) continue;
      for (size_t i = 0; i < kFields; ++i) {
        JudgeField(kAll[i], values_[subject][i], observer, subject);
      }
    }
  }
}

void RecordPropertyChecker::JudgeField(const Field& field, const std::vector<Value>& values,
                                       int observer, int subject) {
  const std::string shown = (this->*field.shown)(observer, subject);
  double due_from =
      std::max(truth_.link(observer, subject).good_since, truth_.host(subject).damped_until);
  for (const Value& value : values) {
    if (value.text == shown) due_from = std::max(due_from, value.until);
  }
  const double wrong_for = truth_.Now() - due_from;
  if (wrong_for <= bounds_.wrong_for) return;
  const std::string text =
      absl::StrCat(HostName(observer), " shows old ", field.name, " of ", HostName(subject));
  findings_.Add(truth_.Now(), absl::StrCat("2 truth: old ", field.name), text);
  if (wrong_for > bounds_.wrong_for + kUnaware && lists_.SaysAllIsWell(observer)) {
    findings_.Add(truth_.Now(), absl::StrCat("5 honest: ", field.name), text);
  }
}

}  // namespace muster::referee
