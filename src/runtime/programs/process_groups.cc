#include "src/runtime/programs/process_groups.h"

#include <dirent.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <fstream>
#include <string>

namespace muster::runtime {
namespace {

// A bound is needed, because another user's process cannot be killed and may keep creating groups.
constexpr int kKillRoundsMax = 100;

}  // namespace

// Reads `status`, because reading `stat` blocks while the process is in execve().
pid_t ParentOf(pid_t process) {
  std::ifstream status("/proc/" + std::to_string(process) + "/status");
  pid_t parent = 0;
  for (std::string key; status >> key && key != "PPid:";) std::getline(status, key);
  status >> parent;
  return parent;
}

void ProcessGroups::Signal(int number) {
  Find();
  for (const pid_t group : groups_) kill(-group, number);
}

void ProcessGroups::Kill() {
  for (int round = 0; round < kKillRoundsMax; ++round) {
    Signal(SIGKILL);
    if (!Find()) return;
  }
}

bool ProcessGroups::HasProcesses() const {
  return std::ranges::any_of(groups_, [](pid_t group) { return kill(-group, 0) == 0; });
}

bool ProcessGroups::Find() {
  DIR* const processes = opendir("/proc");
  if (processes == nullptr) return false;
  const size_t known = groups_.size();
  while (const dirent* const entry = readdir(processes)) {
    pid_t process = 0;
    std::from_chars(entry->d_name, entry->d_name + std::strlen(entry->d_name), process);
    if (process == 0) continue;
    // Read the group first, so that a concurrent setsid() cannot give us the new session's group.
    const pid_t group = getpgid(process);
    if (group > 1 && getsid(process) == session_ && group != getpgrp() && IsOfCommand(process)) {
      groups_.insert(group);
    }
  }
  closedir(processes);
  return groups_.size() > known;
}

bool ProcessGroups::IsOfCommand(pid_t process) const {
  if (session_ == leader_) return true;
  for (; process > 1; process = ParentOf(process)) {
    if (groups_.contains(getpgid(process))) return true;
  }
  return false;
}

}  // namespace muster::runtime
