#include "src/agent/keys/key_exchange.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/base/version.h"

namespace muster::agent {

using core::AskReport;

// The driver must not be called within a report, so it is handled later. Only parsed texts wait: a
// key then lies in memory that is never swapped.
void KeyExchange::OnReport(const AskReport& report) {
  const uint64_t number = report.number;
  const HostId from = report.member;
  switch (report.kind) {
    case AskReport::Kind::kQuestion:
      posts_.Post([this, number, from, change = ParseKeyChange(report.body)] {
        OnQuestion(number, from, change);
      });
      break;
    case AskReport::Kind::kAnswer:
      posts_.Post([this, number, from, state = ParseKeyState(report.body)] {
        OnAnswer(number, from, state);
      });
      break;
    case AskReport::Kind::kEnd:
      posts_.Post([this, number, missing = report.missing] { OnEnd(number, missing); });
      break;
  }
}

void KeyExchange::OnQuestion(uint64_t question, const HostId& from,
                             const std::optional<KeyChange>& change) {
  const auto answer = [this, question](const KeyState& state) {
    // This fails only while the agent stops.
    node_.run([&] { node_.port->Answer(question, ToText(state)); }).IgnoreError();
  };
  if (change) {
    own_.Apply(from, *change, [this, change, answer](KeyState state) {
      const seal::ClusterKey* const key = own_.ring().Find(change->id);
      if (change->is_after_leak() && key != nullptr) {
        state.proof = key->Proof(change->AnswerText(node_.self, state.error.empty()));
      }
      answer(state);
    });
    return;
  }
  KeyState state = own_.state();
  state.error = absl::StrCat("muster ", kVersion, " does not know this request; upgrade it");
  answer(state);
}

void KeyExchange::Ask(const KeyChange& change, Duration patience,
                      std::function<void(const Answers&)> done) {
  // Apply takes the key out of the change.
  const auto text = std::make_shared<std::string>(ToText(change));
  own_.Apply(node_.self, change,
             [this, text, patience, has_key = change.key != nullptr,
              done = std::move(done)](const KeyState& own) mutable {
               Round round{{absl::OkStatus(), {{node_.self, own}}, {}}, std::move(done)};
               if (own.error.empty()) {
                 AskOthers(*text, has_key, patience, std::move(round));
               } else {
                 round.answers.status = absl::FailedPreconditionError(
                     absl::StrCat("this agent cannot change its keys: ", own.error));
                 posts_.Post([round = std::move(round)] { round.done(round.answers); });
               }
               seal::Wipe(text.get());
             });
}

void KeyExchange::AskOthers(const std::string& text, bool has_key, Duration patience, Round round) {
  absl::StatusOr<uint64_t> number = absl::UnavailableError("the agent is stopping");
  const absl::Status ran = node_.run([&] {
    number = has_key ? node_.port->AskInSecret(text, patience) : node_.port->Ask(text, patience);
  });
  if (ran.ok() && number.ok()) {
    rounds_.Insert(*number, std::move(round));
    return;
  }
  round.answers.status = number.status();
  posts_.Post([round = std::move(round)] { round.done(round.answers); });
}

void KeyExchange::OnAnswer(uint64_t number, const HostId& from,
                           const std::optional<KeyState>& state) {
  Round* const round = rounds_.Find(number);
  if (round == nullptr) return;
  if (state) {
    round->answers.states.emplace_back(from, *state);
  } else {
    round->answers.missing.push_back(from);
  }
}

void KeyExchange::OnEnd(uint64_t number, const std::vector<HostId>& missing) {
  Round* const found = rounds_.Find(number);
  if (found == nullptr) return;
  Round round = std::move(*found);
  rounds_.Erase(number);
  round.answers.missing.insert(round.answers.missing.end(), missing.begin(), missing.end());
  std::sort(round.answers.states.begin() + 1, round.answers.states.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  round.done(round.answers);
}

}  // namespace muster::agent
