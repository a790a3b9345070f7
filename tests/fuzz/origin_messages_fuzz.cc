// The messages by which agents find out where their stored data come from after a cluster rename.
// An accepted message must parse to the same fields after it is encoded again, and after a word is
// appended, as a later version might do.

#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "src/base/check.h"
#include "src/member/queries/origin_messages.h"
#include "src/wire/limits.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::member {
namespace {

auto Fields(const OriginQuestion& question) {
  return std::tie(question.origin.cluster, question.origin.host, question.origin.via,
                  question.is_invitation);
}

auto Fields(const OriginAnswer& answer) {
  return std::tie(answer.stage, answer.origin, answer.is_same_name, answer.knows_origin,
                  answer.has_data, answer.has_journal, answer.first_peer, answer.had_values);
}

template <typename Message>
void CheckRoundTrip(std::string_view text, const Message& message,
                    std::optional<Message> (*parse)(std::string_view)) {
  for (const std::string& same : {ToText(message), std::string(text) + " later"}) {
    const std::optional<Message> again = parse(same);
    MUSTER_CHECK(again && Fields(*again) == Fields(message));
  }
}

void Try(std::string_view text) {
  if (const std::optional<OriginQuestion> question = ParseOriginQuestion(text)) {
    const Origin& origin = question->origin;
    MUSTER_CHECK(!origin.cluster.empty());
    MUSTER_CHECK(origin.cluster.size() <= wire::limits::kClusterBytesMax);
    MUSTER_CHECK(origin.via.size() <= wire::limits::kClusterBytesMax);
    CheckRoundTrip(text, *question, ParseOriginQuestion);
  }
  if (const std::optional<OriginAnswer> answer = ParseOriginAnswer(text)) {
    MUSTER_CHECK(answer->stage <= OriginStage::kArchived);
    CheckRoundTrip(text, *answer, ParseOriginAnswer);
  }
}

}  // namespace
}  // namespace muster::member

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::member::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
