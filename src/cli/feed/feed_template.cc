#include "src/cli/feed/feed_template.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/feed/host_names.h"
#include "src/cli/feed/target_file.h"
#include "src/dns/settings.h"

namespace muster::cli {
namespace {

constexpr std::string_view kTag = "tag.";
constexpr size_t kBracesMax = 100'000;  // words in braces
// A field can be empty, so the size of the text does not limit the work.
constexpr size_t kFilledFieldsMax = 20'000'000;
constexpr size_t kTemplateWarningsMax = 10;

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
    {"weight",
     [](const Instance& instance) {
       return std::to_string(std::max<int64_t>(instance.weight, 1));
     }},
};

// The names that are not valid in DNS, or that lose against another spelling. Lower case sorts
// last, so "web" wins over "Web".
std::set<std::string> NamesNotForDns(const std::set<std::string>& names) {
  std::set<std::string> taken, unfit;
  for (auto name = names.rbegin(); name != names.rend(); ++name) {
    const bool is_valid = dns::CanCarryMember(*name, dns::kDefaultDomain);
    if (!is_valid || !taken.insert(absl::AsciiStrToLower(*name)).second) unfit.insert(*name);
  }
  return unfit;
}

std::string WarningOfNames(const std::set<std::string>& unfit,
                           const std::vector<Instance>& instances) {
  std::set<std::string> left_out;
  for (const Instance& each : instances) {
    if (unfit.contains(each.service)) left_out.insert(each.service);
  }
  if (left_out.empty()) return "";
  return absl::StrCat("these services are omitted: ", QuotedNames(left_out),
                      "; rename them so that no two names differ only in case, and each label (the "
                      "part between dots) has 1 to 63 characters");
}

// Whether the text after a tag's '|' is a filter of Jinja2 or consul-template.
bool IsForeignFilter(std::string_view text) {
  constexpr std::string_view kFilters[] = {"upper",  "lower",     "trim",    "int",
                                           "tojson", "toUpper",   "toLower", "toTitle",
                                           "toJSON", "trimSpace", "parseInt"};
  constexpr std::string_view kCalls[] = {"default ",    "default(",         "replace(",
                                         "replaceAll ", "regexReplaceAll ", "split "};
  return std::ranges::count(kFilters, text) > 0 ||
         std::ranges::any_of(kCalls, [text](auto call) { return text.starts_with(call); });
}

// Whether a separator joins items although it has letters or digits, as "or" and ",nats://" do.
bool JoinsItems(std::string_view separator) {
  constexpr std::string_view kWords[] = {"or", "OR", "and", "AND", "else", "<br>"};
  return std::ranges::count(kWords, separator) > 0 || separator.find_first_of(",;&") == 0 ||
         separator.ends_with(',') || separator.ends_with("://");
}

// An IPv6 address has brackets.
bool IsOfValue(char c) { return c == '[' || c == ']' || IsPlain({&c, 1}); }

}  // namespace

class FeedTemplate::Parser {
 public:
  Parser(const std::string& path, std::string_view text) : path_(path), text_(text) {
    BeginBlock(false, "");
  }

