#include "bench/soak/soak.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "bench/cluster/usage.h"
#include "bench/soak/event_audit.h"
#include "bench/soak/troubles.h"
#include "bench/soak/usage_log.h"
#include "src/api/client/client.h"
#include "src/api/schema/schema.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

// A member that fails twice within 90 s has to wait before it is let in again.
constexpr Duration kHealBudget = Duration::Seconds(300);
constexpr Duration kSampleInterval = Duration::Seconds(10);
constexpr Duration kEventInterval = Duration::Millis(500);
constexpr Duration kTick = Duration::Millis(50);
// The smallest history that an agent takes. The warm-up fills it, so that it cannot grow later.
constexpr size_t kHistory = 1000;
constexpr size_t kNamesShown = 5;

std::optional<api::StatusAnswer> StatusOf(const e2e::Agent& agent) {
  const absl::StatusOr<nlohmann::json> answer = agent.Get("/v1/status");
  return answer.ok() ? api::ReadAnswer<api::StatusAnswer>(answer->dump()) : std::nullopt;
}

class Soak {
 public:
  explicit Soak(const SoakOptions& options)
      : options_(options), rng_(options.seed), usage_(options.csv, options.agents) {}

  absl::Status Run();

 private:
  absl::Status Start();
  absl::Status WarmUp();
  absl::Status Trouble(TimePoint end);
  absl::Status Heal();

  absl::Status CheckProcesses();
  void UseApi();
  void Sample();
  std::string Disagreeing();
  double Seconds() const { return static_cast<double>((e2e::Now() - begin_).micros()) / 1e6; }

  const SoakOptions options_;
  Rng rng_;
  e2e::Cluster cluster_;
  std::unique_ptr<store::fixtures::RedisServer> datastore_;
  std::unique_ptr<Troubles> troubles_;
  EventAudit events_;
  UsageLog usage_;
  Samples heal_s_;
  size_t requests_ = 0;
  size_t failed_requests_ = 0;
  bool is_warm_ = false;
  TimePoint begin_;
  TimePoint next_sample_;
  TimePoint next_event_;
};

absl::Status Soak::Run() {
  begin_ = e2e::Now();
  MUSTER_RETURN_IF_ERROR(Start());
  MUSTER_RETURN_IF_ERROR(WarmUp());
  const TimePoint end = e2e::Now() + options_.span;
  while (e2e::Now() < end) {
    MUSTER_RETURN_IF_ERROR(Trouble(std::min(e2e::Now() + options_.trouble, end)));
    MUSTER_RETURN_IF_ERROR(Heal());
  }
  std::fprintf(stderr, "%s\nall agree again after %s s\n%zu of %zu API requests failed\n%s\n",
               troubles_->Summary().c_str(), heal_s_.Text(1).c_str(), failed_requests_, requests_,
               usage_.Summary().c_str());
  return usage_.CheckTrends();
}

absl::Status Soak::Start() {
  absl::StatusOr<std::unique_ptr<store::fixtures::RedisServer>> datastore =
      store::fixtures::RedisServer::Start();
  if (!datastore.ok()) return datastore.status();
  datastore_ = *std::move(datastore);
  const std::vector<std::string> flags = {"--datastore=" + datastore_->Url(), "--log-level=warning",
                                          absl::StrCat("--event-history=", kHistory),
                                          "--event-history-bytes=1MiB"};
  for (size_t i = 0; i < options_.agents; ++i) {
    cluster_.Add(i == 0 ? std::vector<size_t>() : std::vector<size_t>{0}, flags);
    if (!options_.key_file.empty()) {
      // An agent can write its key file, so each needs its own.
      const std::string copy = cluster_[i].options().folder + "/keys";
      std::error_code error;
      std::filesystem::copy_file(options_.key_file, copy, error);
      if (error) {
        return absl::NotFoundError(
            absl::StrCat("cannot copy ", options_.key_file, ": ", error.message()));
      }
      cluster_[i].options().more.push_back("--key-file=" + copy);
    }
    MUSTER_RETURN_IF_ERROR(cluster_.StartAgent(i));
  }
  troubles_ =
      std::make_unique<Troubles>(&cluster_, datastore_.get(), options_.seed, options_.freeze_max);
  return Heal();
}

// Fills what grows up to a limit: the history of events, caches and tables.
absl::Status Soak::WarmUp() {
  for (size_t i = 0; i < kHistory + kHistory / 4; ++i) {
    const e2e::Agent& agent = cluster_[i % cluster_.size()];
    const auto fill = [&] {
      return agent.Call("POST", "/v1/user-events", R"({"name":"warm-up","payload":"x"})").ok();
    };
    if (!e2e::WaitUntil(kTestDeadline, fill, kTick)) {
      return absl::UnavailableError(agent.name() + " takes no events");
    }
  }
  for (size_t i = 0; i < cluster_.size(); ++i) MUSTER_RETURN_IF_ERROR(events_.Begin(cluster_[i]));
  MUSTER_RETURN_IF_ERROR(Trouble(e2e::Now() + options_.trouble));
  MUSTER_RETURN_IF_ERROR(Heal());
  is_warm_ = true;
  return absl::OkStatus();
}

