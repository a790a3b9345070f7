#include "src/cli/run/stop_sequence.h"

#include <algorithm>
#include <csignal>
#include <utility>

namespace muster::cli {

StopSequence::StopSequence(const std::set<pid_t>* commands, int signal, Duration finish_time,
                           Send send)
    : commands_(commands), signal_(signal), finish_time_(finish_time), send_(std::move(send)) {}

StopSequence::Processes StopSequence::Begin(const ProcessTrees& trees, Cause cause, TimePoint now) {
  has_crashed_ = cause == Cause::kCrash;
  NoteServers(trees);
  for (const ProcessTree* process : Remaining(trees)) {
    initial_.insert(process->id);
    const bool is_command = commands_->contains(process->id);
    const bool gets_signal = cause == Cause::kGroupSignal ? process->shares_terminal : is_command;
    if (gets_signal && !process->Ignores(signal_)) signalled_.insert(process->id);
    command_forwards_ |= cause == Cause::kRequest && is_command && wrappers_.contains(process->id);
  }
  if (cause == Cause::kRequest) {
    for (const pid_t command : *commands_) send_(command, signal_);
  }
  // A command that has crashed, or that ignores the signal, has certainly not forwarded it.
  if (has_crashed_ || !commands_->empty()) {
    for (const ProcessTree* target : Targets(trees)) {
      // After a crash, spare loggers for now, so that they can write the output that explains it.
      if (HasServer(*target) || (has_crashed_ && !target->reads_pipe)) SignalOnce(*target);
    }
  }
  return Step(trees, now);
}

StopSequence::Processes StopSequence::Step(const ProcessTrees& trees, TimePoint now) {
  NoteServers(trees);
  for (const ProcessTree* target : Targets(trees)) {
    const TimePoint since = target_since_.try_emplace(target->id, now).first->second;
    if (IsDue(*target, now - since)) SignalOnce(*target);
  }
  return std::exchange(signalled_jobs_, {});
}

bool StopSequence::IsDue(const ProcessTree& target, Duration waited) const {
  // A server that has closed its port is stopping, and a second signal could abort its requests.
  if (HasServer(target)) return target.HasListener() && waited >= kReactionTime;
  // A logger exits at the end of its input, and a cleanup job when it is done.
  const bool may_finish = target.reads_pipe || !initial_.contains(target.id) ||
                          (command_forwards_ && target.Handles(signal_));
  return waited >= (may_finish ? finish_time_ : kReactionTime);
}

void StopSequence::Forward(const ProcessTrees& trees, int signal) const {
  for (const pid_t command : *commands_) send_(command, signal);
  for (const ProcessTree* target : Targets(trees)) send_(target->id, signal);
}

StopSequence::Processes StopSequence::Remaining(const ProcessTrees& trees) const {
  Processes remaining;
  for (const ProcessTree& process : trees) {
    if (Belongs(process)) remaining.push_back(&process);
    for (const ProcessTree* below : Remaining(process.children)) remaining.push_back(below);
  }
  return remaining;
}

void StopSequence::NoteServers(const ProcessTrees& trees) {
  for (const ProcessTree& process : trees) {
    NoteServers(process.children);
    if (process.port != ProcessTree::PortUse::kNone) servers_.insert(process.id);
    if (!servers_.contains(process.id) && HasServer(process)) wrappers_.insert(process.id);
  }
}

bool StopSequence::HasServer(const ProcessTree& tree) const {
  return tree.Any([this](const ProcessTree& process) { return servers_.contains(process.id); });
}

bool StopSequence::Belongs(const ProcessTree& process) const {
  return !process.is_detached || servers_.contains(process.id) || wrappers_.contains(process.id);
}

// Returns the processes to signal next. Servers stop first, because they may need a logger or a
// database proxy to finish their requests. After a crash, all processes are returned together.
StopSequence::Processes StopSequence::Targets(const ProcessTrees& trees) const {
  Processes targets;
  for (const ProcessTree& process : trees) {
    if (commands_->empty()) {
      AddTarget(process, &targets);
    } else if (commands_->contains(process.id) && !signalled_.contains(process.id)) {
      AddChildTargets(process, &targets);
    }
  }
  Processes servers = targets;
  std::erase_if(servers, [this](const ProcessTree* target) { return !HasServer(*target); });
  return servers.empty() || has_crashed_ ? targets : servers;
}

void StopSequence::AddTarget(const ProcessTree& process, Processes* targets) const {
  if (!Belongs(process)) return;
  const bool is_bypassed = !signalled_.contains(process.id) && process.Ignores(signal_) &&
                           (wrappers_.contains(process.id) || process.Ignores(SIGTERM));
  if (is_bypassed && !process.children.empty()) return AddChildTargets(process, targets);
  if (!is_bypassed || !wrappers_.contains(process.id)) targets->push_back(&process);
}

// Commands that a script starts during the stop may finish. If it starts a new server, however, the
// script itself is signalled, because it would otherwise keep restarting the server.
void StopSequence::AddChildTargets(const ProcessTree& parent, Processes* targets) const {
  for (const ProcessTree& child : parent.children) {
    if (initial_.contains(child.id)) {
      AddTarget(child, targets);
    } else if (HasServer(child) && !servers_.contains(parent.id)) {
      targets->push_back(parent.Ignores(SIGTERM) ? &child : &parent);
    }
  }
}

void StopSequence::SignalOnce(const ProcessTree& process) {
  if (!signalled_.insert(process.id).second) return;
  if (HasServer(process)) {
    command_forwards_ = false;
  } else {
    signalled_jobs_.push_back(&process);
  }
  for (const ProcessTree* below : Remaining(process.children)) initial_.insert(below->id);
  // A shell starts its background jobs with SIGINT and SIGQUIT ignored.
  send_(process.id, process.Ignores(signal_) ? SIGTERM : signal_);
}

}  // namespace muster::cli
