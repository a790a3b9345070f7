#include "src/cli/common/long_poll.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

// How late an answer can be before the request times out.
constexpr Duration kGrace = Duration::Millis(500);

}  // namespace

LongPoll::LongPoll(Context& context, std::string path, Duration limit, Duration longest_wait)
    : context_(context),
      path_(std::move(path)),
      start_(context.clock.Now()),
      deadline_(start_ + limit),
      longest_wait_(longest_wait) {}

Result<api::Response> LongPoll::Next() {
  const Duration left = deadline_ - context_.clock.Now();
  if (left < Duration::Millis(1)) {
    return Failure{ExitCode::kTimedOut, "timed out after " + FormatSpan(deadline_ - start_), "",
                   ""};
  }
  if (stuck_) {
    // More requests would come without a pause.
    return Failure{ExitCode::kError,
                   "the agent at " + context_.transport.url() + " does not wait for changes",
                   "it answered at once, although nothing had changed",
                   "check that --agent is a muster agent of the same version ('muster --version')"};
  }
  asked_at_ = context_.clock.Now();
  if (!version_) {
    asked_for_ = Duration::Zero();
    return Call(context_, "GET", path_, {}, std::min(left, context_.timeout));
  }
  asked_for_ = std::min(left, longest_wait_);
  const std::string path = path_ + (path_.find('?') == std::string::npos ? '?' : '&') +
                           "wait=" + std::to_string(asked_for_.millis()) +
                           "ms&index=" + std::to_string(*version_);
  // At the end of the limit an answer gets kGrace, otherwise the usual time of a request.
  return Call(context_, "GET", path, {},
              asked_for_ + (left == asked_for_ ? kGrace : context_.timeout));
}

void LongPoll::Seen(uint64_t version) {
  stuck_ = version_ == version && context_.clock.Now() - asked_at_ < asked_for_ / 2;
  version_ = version;
}

namespace {

// Peers can begin to agree without a new version of this agent's view. A long poll would miss that,
// so ask again after this time.
constexpr Duration kLook = Duration::Millis(250);

std::string Disagreement(const api::StatusAnswer& status) {
  if (status.join.state == "joining") {
    return "the agent has not joined yet" +
           (status.join.last_error.empty() ? "" : ": " + status.join.last_error);
  }
  const std::vector<api::DifferingPeer>& differing = status.agreement.differing;
  std::string text =
      std::to_string(status.agreement.peers - static_cast<int64_t>(differing.size())) + " of " +
      std::to_string(status.agreement.peers) + " peers agree";
  const char* separator = "; these do not: ";
  for (const api::DifferingPeer& peer : differing) {
    text += separator + peer.name;
    separator = ", ";
  }
  return text;
}

}  // namespace

Result<Answer<api::StatusAnswer>> WaitForAgreement(Context& context, Duration limit) {
  LongPoll poll(context, kStatusPath, limit, kLook);
  std::string fact;
  while (true) {
    auto status = Read<api::StatusAnswer>(context, kStatusPath, poll.Next());
    if (!status.ok()) {
      if (status.failure().exit != ExitCode::kTimedOut || fact.empty()) return status;
      return Failure{ExitCode::kTimedOut, "the peers did not agree within " + FormatSpan(limit),
                     fact, "wait longer, or look at 'muster status'"};
    }
    if (status->agrees()) return status;
    fact = Disagreement(*status);
    poll.Seen(status->view.version);
  }
}

}  // namespace muster::cli
