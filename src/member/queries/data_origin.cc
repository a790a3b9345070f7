#include "src/member/queries/data_origin.h"

#include <string>

namespace muster::member {

DataOrigin::DataOrigin(Questions* questions, runtime::Driver* driver,
                       const core::events::Port* events)
    : questions_(*questions),
      driver_(*driver),
      events_(*events),
      was_member_(driver->was_member()),
      had_values_(events->stats().retained_keys > 0) {}

void DataOrigin::OnChange() {
  const core::Node& node = driver_.node();
  if (!first_peer_.is_zero() || node.members().size() == 1) return;
  const core::MemberView* first = node.members().Find(node.own_state().proofs.welcomed_by);
  for (const core::MemberView& member : node.members().all()) {
    if (first == nullptr && member.is_up() && member.id() != node.id()) first = &member;
  }
  if (first == nullptr) return;
  first_peer_ = first->id();
  first_peers_epoch_ = first->incarnation.epoch();
}

void DataOrigin::OnReports(const std::vector<core::EventReport>& reports) {
  if (!first_peer_.is_zero() || driver_.join_state() != core::JoinState::kAlone) return;
  for (const core::EventReport& report : reports) {
    const bool is_value = report.event != nullptr && report.event->is_retained();
    had_values_ = had_values_ || (report.part == core::kUserEventsPart && is_value);
  }
}

bool DataOrigin::OnQuestion(const core::AskReport& report) {
  const std::optional<OriginQuestion> question = ParseOriginQuestion(report.body);
  if (!question) return false;
  questions_.Post([this, number = report.number, from = report.member, question] {
    questions_.SendAnswer(number, ToText(Answer(from, *question)));
  });
  return true;
}

OriginAnswer DataOrigin::Answer(const HostId& from, const OriginQuestion& question) {
  OriginAnswer answer;
  if (keeper_) {
    answer = keeper_(from, question);
    answer.has_journal = true;
  } else if (question.is_invitation || in_memory_) {
    if (question.is_invitation) in_memory_ = question.origin;
    answer.stage = OriginStage::kShared;
    answer.origin = in_memory_->host;
    answer.is_same_name = in_memory_->SharesNameWith(question.origin);
  }
  const core::events::Stats stats = events_.stats();
  answer.has_data = stats.retained_keys > 0;
  OnChange();
  const core::MemberView* const first = driver_.node().members().Find(first_peer_);
  answer.had_values = had_values_;
  const bool is_new = !was_member_ || !answer.has_journal;
  if (is_new && first != nullptr && first->incarnation.epoch() == first_peers_epoch_) {
    answer.first_peer = first_peer_;
  }
  return answer;
}

void DataOrigin::Ask(const std::vector<HostId>& members, const OriginQuestion& question,
                     Duration patience, Questions::Done done) {
  const std::string text = ToText(question);
  questions_.Ask([&](core::asking::Port& port) { return port.AskSome(members, text, patience); },
                 std::move(done));
}

}  // namespace muster::member
