#include "bench/soak/troubles.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

// At most one agent in this many has a trouble at the same time.
constexpr size_t kAgentsForOne = 4;
constexpr const char* kOutage = "outages of the datastore";

}  // namespace

Troubles::Troubles(e2e::Cluster* cluster, store::fixtures::RedisServer* datastore, uint64_t seed,
                   Duration freeze_max)
    : cluster_(*cluster), datastore_(*datastore), freeze_max_(freeze_max), rng_(seed) {}

absl::Status Troubles::Step() {
  const TimePoint now = e2e::Now();
  for (size_t i = 0; i < present_.size();) {
    if (present_[i].end > now) {
      ++i;
      continue;
    }
    const Trouble over = std::move(present_[i]);
    present_.erase(present_.begin() + static_cast<std::ptrdiff_t>(i));
    MUSTER_RETURN_IF_ERROR(over.stop());
  }
  if (now < next_) return absl::OkStatus();
  next_ = now + Between(300, 2000);
  return Begin();
}

absl::Status Troubles::EndAll() {
  for (Trouble& trouble : present_) trouble.end = TimePoint();
  next_ = TimePoint::Never();
  MUSTER_RETURN_IF_ERROR(Step());
  next_ = TimePoint();
  return absl::OkStatus();
}

bool Troubles::IsUp(size_t agent) const {
  return std::none_of(present_.begin(), present_.end(),
                      [agent](const Trouble& trouble) { return trouble.agent == agent; });
}

std::string Troubles::Summary() const {
  std::string text;
  for (const auto& [name, count] : counts_) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", count, " ", name);
  }
  return text;
}

absl::Status Troubles::Begin() {
  const uint64_t kind = rng_.Below(12);
  if (kind < 2) {
    const bool is_hard_already = std::any_of(present_.begin(), present_.end(),
                                             [](const Trouble& trouble) { return !trouble.agent; });
    if (is_hard_already) return absl::OkStatus();
    return kind == 0 ? LosePackets() : StopDatastore();
  }
  if (kind < 4) return RestartProgram();
  if (kind < 6) {
    Leave();
  } else if (kind < 9) {
    Freeze();
  } else {
    Kill();
  }
  return absl::OkStatus();
}

void Troubles::Kill() {
  const std::optional<size_t> agent = NextAgent(true);
  if (!agent) return;
  cluster_[*agent].Kill();
  Add("kills", Between(0, 15'000), agent, [this, agent] { return StartAgain(*agent); });
}

void Troubles::Leave() {
  const std::optional<size_t> agent = NextAgent(true);
  if (!agent) return;
  cluster_[*agent].Terminate();
  Add("leaves", Between(0, 15'000), agent, [this, agent] {
    const std::optional<int> code = cluster_[*agent].WaitExit();
    if (code == 0) return StartAgain(*agent);
    return absl::InternalError(
        absl::StrCat(cluster_[*agent].name(), " did not leave and stop: ",
                     code ? absl::StrCat("exit code ", *code) : std::string("it still runs")));
  });
}

absl::Status Troubles::RestartProgram() {
  const std::optional<size_t> agent = NextAgent(true);
  if (!agent) return absl::OkStatus();
  ++counts_["restarts"];
  const e2e::CommandResult result = cluster_[*agent].Run({"restart"});
  if (result.exit_code == 0) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat(cluster_[*agent].name(), " did not restart: ", result.err));
}

void Troubles::Freeze() {
  const std::optional<size_t> agent = NextAgent(false);
  if (!agent) return;
  cluster_[*agent].Pause();
  Add("freezes", Between(200, freeze_max_.millis()), agent, [this, agent] {
    cluster_[*agent].Resume();
    return absl::OkStatus();
  });
}

absl::Status Troubles::LosePackets() {
  MUSTER_RETURN_IF_ERROR(filter_.DropPercent(static_cast<int>(rng_.Between(5, 20))));
  Add("times of packet loss", Between(5'000, 20'000), std::nullopt,
      [this] { return filter_.Clear(); });
  return absl::OkStatus();
}

// The server hangs, or it is gone and comes back empty.
absl::Status Troubles::StopDatastore() {
  if (rng_.Chance(1, 2)) {
    datastore_.Pause();
    Add(kOutage, Between(5'000, 20'000), std::nullopt, [this] {
      datastore_.Resume();
      return absl::OkStatus();
    });
  } else {
    datastore_.Kill();
    Add(kOutage, Between(5'000, 20'000), std::nullopt, [this] { return datastore_.Restart(); });
  }
  return absl::OkStatus();
}

std::optional<size_t> Troubles::NextAgent(bool may_restart) {
  const auto troubled = std::count_if(present_.begin(), present_.end(),
                                      [](const Trouble& trouble) { return !!trouble.agent; });
  if (static_cast<size_t>(troubled) >= cluster_.size() / kAgentsForOne) return std::nullopt;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    const size_t agent = next_agent_++ % cluster_.size();
    if (IsUp(agent) && !(may_restart && IsSteady(agent))) return agent;
  }
  return std::nullopt;
}

// It finds the others by its own disk, or by the datastore.
absl::Status Troubles::StartAgain(size_t agent) {
  return cluster_.StartAgent(agent, /*with_join=*/false);
}

void Troubles::Add(const char* name, Duration span, std::optional<size_t> agent,
                   std::function<absl::Status()> stop) {
  ++counts_[name];
  present_.push_back({e2e::Now() + span, agent, std::move(stop)});
}

Duration Troubles::Between(int64_t low_ms, int64_t high_ms) {
  return Duration::Millis(rng_.Between(low_ms, high_ms));
}

}  // namespace muster::bench
