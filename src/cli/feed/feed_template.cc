#include "src/cli/feed/feed_template.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/feed/target_file.h"

namespace muster::cli {
namespace {

constexpr std::string_view kTag = "tag.";
constexpr size_t kBracesMax = 100'000;  // words in braces
// A field can be empty, so the size of the text does not limit the work.
constexpr size_t kFilledFieldsMax = 20'000'000;

struct Field {
  std::string_view name;
  std::string (*value)(const Instance&);
};
constexpr Field kFields[] = {
    {"address", [](const Instance& instance) { return instance.address.ToString(); }},
    {"ip", [](const Instance& instance) { return instance.address.IpToString(); }},
    {"port", [](const Instance& instance) { return std::to_string(instance.address.port()); }},
    {"member", [](const Instance& instance) { return instance.member; }},
    {"service", [](const Instance& instance) { return instance.service; }},
};

// An IPv6 address has brackets.
bool IsOfValue(char c) { return c == '[' || c == ']' || IsPlain({&c, 1}); }

}  // namespace

class FeedTemplate::Parser {
 public:
  Parser(const std::string& path, std::string_view text) : path_(path), text_(text) {}

  Result<FeedTemplate> Parse() {
    size_t begin = 0;
    for (size_t count = 1; (begin = text_.find("{{", at_)) != text_.npos; ++count) {
      if (count > kBracesMax) {
        return Wrong(begin, absl::StrCat("it has more than ", kBracesMax, " words in braces"),
                     "split it into several templates, each with a feed of its own");
      }
      const size_t end = text_.find("}}", begin);
      if (end == text_.npos || text_.substr(begin, end - begin).find('\n') != text_.npos) {
        return Wrong(begin, "'{{' has no '}}' on the same line", "add '}}'");
      }
      std::optional<Failure> failure = Take(begin, end + 2);
      if (failure) return *std::move(failure);
    }
    AddText(text_.size());
    if (last().is_repeated) {
      return Wrong(each_at_, "'{{each}}' has no '{{end}}'", "write '{{end}}' after the part");
    }
    if (result_.sections_.size() == 1) {
      return Failure{errors::kBadTemplate, "the template " + path_ + " lists no instance",
                     Trim(text_).empty() ? "it is empty" : "it has no '{{each}}'",
                     "write '{{each}}', the part for an instance, and '{{end}}'"};
    }
    return std::move(result_);
  }

 private:
  Section& last() { return result_.sections_.back(); }

  Failure Wrong(size_t at, const std::string& fact, const std::string& remedy) const {
    const std::string_view before = text_.substr(0, at);
    const auto line = std::count(before.begin(), before.end(), '\n') + 1;
    return {errors::kBadTemplate,
            "the template " + path_ + " has an error on line " + std::to_string(line), fact,
            remedy};
  }

  // Adds the text up to a word in braces, and what the word means.
  std::optional<Failure> Take(size_t begin, size_t end) {
    const std::string_view word = Trim(text_.substr(begin + 2, end - begin - 4));
    const bool is_each = word == "each" || word.starts_with("each ");
    if (!is_each && word != "end") {
      AddText(begin);
      at_ = end;
      return AddField(begin, word);
    }
    if (is_each == last().is_repeated) {
      return Wrong(begin, is_each ? "this part begins inside another" : "no part begins before it",
                   "write '{{each}}', the part for an instance, and '{{end}}'");
    }
    // A line with nothing else leaves no empty line.
    const size_t line = text_.substr(0, begin).find_last_not_of(" \t") + 1;  // npos + 1 is 0
    const size_t rest = text_.find_first_not_of(" \t\r", end);
    const bool is_alone =
        (line == 0 || text_[line - 1] == '\n') && (rest == text_.npos || text_[rest] == '\n');
    AddText(is_alone ? line : begin);
    at_ = is_alone ? std::min(rest, text_.size() - 1) + 1 : end;
    each_at_ = begin;
    result_.sections_.push_back({is_each, std::string(is_each ? Trim(word.substr(4)) : ""), {}});
    return std::nullopt;
  }

  std::optional<Failure> AddField(size_t at, std::string_view word) {
    if (!last().is_repeated) {
      return Wrong(at, "'{{" + std::string(word) + "}}' belongs to no instance",
                   "write it between '{{each}}' and '{{end}}'");
    }
    const size_t bar = std::min(word.find('|'), word.size());
    const std::string_view name = Trim(word.substr(0, bar));
    if (name.starts_with(kTag) && name.size() > kTag.size()) {
      const std::string_view instead = word.substr(std::min(bar + 1, word.size()));
      last().pieces.push_back(
          {std::string(Trim(instead)), nullptr, std::string(name.substr(kTag.size()))});
      return std::nullopt;
    }
    const Field* const field = std::find_if(std::begin(kFields), std::end(kFields),
                                            [&](const Field& each) { return each.name == name; });
    if (field == std::end(kFields)) {
      return Wrong(at, "'{{" + std::string(word) + "}}' is unknown",
                   "use address, ip, port, member, service or tag.KEY");
    }
    last().pieces.push_back({"", field->value});
    return std::nullopt;
  }

  void AddText(size_t end) { last().pieces.push_back({std::string(text_.substr(at_, end - at_))}); }