absl::Status Soak::Trouble(TimePoint end) {
  while (e2e::Now() < end) {
    MUSTER_RETURN_IF_ERROR(troubles_->Step());
    MUSTER_RETURN_IF_ERROR(CheckProcesses());
    UseApi();
    Sample();
    e2e::HoldsFor(kTick, [] { return true; });
  }
  return absl::OkStatus();
}

// Ends all troubles. Then all agents must come back, agree, and have all events.
absl::Status Soak::Heal() {
  MUSTER_RETURN_IF_ERROR(troubles_->EndAll());
  const TimePoint healed = e2e::Now();
  std::string disagreeing;
  const auto all_agree = [&] {
    Sample();
    disagreeing = Disagreeing();
    return disagreeing.empty();
  };
  if (!e2e::WaitUntil(kHealBudget, all_agree, Duration::Millis(200))) {
    MUSTER_RETURN_IF_ERROR(CheckProcesses());
    return absl::DeadlineExceededError(absl::StrCat("agents do not agree ",
                                                    FormatDuration(kHealBudget),
                                                    " after the last trouble: ", disagreeing));
  }
  MUSTER_RETURN_IF_ERROR(CheckProcesses());
  const double seconds = static_cast<double>((e2e::Now() - healed).micros()) / 1e6;
  heal_s_.Add(seconds);
  for (size_t i = 0; i < cluster_.size(); ++i) {
    MUSTER_RETURN_IF_ERROR(events_.Check(cluster_[i], kTestDeadline));
  }
  std::fprintf(stderr, "%5.0f s: all %zu agents agree after %.1f s, and have all %zu events\n",
               Seconds(), cluster_.size(), seconds, events_.sent());
  return absl::OkStatus();
}

absl::Status Soak::CheckProcesses() {
  for (size_t i = 0; i < cluster_.size(); ++i) {
    if (!troubles_->IsUp(i) || cluster_[i].running()) continue;
    return absl::InternalError(
        absl::StrCat(cluster_[i].name(), " ended by itself; its log:\n", cluster_[i].Log()));
  }
  if (const int crashes = e2e::Process::CrashCount(); crashes > 0) {
    return absl::InternalError(absl::StrCat(crashes, " processes crashed"));
  }
  return absl::OkStatus();
}

// Sends a request to an agent that runs. Now and then it is an event.
void Soak::UseApi() {
  const size_t index = rng_.Below(cluster_.size());
  if (!troubles_->IsUp(index)) return;
  if (e2e::Now() >= next_event_) {
    next_event_ = e2e::Now() + kEventInterval;
    events_.Send(cluster_[index]);
    return;
  }
  constexpr const char* kPaths[] = {"/v1/members",  "/v1/members/n1",  "/v1/status",
                                    "/v1/retained", "/v1/health/live", "/metrics"};
  ++requests_;
  absl::StatusOr<api::Client> client = api::Client::Create(cluster_[index].url());
  if (!client.ok()) return;
  const absl::StatusOr<api::Response> answer =
      client->Call("GET", kPaths[rng_.Below(std::size(kPaths))], "", kTestDeadline);
  if (!answer.ok() || answer->status != 200) ++failed_requests_;
}

void Soak::Sample() {
  if (e2e::Now() < next_sample_) return;
  next_sample_ = e2e::Now() + kSampleInterval;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    e2e::Agent& agent = cluster_[i];
    const auto status = agent.responsive() ? StatusOf(agent) : std::nullopt;
    if (!status) continue;
    usage_.Add(i, agent.name(),
               {.seconds = Seconds(),
                .private_kib = ReadPrivateKib(agent.pid()),
                .descriptors = ListDescriptors(agent.pid()),
                .loop_lag_ms = status->loop_lag_ms.p99,
                .peers = status->agreement.peers,
                .agreeing = status->agreement.agreeing},
               is_warm_ && Troubles::IsSteady(i));
  }
}

// The first agents that do not show all agents as alive, or have another list than their peers.
std::string Soak::Disagreeing() {
  std::vector<std::string> found;
  for (size_t i = 0; i < cluster_.size() && found.size() < kNamesShown; ++i) {
    const std::optional<api::StatusAnswer> status = StatusOf(cluster_[i]);
    if (!status) {
      found.push_back(cluster_[i].name() + " does not answer");
      continue;
    }
    int64_t alive = 0;
    for (const auto& [state, count] : status->members) alive += state == "alive" ? count : 0;
    if (status->agrees() && alive == static_cast<int64_t>(cluster_.size())) continue;
    found.push_back(absl::StrCat(cluster_[i].name(), " shows ", alive, " alive, and ",
                                 status->agreement.agreeing, " of its ", status->agreement.peers,
                                 " peers agree"));
  }
  return absl::StrJoin(found, "; ");
}

}  // namespace

absl::Status RunSoak(const SoakOptions& options) { return Soak(options).Run(); }

}  // namespace muster::bench
