#include "src/api/context/call.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/base/check.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

absl::StatusOr<Wait> ParseWait(const RequestTarget& target, Duration wait_max) {
  constexpr char kBoth[] = "use both, for example wait=30s&index=17";
  const std::string* wait = target.Find("wait");
  const std::string* index = target.Find("index");
  Wait parsed;
  if (wait == nullptr && index == nullptr) return parsed;
  if (index == nullptr || !absl::SimpleAtoi(*index, &parsed.index)) {
    return Error(errors::kBadParameter,
                 index == nullptr ? "index is missing" : "index '" + *index + "' is not a version",
                 kBoth);
  }
  if (wait == nullptr || !ParseDuration(*wait, &parsed.longest)) {
    return Error(
        errors::kBadParameter,
        wait == nullptr ? "wait is missing" : "wait '" + *wait + "' is not a duration such as 30s",
        kBoth);
  }
  parsed.longest = std::min(parsed.longest, wait_max);
  return parsed;
}

}  // namespace

Context::Context(Backend* backend_in, EventHub* hub_in, Addresses addresses_in, Limits limits_in)
    : backend(*backend_in), hub(*hub_in), addresses(std::move(addresses_in)), limits(limits_in) {}

Context::~Context() {
  slices.Clear();  // its jobs can own streams
  MUSTER_CHECK(streams.empty() && holds.empty() && queries.size() == 0);
}

Call::Call(Context& context, std::shared_ptr<Exchange> exchange, RequestTarget target,
           std::string subject, Needs needs)
    : context_(context),
      alive_(context.weak_from_this()),
      exchange_(std::move(exchange)),
      target_(std::move(target)),
      subject_(std::move(subject)),
      needs_(needs) {}

Call::~Call() {
  if (counter_ != nullptr && !alive_.expired()) --*counter_;
}

void Call::CountIn(size_t* counter) {
  counter_ = counter;
  ++*counter_;
}

void Call::Conclude(Outcome outcome) {
  if ((outcome.ok() && !outcome->has_value()) || std::exchange(is_answered_, true)) return;
  context_.timers.Cancel(deadline_);
  exchange_->Answer(outcome.ok() ? **std::move(outcome) : MakeError(outcome.status()));
}

absl::Status Call::ReadTimeout() {
  constexpr Duration kTimeForAnswer = Duration::Millis(500);
  const std::string& text = request().timeout;
  if (text.empty()) {
    // The client libraries give up after 10 s, and send nothing that identifies them. curl and
    // wget, which start scripts use, are known to wait much longer.
    constexpr Duration kDefaultHoldMax = Duration::Seconds(9);
    const std::string& client = request().user_agent;
    if (needs_.name && !client.starts_with("curl/") && !client.starts_with("Wget")) {
      hold_until_ = context_.backend.now() + kDefaultHoldMax;
    }
    return absl::OkStatus();
  }
  Duration timeout;
  if (!ParseDuration(text, &timeout)) {
    return Error(errors::kBadParameter,
                 "the header Muster-Timeout '" + text.substr(0, 100) + "' is not a duration",
                 "write a number and a unit, for example Muster-Timeout: 1500ms");
  }
  hold_until_ = context_.backend.now() + (timeout - std::min(timeout / 2, kTimeForAnswer));
  return absl::OkStatus();
}

void Call::Queue(Step step) {
  context_.slices.Add(exchange_, [run = Later(std::move(step))]() mutable {
    run();
    return true;
  });
}

void Call::QueueRead(Step step) {
  Step read = [this, step = std::move(step)] {
    Warn();
    return step();
  };
  const bool may_wait = (needs_.list || needs_.name) && exchange_->is_long();
  if (!may_wait || !needs_.IsPending(context_.backend.facts())) {
    return Queue(std::move(read));
  }
  exchange_->Warn(context_.backend.warning());  // in case the agent stops during the wait
  context_.held.Add(needs_, hold_until_,
                    [self = shared_from_this(), read = std::move(read)] { self->Queue(read); });
}

Outcome Call::InSteps(Step step) {
  context_.slices.Add(exchange_, [this, run = Later(std::move(step))]() mutable {
    run();
    return !is_open();
  });
  return kLater;
}

Outcome Call::Read(const std::shared_ptr<Topic>& topic) {
  const absl::StatusOr<Wait> wait = ParseWait(target_, context_.limits.wait_max);
  if (!wait.ok()) return wait.status();
  return Read(topic, *wait);
}

Outcome Call::Read(const std::shared_ptr<Topic>& topic, const Wait& wait) {
  if (wait.longest <= Duration::Zero() || !context_.topics.IsUpToDate(*topic, wait.index)) {
    return ReadNow(topic);
  }
  // One change can wake all waiters, so each answer goes through the queue.
  const auto wake = [this, self = shared_from_this(), topic](bool has_news) {
    const bool is_final =
        has_news && (!needs_.list || IsWhole(context_.backend.facts(), *needs_.list));
    QueueRead([this, topic, is_final]() -> Outcome {
      return is_final ? topic->latest()->ReplyTo(request()) : ReadNow(topic);
    });
  };
  const TimePoint deadline = context_.backend.now() + wait.longest;
  context_.waiters.Add(topic.get(), wait.index, deadline, exchange_, wake);
  context_.topics.Look(topic);
  return kLater;
}

Outcome Call::ReadNow(const std::shared_ptr<Topic>& topic) {
  const auto step = [this, topic, edition = topic->editor().Current(&request())]() -> Outcome {
    if (!edition->Step()) return kLater;
    context_.topics.Publish(*topic, edition);
    return edition->ReplyTo(request());
  };
  Outcome outcome = step();
  return outcome->has_value() ? std::move(outcome) : InSteps(step);
}

Outcome Call::AnswerWith(std::shared_ptr<Stream> stream) {
  is_answered_ = true;
  const bool is_lines = stream->kind() != Stream::Kind::kServerSent;
  exchange_->AnswerStream(is_lines ? "application/jsonl" : "text/event-stream; charset=utf-8",
                          std::move(stream));
  return kLater;
}

Outcome Call::WhenSaved(Stored what, Step then) {
  const auto& save = context_.backend.parts().save;
  if (save == nullptr) return then();
  save(what, Later([this, then = std::move(then)](const absl::Status& saved) {
         if (!saved.ok()) WarnOfUnsaved(ToStd(saved.message()));
         return then();
       }));
  return kLater;
}

void Call::WarnOfUnsaved(std::string_view why) {
  Warn(absl::StrCat("this change is held only in memory until the disk is writable again: ",
                    ToAbsl(why)));
}

void Call::AddWarning(std::string text) {
  added_warning_ = std::move(text);
  Warn();
}

void Call::Warn(const std::string& more) {
  std::string text = context_.backend.warning(needs_.list);
  absl::StrAppend(&text, text.empty() || more.empty() ? "" : "; ", more);
  absl::StrAppend(&text, text.empty() || added_warning_.empty() ? "" : "; ", added_warning_);
  // It travels as one line of the header.
  std::ranges::replace_if(text, absl::ascii_iscntrl, ' ');
  exchange_->Warn(std::move(text));
}

std::string SelectionOf(const Query& query) {
  std::string selection;
  for (const auto& [key, value] : query) {
    if (key != "wait" && key != "index") absl::StrAppend(&selection, key, value.size(), "=", value);
  }
  return selection;
}

Reply MemberError(const absl::Status& status) {
  return MakeError(Error::Of(status).OrTry("list the names with 'muster members'"));
}

}  // namespace muster::api
