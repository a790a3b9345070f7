#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "src/cli/common/failure.h"
#include "src/cli/feed/formats.h"

namespace muster::cli {

// A file with places for instances. The help of `muster feed` explains it:
//
//   {{each}}
//   server {{address}} weight={{tag.weight|1}};
//   {{end}}
class FeedTemplate {
 public:
  // The failure names the line and the remedy. `path` is that of the file.
  static Result<FeedTemplate> Parse(const std::string& path, std::string_view text);

  struct Rendering {
    std::string text;
    std::string warning;  // which tag was not used, and why
  };
  Rendering Render(const std::vector<Instance>& instances) const;
  // Whether Render() gives this text for some instances.
  bool CouldHaveMade(std::string_view text) const;

 private:
  // A text, a field of the instance, or one of its tags.
  struct Piece {
    std::string text;  // of a tag: what stands there without it
    std::string (*field)(const Instance&) = nullptr;
    std::string tag = {};
  };
  struct Section {
    bool is_repeated = false;  // for each instance
    std::string separator = {};
    std::vector<Piece> pieces = {};
  };
  class Parser;

  // Where in the text these pieces can end, if they begin at one of the places.
  static std::set<size_t> After(const std::vector<Piece>& pieces, std::string_view text,
                                std::set<size_t> places);
  static std::string Write(const Piece& piece, const Instance& instance, std::string* warning);

  std::vector<Section> sections_{Section()};
};

}  // namespace muster::cli
