#include "src/api/offer/audience.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"

namespace muster::api {
namespace {

constexpr size_t kQuotedChoiceBytesMax = 200;

std::string QuoteChoice(const char* kind, const std::vector<std::string>& items) {
  return absl::StrCat(kind, " '", absl::StrJoin(items, "', '").substr(0, kQuotedChoiceBytesMax),
                      "'");
}

}  // namespace

Audience Audience::AllExceptLeft() {
  Audience audience;
  audience.is_everybody_ = true;
  return audience;
}

absl::StatusOr<Audience> Audience::Of(const std::vector<std::string>& tags,
                                      const std::vector<std::string>& members) {
  Audience audience;
  PatternBudget budget;
  for (const std::string& tag : tags) MUSTER_RETURN_IF_ERROR(audience.tags_.Add(tag, &budget));
  for (const std::string& member : members) {
    if (member.find_first_of("*?[\\") == std::string::npos) {
      audience.names_.push_back(member);
      continue;
    }
    std::optional<Pattern> glob;
    MUSTER_RETURN_IF_ERROR(budget.Take("members", Pattern::Glob(member), &glob));
    if (glob) audience.globs_.push_back(*std::move(glob));
  }
  std::vector<std::string> words;
  if (!members.empty()) words.push_back(QuoteChoice("the name", members));
  if (!tags.empty()) words.push_back(QuoteChoice("the tag", tags));
  audience.words_ = absl::StrJoin(words, " and ");
  return audience;
}

absl::StatusOr<bool> Audience::Step(const Backend& backend, std::vector<Listed>* chosen) {
  if (looked_up_ < names_.size()) {
    const absl::StatusOr<size_t> index = FindMember(backend, names_[looked_up_++]);
    if (!index.ok()) return Error::Of(index.status()).OrTry("list the names with 'muster members'");
    named_.insert(backend.view(*index).id());
    return false;
  }
  if (!walk_) walk_.emplace(backend);
  if (!walk_->Sort()) return false;
  if (const Listed* const listed = walk_->Next()) {
    if (Matches(*listed)) chosen->push_back(*listed);
    return false;
  }
  if (chosen->empty() && !is_everybody_) return NoMatchError();
  return true;
}

bool Audience::Matches(const Listed& listed) const {
  const core::MemberView& member = listed.member;
  if (is_everybody_) return member.state != wire::State::kLeft;
  if (!tags_.Matches(member.attributes().tags)) return false;
  if (named_.contains(member.id())) return true;
  if (!member.is_up()) return false;
  const auto fits = [&listed](const Pattern& glob) { return glob.Matches(listed.shown); };
  return (names_.empty() && globs_.empty()) || std::ranges::any_of(globs_, fits);
}

absl::Status Audience::NoMatchError() const {
  return Error(errors::kNoSuchMember,
               words_.empty() ? "no member is up" : "no live member has " + words_,
               "list the members and their tags with 'muster members'");
}

}  // namespace muster::api
