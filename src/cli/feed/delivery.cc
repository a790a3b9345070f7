#include "src/cli/feed/delivery.h"

#include <algorithm>
#include <utility>

#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr Duration kNoHurry = Duration::Seconds(30);
// For what failed. HAProxy is compared with the list as often, because it forgets its servers when
// it restarts.
constexpr Duration kCheckPeriod = Duration::Seconds(1);
// For a file that somebody has removed or changed, and for one that --check has refused.
constexpr Duration kLookPeriod = Duration::Seconds(5);

std::string Meanwhile(const FeedOptions& options) {
  return options.once ? "start the feed again when this is solved" : "it is tried again";
}

}  // namespace

Delivery::Delivery(Context& context, const FeedOptions& options, FedFile::IsOwn is_own)
    : context_(context),
      options_(options),
      file_(context, options, std::move(is_own)),
      command_(context, options.exec, Meanwhile(options)),
      haproxy_problem_(context.output, Meanwhile(options)),
      file_problem_(context.output, Meanwhile(options)) {
  // --once writes the file with which HAProxy starts.
  if (!options.haproxy_socket.empty() && !options.once) {
    haproxy_.emplace(options.haproxy_socket, &context.output);
  } else {
    // An earlier feed can have been killed after it wrote the file, and before it ran the command.
    command_.Want();
  }
}

void Delivery::Take(std::string text, std::vector<Instance> instances) {
  if (!has_list_ || text != text_) {
    is_new_ = true;
    next_look_ = context_.clock.Now();
  }
  has_list_ = true;
  text_ = std::move(text);
  instances_ = std::move(instances);
}

bool Delivery::Run() {
  if (!has_list_) return false;
  const bool has_haproxy_all = haproxy_ && UpdateHaproxy();
  if (context_.clock.Now() >= next_look_) {
    const Result<bool> changed = Write();
    const bool is_urgent = !changed.ok() && options_.check.empty();
    const bool is_file = !options_.to.empty() && options_.to != "-";
    next_look_ = is_file ? context_.clock.Now() + (is_urgent ? kCheckPeriod : kLookPeriod)
                         : TimePoint::Never();
    is_new_ = !changed.ok();
    if (!changed.ok()) {
      file_problem_.Found(changed.failure());
    } else {
      file_problem_.Over();
      // An HAProxy that took all changes through its socket needs no reload.
      if (*changed && !has_haproxy_all) command_.Want();
    }
  }
  return !is_new_ && command_.Run() && (!haproxy_ || has_haproxy_all);
}

Duration Delivery::patience() const {
  if (!has_list_) return kNoHurry;
  const Duration until_look = std::max(next_look_ - context_.clock.Now(), Duration::Zero());
  return std::min({haproxy_ ? kCheckPeriod : kNoHurry, until_look,
                   is_new_ ? Duration::Max() : command_.patience()});
}

bool Delivery::UpdateHaproxy() {
  const std::optional<Failure> failure = haproxy_->Update(options_.service, instances_);
  if (failure) {
    haproxy_problem_.Found(*failure);
  } else {
    haproxy_problem_.Over();
  }
  return !failure;
}

// Returns whether the content was another one.
Result<bool> Delivery::Write() {
  if (options_.to.empty()) return false;
  if (options_.to == "-") {
    context_.output.Data(text_);
    return true;
  }
  Result<bool> changed = file_.Update(text_);
  if (changed.ok() && *changed) {
    const auto up = std::count_if(instances_.begin(), instances_.end(),
                                  [](const Instance& each) { return !each.is_draining; });
    context_.output.Talk(TerminalSafe(options_.to) + ": " + std::to_string(up) +
                         (up == 1 ? " instance is up" : " instances are up"));
  }
  return changed;
}

}  // namespace muster::cli
