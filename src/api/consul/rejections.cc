#include "src/api/consul/rejections.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/runtime/event_log.h"

namespace muster::api::consul {
namespace {

constexpr char kToRegister[] =
    "turn off the client's registration, and use 'muster run' or a [[service]] in the config file";
constexpr char kToDrain[] = "use 'muster maintenance'";
constexpr char kToStore[] =
    "publish values with 'muster send --retain', and read them with 'muster retained'";
constexpr char kNoMesh[] =
    "Muster has no service mesh, so connect directly to the instances of /v1/health/service/NAME";

struct Alternative {
  const char* path;  // also stands for the paths below it
  const char* text;
};

constexpr Alternative kAlternatives[] = {
    {"/v1/agent/service/register", kToRegister},
    {"/v1/agent/service/deregister", kToRegister},
    {"/v1/catalog/register", kToRegister},
    {"/v1/catalog/deregister", "use 'muster deregister' or 'muster force-leave'"},
    {"/v1/agent/check", "define health checks with 'muster run --check' or in a [[service]]"},
    {"/v1/agent/service/maintenance", kToDrain},
    {"/v1/agent/maintenance", kToDrain},
    {"/v1/agent/join", "use 'muster join'"},
    {"/v1/agent/leave", "use 'muster leave'"},
    {"/v1/agent/force-leave", "use 'muster force-leave'"},
    {"/v1/agent/reload", "use 'muster reload'"},
    {"/v1/agent/metrics", "scrape /metrics at the address of the 'http' setting"},
    {"/v1/kv", kToStore},
    {"/v1/txn", kToStore},
    {"/v1/session", "Muster has no locks, but 'muster owner' selects one member for a job"},
    {"/v1/event", "use 'muster send' and 'muster events'"},
    {"/v1/query", "use /v1/health/service/NAME?passing&near=_agent"},
    {"/v1/acl", "list the tokens in the file of the 'http-tokens' setting"},
    {"/v1/operator/keyring", "use 'muster keys'"},
    {"/v1/connect", kNoMesh},
    {"/v1/agent/connect", kNoMesh},
    {"/v1/catalog/connect", kNoMesh},
    {"/v1/health/connect", kNoMesh},
};

// Later segments are names and IDs.
constexpr size_t kQuotedSegmentsMax = 3;

}  // namespace

std::string Redacted(const std::string& word, size_t bytes_max) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
  };
  return word.size() <= bytes_max && std::ranges::all_of(word, is_plain) ? word : "...";
}

Rejection Unsupported(int status, const std::string& what, const char* alternative) {
  return {
      Rejection::Kind::kUnsupported, status,
      absl::StrCat("Muster's read-only Consul catalog does not support ", what, "; ", alternative)};
}

Rejection UnsupportedRoute(const std::string& method, const std::vector<std::string>& path) {
  std::string what = Redacted(method) + " ";
  const std::string whole = absl::StrCat("/", absl::StrJoin(path, "/"), "/");
  for (const Alternative& each : kAlternatives) {
    if (!whole.starts_with(absl::StrCat(each.path, "/"))) continue;
    return Unsupported(501, what + each.path, each.text);
  }
  if (path.empty()) what += "/";
  for (size_t i = 0; i < path.size() && i <= kQuotedSegmentsMax; ++i) {
    absl::StrAppend(&what, "/", i < kQuotedSegmentsMax ? Redacted(path[i]) : "...");
  }
  return Unsupported(
      501, what,
      "use a muster command, or Muster's own API and web UI at the address of the 'http' setting");
}

void RecentRejections::Add(TimePoint now, const std::string& text) {
  std::erase_if(entries_, [now](const Entry& each) { return now >= each.last + kRememberFor; });
  auto entry = std::ranges::find(entries_, text, &Entry::text);
  if (entry == entries_.end() && entries_.size() < kTextsMax) {
    entry = entries_.insert(entry, Entry{text});
  } else if (entry == entries_.end()) {
    // The new entry inherits `next_log`, so that varying requests cannot flood the log.
    entry = std::ranges::min_element(entries_, {}, &Entry::last);
    entry->text = text;
    entry->count = 0;
  }
  ++entry->count;
  entry->last = now;
  if (now < entry->next_log) return;
  entry->next_log = now + kLogEvery;
  runtime::LogWarning(runtime::DetailLine("consul.rejected", text));
}

std::vector<std::string> RecentRejections::Describe(TimePoint now) const {
  std::vector<std::string> sentences;
  for (const Entry& each : entries_) {
    if (now >= each.last + kRememberFor) continue;
    sentences.push_back(absl::StrCat("rejected ", each.count,
                                     each.count == 1 ? " request" : " requests", ", most recently ",
                                     FormatDuration(now - each.last), " ago: ", each.text));
  }
  return sentences;
}

}  // namespace muster::api::consul
