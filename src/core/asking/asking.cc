#include "src/core/asking/asking.h"

#include <memory>

#include "src/base/check.h"
#include "src/wire/message.h"

namespace muster::core::asking {

absl::StatusOr<uint64_t> Asking::Ask(const std::vector<HostId>* some, std::string_view body,
                                     Duration patience, bool is_secret) {
  MUSTER_CHECK(body.size() <= kBodyBytesMax);
  if (own_.is_full()) {
    return absl::ResourceExhaustedError(
        "this agent asks the other members too many things at once; try again in a few seconds");
  }
  return own_.Ask(some, body, std::min(patience, kPatienceMax), is_secret);
}

void Asking::Answer(uint64_t question, std::string_view body) {
  MUSTER_CHECK(body.size() <= kBodyBytesMax);
  others_.Answer(question, body);
}

void Asking::OnPacket(const Source& source, std::string_view body) {
  Question question;
  asking::Answer answer;
  if (Decode(tools_.turn.now, body, &question)) {
    others_.OnQuestion(source, question);
  } else if (Decode(tools_.turn.now, body, &answer)) {
    own_.OnAnswer(source, answer);
  } else {
    tools_.turn.Reject(wire::Reject::kMalformed);
  }
}

void Asking::Run() {
  own_.Run();
  others_.Run();
}

GuestMaker MakeGuest(Port** port) {
  return [port](const GuestTools& tools) {
    auto guest = std::make_unique<Asking>(tools);
    *port = guest.get();
    return guest;
  };
}

}  // namespace muster::core::asking
