#include "src/member/queries/origin_messages.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/strings.h"
#include "src/wire/limits.h"

namespace muster::member {
namespace {

// Returns the words of `text`, or none unless it has at least `count` and begins with "origin".
std::vector<std::string> WordsOfOrigin(std::string_view text, size_t count) {
  std::vector<std::string> words = absl::StrSplit(ToAbsl(text), ' ');
  if (words.size() < count || words[0] != "origin") words.clear();
  return words;
}

std::optional<int> DigitUpTo(const std::string& word, int max) {
  if (word.size() != 1 || word[0] < '0' || word[0] > '0' + max) return std::nullopt;
  return word[0] - '0';
}

// Encodes a name in hex, or as "-" if it is empty.
std::string NameText(const std::string& name) {
  return name.empty() ? "-" : absl::BytesToHexString(name);
}

std::optional<std::string> ParseName(const std::string& word) {
  if (word == "-") return "";
  const bool is_name = word.size() % 2 == 0 && word.size() <= 2 * wire::limits::kClusterBytesMax &&
                       std::ranges::all_of(word, absl::ascii_isxdigit);
  return is_name ? std::optional(absl::HexStringToBytes(word)) : std::nullopt;
}

}  // namespace

bool Origin::SharesNameWith(const Origin& other) const {
  const auto is_theirs = [&other](const std::string& name) {
    return !name.empty() && (name == other.cluster || name == other.via);
  };
  return is_theirs(cluster) || is_theirs(via);
}

std::string ToText(const OriginQuestion& question) {
  return absl::StrCat("origin ", static_cast<int>(question.is_invitation), " ",
                      question.origin.host.ToHex(), " ", NameText(question.origin.cluster), " ",
                      NameText(question.origin.via));
}

std::optional<OriginQuestion> ParseOriginQuestion(std::string_view text) {
  const std::vector<std::string> words = WordsOfOrigin(text, 5);
  if (words.empty()) return std::nullopt;
  const std::optional<int> is_invitation = DigitUpTo(words[1], 1);
  const std::optional<HostId> host = HostId::FromHex(words[2]);
  const std::optional<std::string> name = ParseName(words[3]);
  const std::optional<std::string> via = ParseName(words[4]);
  if (!is_invitation || !host || !name || name->empty() || !via) return std::nullopt;
  return OriginQuestion{{*name, *host, *via}, *is_invitation == 1};
}

std::string ToText(const OriginAnswer& answer) {
  std::string text = absl::StrCat("origin ", static_cast<int>(answer.stage), " ",
                                  answer.origin.ToHex(), " ", answer.first_peer.ToHex());
  for (const bool flag : {answer.is_same_name, answer.knows_origin, answer.has_data,
                          answer.has_journal, answer.had_values}) {
    text += flag ? " 1" : " 0";
  }
  return text;
}

std::optional<OriginAnswer> ParseOriginAnswer(std::string_view text) {
  const std::vector<std::string> words = WordsOfOrigin(text, 9);
  if (words.empty()) return std::nullopt;
  const std::optional<int> stage = DigitUpTo(words[1], static_cast<int>(OriginStage::kArchived));
  const std::optional<HostId> origin = HostId::FromHex(words[2]);
  const std::optional<HostId> first_peer = HostId::FromHex(words[3]);
  const auto is_flag = [](const std::string& word) { return DigitUpTo(word, 1).has_value(); };
  if (!stage || !origin || !first_peer || !std::all_of(&words[4], &words[8] + 1, is_flag)) {
    return std::nullopt;
  }
  return OriginAnswer{.stage = static_cast<OriginStage>(*stage),
                      .origin = *origin,
                      .is_same_name = words[4] == "1",
                      .knows_origin = words[5] == "1",
                      .has_data = words[6] == "1",
                      .has_journal = words[7] == "1",
                      .first_peer = *first_peer,
                      .had_values = words[8] == "1"};
}

}  // namespace muster::member