  Result<FeedTemplate> Parse() {
    size_t begin = 0;
    for (size_t count = 1; (begin = text_.find("{{", at_)) != text_.npos; ++count) {
      if (count > kBracesMax) {
        return Wrong(begin, absl::StrCat("it has more than ", kBracesMax, " {{...}} expressions"),
                     "split it into several templates, each with its own feed");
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
      return Wrong(each_at_, "'{{each}}' has no '{{end}}'", "close the section with '{{end}}'");
    }
    if (block().is_repeated) {
      return Wrong(services_at_, "'{{services}}' has no '{{end}}'",
                   "close the section with '{{end}}'");
    }
    if (!result_.has_groups() && block().sections.size() == 1) {
      return Failure{errors::kBadTemplate, "the template " + path_ + " does not list any instances",
                     Trim(text_).empty() ? "it is empty" : "it has no '{{each}}'",
                     "put the text for one instance between '{{each}}' and '{{end}}'"};
    }
    if (const size_t at = std::min(text_.find("{% "), text_.find("{%- ")); at != text_.npos)
      Warn(at, "'{% ... %}' is written literally; for Jinja2, use 'muster feed exec:COMMAND'");
    return std::move(result_);
  }

 private:
  Block& block() { return result_.blocks_.back(); }
  Section& last() { return block().sections.back(); }
  void BeginBlock(bool is_repeated, const std::string& separator) {
    result_.blocks_.push_back({is_repeated, separator, {Section()}});
  }

  ptrdiff_t LineOf(size_t at) const { return std::ranges::count(text_.substr(0, at), '\n') + 1; }

  void Warn(size_t at, const std::string& fact) {
    if (result_.warnings_.size() == kTemplateWarningsMax) return;
    result_.warnings_.push_back(
        absl::StrCat("line ", LineOf(at), " of the template ", path_, ": ", fact));
  }

  void CheckSeparator(size_t at, const std::string& separator) {
    if (JoinsItems(separator)) return;
    // Quotes are intended in "{{each ","}}{{ip}}{{end}}".
    const bool is_quoted =
        separator.find_first_of("\"'") == 0 && !text_.substr(0, at).ends_with(separator.back());
    if (!is_quoted && std::ranges::none_of(separator, absl::ascii_isalnum)) return;
    Warn(at, "'" + separator +
                 "' is written literally as a separator, and selects nothing; to select instances, "
                 "use --service, --tag or 'muster feed exec:COMMAND'");
  }

  Failure Wrong(size_t at, const std::string& fact, const std::string& remedy) const {
    return {errors::kBadTemplate,
            "the template " + path_ + " has an error on line " + std::to_string(LineOf(at)), fact,
            remedy};
  }

  // Adds the text up to a word in braces, and what the word means.
  std::optional<Failure> Take(size_t begin, size_t end) {
    const std::string_view word = Trim(text_.substr(begin + 2, end - begin - 4));
    const std::string_view first = word.substr(0, word.find(' '));
    const bool is_each = first == "each", is_end = word == "end", is_dns = first == "services|dns";
    const bool is_services = is_dns || first == "services";
    if (!is_each && !is_services && !is_end) {
      AddText(begin);
      at_ = end;
      return AddField(begin, word);
    }
    const bool is_inside = last().is_repeated || (!is_each && block().is_repeated);
    if (is_end != is_inside) {
      return Wrong(begin,
                   is_end ? "'{{end}}' has no section to close"
                          : "this section cannot be nested inside another",
                   "put the text for one instance between '{{each}}' and '{{end}}'");
    }
    // A line with nothing else leaves no empty line.
    const size_t line = text_.substr(0, begin).find_last_not_of(" \t") + 1;  // npos + 1 is 0
    const size_t rest = text_.find_first_not_of(" \t\r", end);
    const bool is_alone =
        (line == 0 || text_[line - 1] == '\n') && (rest == text_.npos || text_[rest] == '\n');
    AddText(is_alone ? line : begin);
    at_ = is_alone ? std::min(rest, text_.size() - 1) + 1 : end;
    const std::string separator(Trim(word.substr(first.size())));
    CheckSeparator(begin, separator);
    if (is_each || last().is_repeated) {
      each_at_ = begin;
      block().sections.push_back({is_each, separator, {}});
    } else {
      services_at_ = begin;
      BeginBlock(is_services, separator);
      block().is_for_dns = is_dns;
    }
    return std::nullopt;
  }

  std::optional<Failure> AddField(size_t at, std::string_view word) {
    const size_t bar = std::min(word.find('|'), word.size());
    const std::string_view name = Trim(word.substr(0, bar));
    const bool is_tag = name.starts_with(kTag) && name.size() > kTag.size();
    const Field* const field = std::ranges::find(kFields, name, &Field::name);
    if (!is_tag && field == std::end(kFields)) {
      return Wrong(at, "'{{" + std::string(word) + "}}' is unknown",
                   name.starts_with("range") || name == "services"
                       ? "write '{{services}}' or '{{services|dns}}' for each service, or "
                         "'{{each}}' for each instance"
                       : "use address, ip, port, member, service, weight or tag.KEY");
    }
    if (!last().is_repeated && !(block().is_repeated && name == "service")) {
      return Wrong(at, "'{{" + std::string(word) + "}}' is outside an '{{each}}' section",
                   "write it between '{{each}}' and '{{end}}'");
    }
    const std::string instead(Trim(word.substr(std::min(bar + 1, word.size()))));
    if (!is_tag && bar < word.size()) {
      Warn(at, "'|" + instead +
                   "' is ignored, because only tags have a fallback; for filters, use 'muster feed "
                   "exec:COMMAND'");
    } else if (name.find_first_of(" \t\"'()[]") != name.npos) {
      Warn(at, "all of '" + std::string(name.substr(kTag.size())) +
                   "' is read as the key of a tag; write '{{tag.KEY}}' or '{{tag.KEY|TEXT}}'");
    } else if (IsForeignFilter(instead) || instead.starts_with(kTag)) {
      Warn(at, "'" + instead +
                   "' is written literally if the tag is missing; for filters and expressions, use "
                   "'muster feed exec:COMMAND'");
    }
    last().pieces.push_back(is_tag ? Piece{instead, nullptr, std::string(name.substr(kTag.size()))}
                                   : Piece{"", field->value});
    return std::nullopt;
  }

  void AddText(size_t end) { last().pieces.push_back({std::string(text_.substr(at_, end - at_))}); }

  const std::string& path_;
  const std::string_view text_;
  FeedTemplate result_;
  size_t at_ = 0;       // where the rest of the text begins
  size_t each_at_ = 0;  // where the last part begins
  size_t services_at_ = 0;
};

Result<FeedTemplate> FeedTemplate::Parse(const std::string& path, std::string_view text) {
  return Parser(path, text).Parse();
}

bool FeedTemplate::has_dns_groups() const {
  return std::ranges::any_of(blocks_, &Block::is_for_dns);
}

Result<FeedTemplate::Rendering> FeedTemplate::Render(const std::vector<Instance>& instances,
                                                     std::set<std::string> known) const {
  const auto too_large = [&instances](const std::string& fact) {
    return Failure{ExitCode::kError,
                   {errors::kBadTemplate,
                    absl::StrCat("the template is too large for ", instances.size(), " instances"),
                    fact, "shorten the '{{each}}' section, or select fewer instances with --tag"}};
  };
  size_t fields = 0;
  for (const Block& block : blocks_) {
    for (const Section& section : block.sections) {
      // Texts and fields alternate. A part without a field counts as one.
      if (block.is_repeated || section.is_repeated)
        fields += std::max<size_t>(section.pieces.size() / 2, 1);
    }
  }
  if (fields * instances.size() > kFilledFieldsMax) {
    return too_large(absl::StrCat("it would fill in ", fields * instances.size(),
                                  " fields; the limit is ", kFilledFieldsMax));
  }
  for (const Instance& each : instances) known.insert(each.service);
  const auto unfit = has_dns_groups() ? NamesNotForDns(known) : std::set<std::string>();
  Rendering rendering;
  size_t bytes = 0;
  WriteAll(instances, unfit, &rendering.warning, [&bytes](std::string_view text) {
    bytes += text.size();
    return bytes <= kTargetBytesMax;
  });
  if (bytes > kTargetBytesMax) {
    return too_large(
        absl::StrCat("the output would be larger than ", kTargetBytesMax >> 20, " MiB"));
  }
  rendering.text.reserve(bytes);
  WriteAll(instances, unfit, &rendering.warning, [&rendering](std::string_view text) {
    rendering.text += text;
    return true;
  });
  if (const std::string names = WarningOfNames(unfit, instances); !names.empty())
    rendering.warning = names + (rendering.warning.empty() ? "" : ". Also, " + rendering.warning);
  return rendering;
}

void FeedTemplate::WriteAll(const std::vector<Instance>& instances,
                            const std::set<std::string>& not_for_dns, std::string* warning,
                            const Sink& take) const {
  std::map<std::string, std::vector<Instance>> groups;
  if (has_groups()) {
    for (const Instance& each : instances) groups[each.service].push_back(each);
  }
  for (const Block& block : blocks_) {
    if (!block.is_repeated && !WriteBlock(block, instances, warning, take)) return;
    bool is_first = true;
    for (const auto& [name, group] : groups) {
      if (!block.is_repeated || (block.is_for_dns && not_for_dns.contains(name))) continue;
      if (!std::exchange(is_first, false) && !take(block.separator)) return;
      if (!WriteBlock(block, group, warning, take)) return;
    }
  }
}

bool FeedTemplate::WriteBlock(const Block& block, const std::vector<Instance>& instances,
                              std::string* warning, const Sink& take) {
  for (const Section& section : block.sections) {
    const size_t times = section.is_repeated ? instances.size() : 1;
    for (size_t i = 0; i < times; ++i) {
      if (i > 0 && !take(section.separator)) return false;
      for (const Piece& piece : section.pieces) {
        if (!(piece.is_value() ? take(Write(piece, instances[i], warning)) : take(piece.text)))
          return false;
      }
    }
  }
  return true;
}

// Follows all ways in which a template can have made a text.
class FeedTemplate::Matcher {
 public:
  using Offsets = std::vector<uint32_t>;  // in the text; sorted, and none twice

