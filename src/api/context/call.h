#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/api/access/tokens.h"
#include "src/api/context/change_logs.h"
#include "src/api/context/edition.h"
#include "src/api/context/held_reads.h"
#include "src/api/context/lazy_answer.h"
#include "src/api/context/roster.h"
#include "src/api/context/schedule.h"
#include "src/api/context/stream.h"
#include "src/api/context/topics.h"
#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"
#include "src/api/http/long_text.h"
#include "src/api/http/request_target.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/event_hub.h"
#include "src/api/offer/filter.h"
#include "src/api/schema/schema.h"
#include "src/base/error.h"
#include "src/base/time.h"

namespace muster::api {

// A leave, from the first request to the last answer.
struct LeaveProgress {
  bool ours = false;  // the API started this leave
  std::vector<std::shared_ptr<Exchange>> waiting;
  std::optional<LeaveAnswer> outcome;
  size_t answers_on_their_way = 0;
  bool told_host = false;
};

// The requests about queries that are open, and what has become of earlier ones. Their exchanges
// own them.
struct OpenQueries {
  size_t size() const { return of_users.size() + of_status.size() + programs.size(); }
  void ForEach(void (LazyAnswer::*action)()) const {
    for (const LazyAnswer::List* list : {&of_users, &of_status, &programs}) {
      for (LazyAnswer* answer : *list) (answer->*action)();
    }
  }

  LazyAnswer::List of_users;   // POST /v1/queries
  LazyAnswer::List of_status;  // GET /v1/status/all
  LazyAnswer::List programs;   // GET /v1/queries

  // Of POST /v1/queries, in this run.
  uint64_t asked = 0;
  uint64_t refused = 0;                          // too many were open
  std::map<std::string_view, uint64_t> results;  // by the words of schema/queries.h
};

// The parameters of a blocking read.
struct Wait {
  Duration longest;  // zero: the request does not wait
  uint64_t index = 0;
};

using ResultCounts = std::map<std::string_view, uint64_t>;

// State that all request handlers share.
struct Context : std::enable_shared_from_this<Context> {
  Context(Backend* backend_in, EventHub* hub_in, Addresses addresses_in, Limits limits_in);
  ~Context();  // only after all streams

  // The context owns its timers, so `action` can use it.
  Timers::Id After(Duration delay, std::function<void()> action) {
    return timers.Set(backend.now() + delay, std::move(action));
  }
  size_t long_requests() const {
    return streams.size() + holds.size() + waiters.size() + queries.size();
  }
  // Of the API over TCP.
  Validity certificate() const {
    return access.certificate == nullptr ? Validity() : access.certificate->validity();
  }

  Backend& backend;
  EventHub& hub;
  Addresses addresses;
  Limits limits;
  HttpAccess access;
  Timers timers;
  SharedBlocks blocks;
  std::list<Stream*> streams;  // of events; their exchanges own them
  std::list<Stream*> holds;    // of the programs that hold a service of this host
  OpenQueries queries;
  ServiceDirectory::Holder last_holder = 0;
  std::string notice;  // a line for those programs, also for later ones; empty: none
  VerdictLog verdicts;
  CandidateLog candidates{backend.info().started};  // for the owners of keys
  Waiters waiters{&timers};
  HeldReads held{&backend, &timers};
  Slices slices{&limits, &timers, [this] { return backend.now(); }};
  Topics topics{&backend, &timers, &slices, &waiters};
  std::weak_ptr<Rosters> rosters;  // the topics of member lists own them
  LeaveProgress leave;
  EventCounts event_counts;
  ResultCounts consul_requests;  // empty while the Consul catalog is off
  size_t checks_running = 0;
  size_t check_queries = 0;                    // of GET /v1/services/{name}/why
  size_t presence_calls = 0;                   // requests that wait for the datastore
  TimePoint changed = backend.info().started;  // last change of the member table
  bool stopping = false;
  std::function<void()> on_left;
  RestartProgram on_restart;
  ReloadFiles on_reload;
  std::function<void(Dns::Examined done)> on_examine;
  std::function<void(int process)> on_end_request;
  std::function<std::string()> describe_top_clients = [] { return ""; };  // see LongPlaces
};

// What a handler says: a reply, an error that becomes one, or kLater.
using Outcome = absl::StatusOr<std::optional<Reply>>;
inline constexpr std::nullopt_t kLater = std::nullopt;

// One request whose route is known. It gets one answer, now or later.
//
// A function that a handler gives to its call runs only while the call has no answer and the server
// runs. So it can hold references to the call and to the context. It returns an Outcome, too.
class Call : public std::enable_shared_from_this<Call> {
 public:
  using Step = std::function<Outcome()>;

