#include "tests/referee/lists.h"

#include <algorithm>
#include <utility>

#include "src/core/node.h"
#include "src/member/standing/lists.h"
#include "src/member/standing/standing.h"
#include "src/wire/codec.h"

namespace muster::referee {

std::string FailureWord(wire::Reason reason) {
  if (wire::IsUnconfirmed(reason)) return "unconfirmed";
  if (reason == wire::Reason::kLossy) return "lossy";
  return reason == wire::Reason::kFlapping ? "flapping" : "silent";
}

std::string Lists::Entry::ToText() const {
  if (!state) return "unlisted";
  return *state == wire::State::kFailed ? FailureWord(reason) : wire::StateName(*state);
}

Lists::Lists(const sim::Cluster& cluster, const GroundTruth& truth)
    : cluster_(cluster), truth_(truth), lists_(static_cast<size_t>(truth.members())) {
  for (List& list : lists_) {
    list.entries.resize(static_cast<size_t>(truth.all_hosts()));
    list.saw_left.resize(list.entries.size());
  }
}

void Lists::Read() {
  for (int observer = 0; observer < truth_.members(); ++observer) {
    if (truth_.Runs(observer)) Read(observer);
  }
}

void Lists::Read(int observer) {
  const core::Node& node = cluster_.node(observer);
  List& list = lists_[observer];
  const std::tuple version(cluster_.host(observer).run(), node.showing().version,
                           node.members().version(), node.members().size());
  if (std::exchange(list.version, version) == version) return;
  std::ranges::fill(list.entries, Entry());
  for (size_t i = 1; i < node.members().size(); ++i) {
    const core::MemberView* member = node.shown(i);
    const int subject = member == nullptr ? -1 : cluster_.HostOf(member->id());
    if (subject < 0) continue;
    list.entries[subject] = {member->state, member->reason, member->incarnation.epoch()};
    if (member->has_left() && !SawLeftAt(observer, subject, list.entries[subject]) &&
        !truth_.host(subject).should_run) {
      list.saw_left[subject] = {truth_.Now(), truth_.host(subject).starts,
                                truth_.host(observer).restores, member->incarnation.epoch()};
    }
  }
}

std::optional<double> Lists::SawLeftAt(int observer, int subject, const Entry& entry) const {
  const SawLeft& saw = lists_[observer].saw_left[subject];
  if (saw.starts != truth_.host(subject).starts) return std::nullopt;
  if (saw.restores != truth_.host(observer).restores) return std::nullopt;
  if (truth_.IsLaterRun(subject, entry.epoch, saw.epoch)) return std::nullopt;
  return saw.at;
}

bool Lists::SaysAllIsWell(int host) const {
  const core::Node& node = cluster_.node(host);
  const standing::Facts facts = standing::FactsOf(node, cluster_.LocalTime(host));
  return standing::Judge(facts, standing::DetailsOf(node, facts.now)).findings.empty() &&
         GeneralDoubt(facts).finding.empty();
}

}  // namespace muster::referee
