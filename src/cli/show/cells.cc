#include "src/cli/show/cells.h"

#include <cstdio>
#include <ctime>
#include <optional>

#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "src/base/error_codes.h"
#include "src/base/older_errors.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {

Paint PaintOfStatus(const std::string& status) {
  if (status == "alive") return Paint::kGood;
  if (status == "suspect" || status == "away") return Paint::kWarning;
  if (status == "failed") return Paint::kBad;
  return Paint::kFaint;
}

std::string FormatStatus(const api::MemberAnswer& member) {
  const std::string status = TerminalSafe(member.status);
  return member.away_until ? status + " until " + FormatTimeOfDay(*member.away_until) : status;
}

std::string FormatRtt(const api::MemberAnswer& member) {
  return member.rtt_ms && IsUp(member.status) ? FormatMillis(*member.rtt_ms) : "-";
}

std::string FormatVersion(const api::MemberAnswer& member) {
  return member.agent.empty() ? "-" : TerminalSafe(member.agent);
}

std::string FormatMillis(double ms) {
  char text[32];
  std::snprintf(text, sizeof text, ms < 100 ? "%.1fms" : "%.0fms", ms);
  return text;
}

std::string FormatBytes(uint64_t bytes) {
  constexpr const char* kUnits[] = {"B", "kB", "MB", "GB", "TB"};
  double value = static_cast<double>(bytes);
  size_t unit = 0;
  for (; value >= 1000 && unit + 1 < std::size(kUnits); ++unit) value /= 1000;
  return absl::StrFormat("%.*f %s", unit == 0 ? 0 : 1, value, kUnits[unit]);
}

std::string FormatTimeOfDay(std::string_view time) {
  const std::optional<int64_t> time_us = api::ParseTime(time);
  if (!time_us) return "?";
  const time_t seconds = *time_us / 1'000'000;
  std::tm local{};
  localtime_r(&seconds, &local);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%H:%M %Z", &local)};
}

std::string FormatTags(const api::StringMap& tags) {
  std::string text;
  for (const auto& [key, value] : tags) {
    text += (text.empty() ? "" : ",") + TerminalSafe(key) + "=";
    const bool is_plain = value.find_first_of(" ,=\"\\") == std::string::npos;
    // In double quotes, a backslash stands before each quote and backslash of the value.
    const std::string escaped = absl::StrReplaceAll(value, {{"\"", "\\\""}, {"\\", "\\\\"}});
    text += TerminalSafe(is_plain ? value : '"' + escaped + '"');
  }
  return text;
}

std::string FormatSince(std::string_view time, int64_t now_us) {
  const std::optional<int64_t> time_us = api::ParseTime(time);
  return time_us ? FormatAge(Duration::Micros(now_us - *time_us)) : "-";
}

std::string FormatAgo(std::string_view time, int64_t now_us) {
  return api::ParseTime(time) ? FormatSince(time, now_us) + " ago" : "-";
}

std::string FormatUntil(std::string_view time, int64_t now_us) {
  const std::optional<int64_t> time_us = api::ParseTime(time);
  return time_us ? FormatAge(Duration::Micros(*time_us - now_us)) : "-";
}

std::string FormatStore(const api::StoreAnswer& store, int64_t now_us) {
  if (store.kind == "none") return "none";
  std::string text = TerminalSafe(store.url.empty() ? store.kind : store.url);
  if (!store.state.empty()) text += ": " + TerminalSafe(store.state);
  if (!store.since.empty()) text += " for " + FormatSince(store.since, now_us);
  const std::string error =
      store.problem ? Error(errors::kFailed, store.problem->message, store.problem->hint).Line()
                    : std::string(WithoutDatastoreUrl(store.error, store.url));
  if (!error.empty()) text += ": " + TerminalSafe(error);
  return text;
}

}  // namespace muster::cli
