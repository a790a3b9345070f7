#include "src/embed/node.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "src/base/status_macros.h"
#include "src/base/system_error.h"
#include "src/embed/host_process.h"
#include "src/embed/settings.h"
#include "src/member/common/host_facts.h"
#include "src/member/keys/key_settings.h"
#include "src/member/settings.h"
#include "src/runtime/embedding/error_codes.h"

namespace muster::embed {
namespace {

// Returns the index of `level` in member::kLogLevels.
size_t PlaceOf(runtime::LogLevel level) {
  return static_cast<size_t>(level) - static_cast<size_t>(runtime::LogLevel::kDebug);
}

}  // namespace

Node::Node() : queue_(kQueue, {"reset", "the application did not read its events in time"}) {}

absl::StatusOr<std::shared_ptr<Node>> Node::Open(const std::vector<std::string>& settings) {
  MUSTER_RETURN_IF_ERROR(CheckHostProcess());
  auto node = std::make_shared<Node>();
  if (node->fd() < 0) return SystemError(errno);
  Node* const self = node.get();
  MUSTER_RETURN_IF_ERROR(node->thread_.Start({
      .log = self,
      .on_drained = [self] { self->member_.reset(); },
      .on_broken =
          [self] {
            if (self->member_ != nullptr) self->member_->CloseSockets();
          },
      .on_end =
          [self](const Error& why) {
            self->Tell({"self.stopped", why.Line()}, true);
          },
  }));
  const absl::Status started =
      node->thread_.Call([&](const RunningMember::Done& done) { done(self->Start(settings)); });
  if (started.ok()) return node;
  Close(std::move(node));
  return started;
}

absl::Status Node::Start(const std::vector<std::string>& texts) {
  MUSTER_ASSIGN_OR_RETURN(Settings settings, ReadSettings(texts, member::ReadHostFacts()));
  MUSTER_ASSIGN_OR_RETURN(member::StartKeys keys, TakeKeys(settings.keys, &settings.given_keys));
  log_level_ = settings.events.Wants("log") ? settings.log_level : SIZE_MAX;
  RunningMember::Hooks hooks{
      .tell = [this](LibraryEvent notice) { Tell(std::move(notice)); },
      .on_left = [this](const absl::Status& result) { left_.Exchange(Error::Of(result)); },
      .on_stop =
          [this](const Error& why) { thread_.Quit(why.WithKind(errors::Kind::kCancelled)); }};
  member_ = std::make_unique<RunningMember>(thread_.loop(), std::move(settings), std::move(keys),
                                            std::move(hooks));
  absl::Status started = member_->Start();
  // Stop before the event loop runs, so that a partly initialized member receives no packet.
  if (!started.ok()) member_->Stop(Error::Of(started));
  return started;
}

void Node::Close(std::shared_ptr<Node> node) {
  Node& self = *node;
  self.Halt("it was closed");
  if (!self.is_in_child() && self.thread_.Join()) return;
  self.given_up_ = std::move(node);
}

void Node::Halt(const char* why) {
  if (is_in_child()) return;
  thread_.Call([this, why](const RunningMember::Done&) {
           Stop({errors::kMemberStopped, why});
         })
      .IgnoreError();
}

void Node::WarnOfFilter(const std::string& warning) {
  constexpr size_t kWarningsMax = 64;
  if (warning.empty()) return;
  Call([&](const RunningMember&) {
    if (filter_warnings_.size() < kWarningsMax &&
        std::ranges::count(filter_warnings_, warning) == 0) {
      filter_warnings_.push_back(warning);
      runtime::LogWarning(runtime::DetailLine("filter.invalid", warning));
    }
    return absl::OkStatus();
  }).IgnoreError();
}

void Node::Stop(const Error& why) { member_ == nullptr ? thread_.Quit(why) : member_->Stop(why); }

absl::Status Node::Await(const std::function<void(RunningMember&, RunningMember::Done)>& command) {
  if (is_in_child()) {
    return Error(errors::kMemberStopped, "the member runs in the parent of this process",
                 "call muster_open() after fork()");
  }
  return thread_.Call([&](RunningMember::Done done) { command(*member_, std::move(done)); });
}

absl::Status Node::Call(const std::function<absl::Status(RunningMember&)>& command) {
  return Await(
      [&](RunningMember& member, const RunningMember::Done& done) { done(command(member)); });
}

absl::Status Node::Leave(int ms) {
  absl::Status status = Await(
      [ms](RunningMember& member, RunningMember::Done done) { member.Leave(ms, std::move(done)); });
  if (!absl::IsCancelled(status) || is_in_child()) return status;
  return left_.Get().value_or(Error::Of(status));
}

void Node::Tell(LibraryEvent notice, bool is_last) {
  const size_t bytes = notice.bytes();
  queue_.Push(std::move(notice), bytes, is_last);
}

bool Node::Wants(runtime::LogLevel level) const { return PlaceOf(level) >= log_level_; }

void Node::Write(runtime::LogLevel level, std::string_view line) {
  Tell({"log", std::string(line), member::kLogLevels[PlaceOf(level)]});
}

}  // namespace muster::embed
