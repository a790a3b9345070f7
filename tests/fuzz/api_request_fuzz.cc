// Requests of API clients: target, filters, patterns and body. The first line of the input is the
// target. The rest is the body, and also the text for the patterns to match.

#include <string>
#include <string_view>

#include "src/api/http/request_target.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/pattern.h"
#include "src/api/schema/schema.h"
#include "src/base/check.h"
#include "src/core/node.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::api {
namespace {

std::string Escape(std::string_view text) {
  constexpr char kHex[] = "0123456789abcdef";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    out.append({'%', kHex[byte >> 4], kHex[byte & 15]});
  }
  return out;
}

// Decoding a decoded target again must not change it.
void TryTarget(std::string_view text, std::string_view matched) {
  const absl::StatusOr<RequestTarget> target = RequestTarget::Parse(text);
  if (!target.ok()) return;
  MUSTER_CHECK(target->query.size() <= RequestTarget::kParametersMax);
  std::string again;
  for (const std::string& segment : target->path) again += "/" + Escape(segment);
  if (again.empty() || target->path.back().empty()) again += "/";
  char separator = '?';
  for (const auto& [key, value] : target->query) {
    again += separator + Escape(key) + "=" + Escape(value);
    separator = '&';
  }
  const absl::StatusOr<RequestTarget> second = RequestTarget::Parse(again);
  MUSTER_CHECK(second.ok() && second->path == target->path && second->query == target->query);

  const absl::StatusOr<MemberFilter> filter = MemberFilter::Parse(target->query);
  if (!filter.ok()) return;
  wire::Attributes attributes;
  attributes.name = matched;
  attributes.tags = {{"k", std::string(matched)}};
  core::RecordPool records;
  core::MemberView member;
  member.record = records.Intern({1, 1}, attributes);
  filter->Matches(member, matched);
  filter->IsAfterCursor(member);
}

// An accepted pattern must match in bounded time. A pattern made from a literal must match it.
void TryPattern(std::string_view text, std::string_view matched) {
  for (const absl::StatusOr<Pattern>& pattern : {Pattern::Regex(text), Pattern::Glob(text)}) {
    if (pattern.ok()) pattern->Matches(matched);
  }
  std::string literal;
  for (const char c : text) literal += {'\\', c};
  const absl::StatusOr<Pattern> glob = Pattern::Glob(literal);
  if (glob.ok()) MUSTER_CHECK(glob->Matches(text));
}

// What is read of an answer comes back when it is written and read again.
template <typename T>
void TryAnswer(std::string_view text) {
  const std::optional<T> answer = ReadAnswer<T>(text);
  if (!answer) return;
  const std::string written = DumpJson(ToJson(*answer));
  MUSTER_CHECK(DumpJson(ToJson(ReadAnswer<T>(written).value_or(T()))) == written);
}

void TryJson(std::string_view text) {
  const absl::StatusOr<Json> json = ParseJson(text);
  if (!json.ok()) return;
  const absl::StatusOr<Json> again = ParseJson(DumpJson(*json));
  MUSTER_CHECK(again.ok() && DumpJson(*again) == DumpJson(*json));
  TryAnswer<MembersAnswer>(text);
  TryAnswer<StatusAnswer>(text);
  TryAnswer<EventAnswer>(text);
}

}  // namespace
}  // namespace muster::api

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::string_view line = bytes.substr(0, bytes.find('\n'));
  const std::string_view rest = bytes.substr(line.size() + (line.size() < size ? 1 : 0));
  muster::api::TryTarget(line, rest);
  muster::api::TryPattern(line, rest);
  muster::api::TryJson(rest);
  return 0;
}
