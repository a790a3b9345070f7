#include "src/sim/bursts.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/status/status.h"
#include "src/base/check.h"

namespace muster::sim {

void Bursts::Send(int host, std::vector<core::events::Draft> drafts) {
  MUSTER_CHECK(unsent(host) == 0);
  bursts_[host] = {world_.hosts[host].run(), std::move(drafts)};
  OfferAfter(Duration(), host);
}

size_t Bursts::unsent(int host) const {
  const auto found = bursts_.find(host);
  if (found == bursts_.end()) return 0;
  const SimHost& machine = world_.hosts[host];
  const Burst& burst = found->second;
  const bool has_ended = machine.run() != burst.run || machine.state() == ProcessState::kStopped;
  return has_ended ? 0 : burst.drafts.size() - burst.taken;
}

void Bursts::OfferAfter(Duration wait, int host) {
  world_.timeline.Push(world_.now() + wait, SimEvent::Kind::kOffer, host, world_.hosts[host].run());
}

void Bursts::HandleOffer(const SimEvent& event) {
  const int host = event.host;
  if (world_.hosts[host].run() != event.run || unsent(host) == 0) return;
  // The request waits until the process reads again.
  if (!world_.hosts[host].reads()) return OfferAfter(kRetryEvery, host);
  Burst& burst = bursts_[host];
  const std::vector<core::events::SendResult> results = events_.SendAll(
      host, std::span(burst.drafts).subspan(burst.taken, std::min(unsent(host), kBatchMax)));
  const core::events::SendResult& last = results.back();
  const size_t taken = results.size() - (last.status.ok() ? 0 : 1);
  burst.taken += taken;
  counts_.taken += taken;
  const bool lacks_room = absl::IsResourceExhausted(last.status);
  counts_.refusals += lacks_room ? 1 : 0;
  if (unsent(host) > 0 && (last.status.ok() || lacks_room)) {
    OfferAfter(lacks_room ? kRetryEvery : disk_time_, host);
  } else {
    bursts_.erase(host);
  }
}

}  // namespace muster::sim
