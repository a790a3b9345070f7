#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace muster::cli {

// A snapshot of one process and its descendants, with the facts that decide how to stop it.
struct ProcessTree {
  enum class PortUse : uint8_t { kNone, kConnected, kListening };

  static constexpr uint64_t MaskOf(int signal) { return uint64_t{1} << (signal - 1); }
  bool Ignores(int signal) const { return (ignored & MaskOf(signal)) != 0; }
  bool Handles(int signal) const { return (handled & MaskOf(signal)) != 0; }
  // Whether `test` holds for this process or for one of its descendants.
  bool Any(const std::function<bool(const ProcessTree&)>& test) const;
  bool HasListener() const;

  pid_t id = 0;
  std::string name = {};
  PortUse port = PortUse::kNone;  // how the process uses the service's port
  uint64_t ignored = 0;
  uint64_t handled = 0;
  // The process is neither in the session of `muster run` nor in that of the supervised command.
  bool is_detached = false;
  // The process is in the process group of `muster run`, so Ctrl-C reaches it.
  bool shares_terminal = true;
  // The process's standard input is a pipe that the supervised application created.
  bool reads_pipe = false;
  std::vector<ProcessTree> children = {};
};

using ProcessTrees = std::vector<ProcessTree>;

// Reads the children of this process from /proc. Without /proc, the result is empty.
// `is_socket_activated` means that `port` can be open even if no descendant is listening on it.
ProcessTrees ReadChildProcesses(pid_t command, uint16_t port, bool is_socket_activated);

}  // namespace muster::cli
