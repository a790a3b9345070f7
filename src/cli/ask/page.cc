#include <string>
#include <string_view>

#include "src/api/schema/schema.h"
#include "src/base/error_codes.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr std::string_view kSocket = "unix:";
constexpr char kLocalPage[] = "http://localhost:8080/";

// An agent that listens on all addresses names none. A browser needs one.
std::string WithHost(std::string url, const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  for (const std::string any : {"//0.0.0.0:", "//[::]:"}) {
    const size_t at = url.find(any);
    if (at != std::string::npos) url.replace(at, any.size(), "//" + host + ":");
  }
  return url + "/";
}

Outcome RunPage(Context& context) {
  const auto status = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (!status.ok()) return status.failure();
  Output& output = context.output;
  std::string url;
  for (const std::string& each : status->api) {
    if (each.starts_with(kSocket)) continue;
    url = WithHost(each, status->address);
    // Loopback clients need no token by default. A certificate is rarely valid for that address.
    const std::string local =
        WithHost(each, each.starts_with("http://[") ? "[::1]:" : "127.0.0.1:");
    if (local != url && each.starts_with("http:")) {
      output.Talk("On the agent's host, open " + TerminalSafe(local) + "\nOn other hosts, open:");
    }
  }
  if (!url.empty()) output.DataLine(TerminalSafe(url));
  if (!status->read_socket) {
    if (!url.empty()) return ExitCode::kOk;
    return Failure{errors::kConflict, "this agent has no read-only socket",
                   "it runs an older version, or the path of its socket is too long",
                   "start the agent with --http 127.0.0.1:7980"};
  }
  const std::string tunnel =
      TerminalSafe("ssh -N -L 8080:" + *status->read_socket + " " + context.process.Login());
  const std::string elsewhere =
      std::string("If the browser is on another computer, run this command there, then open ") +
      kLocalPage;
  if (url.empty()) {
    output.Talk(
        "To use a browser on this machine, start the agent with --http 127.0.0.1:7980, or add\n"
        "http = \"127.0.0.1:7980\" to its config file and run 'muster restart'.\n"
        "Then open http://127.0.0.1:7980/");
    output.Talk(elsewhere);
    output.DataLine(tunnel);
  } else {
    output.Talk(elsewhere + "\n  " + tunnel);
  }
  output.Talk(
      "Every user of that computer can then read members, tags and events, but cannot change "
      "anything.");
  return ExitCode::kOk;
}

const CommandText kPageText = {
    "page", "", "show how to open the web UI in a browser",
    R"(  muster page
)",
    R"(Every agent serves a web UI that shows current problems, services, members and their history.

If the agent listens on TCP (--http), this command prints the URL of the web UI. Otherwise it shows
how to enable that. For a browser on another computer, it prints an 'ssh' command that opens a
tunnel.

Through the tunnel, every user of that computer can read all of the agent's data, but cannot change
anything.
)"};

}  // namespace

CommandDef PageCommand() { return {kPageText, RunPage}; }

}  // namespace muster::cli
