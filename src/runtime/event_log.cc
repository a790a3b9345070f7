#include "src/runtime/event_log.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "src/base/secret_text.h"
#include "src/base/strings.h"
#include "src/base/time.h"
#include "src/runtime/programs/descriptors.h"
#include "src/wire/codec.h"

namespace muster::runtime {
namespace {

using core::Event;
using core::EventType;

constexpr size_t kTriedShown = 8;

bool IsPlain(std::string_view value) {
  return !value.empty() && std::all_of(value.begin(), value.end(), [](char c) {
    return c > ' ' && c < 0x7f && c != '"' && c != '\\' && c != '=';
  });
}

void AppendQuoted(std::string_view value, std::string* out) {
  *out += '"';
  for (const char c : value) {
    if (c == '"' || c == '\\') {
      *out += '\\';
      *out += c;
    } else if (c == '\n') {
      *out += "\\n";
    } else if (static_cast<unsigned char>(c) < ' ' || static_cast<unsigned char>(c) >= 0x7f) {
      absl::StrAppend(out, "\\x", absl::Hex(static_cast<unsigned char>(c), absl::kZeroPad2));
    } else {
      *out += c;
    }
  }
  *out += '"';
}

// Removes a quoted value from the front of `*text`. False if it has no end.
bool TakeQuoted(std::string_view* text, std::string* value) {
  for (size_t i = 1; i < text->size(); ++i) {
    const char c = (*text)[i];
    if (c == '"') {
      text->remove_prefix(i + 1);
      return true;
    }
    if (c != '\\') {
      *value += c;
      continue;
    }
    if (++i == text->size()) return false;
    if ((*text)[i] == 'n') {
      *value += '\n';
    } else if ((*text)[i] == 'x' && i + 2 < text->size()) {
      *value += absl::HexStringToBytes(ToAbsl(text->substr(i + 1, 2)));
      i += 2;
    } else {
      *value += (*text)[i];
    }
  }
  return false;
}

// Adds the change of a member's state, its reason and its author.
void AddChange(const Event& event, LogLine* line) {
  if (event.from != event.to) line->Add("from", wire::StateName(event.from));
  line->Add("to", wire::StateName(event.to));
  line->Add("incarnation", event.incarnation.ToString());
  if (event.reason != wire::Reason::kNone) line->Add("reason", wire::ReasonText(event.reason));
  if (event.by != 0) {
    char accuser[9];
    std::snprintf(accuser, sizeof accuser, "%08x", event.by);
    line->Add("by", accuser);
  }
  line->Add("version", event.version);
}

bool IsMemberChange(EventType type) {
  return (type >= EventType::kMemberJoined && type <= EventType::kMemberReaped) ||
         type == EventType::kVerdictHeld || type == EventType::kMemberAway;
}

LogSink* log_sink = nullptr;

bool IsWanted(LogLevel level) {
  return level != LogLevel::kNone && log_sink != nullptr && log_sink->Wants(level);
}

}  // namespace

LogLine& LogLine::Add(std::string_view key, std::string_view value) {
  if (!text_.empty()) text_ += ' ';
  text_ += key;
  text_ += '=';
  // A name can look random, but the whole cluster knows it.
  const std::string shown = key == "member" ? std::string(value) : HideSecrets(value);
  if (IsPlain(shown)) {
    text_ += shown;
  } else {
    AppendQuoted(shown, &text_);
  }
  return *this;
}

LogLine& LogLine::Add(std::string_view key, uint64_t value) {
  const absl::AlphaNum digits(value);
  return Add(key, ToStd(digits.Piece()));
}

std::optional<std::vector<std::pair<std::string, std::string>>> ReadLogLine(std::string_view text) {
  std::vector<std::pair<std::string, std::string>> fields;
  do {
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos || !IsPlain(text.substr(0, equals))) return std::nullopt;
    std::string& value = fields.emplace_back(text.substr(0, equals), "").second;
    text.remove_prefix(equals + 1);
    if (text.starts_with('"')) {
      if (!TakeQuoted(&text, &value)) return std::nullopt;
    } else {
      value = text.substr(0, text.find(' '));
      if (!IsPlain(value)) return std::nullopt;
      text.remove_prefix(value.size());
    }
    if (text.empty()) return fields;
    if (!text.starts_with(' ')) return std::nullopt;
    text.remove_prefix(1);
  } while (true);
}

