#include "src/cli/feed/service_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace muster::cli {
namespace {

constexpr Duration kReconnectPause = Duration::Millis(200);
// The end of a doubt is no change that the agent tells.
constexpr Duration kDoubtPause = Duration::Millis(500);

}  // namespace

std::string TagQuery(const FeedOptions& options) {
  std::string query;
  for (const std::string& tag : options.tags) query += "&tag=" + api::Client::EscapePath(tag);
  return query;
}

ServiceReader::ServiceReader(Context& context, const FeedOptions& options,
                             const std::string& status)
    : context_(context),
      path_("/v1/services?name=" + api::Client::EscapePath(options.service) +
            "&status=" + api::Client::EscapePath(status) + TagQuery(options)) {}

Result<api::ServicesAnswer> ServiceReader::Next(Duration longest) {
  if (!poll_) {
    if (has_failed_) context_.clock.Pause(std::min(longest, kReconnectPause));
    poll_.emplace(context_, path_, Duration::Max());
  }
  // The agent counts whole milliseconds. Its answer must not come before this time is over.
  longest = Duration::Millis(longest.millis_ceil());
  poll_->set_longest_wait(is_doubtful_ ? std::min(longest, kDoubtPause) : longest);
  auto answer = Read<api::ServicesAnswer>(context_, path_, poll_->Next());
  has_failed_ = !answer.ok();
  if (has_failed_) {
    poll_.reset();  // the next agent has other versions
    return answer.failure();
  }
  poll_->Seen(answer->version);
  is_doubtful_ = answer->warning.has_value();
  std::vector<api::ServiceAnswer>& services = answer->services;
  if (answer->kept) {
    services.insert(services.end(), answer->kept->begin(), answer->kept->end());
    // In the agent's order, so that a file does not change.
    std::stable_sort(services.begin(), services.end(),
                     [](const auto& a, const auto& b) { return a.member.id < b.member.id; });
  }
  if (is_doubtful_ && (!answer->kept || services.empty())) {
    return Failure{ExitCode::kError, "the list of services may be wrong", *answer->warning, ""};
  }
  return static_cast<api::ServicesAnswer&&>(*std::move(answer));
}

}  // namespace muster::cli
