#include "src/cli/run/process_tree.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace muster::cli {
namespace {

using PortUse = ProcessTree::PortUse;
using ProcStatus = std::map<std::string, std::string>;

std::vector<std::string> ListProcDirectory(const std::string& path) {
  std::vector<std::string> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path, error), end; at != end; at.increment(error)) {
    entries.push_back(at->path());
  }
  return entries;
}

std::string ReadProcLink(const std::string& path) {
  std::error_code unused;
  return std::filesystem::read_symlink(path, unused);
}

ProcStatus ReadProcStatus(const std::string& process) {
  ProcStatus status;
  std::ifstream file(process + "/status");
  for (std::string key, value; std::getline(file, key, '\t') && std::getline(file, value);) {
    status[key] = value;
  }
  return status;
}

// Returns the process's PID in each namespace, from that of /proc down to the process's own.
std::vector<std::string> IdsIn(ProcStatus status) {
  return absl::StrSplit(status[status.contains("NSpid:") ? "NSpid:" : "Pid:"], '\t',
                        absl::SkipEmpty());
}

// Returns the sockets with this local port, keyed by their link target in /proc/PID/fd.
std::map<std::string, PortUse> ReadSocketsOn(uint16_t port) {
  constexpr size_t kLocal = 1, kRemote = 2, kInode = 9;
  const std::string suffix = absl::StrFormat(":%04X", port);
  std::map<std::string, PortUse> sockets;
  for (const char* const protocol : {"tcp", "tcp6", "udp", "udp6"}) {
    std::ifstream table(absl::StrCat("/proc/self/net/", protocol));
    for (std::string line; std::getline(table, line);) {
      if (!absl::StrContains(line, suffix)) continue;
      const std::vector<std::string> row = absl::StrSplit(line, ' ', absl::SkipEmpty());
      if (row.size() <= kInode || !row[kLocal].ends_with(suffix)) continue;
      sockets["socket:[" + row[kInode] + "]"] =
          row[kRemote].ends_with(":0000") ? PortUse::kListening : PortUse::kConnected;
    }
  }
  return sockets;
}

class ProcessReader {
 public:
  ProcessReader(pid_t command, uint16_t port) : command_(command), sockets_(ReadSocketsOn(port)) {}

  ProcessTrees Read(bool is_socket_activated) {
    if (depth_ == 0) return {};
    if (!HasChildrenFile()) ReadParents();
    ProcessTrees trees = ChildrenOf("/proc/" + ReadProcLink("/proc/self"));
    const bool is_port_open = std::ranges::any_of(
        sockets_, [](const auto& socket) { return socket.second == PortUse::kListening; });
    if (is_port_open && !is_socket_activated &&
        std::ranges::none_of(trees, &ProcessTree::HasListener)) {
      AssignPortToUnreadable(&trees);
    }
    return trees;
  }

 private:
  // The kernel has this file only with CONFIG_PROC_CHILDREN.
  static bool HasChildrenFile() { return std::ifstream("/proc/thread-self/children").is_open(); }

  void ReadParents() {
    by_parent_.emplace();
    for (const std::string& path : ListProcDirectory("/proc")) {
      if (!absl::ascii_isdigit(static_cast<unsigned char>(path.back()))) continue;
      (*by_parent_)["/proc/" + ReadProcStatus(path)["PPid:"]].push_back(path);
    }
  }

  ProcessTrees ChildrenOf(const std::string& parent) {
    ProcessTrees children;
    if (by_parent_) {
      // Each entry is used once, so a reused process id cannot cause a cycle.
      for (const std::string& child : std::exchange((*by_parent_)[parent], {})) {
        Add(child, &children);
      }
      return children;
    }
    for (const std::string& thread : ListProcDirectory(parent + "/task")) {
      std::ifstream list(thread + "/children");
      for (std::string child; list >> child;) Add("/proc/" + child, &children);
    }
    return children;
  }

  void Add(const std::string& path, ProcessTrees* trees) {
    ProcStatus status = ReadProcStatus(path);
    if (status.empty() && depth_ == 1) {
      // With hidepid, /proc hides a process that has changed its user or is not dumpable.
      const std::string id = path.substr(path.rfind('/') + 1);
      if (getsid(std::atoi(id.c_str())) >= 0) status = {{"Pid:", id}, {"Name:", "hidden process"}};
    }
    const std::vector<std::string> ids = IdsIn(status);
    if (ids.size() < depth_) return;  // it has just exited
    ProcessTree process{.id = std::atoi(ids[depth_ - 1].c_str()), .name = status["Name:"]};
    if (process.id <= 0) return;
    const auto mask = [&](const char* key) {
      return std::strtoull(status[key].c_str(), nullptr, 16);
    };
    // A process can read a blocked signal from a signalfd. SIGWINCH is ignored by default.
    process.handled = mask("SigCgt:") | mask("SigBlk:");
    process.ignored = (mask("SigIgn:") | ProcessTree::MaskOf(SIGWINCH)) & ~process.handled;
    const pid_t session = getsid(process.id);
    process.is_detached = session != getsid(0) && session != command_;
    process.shares_terminal = getpgid(process.id) == getpgrp();
    const std::string input = ReadProcLink(path + "/fd/0");
    process.reads_pipe = input.starts_with("pipe:") && input != ReadProcLink("/proc/self/fd/0");
    if (!sockets_.empty() && !status["State:"].starts_with('Z')) ReadPortUse(path, &process);
    process.children = ChildrenOf(path);
    trees->push_back(std::move(process));
  }

  void ReadPortUse(const std::string& path, ProcessTree* process) {
    std::error_code error;
    if (std::filesystem::read_symlink(path + "/exe", error).empty() &&
        error == std::errc::permission_denied) {
      unreadable_.insert(process->id);
      return;
    }
    for (const std::string& descriptor : ListProcDirectory(path + "/fd")) {
      const auto socket = sockets_.find(ReadProcLink(descriptor));
      if (socket != sockets_.end()) process->port = std::max(process->port, socket->second);
      if (process->port == PortUse::kListening) return;
    }
  }

  // Without CAP_SYS_PTRACE, the kernel hides the descriptors of a process that has changed its user
  // or has capabilities. If no readable process owns the open port, assume that these do.
  void AssignPortToUnreadable(ProcessTrees* trees) const {
    for (ProcessTree& process : *trees) {
      if (unreadable_.contains(process.id)) process.port = PortUse::kListening;
      AssignPortToUnreadable(&process.children);
    }
  }

  const pid_t command_;
  const std::map<std::string, PortUse> sockets_;
  // More than 1 if /proc belongs to an outer PID namespace, as after `unshare --pid`.
  const size_t depth_ = IdsIn(ReadProcStatus("/proc/self")).size();
  std::set<pid_t> unreadable_;
  std::optional<std::map<std::string, std::vector<std::string>>> by_parent_;  // paths in /proc
};

}  // namespace

bool ProcessTree::Any(const std::function<bool(const ProcessTree&)>& test) const {
  return test(*this) ||
         std::ranges::any_of(children, [&](const ProcessTree& child) { return child.Any(test); });
}

bool ProcessTree::HasListener() const {
  return Any([](const ProcessTree& process) { return process.port == PortUse::kListening; });
}

ProcessTrees ReadChildProcesses(pid_t command, uint16_t port, bool is_socket_activated) {
  return ProcessReader(command, port).Read(is_socket_activated);
}

}  // namespace muster::cli
