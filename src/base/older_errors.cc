#include "src/base/older_errors.h"

#include <algorithm>
#include <utility>

#include "src/base/error_codes.h"
#include "src/base/manual_link.h"

namespace muster {
namespace {

constexpr std::string_view kBetweenParts = "; ";

struct LegacyErrorPattern {
  std::string_view words;
  ErrorCode code;
  std::string_view remedy;  // used if the message contains no remedy
};
constexpr LegacyErrorPattern kOlderJoinWords[] = {
    {"this agent has no key", errors::kKeyMissing, ""},
    {"this is the agent's own address", errors::kOwnAddress,
     "name another host; the first host of a cluster joins nobody"},
    {": unreachable", errors::kPeerUnreachable,
     "check that the network of this host is up, and that the address is right"},
    {"name does not resolve", errors::kNameUnknown,
     "check the network and the DNS of this host, or correct the name"},
    {"", errors::kFailed,
     "check that an agent with the same --cluster runs there, and that UDP and TCP reach it"}};

// Removes and returns the part of `text` before `separator`, or all of it if there is no separator.
std::string TakePart(std::string_view separator, std::string_view* text) {
  const std::string_view part = text->substr(0, text->find(separator));
  text->remove_prefix(std::min(text->size(), part.size() + separator.size()));
  return std::string(part);
}

}  // namespace

Error ReadOlderError(const ErrorCode& code, std::string_view sentence) {
  const size_t split = sentence.rfind(kBetweenParts);
  if (split == std::string_view::npos) return {code, std::string(sentence)};
  return {code, std::string(sentence.substr(0, split)),
          std::string(sentence.substr(split + kBetweenParts.size()))};
}

Error ReadOlderJoinError(std::string_view sentence) {
  const LegacyErrorPattern& known = *std::ranges::find_if(
      kOlderJoinWords,
      [&](const LegacyErrorPattern& each) { return sentence.contains(each.words); });
  return ReadOlderError(known.code, sentence).OrTry(std::string(known.remedy));
}

Error ReadOlderApiError(const ErrorCode& general, std::string message, std::string hint) {
  ErrorCode code = general;
  if (hint.starts_with("run this with sudo")) code = errors::kNeedsSudo;
  if (hint.starts_with("GET /v1/services")) code = errors::kNoSuchService;
  if (message.starts_with("the agent is stopping")) code = errors::kAgentStopping;
  return {code, std::move(message), std::move(hint)};
}

Error ReadOlderStartError(std::string_view output) {
  constexpr std::string_view kBegin = "error: ";
  const size_t begin = output.find(kBegin);
  if (begin == std::string_view::npos) return {};
  output.remove_prefix(begin + kBegin.size());
  // The link to the manual is not a part of the remedy.
  output = output.substr(0, output.find(std::string(kBetweenParts) + kManualLabel));
  const std::string summary = TakePart("; try: ", &output);
  std::string_view fact = summary;
  std::string what = TakePart(kBetweenParts, &fact);
  return {errors::kBadSetting, std::move(what), std::string(fact), std::string(output)};
}

std::string ReadOlderBrokenProgram(std::string_view message) {
  const size_t end = message.find(" does not start with the options of this agent");
  return end == std::string_view::npos ? "" : std::string(message.substr(0, end));
}

std::string_view WithoutDatastoreUrl(std::string_view sentence, const std::string& url) {
  if (sentence.starts_with(url + ": ")) sentence.remove_prefix(url.size() + 2);
  return sentence;
}

bool IsUnknownToAgent(const Error& refusal) {
  const std::string said = refusal.what + refusal.fact;
  constexpr std::string_view kBeginnings[] = {
      "unknown path",          "unknown parameter",
      "unknown field",         "a field of the body is missing, unknown",
      "DELETE is not allowed", "the body does not say how to change the keys"};
  return std::ranges::any_of(kBeginnings,
                             [&](std::string_view each) { return said.starts_with(each); });
}

}  // namespace muster
