#include "tests/referee/history.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/status_macros.h"

namespace muster::referee {
namespace {

// In the order of Kind.
constexpr std::array<std::string_view, 15> kKindNames = {
    "cut",   "semi", "pause", "loss", "off",    "leave",   "remove", "restore",
    "churn", "move", "away",  "port", "source", "dialout", "tcp"};
constexpr int kMembersMax = 64;

absl::Status Refuse(const std::string& what, const std::string& why) {
  return absl::InvalidArgumentError(absl::StrCat("'", what, "' ", why));
}

absl::Status ReadWord(const std::string& word, History* history, Trouble* trouble) {
  const std::map<std::string, int*> fields = {{"seed", &history->seed},
                                              {"n", &history->members},
                                              {"forget", &history->forget_after},
                                              {"join", &history->has_seeds},
                                              {"key", &history->is_sealed},
                                              {"ppm", &history->loss_ppm},
                                              {"dead", &history->dead},
                                              {"profile", &history->profile},
                                              {"changes", &history->has_changes},
                                              {"rtt", &history->rtt_ms},
                                              {"at", &trouble->at},
                                              {"len", &trouble->length},
                                              {"times", &trouble->times},
                                              {"gap", &trouble->gap},
                                              {"how", &trouble->how}};
  const std::pair<std::string, std::string> pair = absl::StrSplit(word, absl::MaxSplits('=', 1));
  const std::map<std::string, std::vector<int>*> lists = {{"hosts", &trouble->hosts},
                                                          {"zone", &history->zone}};
  if (!lists.contains(pair.first) && !fields.contains(pair.first)) {
    return Refuse(word, "is no kind of trouble, and no field");
  }
  for (const absl::string_view text : absl::StrSplit(pair.second, ',')) {
    int number = 0;
    if (!absl::SimpleAtoi(text, &number) || number < 0) return Refuse(word, "needs a number");
    if (lists.contains(pair.first)) {
      lists.at(pair.first)->push_back(number - 1);
    } else {
      *fields.at(pair.first) = number;
    }
  }
  return absl::OkStatus();
}

absl::Status CheckHosts(const History& history) {
  if (history.members < 2 || history.members > kMembersMax) {
    return Refuse(absl::StrCat("n=", history.members), absl::StrCat("is not 2 to ", kMembersMax));
  }
  if (history.profile > 2)
    return Refuse(absl::StrCat("profile=", history.profile), "is not 0 to 2");
  const auto is_known = [&](int host) { return host >= 0 && host < history.members; };
  if (!std::ranges::all_of(history.zone, is_known)) {
    return Refuse("zone", absl::StrCat("needs hosts of 1 to ", history.members));
  }
  for (const Trouble& trouble : history.troubles) {
    const size_t needed = trouble.kind == Kind::kChurn ? 0 : trouble.kind == Kind::kSemi ? 2 : 1;
    if (trouble.hosts.size() < needed || !std::ranges::all_of(trouble.hosts, is_known)) {
      return Refuse(std::string(KindName(trouble.kind)),
                    absl::StrCat("needs at least ", needed, " hosts, of 1 to ", history.members));
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::string_view KindName(Kind kind) { return kKindNames[static_cast<size_t>(kind)]; }

std::optional<Kind> KindOf(std::string_view name) {
  const auto found = std::ranges::find(kKindNames, name);
  if (found == kKindNames.end()) return std::nullopt;
  return static_cast<Kind>(found - kKindNames.begin());
}

int Trouble::End() const {
  if (length == kForGood) return at + 10;
  if (kind == Kind::kAway) return at + length + 12;
  if (kind == Kind::kOff) return at + length + gap * static_cast<int>(hosts.size());
  return at + (length + gap) * times;
}

core::Options History::Options() const {
  return core::Options::For(static_cast<core::Profile>(profile));
}

double History::Tolerance() const {
  return static_cast<double>(Options().tolerance.millis()) / 1000;
}

bool History::IsWide() const {
  return profile != 1 || has_changes != 0 || rtt_ms != 0 ||
         std::ranges::any_of(troubles,
                             [](const Trouble& each) { return each.kind > Kind::kChurn; });
}

int History::AllHosts() const {
  int all = members;
  for (const Trouble& trouble : troubles) {
    if (trouble.kind == Kind::kChurn) all += trouble.how * trouble.times;
  }
  return all;
}

std::string ToText(const History& history) {
  std::string text = absl::StrCat("seed=", history.seed, " n=", history.members,
                                  " forget=", history.forget_after, " join=", history.has_seeds);
  const auto add = [&text](const char* name, int value, int usual) {
    if (value != usual) absl::StrAppend(&text, " ", name, "=", value);
  };
  const auto add_hosts = [&text](const char* name, const std::vector<int>& hosts) {
    for (size_t i = 0; i < hosts.size(); ++i)
      absl::StrAppend(&text, i == 0 ? name : ",", hosts[i] + 1);
  };
  add("key", history.is_sealed, 0);
  add("ppm", history.loss_ppm, 0);
  add("dead", history.dead, 0);
  add("profile", history.profile, 1);
  add("changes", history.has_changes, 0);
  add("rtt", history.rtt_ms, 0);
  add_hosts(" zone=", history.zone);
  for (const Trouble& trouble : history.troubles) {
    absl::StrAppend(&text, "; ", std::string(KindName(trouble.kind)), " at=", trouble.at,
                    " len=", trouble.length);
    add("times", trouble.times, 1);
    add("gap", trouble.gap, 0);
    add("how", trouble.how, 0);
    add_hosts(" hosts=", trouble.hosts);
  }
  return text;
}

absl::StatusOr<History> ParseHistory(const std::string& text) {
  History history;
  for (const absl::string_view part : absl::StrSplit(text, ';')) {
    Trouble trouble;
    std::optional<Kind> kind;
    const std::vector<std::string> words = absl::StrSplit(part, ' ', absl::SkipEmpty());
    for (const std::string& word : words) {
      if (KindOf(word)) {
        kind = KindOf(word);
      } else {
        MUSTER_RETURN_IF_ERROR(ReadWord(word, &history, &trouble));
      }
    }
    if (!kind && trouble != Trouble()) return Refuse(std::string(part), "names no kind of trouble");
    if (!kind) continue;
    trouble.kind = *kind;
    history.troubles.push_back(std::move(trouble));
  }
  MUSTER_RETURN_IF_ERROR(CheckHosts(history));
  return history;
}

}  // namespace muster::referee
