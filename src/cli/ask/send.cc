#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/shared_limits.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/base/user_event.h"
#include "src/base/user_text.h"
#include "src/cli/ask/commands.h"
#include "src/cli/ask/send_lines.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/common/user_file.h"

namespace muster::cli {
namespace {

struct SendOptions {
  std::string name;
  std::string payload;  // "-": standard input
  std::string key;
  bool retain = false;
  std::string wait;        // all, 3, 90%
  bool is_text = false;    // of standard input
  bool has_lines = false;  // each is an event
};

// How long members have for their receipts, without --timeout.
constexpr Duration kReceiptsFor = Duration::Seconds(5);
// An error lists at most this many members by name.
constexpr size_t kNamesMax = 20;
// An input that is too large is read so far, to name its size.
constexpr size_t kCountedBytesMax = size_t{256} << 20;

// "received by 31 of 32; not by: web-7 (suspect)".
std::string FormatReceipts(const api::SendAnswer& answer) {
  std::string text = "received by " + std::to_string(answer.received.value_or(0)) + " of " +
                     std::to_string(answer.expected.value_or(0));
  const std::vector<api::MemberStatus> missing =
      answer.missing.value_or(std::vector<api::MemberStatus>());
  for (size_t i = 0; i < std::min(missing.size(), kNamesMax); ++i) {
    const api::MemberStatus& member = missing[i];
    text += (i == 0 ? "; not confirmed by: " : ", ") +
            (member.name.empty() ? member.id : member.name) + " (" + member.status + ")";
  }
  if (missing.size() <= kNamesMax) return text;
  return text + " and " + Counted(static_cast<int64_t>(missing.size() - kNamesMax), "other");
}

// "; 2 failed members get it when they return: n4, n5".
std::string FormatAbsent(const api::SendAnswer& answer) {
  const size_t count = answer.absent ? answer.absent->size() : 0;
  if (count == 0) return "";
  std::string text = "; " + Counted(static_cast<int64_t>(count), "failed member") +
                     " will receive it after recovering";
  for (size_t i = 0; i < std::min(count, kNamesMax); ++i)
    text += (i == 0 ? ": " : ", ") + (*answer.absent)[i].name;
  return count > kNamesMax ? text + " ..." : text;
}

// `size`: a number of bytes, or "more than" one.
Failure TooLarge(const SendOptions& options, const std::string& size, bool fits_a_value) {
  const std::string max = std::to_string(UserEvent::PayloadBytesMax(options.retain));
  return {errors::kPayloadTooLarge, "the payload has " + size + " bytes",
          "the limit is " + max + " bytes",
          fits_a_value ? "a retained value can be up to 1 MiB: add --key KEY --retain"
                       : "store the data elsewhere, and send its location"};
}

Failure TooLarge(const SendOptions& options, size_t size) {
  return TooLarge(options, std::to_string(size), size <= UserEvent::kValueBytesMax);
}

// Counts the rest of an input of which `size` bytes are read. It can be endless.
Failure CountRest(Context& context, const SendOptions& options, size_t size) {
  while (size <= kCountedBytesMax) {
    const size_t more = context.process.ReadInput(UserEvent::kValueBytesMax).size();
    size += more;
    if (more < UserEvent::kValueBytesMax && size <= kCountedBytesMax)
      return TooLarge(options, size);
  }
  return TooLarge(options, "more than " + std::to_string(kCountedBytesMax), false);
}

Result<std::string> ReadPayload(Context& context, const SendOptions& options) {
  if (options.payload != "-") return options.payload;
  // A text shrinks at most to a half.
  const size_t bytes_max = 2 * UserEvent::kValueBytesMax + 8;
  std::string bytes = context.process.ReadInput(bytes_max + 1);
  if (bytes.size() > bytes_max) return CountRest(context, options, bytes.size());
  const absl::StatusOr<std::string_view> text = UserText(bytes);
  if (!options.is_text) {
    if (!text.ok() && (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff"))) {
      context.output.Talk("warning: the payload looks like UTF-16, and is sent unchanged");
    } else if (text.ok() && text->size() != bytes.size()) {
      context.output.Talk("warning: the payload begins with a byte order mark; --text removes it");
    }
    return bytes;
  }
  if (!text.ok()) {
    return Failure(ExitCode::kUsage,
                   Error::Of(text.status()).During("cannot read the payload as text"));
  }
  std::string plain = absl::StrReplaceAll(ToAbsl(*text), {{"\r\n", "\n"}});
  if (plain.ends_with('\n')) plain.pop_back();
  return plain;
}

std::optional<Failure> CheckLines(const SendOptions& options) {
  if (options.payload != "-")
    return Failure{errors::kBadUsage, "--lines reads standard input", "the payload must be '-'",
                   "muster send " + options.name + " - --lines < FILE"};
  if (options.retain)
    return Failure{errors::kBadUsage, "--lines and --retain cannot be used together",
                   "each line would replace the one before",
                   "omit --lines to retain the entire input"};
  if (!options.wait.empty())
    return Failure{errors::kBadUsage, "--lines and --wait cannot be used together",
                   "--wait can only wait for a single event", "omit --wait"};
  return std::nullopt;
}

std::optional<Failure> CheckSend(const SendOptions& options) {
  if (IsEventName(options.name)) return options.has_lines ? CheckLines(options) : std::nullopt;
  return Failure{errors::kBadEvent, "bad event name '" + options.name + "'",
                 "it must consist of 1 to 64 letters, digits or -._:/",
                 "muster send cache.drop '{\"id\": 7}'"};
}

// An empty input is often the output of a command that has failed.
void TellOfRemoval(Output& output, const SendOptions& options) {
  const std::string removes = "this event removes the value '" + options.name + "' with the key '" +
                              TerminalSafe(options.key) + "' on all members";
  output.Talk(options.payload == "-" ? "warning: standard input is empty, so " + removes +
                                           "; if that was a mistake, send the value again"
                                     : "the payload is empty, so " + removes);
}

// After a change of the cluster's name, the agent rejects events while it checks a new member. That
// takes one round trip, so it must not fail a send that follows a join.
Result<Answer<api::SendAnswer>> PostEvent(Context& context, const std::string& body,
                                          Duration longest) {
  constexpr Duration kRetryFor = Duration::Seconds(2);
  constexpr Duration kRetryEvery = Duration::Millis(50);
  const TimePoint end = context.clock.Now() + std::min(kRetryFor, context.timeout / 2);
  while (true) {
    auto answer = Ask<api::SendAnswer>(context, "POST", "/v1/user-events", body, longest);
    if (answer.ok() || !answer.failure().Is(errors::kSendingTooFast) ||
        context.clock.Now() >= end) {
      return answer;
    }
    context.clock.Pause(kRetryEvery);
  }
}

Outcome RunSend(Context& context, const SendOptions& options) {
  if (options.has_lines) return SendLines(context, {options.name, options.key, options.is_text});
  api::SendRequest request;
  request.name = options.name;
  Result<std::string> payload = ReadPayload(context, options);
  if (!payload.ok()) return payload.failure();
  if (payload->size() > UserEvent::PayloadBytesMax(options.retain)) {
    return TooLarge(options, payload->size());
  }
  const bool is_removal = options.retain && payload->empty();
  if (!IsUtf8(*payload)) {
    request.payload_base64 = absl::Base64Escape(*payload);
  } else if (!payload->empty()) {
    request.payload = *std::move(payload);
  }
  if (!options.key.empty()) request.key = options.key;
  if (options.retain) request.retain = true;
  Duration longest = context.timeout;
  if (!options.wait.empty()) {
    const Duration patience = std::min(context.TimeoutOr(kReceiptsFor), api::kWaitMax);
    request.wait = options.wait;
    request.timeout = std::to_string(patience.millis_ceil()) + "ms";
    longest = patience + Duration::Seconds(5);  // the agent answers at the end of `patience`
  }
  const auto answer = PostEvent(context, BodyOf(std::move(request)), longest);
  if (!answer.ok()) return answer.failure();
  PrintAnswer(context.output, answer->body, answer->id,
              [&] { context.output.DataLine(TerminalSafe(answer->id)); });
  if (is_removal) TellOfRemoval(context.output, options);
  if (!answer->enough) return ExitCode::kOk;
  const std::string receipts = FormatReceipts(*answer) + FormatAbsent(*answer);
  if (!*answer->enough && answer->received.value_or(0) == answer->expected.value_or(0)) {
    return Failure{errors::kNoReceipts, receipts, "no more members are up",
                   "use --wait all, or a lower number"};
  }
  if (!*answer->enough) {
    return Failure{
        errors::kNoReceipts, receipts,
        "a member that has not confirmed the event may already have it, or may receive it later",
        "use a longer --timeout; 'muster reachability' lists broken links, and 'muster "
        "doctor' tests the network"};
  }
  context.output.Talk(TerminalSafe(receipts));
  return ExitCode::kOk;
}

const CommandText kSendText = {
    "send", "NAME [PAYLOAD|-]", "send an event to all members",
    R"(  muster send cache.drop user:7
  muster send deploy '{"version": "1.4"}' --wait all --timeout 5s
  muster send logo - < logo.png                       the payload comes from standard input
  muster send cache.drop - --lines < keys.txt         one event for each line
  muster send config on --key dark-mode --retain      store it on all members, also on new ones
  muster send config --key dark-mode --retain         an empty payload removes it
  muster send config - --key api --retain < api.json  store an entire file
)",
    R"(Prints the id of the event, which is the same on every member. Applications on the other
hosts receive the event with 'muster events --type user'.

NAME consists of 1 to 64 letters, digits or the characters -._:/ only. PAYLOAD is limited to 64 KiB,
or to 1 MiB with --retain if all members run 0.8.0 or later. Retained values are limited to 16 MiB
in total.

Standard input is sent byte for byte, including the newline that 'echo' adds. With --text, a byte
order mark and the final newline are removed, and CRLF is converted to LF.

With --lines, each line is sent as an event, without its newline, as soon as it is read. The command
prints one id for each event, and pauses while the cluster cannot accept more. If it fails, the
error names the first line that was not sent.

--wait requests a confirmation from the members that are currently up, including this one. The
command prints how many have confirmed the event, and which have not. If too few have confirmed it
after --timeout (default: 5s), the exit code is 4. The remaining members still receive the event
when they respond again.
)"};

}  // namespace

CommandDef SendCommand() {
  const auto values = std::make_shared<SendOptions>();
  return {
      kSendText,
      values,
      {Required("NAME", &values->name),
       {"PAYLOAD", "", "", &values->payload},
       {"--key", "KEY",
        "event key; the event replaces any unread earlier event with the same name and key",
        &values->key},
       {"--retain", "", "store the latest event for --key on all members", &values->retain},
       {"--wait", "MEMBERS",
        "wait until this many members have the event: all, a number, or a percentage such as 90%",
        &values->wait},
       {"--text", "", "read standard input as a text file, not as bytes", &values->is_text},
       {"--lines", "", "send each line of standard input as an event, in order",
        &values->has_lines}},
      RunSend,
      CheckSend};
}

}  // namespace muster::cli
