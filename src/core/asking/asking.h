#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/asking/port.h"
#include "src/core/asking/queries.h"
#include "src/core/common/ports.h"
#include "src/core/guests/guests.h"

// The messages between the asking guests of two members, as in ../events/messages.h.

namespace muster::core::asking {

// `number` is random, so a restarted member never repeats the number of an earlier question.
struct Question {
  static constexpr uint8_t kKind = 1;
  uint64_t number = 0;
  std::string_view body = {};  // points into the datagram

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(number);
    f.Rest(body);
  }
};

struct Answer {
  static constexpr uint8_t kKind = 2;
  uint64_t number = 0;  // of the question
  std::string_view body = {};

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(number);
    f.Rest(body);
  }
};

// The questions of other members. The host gets each of them once. If a question comes again, this
// part repeats the answer. It keeps answers, but no questions.
class OthersQuestions {
 public:
  static constexpr size_t kHeldMax = 64;
  // Longer than a member asks (kPatienceMax), also if a datagram is late.
  static constexpr Duration kMemory = Duration::Seconds(60);

  OthersQuestions(const GuestTools& tools, GuestMailer* mailer) : tools_(tools), mailer_(*mailer) {}

  void OnQuestion(const Source& source, const Question& question);
  void Answer(uint64_t id, std::string_view body);

  TimePoint next() const { return held_.empty() ? TimePoint::Never() : held_.front().until; }
  void Run();

 private:
  struct Held {
    uint64_t id = 0;      // for the host
    uint64_t number = 0;  // as the other member numbers it
    HostId from;
    TimePoint until;
    bool is_answered = false;
    std::string answer;
  };
  void SendAnswer(const Held& held);

  GuestTools tools_;
  GuestMailer& mailer_;
  std::deque<Held> held_;  // the oldest first
};

// The guest. It passes the questions of others to the host, and asks those of this member. Each
// goes to all members that are up, a burst at a time. A member without an answer is asked again,
// after a time that doubles. The queries of users get what is left of each burst.
class Asking : public Guest, public Port {
 public:
  static constexpr size_t kOpenMax = 4;
  // 12,800 datagrams a second: 10,000 members take less than a second, and their answers fit the
  // buffer of a socket.
  static constexpr size_t kBurst = 64;
  static constexpr Duration kPause = Duration::Millis(5);
  static constexpr size_t kStreamsMax = 256;  // of one secret at a time; each takes a socket
  static constexpr Duration kWaitMax = Duration::Seconds(1);

  explicit Asking(const GuestTools& tools)
      : tools_(tools),
        mailer_(&tools.turn, tools.view, tools.part),
        others_(tools, &mailer_),
        queries_(tools) {}

  QueryPort& queries() { return queries_; }

  // ---- Port ----
  absl::StatusOr<uint64_t> Ask(std::string_view body, Duration patience) override {
    return Begin(nullptr, body, patience, false);
  }
  absl::StatusOr<uint64_t> AskSome(const std::vector<HostId>& members, std::string_view body,
                                   Duration patience) override {
    return Begin(&members, body, patience, false);
  }
  absl::StatusOr<uint64_t> AskInSecret(std::string_view body, Duration patience) override {
    return Begin(nullptr, body, patience, true);
  }
  void Answer(uint64_t question, std::string_view body) override { others_.Answer(question, body); }

  // ---- Guest ----
  void OnPacket(const Source& source, std::string_view body) override;
  TimePoint next() const override;
  void Run() override;
  void Check() const override;

 private:
  struct Open {
    uint64_t id = 0;      // for the host
    uint64_t number = 0;  // for other members
    std::string message;
    TimePoint until;
    LookupMap<HostId, uint8_t> tries;  // of all members that the question is for
    DeadlineHeap<HostId> waiting;      // members without an answer, by when to ask them (again)
    std::vector<HostId> failed;        // members that failed before they answered
    uint64_t revision = 0;             // of the member table when its members were taken
    bool is_for_all = true;
    bool is_secret = false;
    std::map<HostId, StreamId> streams;  // of a secret
  };
  // `some`: the members to ask; null: all, also those that join meanwhile.
  absl::StatusOr<uint64_t> Begin(const std::vector<HostId>* some, std::string_view body,
                                 Duration patience, bool is_secret);
  void OnAnswer(const Source& source, const asking::Answer& answer);
  void Add(const HostId& id, Open* open);
  // Adds the members that are new since the last call.
  void AddMembers(Open* open);
  void SendTo(const HostId& id, Duration hop_time, Open* open);
  // A secret travels as a packet on a detour. 0: too many streams are open.
  StreamId StreamTo(const MemberView& to, Open* open);
  // Returns what is left of `room`.
  size_t RunQuestions(size_t room);
  void End(size_t index);

  GuestTools tools_;
  GuestMailer mailer_;
  OthersQuestions others_;
  Queries queries_;
  std::vector<Open> open_;
  TimePoint pause_until_;
};

}  // namespace muster::core::asking
