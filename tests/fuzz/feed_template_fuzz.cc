// The templates of `muster feed`. The input is tried as a template, and as literal text in one.

#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/check.h"
#include "src/cli/common/failure.h"
#include "src/cli/feed/feed_template.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/showable.h"

namespace muster::cli {
namespace {

// CouldHaveMade() must recognize a template's output only if neither exceeds this size, because
// larger texts can reach its step limit.
constexpr size_t kRecognizedBytesMax = 256;

std::vector<Instance> Instances() {
  return {{"web", "a", *Address::Parse("10.0.0.1:80"), false, {{"env", "prod"}, {"empty", ""}}},
          {"web", "b", *Address::Parse("[fd00::2]:81")},
          {"Web", "c", *Address::Parse("10.0.0.3:82")}};
}

void CheckFailure(const Failure& failure) {
  MUSTER_CHECK(!failure.what.empty() && !failure.remedy.empty());
  MUSTER_CHECK(IsShowable(FormatFailure(failure)));
}

void TryTemplate(std::string_view text) {
  const Result<FeedTemplate> parsed = FeedTemplate::Parse("t", text);
  if (!parsed.ok()) return CheckFailure(parsed.failure());
  // This must not crash, because the existing output file can contain any text.
  parsed->CouldHaveMade(text);
  for (std::vector<Instance> instances : {std::vector<Instance>(), Instances()}) {
    const Result<FeedTemplate::Rendering> output = parsed->Render(instances);
    if (!output.ok()) return CheckFailure(output.failure());
    if (text.size() <= kRecognizedBytesMax && output->text.size() <= kRecognizedBytesMax) {
      MUSTER_CHECK(parsed->CouldHaveMade(output->text));
    }
    // Other hosts choose the tags, so a value that could inject a directive must render as if the
    // tag were missing.
    for (Instance& each : instances) each.tags.emplace_back("unsafe", "1;\ninclude {{ip}}");
    const Result<FeedTemplate::Rendering> with_unsafe_tag = parsed->Render(instances);
    MUSTER_CHECK(with_unsafe_tag.ok() && with_unsafe_tag->text == output->text);
  }
}

// Text without an expression is copied unchanged.
void TryLiteral(std::string_view text) {
  if (text.contains("{{")) return;
  const std::string literal = "<" + std::string(text) + ">";
  const Result<FeedTemplate> parsed =
      FeedTemplate::Parse("t", literal + "{{each}}{{port}}" + literal + "{{end}}");
  MUSTER_CHECK(parsed.ok());
  const Result<FeedTemplate::Rendering> output = parsed->Render({Instances().front()});
  MUSTER_CHECK(output.ok() && output->text == literal + "80" + literal);
}

void Try(std::string_view text) {
  TryTemplate(text);
  TryLiteral(text);
}

}  // namespace
}  // namespace muster::cli

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::cli::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
