#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/core/asking/port.h"
#include "src/core/asking/questions.h"
#include "src/core/guests/guest.h"

namespace muster::core::asking {

// The guest that asks all members, and passes their questions to the host.
class Asking : public Guest, public Port {
 public:
  explicit Asking(const GuestTools& tools)
      : tools_(tools),
        mailer_(&tools.turn, tools.view, tools.part),
        own_(tools, &mailer_),
        others_(tools, &mailer_) {}

  // ---- Port ----
  absl::StatusOr<uint64_t> Ask(std::string_view body, Duration patience) override {
    return Ask(nullptr, body, patience);
  }
  absl::StatusOr<uint64_t> AskSome(const std::vector<HostId>& members, std::string_view body,
                                   Duration patience) override {
    return Ask(&members, body, patience);
  }
  absl::StatusOr<uint64_t> AskInSecret(std::string_view body, Duration patience) override {
    return Ask(nullptr, body, patience, true);
  }
  void Answer(uint64_t question, std::string_view body) override;

  // ---- Guest ----
  void OnPacket(const Source& source, std::string_view body) override;
  // A secret comes as a packet on a detour. So this guest has no streams of its own.
  void OnFrame(StreamId stream, const Source&, std::string_view) override {
    tools_.streams.Close(stream);
  }
  void OnStreamEnded(StreamId, StreamEnd) override {}
  void OnDigest(const Source&, uint32_t) override {}
  TimePoint next() const override { return std::min(own_.next(), others_.next()); }
  void Run() override;
  void Check() const override { own_.Check(); }

 private:
  // `some`: null asks all members.
  absl::StatusOr<uint64_t> Ask(const std::vector<HostId>* some, std::string_view body,
                               Duration patience, bool is_secret = false);

  GuestTools tools_;
  GuestMailer mailer_;
  OwnQuestions own_;
  OthersQuestions others_;
};

}  // namespace muster::core::asking