  const std::string& path_;
  const std::string_view text_;
  FeedTemplate result_;
  size_t at_ = 0;       // where the rest of the text begins
  size_t each_at_ = 0;  // where the last part begins
};

Result<FeedTemplate> FeedTemplate::Parse(const std::string& path, std::string_view text) {
  return Parser(path, text).Parse();
}

Result<FeedTemplate::Rendering> FeedTemplate::Render(const std::vector<Instance>& instances) const {
  const auto too_large = [&instances](const std::string& fact) {
    return Failure{
        ExitCode::kError,
        {errors::kBadTemplate,
         absl::StrCat("the template is too large for ", instances.size(), " instances"), fact,
         "shorten the part after '{{each}}', or choose fewer instances with --tag"}};
  };
  size_t fields = 0;
  for (const Section& section : sections_) {
    // Texts and fields alternate. A part without a field counts as one.
    if (section.is_repeated) fields += std::max<size_t>(section.pieces.size() / 2, 1);
  }
  if (fields * instances.size() > kFilledFieldsMax) {
    return too_large(absl::StrCat("it would fill in ", fields * instances.size(),
                                  " fields; the limit is ", kFilledFieldsMax));
  }
  Rendering rendering;
  size_t bytes = 0;
  WriteAll(instances, &rendering.warning, [&bytes](std::string_view text) {
    bytes += text.size();
    return bytes <= kTargetBytesMax;
  });
  if (bytes > kTargetBytesMax) {
    return too_large(absl::StrCat("its text would be larger than ", kTargetBytesMax >> 20, " MiB"));
  }
  rendering.text.reserve(bytes);
  WriteAll(instances, &rendering.warning, [&rendering](std::string_view text) {
    rendering.text += text;
    return true;
  });
  return rendering;
}

void FeedTemplate::WriteAll(const std::vector<Instance>& instances, std::string* warning,
                            const std::function<bool(std::string_view)>& take) const {
  for (const Section& section : sections_) {
    const size_t times = section.is_repeated ? instances.size() : 1;
    for (size_t i = 0; i < times; ++i) {
      if (i > 0 && !take(section.separator)) return;
      for (const Piece& piece : section.pieces) {
        if (!take(piece.is_value() ? Write(piece, instances[i], warning) : piece.text)) return;
      }
    }
  }
}

// Follows all ways in which a template can have made a text.
class FeedTemplate::Matcher {
 public:
  using Offsets = std::vector<uint32_t>;  // in the text; sorted, and none twice

  explicit Matcher(std::string_view text) : text_(text) {}

  // Where the section can end, if it begins at one of the offsets.
  Offsets After(const Section& section, Offsets offsets) {
    if (!section.is_repeated) return After(section.pieces, std::move(offsets));
    if (!Spend(text_.size() / kBytesPerStep)) return {};
    std::vector<bool> is_repeated_at(text_.size() + 1);
    const Piece separator{section.separator};
    Offsets ends = After(section.pieces, offsets);
    while (true) {
      std::erase_if(ends, [&](uint32_t end) { return is_repeated_at[end]; });
      if (ends.empty()) break;
      for (const uint32_t end : ends) is_repeated_at[end] = true;
      offsets.insert(offsets.end(), ends.begin(), ends.end());
      ends = After(section.pieces, After(separator, ends));
    }
    return Sorted(std::move(offsets));
  }

 private:
  // A usual template needs about 100 steps for each instance.
  static constexpr size_t kStepsMax = 10'000'000;
  static constexpr size_t kBytesPerStep = 64;

  static Offsets Sorted(Offsets offsets) {
    if (!std::ranges::is_sorted(offsets)) std::ranges::stable_sort(offsets);
    offsets.erase(std::unique(offsets.begin(), offsets.end()), offsets.end());
    return offsets;
  }

  bool Spend(size_t steps) {
    steps_ += steps;
    return steps_ <= kStepsMax;
  }

  Offsets After(const std::vector<Piece>& pieces, Offsets offsets) {
    for (const Piece& piece : pieces) offsets = After(piece, offsets);
    return offsets;
  }

  Offsets After(const Piece& piece, const Offsets& offsets) {
    Offsets next;
    uint32_t end = 0;  // values that end up to here are known
    for (const uint32_t at : offsets) {
      const std::string_view rest = text_.substr(at);
      const auto same =
          static_cast<size_t>(std::ranges::mismatch(rest, piece.text).in1 - rest.begin());
      if (!Spend(1 + same / kBytesPerStep)) return {};
      if (piece.field == nullptr && same == piece.text.size()) {
        next.push_back(at + static_cast<uint32_t>(same));
      }
      if (!piece.tag.empty()) next.push_back(at);
      end = std::max(end, at);
      while (piece.is_value() && end < text_.size() && IsOfValue(text_[end])) {
        if (!Spend(1)) return {};
        next.push_back(++end);
      }
    }
    return Sorted(std::move(next));
  }

  const std::string_view text_;
  size_t steps_ = 0;
};

bool FeedTemplate::CouldHaveMade(std::string_view text) const {
  if (text.size() > kTargetBytesMax) return false;
  Matcher matcher(text);
  Matcher::Offsets offsets = {0};
  for (const Section& section : sections_) offsets = matcher.After(section, std::move(offsets));
  return !offsets.empty() && offsets.back() == text.size();
}

std::string FeedTemplate::Write(const Piece& piece, const Instance& instance,
                                std::string* warning) {
  if (piece.field != nullptr) return piece.field(instance);
  for (const auto& [key, value] : instance.tags) {
    if (key != piece.tag) continue;
    if (IsPlain(value)) return value;
    *warning = "the tag " + key + " of " + instance.service + " at " + instance.member +
               " is not used: a template takes only letters, digits and -._~:/@+,=%";
  }
  return piece.text;
}

}  // namespace muster::cli
