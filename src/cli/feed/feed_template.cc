#include "src/cli/feed/feed_template.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr std::string_view kTag = "tag.";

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
    while ((begin = text_.find("{{", at_)) != text_.npos) {
      const size_t end = text_.find("}}", begin);
      if (end >= std::min(text_.find('\n', begin), text_.size())) {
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
      return Failure{ExitCode::kUsage, "the template " + path_ + " lists no instance",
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
    return {ExitCode::kUsage, "the template " + path_ + " is wrong in line " + std::to_string(line),
            fact, remedy};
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

FeedTemplate::Rendering FeedTemplate::Render(const std::vector<Instance>& instances) const {
  Rendering rendering;
  for (const Section& section : sections_) {
    const size_t times = section.is_repeated ? instances.size() : 1;
    for (size_t i = 0; i < times; ++i) {
      if (i > 0) rendering.text += section.separator;
      for (const Piece& piece : section.pieces) {
        rendering.text +=
            section.is_repeated ? Write(piece, instances[i], &rendering.warning) : piece.text;
      }
    }
  }
  return rendering;
}

bool FeedTemplate::CouldHaveMade(std::string_view text) const {
  std::set<size_t> places = {0};  // where the next section can begin
  for (const Section& section : sections_) {
    if (!section.is_repeated) {
      places = After(section.pieces, text, std::move(places));
      continue;
    }
    const std::vector<Piece> separator = {{section.separator}};
    std::set<size_t> ends = After(section.pieces, text, places);
    while (true) {
      std::erase_if(ends, [&places](size_t end) { return !places.insert(end).second; });
      if (ends.empty()) break;
      ends = After(section.pieces, text, After(separator, text, std::move(ends)));
    }
  }
  return places.contains(text.size());
}

std::set<size_t> FeedTemplate::After(const std::vector<Piece>& pieces, std::string_view text,
                                     std::set<size_t> places) {
  for (const Piece& piece : pieces) {
    const bool is_value = piece.field != nullptr || !piece.tag.empty();
    std::set<size_t> next;
    for (const size_t at : places) {
      if (piece.field == nullptr && text.substr(at).starts_with(piece.text)) {
        next.insert(at + piece.text.size());
      }
      if (!piece.tag.empty()) next.insert(at);
      for (size_t end = at; is_value && end < text.size() && IsOfValue(text[end]);) {
        next.insert(++end);
      }
    }
    places = std::move(next);
  }
  return places;
}

std::string FeedTemplate::Write(const Piece& piece, const Instance& instance,
                                std::string* warning) {
  if (piece.field != nullptr) return piece.field(instance);
  if (piece.tag.empty()) return piece.text;
  for (const auto& [key, value] : instance.tags) {
    if (key != piece.tag) continue;
    if (IsPlain(value)) return value;
    *warning = "the tag " + key + " of " + instance.service + " at " + instance.member +
               " is not used: a template takes only letters, digits and -._~:/@+,=%";
  }
  return piece.text;
}

}  // namespace muster::cli
