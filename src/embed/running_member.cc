#include "src/embed/running_member.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/base/status_macros.h"
#include "src/member/common/config.h"
#include "src/member/common/error_codes.h"
#include "src/member/filters/syntax.h"
#include "src/member/model/cluster_keys.h"
#include "src/member/model/service_directory.h"
#include "src/member/services/service_set.h"
#include "src/member/services/service_settings.h"
#include "src/member/settings.h"
#include "src/member/standing/state.h"
#include "src/model/error_codes.h"
#include "src/model/service_key.h"
#include "src/model/service_reasons.h"
#include "src/runtime/embedding/error_codes.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/wire/zone.h"

namespace muster::embed {
namespace {

using Result = std::optional<absl::Status>;

// The application is the only holder of this member's services.
constexpr model::ServiceDirectory::Holder kProgram = 1;

absl::StatusOr<Address> OnlyIpOf(const std::vector<model::ServiceKey>& offered) {
  if (offered.empty() || !offered[0].ip.is_set()) return Address();
  if (offered.size() == 1) return offered[0].ip;
  return Error(errors::kBadService,
               "this member offers " + offered[0].name + " at several addresses",
               "select one of them with muster_offer_with()");
}

absl::Status ResultOfLeave(const core::Event& done) {
  if (done.asked == 0 || done.value > 0) return absl::OkStatus();
  return Error(errors::kTimedOut,
               "no member has confirmed the leave, so they may report this one as failed",
               "if it will not return, run 'muster force-leave' for it on another member");
}

void LogLeft(const model::ClusterKeys::Result& result) {
  for (const model::ClusterKeys::Absentee& each : result.left) {
    runtime::LogWarning(
        runtime::LogLine()
            .Add("event", "keys.missed")
            .Add("member", each.name)
            .Add("detail", "it left the cluster, and may return with only the old keys")
            .Add("try", model::ClusterKeys::kHowToGetKeys)
            .text());
  }
}

absl::Status ResultOfReplacement(const core::Node& node, const model::ClusterKeys::Result& result) {
  const auto name_of = member::KeyService::MembersOf(&node).name_of;
  for (const model::ClusterKeys::Member& each : result.members) {
    // This member has already logged its own change.
    if (!each.is_unsaved || each.id == node.id()) continue;
    runtime::LogWarning(runtime::LogLine()
                            .Add("event", "keys.unsaved")
                            .Add("member", name_of(each.id))
                            .Add("detail",
                                 "its keys are only in memory; update its 'key' or 'key-secret' "
                                 "before its next start, or it will revert to the leaked key")
                            .text());
  }
  if (result.gates == model::ClusterKeys::kGates) LogLeft(result);
  if (!result.status.ok() || result.gates == model::ClusterKeys::kGates) return result.status;
  std::vector<std::string> missing;
  for (const model::ClusterKeys::Member& each : result.members) {
    if (!each.error.empty()) missing.push_back(absl::StrCat(name_of(each.id), ": ", each.error));
  }
  return Error(errors::kKeyNotEverywhere,
               "the new key is installed, but the leaked key may still work",
               absl::StrJoin(missing, "; "),
               "give the new key to these members; if only unknown or dead hosts remain, call "
               "again with MUSTER_FORCE")
      .WithKind(errors::Kind::kResourceExhausted);
}

}  // namespace

RunningMember::RunningMember(uv_loop_t* loop, Settings settings, member::StartKeys keys,
                             Hooks hooks)
    : loop_(loop),
      settings_(std::move(settings)),
      hooks_(std::move(hooks)),
      started_(runtime::MonotonicNow()),
      member_(loop, &settings_, std::move(keys), {}),
      waits_(loop) {}

// ---- Start and end ----

absl::Status RunningMember::Start() {
  MUSTER_RETURN_IF_ERROR(member_.Open());
  MUSTER_RETURN_IF_ERROR(member_.Bind([this] {
    uv_update_time(loop_);  // the disk, or a replacement of keys, may have taken seconds
    return member::Member::Hooks{
        .user_events = {},
        .on_event_reports =
            [this](const auto& reports) {
              for (const core::EventReport& report : reports) Tell(LibraryEventOf(node(), report));
            },
        .on_service_change =
            [this](const model::ServiceChange& change) {
              if (!change.is_only_condition) Tell(LibraryEventOf(node(), change));
            },
        .on_services_moved = [] {},
        .summarize = [this] { return SummaryOf(member_, started_); },
        .add_facts = [](standing::Facts* facts) { facts->self = "this member"; }};
  }));
  fork_guard_.Watch(&member_.driver(), member_.identity().folder.lock_fd());
  member_.Start(
      [this](TimePoint, const core::Event& event) { Tell(LibraryEventOf(node(), event)); },
      [this](const core::Event& event) { OnEvent(event); });
  member_.queries().Open(Duration::Zero());
  for (const std::string& note : settings_.notes) {
    runtime::LogInfo(runtime::DetailLine("note", note));
  }
  member_.own_keys().WarnIfOpen();
  return absl::OkStatus();
}

void RunningMember::Stop(const Error& why) {
  if (std::exchange(is_stopped_, true)) return;
  hooks_.on_stop(why);
  waits_.Close();
  fork_guard_.Stop();
  member_.Close([] {}, [](bool) {});
}

void RunningMember::Tell(std::optional<LibraryEvent> notice) const {
  if (notice && settings_.events.Wants(notice->type)) hooks_.tell(*std::move(notice));
}

void RunningMember::OnEvent(const core::Event& event) {
  switch (event.type) {
    case core::EventType::kLeaveDone:
      hooks_.on_left(ResultOfLeave(event));
      return Stop({errors::kMemberStopped,
                   member_.has_said_goodbye() ? "it left the cluster" : "it is away"});
    case core::EventType::kStopConflict:
    case core::EventType::kStopRefused:
    case core::EventType::kStopEvicted:
      return Stop(Error::Of(member::StopReason(event)));
    default:
      return;
  }
}

// ---- Commands that wait ----

void RunningMember::AwaitReady(int ms, Done done) {
  const auto look = [this, ms](bool is_late) -> Result {
    const standing::Facts facts = member_.facts();
    if (HasAllLists(facts) || (!member_.has_seeds() && HasWaitedAlone(facts))) {
      return absl::OkStatus();
    }
    if (!is_late) return std::nullopt;
    const Error last = facts.key_refusal.ok() ? facts.join_error : facts.key_refusal;
    const Error slow(errors::kTimedOut,
                     !facts.has_company ? "no peer has responded yet"
                                        : "the initial synchronization is still in progress",
                     "wait longer");
    return (last.ok() ? slow : last)
        .During(absl::StrCat("not ready within ", ms, " ms"))
        .WithKind(errors::Kind::kDeadlineExceeded);
  };
  waits_.Add(ms, look, std::move(done));
}

void RunningMember::Join(const std::string& host, int ms, Done done) {
  struct Attempt {
    Result result;  // success if any address works
    bool is_over = false;
  };
  const auto attempt = std::make_shared<Attempt>();
  member_.driver().Join(
      {host},
      [attempt](const std::string& target, const Address&, const Error& error) {
        if (error.ok() || !attempt->result) {
          attempt->result = error.ok() ? error : error.During("cannot join " + target);
        }
        attempt->is_over = attempt->is_over || error.ok();
      },
      [attempt] { attempt->is_over = true; });
  const auto look = [this, attempt](bool) {
    return attempt->is_over && !node().showing().is_arriving ? attempt->result : std::nullopt;
  };
  waits_.Add(ms, look, std::move(done));
}

void RunningMember::Leave(int ms, Done done) {
  member_.leave().Begin().IgnoreError();  // it fails only if the member is stopping already
  waits_.Add(
      ms, [](bool) { return Result(); }, std::move(done));
}

void RunningMember::ReplaceKey(std::string key, bool is_forced, Done done) {
  member_.cluster_keys().Run({model::ClusterKeys::Action::kReplace, std::move(key), is_forced},
                             [this, done = std::move(done)](const auto& result) {
                               done(ResultOfReplacement(node(), result));
                             });
}

// ---- Other commands ----

absl::Status RunningMember::SetTags(std::vector<std::string> tags) {
  member::Config config;
  config.tags = std::move(tags);
  config.zone = wire::ZoneOf(settings_.tags);
  member::Settings checked;
  MUSTER_RETURN_IF_ERROR(member::ResolveTags(config, &checked));
  return member_.ConfigureTags(checked.tags);
}

absl::Status RunningMember::Offer(const std::string& service,
                                  const std::optional<std::string>& status,
                                  const std::optional<std::string>& address,
                                  const std::optional<std::vector<std::string>>& tags) {
  model::ServiceDirectory::Order order(model::SplitServiceKey(service));
  if (order.port == 0) {
    return Error(errors::kBadService,
                 absl::StrCat("'", service, "' is not NAME:PORT, with a port from 1 to 65535"),
                 "use a value such as web:8080");
  }
  member::ServiceKeeper& services = member_.services();
  MUSTER_ASSIGN_OR_RETURN(order.ip, address ? model::ParseServiceIp(*address)
                                            : OnlyIpOf(services.FindKeys(order.name, order.port)));
  order.tags =
      tags ? filters::ReadServiceTags(*tags) : services.FindOrder(order.key()).value_or(order).tags;
  if (!status) {
    if (!services.FindOrder(order.key())) {
      return Error(errors::kNoSuchService, "this member does not offer " + service,
                   "pass the name and the port that you have offered")
          .WithKind(errors::Kind::kInvalidArgument);
    }
    order.status = model::ServiceStatus::kDown;
    order.reason = absl::StrCat(model::kApplicationStopped, "offering it");
    services.Put(order, kProgram).IgnoreError();  // a failure only loses the reason
    services.Release(order.key(), kProgram);
    return services.Remove(order.key());
  }
  const auto& names = member::kStatusNames;
  const auto name = std::find(names.begin(), names.end(), *status);
  if (name == names.end()) {
    return Error(errors::kBadService, absl::StrCat("there is no status '", *status, "'"),
                 "use up, draining or down");
  }
  order.status = static_cast<model::ServiceStatus>(name - names.begin());
  return services.Put(order, kProgram);
}

absl::Status RunningMember::Send(core::events::Draft draft) {
  if (member_.leave().has_begun())
    return Error(errors::kMemberStopped, "this member is leaving the cluster");
  core::events::SendResult result;
  MUSTER_RETURN_IF_ERROR(member_.driver().Command([&] {
    result = member_.user_events().Send(std::move(draft));
    if (result.status.ok()) member_.user_events().Written(result.sequence);
  }));
  return result.status;
}

}  // namespace muster::embed