  Call(Context& context, std::shared_ptr<Exchange> exchange, RequestTarget target,
       std::string subject, Needs needs = {});
  ~Call();

  const std::shared_ptr<Exchange>& exchange() const { return exchange_; }
  const Request& request() const { return exchange_->request(); }
  const RequestTarget& target() const { return target_; }
  const std::string& subject() const { return subject_; }  // the value of {name} in the route
  // It has no answer, and the server runs.
  bool is_open() const { return !is_answered_ && !alive_.expired() && !context_.stopping; }

  // Makes `then` a callback for a part of the agent, which may call it at any time.
  auto Later(auto then) {
    return [self = shared_from_this(), then = std::move(then)](auto&&... results) mutable {
      if (self->is_open()) self->Conclude(then(std::forward<decltype(results)>(results)...));
    };
  }
  // `late` runs after this time.
  void SetDeadline(Duration delay, Step late) {
    deadline_ = context_.After(delay, Later(std::move(late)));
  }
  // Reads the header Muster-Timeout. QueueRead() then leaves time for the answer to arrive.
  absl::Status ReadTimeout();
  // The latest time for a response, according to that header.
  TimePoint hold_until() const { return hold_until_; }
  // Adds this text to the Muster-Warning header of the response.
  void AddWarning(std::string text);
  // Runs `step` once, in the queue of all requests.
  void Queue(Step step);
  // The same for a step that reads the state. It first waits for what the call needs, and
  // gives the answer its warning.
  void QueueRead(Step step);
  // Runs `step` again and again, until it has the answer. Each does a small piece of the work.
  Outcome InSteps(Step step);
  // Answers with `frame`. Its empty field `list` gets the shapes of the things, one a step.
  template <typename Thing, typename Answer, typename Field>
  Outcome List(std::vector<Thing> things, auto shape, Answer frame, Field Answer::*list) {
    return InSteps([things = std::move(things), shape, frame = std::move(frame), list,
                    items = ItemList(&context_.blocks), next = size_t{0}]() mutable -> Outcome {
      if (next == things.size()) return items.AsReply(frame, list);
      items.Add(DumpJson(ToJson(shape(things[next++]))));
      return kLater;
    });
  }
  // Answers with the topic as it is now. With wait=30s&index=N it first waits until the topic is
  // not as it was at version N, but at most 30 s.
  Outcome Read(const std::shared_ptr<Topic>& topic);
  Outcome Read(const std::shared_ptr<Topic>& topic, const Wait& wait);
  Outcome AnswerWith(std::shared_ptr<Stream> stream);
  // Runs `then` when the changes of this kind are on disk. If the disk fails, the answer warns.
  Outcome WhenSaved(Stored what, Step then);
  void WarnOfUnsaved(std::string_view why);
  // Counts this call until all its callbacks are gone.
  void CountIn(size_t* counter);

 private:
  void Conclude(Outcome outcome);
  void Warn(const std::string& more = "");
  Outcome ReadNow(const std::shared_ptr<Topic>& topic);

  Context& context_;
  std::weak_ptr<Context> alive_;  // expired: `context_` is gone
  std::shared_ptr<Exchange> exchange_;
  RequestTarget target_;
  std::string subject_;
  Needs needs_;
  TimePoint hold_until_ = TimePoint::Never();
  Timers::Id deadline_ = 0;
  size_t* counter_ = nullptr;  // in the context
  bool is_answered_ = false;
  std::string added_warning_;
};

// The parameters that choose what a read shows, as a part of the key of its topic. Empty: all.
std::string SelectionOf(const Query& query);

// For an error of FindMember.
Reply MemberError(const absl::Status& status);

}  // namespace muster::api
