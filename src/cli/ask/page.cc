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
    if (!each.starts_with(kSocket)) url = WithHost(each, status->address);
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
  if (url.empty()) {
    output.DataLine(tunnel);
    output.Talk(std::string("Run this where your browser is, and open ") + kLocalPage);
  } else {
    output.Talk("If the browser is on another computer, run this there, and open " +
                std::string(kLocalPage) + "\n  " + tunnel);
  }
  output.Talk(
      "Every user of that computer can then read members, tags and events, but change nothing.");
  return ExitCode::kOk;
}

const CommandText kPageText = {
    "page", "", "print how to open the cluster in a browser",
    R"(  muster page
)",
    R"(The page says what is wrong, and shows the timeline of each member. Every agent serves it.

If the agent listens on TCP (--http), this prints the address of the page. Otherwise it prints an
'ssh' command. Run that on the computer where your browser is.

Through that tunnel, every user of that computer can read everything that the agent knows. Nobody
can change anything.
)"};

}  // namespace

CommandDef PageCommand() { return {kPageText, RunPage}; }

}  // namespace muster::cli