LogLevel EventLogLevel(const Event& event) {
  switch (event.type) {
    case EventType::kJoinTried:
    case EventType::kSeedsWanted:
    case EventType::kIsolationLasts:
    case EventType::kPingDone:
      return LogLevel::kNone;
    case EventType::kVerdictHeld:
      return LogLevel::kDebug;
    case EventType::kAgreement:
      return event.value == 0 ? LogLevel::kWarning : LogLevel::kInfo;
    case EventType::kMemberFailed:
    case EventType::kConflict:
    case EventType::kClusterMerged:
    case EventType::kStopConflict:
    case EventType::kStopRefused:
    case EventType::kStopEvicted:
      return LogLevel::kWarning;
    case EventType::kSelfIsolated:
    case EventType::kSelfProbation:
      return event.value != 0 ? LogLevel::kWarning : LogLevel::kInfo;
    default:
      return LogLevel::kInfo;
  }
}

std::string FormatEvent(const Event& event) {
  LogLine line;
  line.Add("event", core::EventTypeName(event.type));
  if (event.record) line.Add("member", event.record->attributes.name);
  if (!event.member.is_zero()) line.Add("id", event.member.ToHex());
  if (event.address.is_set()) {
    line.Add("address", event.address.ToString());
  } else if (event.record && event.record->attributes.address.is_set()) {
    line.Add("address", event.record->attributes.address.ToString());
  }
  if (IsMemberChange(event.type)) AddChange(event, &line);
  switch (event.type) {
    case EventType::kSelfHealth:
    case EventType::kSelfIsolated:
    case EventType::kSelfProbation:
    case EventType::kJoinTried:
    case EventType::kPingDone:
      line.Add("value", event.value);
      break;
    case EventType::kAgreement:
      line.Add("agreeing", event.value != 0 ? "true" : "false");
      break;
    case EventType::kRefutedSelf:
      line.Add("incarnation", Incarnation::FromRaw(event.value).ToString());
      break;
    case EventType::kEpochRaised:
      line.Add("epoch", event.value);
      break;
    case EventType::kLeaveDone:
      line.Add("asked", event.asked).Add("confirmed", event.value);
      break;
    default:
      break;
  }
  if (event.elapsed > Duration::Zero()) line.Add("elapsed", FormatDuration(event.elapsed));
  if (!event.detail.empty()) line.Add("detail", event.detail);
  return line.text();
}

std::string FormatJoinFailure(const std::vector<std::string>& tried, std::string_view error) {
  std::string list;
  for (size_t i = 0; i < std::min(tried.size(), kTriedShown); ++i) {
    absl::StrAppend(&list, i == 0 ? "" : ",", tried[i]);
  }
  if (tried.size() > kTriedShown) {
    absl::StrAppend(&list, ",and ", tried.size() - kTriedShown, " more");
  }
  return LogLine().Add("event", "join.failed").Add("tried", list).Add("error", error).text();
}

std::string FormatStranger(const Address& address, uint64_t count, std::string_view why) {
  return LogLine()
      .Add("event", "stranger")
      .Add("address", address.port() == 0 ? address.IpToString() : address.ToString())
      .Add("count", count)
      .Add("why", why)
      .text();
}

void LogStranger(const Address& address, uint64_t count, std::string_view why) {
  LogWarning(FormatStranger(address, count, why));
}

void SetLogSink(LogSink* sink) {
  log_sink = sink;
  SetUnreadPipeLog([](const char* detail) { LogWarning(DetailLine("job.output_closed", detail)); });
}

void Log(LogLevel level, std::string_view line) {
  if (IsWanted(level)) log_sink->Write(level, line);
}

void LogEvent(const Event& event) {
  const LogLevel level = EventLogLevel(event);
  if (!IsWanted(level)) return;
  log_sink->Write(level,
                  std::string(level == LogLevel::kDebug ? kDebugLine : "") + FormatEvent(event));
}

void EventLogger::Log(TimePoint at, const Event& event) {
  if (event.type != EventType::kMemberJoined) return LogEvent(event);
  if (at >= until_) {
    until_ = at + kWithin;
    joins_ = 0;
  }
  if (++joins_ <= kJoinsMax) return LogEvent(event);
  if (joins_ > kJoinsMax + 1) return;
  LogInfo(
      DetailLine("members.joined",
                 absl::StrCat("more than ", kJoinsMax,
                              " members joined simultaneously; the rest of them are not logged")));
}

void JoinWatch::Check() {
  if (timer_.is_active()) return;
  const std::string line = failure_();
  if (line.empty()) return;
  LogWarning(line);
  timer_.Start(kEveryMs, [this] { Check(); });
}

}  // namespace muster::runtime
