#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace muster::cli {

// A snapshot of one process and its descendants, read from /proc. `muster run` uses it to decide
// which processes of an application to signal, and in which order.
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
  uint64_t ignored = 0;           // the signals that the process ignores, as bits of MaskOf()
  uint64_t handled = 0;  // the signals that the process catches or blocks, as bits of MaskOf()
  // True if the process has detached like a daemon: it is neither in the POSIX session of
  // `muster run` nor in a session that the supervised command leads.
  bool is_detached = false;
  // The process is in the process group of `muster run`, so Ctrl-C reaches it.
  bool shares_terminal = true;
  // The process's standard input is a pipe that the supervised application created.
  bool reads_pipe = false;
  std::vector<ProcessTree> children = {};
};

using ProcessTrees = std::vector<ProcessTree>;

// Reads the descendants of this process from /proc; without /proc, the result is empty. `command`
// is the supervised process, and `port` is its service's port. `is_socket_activated` means that
// systemd opened the port, so an open port does not prove that a descendant is listening.
ProcessTrees ReadChildProcesses(pid_t command, uint16_t port, bool is_socket_activated);

}  // namespace muster::cli
