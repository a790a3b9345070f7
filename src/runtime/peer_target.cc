#include "src/runtime/peer_target.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/base/user_text.h"

namespace muster::runtime {
namespace {

constexpr size_t kDnsNameBytesMax = 253;  // RFC 1035
constexpr std::string_view kCommandPrefix = "exec:";
constexpr size_t kQuotedBytesMax = 60;

absl::Status Malformed(std::string_view text, std::string_view why) {
  return Error(errors::kBadAddress,
               absl::StrCat("'", ToAbsl(text), "' is not HOST or HOST:PORT: ", ToAbsl(why)));
}

bool IsNameCharacter(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '.' || c == '_';
}

// "10.0.0.300" or "10.0.0.1.2": the user meant an address. No DNS name has only digits and dots.
bool LooksNumeric(std::string_view host) {
  return host.find_first_not_of("0123456789.") == std::string_view::npos;
}

// "exec:aws ..." for a command that begins with `aws`.
std::string ShowCommand(std::string_view command) {
  const auto end = std::find_if_not(command.begin(), command.end(),
                                    [](char c) { return IsNameCharacter(c) || c == '/'; });
  const std::string program(command.begin(), end);
  if (end == command.end()) return "exec:" + program;
  return *end == ' ' ? "exec:" + program + " ..." : "exec:...";
}

// The peers on one line of a command's output. Nullopt: the line has something else.
std::optional<std::vector<PeerTarget>> ReadPeerLine(std::string_view line) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(ToAbsl(line), absl::ByAnyChar(" \t,"), absl::SkipEmpty());
  std::vector<PeerTarget> peers;
  for (const absl::string_view word : words) {
    // What aws, jq and kubectl print for a host without an address.
    if (word == "None" || word == "null" || word == "<none>") continue;
    absl::StatusOr<PeerTarget> peer = PeerTarget::Parse(ToStd(word));
    // The words of a sentence are no host names.
    const bool is_prose = words.size() > 1 && word.find_first_of(".:") == word.npos;
    if (!peer.ok() || is_prose) return std::nullopt;
    peers.push_back(*std::move(peer));
  }
  return peers;
}

Error StrangeLine(const UserLine& line) {
  const bool is_json = line.text == "[" || line.text.find_first_of("{\"") != std::string::npos;
  return {errors::kJoinCommandOutput,
          absl::StrCat("line ", line.number, " of its output is not HOST[:PORT]: '",
                       PlainLine(line.text.substr(0, kQuotedBytesMax)), "'"),
          is_json ? "make the command print plain addresses, not JSON: for a list of strings, add "
                    "| jq -r '.[]'"
                  : "make the command print only addresses, one per line"};
}

}  // namespace

std::string PlainLine(std::string_view text) {
  std::string line(text);
  absl::RemoveExtraAsciiWhitespace(&line);
  for (char& c : line) {
    const auto byte = static_cast<unsigned char>(c);
    if (!absl::ascii_isgraph(byte)) c = absl::ascii_isspace(byte) ? ' ' : '?';
  }
  return line;
}

[[gnu::cold]] PrintedPeers PrintedPeers::Read(std::string_view output) {
  PrintedPeers printed;
  std::set<std::string> seen;
  size_t names = 0;
  for (const UserLine& line : ContentLines(output)) {
    if (printed.peers.size() == kPeersMax) break;
    std::optional<std::vector<PeerTarget>> peers = ReadPeerLine(WithoutComment(line.text));
    if (!peers) {
      if (printed.problem.ok()) printed.problem = StrangeLine(line);
      continue;
    }
    for (PeerTarget& peer : *peers) {
      if (printed.peers.size() == kPeersMax || !seen.insert(peer.text).second) continue;
      if (!peer.is_name() || ++names <= kNamesMax) printed.peers.push_back(std::move(peer));
    }
  }
  if (printed.peers.empty() && printed.problem.ok()) {
    printed.problem = {errors::kJoinCommandOutput, "it printed no address",
                       "start the other hosts, or correct the filter of the command"};
  }
  return printed;
}

PrintedPeers PrintedPeers::Failed(std::string how, int exit_code) {
  constexpr int kShellFoundNoProgram = 127;
  return {
      {},
      {errors::kJoinCommandFailed, std::move(how),
       exit_code == kShellFoundNoProgram
           ? "install its program, or correct the path"
           : "run the command manually, as the same user: it must print addresses, one per line"}};
}

bool PeerTarget::IsCommand(std::string_view text) {
  return text.starts_with(kCommandPrefix) &&
         text.find_first_not_of("0123456789", kCommandPrefix.size()) != std::string_view::npos;
}

[[gnu::cold]] absl::StatusOr<PeerTarget> PeerTarget::ParseSetting(std::string_view text) {
  if (!IsCommand(text) && text != kCommandPrefix) return Parse(text);
  PeerTarget target;
  target.command = ToStd(absl::StripAsciiWhitespace(ToAbsl(text.substr(kCommandPrefix.size()))));
  if (target.command.empty())
    return Error(errors::kBadAddress, "no command follows 'exec:'",
                 "write a command that prints addresses, such as 'exec:cat /etc/peers'");
  target.text = ShowCommand(target.command);
  return target;
}

[[gnu::cold]] absl::StatusOr<PeerTarget> PeerTarget::Parse(std::string_view text) {
  if (IsCommand(text)) {
    return Malformed(ShowCommand(text.substr(kCommandPrefix.size())),
                     "only --join and 'muster join' can run a command");
  }
  if (text.find(',') != std::string_view::npos) {
    return Malformed(text, "each peer must be a separate value, without commas");
  }
  if (text.find('/') != std::string_view::npos) {
    return Malformed(text, "a URL or a network range is not allowed here");
  }
  PeerTarget target;
  target.text = text;
  if (absl::StatusOr<Address> address = Address::Parse(text); address.ok()) {
    target.address = *address;
    target.port = address->port();
    if (target.address.is_unspecified()) {
      return Malformed(text, "use an address that other hosts can reach");
    }
    return target;
  } else if (text.find_first_of("[]") != std::string_view::npos ||
             std::count(text.begin(), text.end(), ':') > 1 ||
             LooksNumeric(text.substr(0, text.find(':')))) {
    return address.status();
  }
  const size_t colon = text.find(':');
  target.host = text.substr(0, colon);
  if (colon != std::string_view::npos) {
    const std::string_view port = text.substr(colon + 1);
    const char* end = port.data() + port.size();
    const auto [parsed, error] = std::from_chars(port.data(), end, target.port);
    if (error != std::errc() || parsed != end || target.port == 0) {
      return Malformed(text, "the port must be a number from 1 to 65535");
    }
  }
  if (target.host.size() > kDnsNameBytesMax) {
    return Malformed(text, "a DNS name has at most 253 characters");
  }
  if (!std::all_of(target.host.begin(), target.host.end(), IsNameCharacter) ||
      target.host.front() == '-' || target.host.front() == '.') {
    return Malformed(text, "a DNS name consists of letters, digits, '-', '_' and '.'");
  }
  return target;
}

}  // namespace muster::runtime
