#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/time.h"

namespace muster::runtime {

// A peer as the user names it: HOST[:PORT], with an IP address or a DNS name.
struct PeerTarget {
  std::string text;  // as given; of a command only the program, because the rest can be secret
  std::string host;  // the DNS name; empty for an IP address
  uint16_t port = kDefaultPort;
  Address address;      // set for an IP address
  std::string command;  // for the shell; it prints peers. Only ParseSetting() sets it.

  bool is_name() const { return !host.empty(); }

  // For any other text, returns kInvalidArgument with the text and the remedy.
  static absl::StatusOr<PeerTarget> Parse(std::string_view text);
  // Also takes exec:COMMAND. Only for texts from a flag, a variable or the config file.
  static absl::StatusOr<PeerTarget> ParseSetting(std::string_view text);
  // Whether the text is exec:COMMAND. "exec:7946" is a host with a port.
  static bool IsCommand(std::string_view text);
};

// The output of such a command.
struct PrintedPeers {
  static constexpr Duration kTimeMax = Duration::Seconds(30);  // of the command
  static constexpr size_t kBytesMax = size_t{1} << 20;
  // Further peers are left out: one that answers is enough.
  static constexpr size_t kPeersMax = 1024;
  static constexpr size_t kNamesMax = 64;

  std::vector<PeerTarget> peers;  // without commands and duplicates
  Error problem;                  // the first line that was skipped, or that there is no peer

  static PrintedPeers Read(std::string_view output);
  // For a command that did not end well, such as "exit code 3".
  static PrintedPeers Failed(std::string how, int exit_code = 0);
};

// The text on one line, with printable ASCII only.
std::string PlainLine(std::string_view text);

}  // namespace muster::runtime
