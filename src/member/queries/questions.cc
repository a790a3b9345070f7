#include "src/member/queries/questions.h"

#include <utility>

#include "src/base/error_codes.h"
#include "src/runtime/loop/clock.h"

namespace muster::member {

Questions::Questions(uv_loop_t* loop, core::asking::Port* port, Run run)
    : port_(port), run_(std::move(run)) {
  posts_.Start(loop);
}

void Questions::Ask(const Send& send, Done done) {
  absl::StatusOr<uint64_t> number = Error(errors::kAgentStopping, "the agent is stopping");
  run_([&] { number = send(*port_); }).IgnoreError();
  if (number.ok()) {
    rounds_.Insert(*number, Round{{}, std::move(done)});
  } else {
    Post([status = number.status(), done = std::move(done)] { done({status}); });
  }
}

// Handling is deferred, because a report can arrive during Ask(), before its round is stored.
void Questions::OnReport(const core::AskReport& report) {
  Post([this, report, at = runtime::MonotonicNow(), unix_us = runtime::UnixMicrosNow()] {
    Round* const round = rounds_.Find(report.number);
    if (round == nullptr) return;
    if (report.kind == core::AskReport::Kind::kAnswer) {
      round->answers.all.push_back({report.member, report.body, at, unix_us});
      return;
    }
    Round ended = std::move(*round);
    rounds_.Erase(report.number);
    ended.answers.missing = report.missing;
    ended.done(ended.answers);
  });
}

void Questions::SendAnswer(uint64_t question, const std::string& text) {
  // This fails only while the agent stops.
  run_([&] { port_->Answer(question, text); }).IgnoreError();
}

}  // namespace muster::member
