#include "src/cli/ask/send_lines.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/shared_limits.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/base/user_event.h"
#include "src/base/user_text.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr char kBatchPath[] = "/v1/user-events/batch";
constexpr size_t kInputBytesAtOnce = size_t{256} * 1024;
// An upper bound on the JSON that surrounds the events in a request body.
constexpr size_t kBatchFrameBytes = 16;
// Well above the 10 s for which one slow member can block the sending agent.
constexpr Duration kGiveUpAfter = Duration::Seconds(60);
constexpr Duration kPauseWhenRefused = Duration::Millis(100);

class LineSender {
 public:
  LineSender(Context& context, const SendLinesOptions& order) : context_(context), order_(order) {}

  Outcome Run() {
    std::string input;
    for (bool is_end = false; !is_end && context_.output.data_written();) {
      const std::string more = context_.process.ReadSomeInput(kInputBytesAtOnce);
      is_end = more.empty();
      input += more;
      const std::optional<Failure> bad_line = TakeLines(&input, is_end);
      if (const std::optional<Failure> failure = SendWaiting()) return AtNextLine(*failure);
      if (bad_line) return AtNextLine(*bad_line);
    }
    if (!context_.output.data_written()) return ExitCode::kError;
    if (sent_ == 0) context_.output.Talk("warning: standard input is empty, so nothing was sent");
    return ExitCode::kOk;
  }

 private:
  // Moves complete lines from `*input` to `waiting_`, and stops at the first invalid line.
  std::optional<Failure> TakeLines(std::string* input, bool is_end) {
    std::string_view rest = *input;
    // An incomplete line may exceed the limit by a byte order mark and a CR, which --text removes.
    constexpr size_t kOpenLineBytesMax = UserEvent::kPayloadBytesMax + 4;
    while (!rest.empty()) {
      const size_t size = std::min(rest.find('\n'), rest.size());
      if (size == rest.size() && !is_end && size <= kOpenLineBytesMax) break;
      if (std::optional<Failure> failure = TakeLine(rest.substr(0, size))) return failure;
      rest.remove_prefix(std::min(size + 1, rest.size()));
    }
    input->erase(0, input->size() - rest.size());
    return std::nullopt;
  }

  std::optional<Failure> TakeLine(std::string_view line) {
    if (sent_ + waiting_.size() == 0) {
      if (std::optional<Failure> failure = LookAtStart(&line)) return failure;
    }
    if (order_.is_text && line.ends_with('\r')) line.remove_suffix(1);
    if (line.size() > UserEvent::kPayloadBytesMax) {
      return Failure{errors::kPayloadTooLarge, "the line is too long",
                     absl::StrCat("the limit is ", UserEvent::kPayloadBytesMax, " bytes"),
                     "store the data elsewhere, and send its location"};
    }
    api::BatchEvent event;
    event.name = order_.name;
    if (!order_.key.empty()) event.key = order_.key;
    if (IsUtf8(line)) {
      event.payload = std::string(line);
    } else {
      event.payload_base64 = absl::Base64Escape(ToAbsl(line));
    }
    waiting_.push_back(BodyOf(std::move(event)));
    return std::nullopt;
  }

  // Detects the input's encoding and line endings from its first line.
  std::optional<Failure> LookAtStart(std::string_view* line) {
    const absl::StatusOr<std::string_view> text = UserText(*line);
    const bool is_utf16 = line->starts_with("\xff\xfe") || line->starts_with("\xfe\xff");
    if (!text.ok() && (order_.is_text || is_utf16)) {
      return Failure(ExitCode::kUsage, Error::Of(text.status()).During("cannot read the lines"));
    }
    if (order_.is_text) {
      *line = *text;
    } else if (text.ok() && (text->size() != line->size() || line->ends_with('\r'))) {
      context_.output.Talk(
          "warning: the input has a byte order mark or CRLF, which are sent unchanged; --text "
          "removes "
          "them");
    }
    return std::nullopt;
  }

  std::string NextBody() const {
    std::string events;
    for (size_t i = 0; i < std::min(waiting_.size(), api::kBatchEventsMax); ++i) {
      if (events.size() + waiting_[i].size() + kBatchFrameBytes > api::kBodyBytesMax) break;
      absl::StrAppend(&events, i == 0 ? "" : ",", waiting_[i]);
    }
    return absl::StrCat(R"({"events":[)", events, "]}");
  }

  std::optional<Failure> SendWaiting() {
    TimePoint progress_at = context_.clock.Now();
    while (!waiting_.empty()) {
      std::string answered;
      const Result<api::Response> response =
          CallKeepingBody(context_, "POST", kBatchPath, NextBody(), &answered);
      const auto answer = api::ReadAnswer<api::BatchAnswer>(answered);
      is_open_ = answered.empty();
      const size_t taken = answer ? std::min(answer->ids.size(), waiting_.size()) : 0;
      for (size_t i = 0; i < taken; ++i) Print(answer->ids[i]);
      if (taken > 0) progress_at = context_.clock.Now();
      if (response.ok() && taken == 0) return StrangeAnswer(context_, kBatchPath);
      if (response.ok()) continue;
      const Failure& failure = response.failure();
      if (!failure.Is(errors::kSendingTooFast) || context_.clock.Now() - progress_at > kGiveUpAfter)
        return failure;
      context_.clock.Pause(kPauseWhenRefused);
    }
    return std::nullopt;
  }

  void Print(const std::string& id) {
    waiting_.pop_front();
    ++sent_;
    Output& output = context_.output;
    const bool is_json = output.format() == Format::kJson || output.format() == Format::kJsonl;
    output.DataLine(is_json ? api::DumpJson({{"id", id}}) : TerminalSafe(id));
  }

  Failure AtNextLine(Failure failure) const {
    absl::StrAppend(
        &failure.fact, failure.fact.empty() ? "" : "; ", "line ", sent_ + 1,
        is_open_ ? " and later lines may not have been sent" : " and later lines were not sent");
    return failure;
  }

  Context& context_;
  const SendLinesOptions& order_;
  std::deque<std::string> waiting_;  // the unsent events, as JSON
  size_t sent_ = 0;
  bool is_open_ = false;  // the last request got no response, so its outcome is unknown
};

}  // namespace

Outcome SendLines(Context& context, const SendLinesOptions& order) {
  return LineSender(context, order).Run();
}

}  // namespace muster::cli