  explicit Matcher(std::string_view text) : text_(text) {}

  // Where a block or a section can end, if it begins at one of the offsets.
  template <typename Part>
  Offsets AfterPart(const Part& part, Offsets offsets) {
    if (!part.is_repeated) return AfterOne(part, std::move(offsets));
    if (!Spend(text_.size() / kBytesPerStep)) return {};
    std::vector<bool> is_repeated_at(text_.size() + 1);
    const Piece separator{part.separator};
    Offsets ends = AfterOne(part, offsets);
    while (true) {
      std::erase_if(ends, [&](uint32_t end) { return is_repeated_at[end]; });
      if (ends.empty()) break;
      for (const uint32_t end : ends) is_repeated_at[end] = true;
      offsets.insert(offsets.end(), ends.begin(), ends.end());
      ends = AfterOne(part, After(separator, ends));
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

  Offsets AfterOne(const Block& block, Offsets offsets) {
    for (const Section& section : block.sections) offsets = AfterPart(section, std::move(offsets));
    return offsets;
  }

  Offsets AfterOne(const Section& section, Offsets offsets) {
    for (const Piece& piece : section.pieces) offsets = After(piece, offsets);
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
  for (const Block& block : blocks_) offsets = matcher.AfterPart(block, std::move(offsets));
  return !offsets.empty() && offsets.back() == text.size();
}

std::string FeedTemplate::Write(const Piece& piece, const Instance& instance,
                                std::string* warning) {
  if (piece.field != nullptr) return piece.field(instance);
  for (const auto& [key, value] : instance.tags) {
    if (key != piece.tag) continue;
    if (IsPlain(value)) return value;
    *warning = "the tag " + key + " of " + instance.service + " at " + instance.member +
               " is ignored, because a template accepts only letters, digits and -._~:/@+,=%";
  }
  return piece.text;
}

}  // namespace muster::cli
