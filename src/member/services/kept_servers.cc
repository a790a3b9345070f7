#include "src/member/services/kept_servers.h"

#include <algorithm>
#include <utility>

#include "src/member/services/service_table.h"
#include "src/runtime/loop/clock.h"

namespace muster::member {

KeptServers::KeptServers(uv_loop_t* loop, Hooks hooks)
    : loop_(loop), hooks_(std::move(hooks)), timer_(loop) {}

// It stays listed until the review, which sees all that were lost together.
void KeptServers::Lose(const model::KeptServer& server, bool is_former) {
  const TimePoint now = runtime::MonotonicNow();
  // After most restarts, the members answer at once, and no server has to be asked.
  const TimePoint ask_at = is_former ? now + kAnswerWithin : now;
  lost_[KeyOf(server.instance)] = {server, now, ask_at, is_former};
  hooks_.listed(server, true);
  ReviewIn(Duration());
}

void KeptServers::Forget(const model::ServiceInstance& server) {
  if (const auto lost = lost_.extract(KeyOf(server))) SetListed(&lost.mapped(), false);
}

bool KeptServers::SetListed(Lost* lost, bool is_listed) {
  const bool was_listed = std::exchange(lost->is_listed, is_listed);
  if (was_listed != is_listed) hooks_.listed(lost->server, is_listed);
  return was_listed;
}

void KeptServers::Look(const HostId& member) {
  const auto first = lost_.lower_bound({member, {}});
  if (first != lost_.end() && first->second.server.instance.member == member) ReviewIn(Duration());
}

std::vector<model::KeptServer> KeptServers::kept() const {
  std::vector<model::KeptServer> kept;
  for (const auto& [key, lost] : lost_) {
    if (lost.is_listed) kept.push_back(lost.server);
  }
  return kept;
}

void KeptServers::ReviewIn(Duration delay) {
  timer_.Start(static_cast<uint64_t>(delay.millis_ceil()), [this] { Review(); });
}

// Those that have lost at least as many servers as are up.
std::set<std::string> KeptServers::DoubtfulServices() const {
  std::map<std::string, int64_t> surplus;
  for (const auto& [key, lost] : lost_) ++surplus[lost.server.instance.name];
  for (const model::SharedServices& services : hooks_.all()) {
    for (const model::ServiceInstance& service : *services) {
      const auto found = surplus.find(service.name);
      if (found != surplus.end() && service.status == model::ServiceStatus::kUp) --found->second;
    }
  }
  std::set<std::string> doubtful;
  for (const auto& [name, count] : surplus) {
    if (count >= 0) doubtful.insert(name);
  }
  return doubtful;
}

void KeptServers::Review() {
  const uint64_t before = version_;
  const TimePoint now = runtime::MonotonicNow();
  if (asking_ == 0) TakeAnswers();
  std::erase_if(lost_, [&](const auto& entry) {
    const Lost& lost = entry.second;
    const bool is_over = !hooks_.is_missing(lost.server.instance) ||
                         (!lost.is_listed && now - lost.listed_at > ServiceTable::kDownFor);
    if (is_over && lost.is_listed) {
      ++version_;
      hooks_.listed(lost.server, false);
    }
    return is_over;
  });
  const std::set<std::string> doubtful = DoubtfulServices();
  Duration pause = kAskEvery;
  for (auto& [key, lost] : lost_) {
    const model::KeptServer& server = lost.server;
    if (!lost.is_former && !server.has_accepted && !doubtful.contains(server.instance.name)) {
      if (SetListed(&lost, false)) ++version_;
    } else if (lost.ask_at > now) {
      pause = std::min(pause, lost.ask_at - now);
    } else if (asking_ == 0) {
      unasked_[key] = server.instance.At(server.member_address);
    }
  }
  if (!lost_.empty()) ReviewIn(pause);
  while (!unasked_.empty() && probes_.size() < kAskedAtOnce) {
    ++asking_;
    AskNext(probes_.emplace_back(std::make_unique<runtime::PortProbe>()).get());
  }
  if (version_ != before) hooks_.changed();
}

void KeptServers::AskNext(runtime::PortProbe* probe) {
  if (unasked_.empty()) {
    if (--asking_ == 0) ReviewIn(Duration());
    return;
  }
  const auto next = unasked_.extract(unasked_.begin());
  probe->Start(loop_, next.mapped(), "", kAnswerWithin,
               [this, probe, key = next.key()](const runtime::CheckResult& result) {
                 answers_[key] = result.is_well();
                 AskNext(probe);
               });
}

void KeptServers::TakeAnswers() {
  probes_.clear();
  const TimePoint now = runtime::MonotonicNow();
  for (const auto& [key, has_accepted] : std::exchange(answers_, {})) {
    const auto found = lost_.find(key);
    if (found == lost_.end()) continue;
    Lost& lost = found->second;
    if (lost.is_listed != has_accepted || lost.server.has_accepted != has_accepted) ++version_;
    lost.server.has_accepted = has_accepted;
    SetListed(&lost, has_accepted);
    if (has_accepted) lost.listed_at = now;
    lost.ask_at = now + kAskEvery;
  }
}

void KeptServers::Close() {
  timer_.Close();
  unasked_.clear();
  for (const auto& probe : probes_) probe->Stop();
}

}  // namespace muster::member
