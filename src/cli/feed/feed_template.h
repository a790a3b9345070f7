#pragma once

#include <cstddef>
#include <functional>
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

  // About text that is valid, but probably does not mean what its author intended.
  const std::vector<std::string>& warnings() const { return warnings_; }

  struct Rendering {
    std::string text;
    std::string warning;  // which names were left out or which tag was not used, and why
  };
  // Fails if the text would pass a limit. `known`: the names of further services, which are down.
  Result<Rendering> Render(const std::vector<Instance>& instances,
                           std::set<std::string> known = {}) const;
  // Whether a part is repeated for each service.
  bool has_groups() const { return blocks_.size() > 1; }
  // Whether it has {{services|dns}}, and so needs `known`.
  bool has_dns_groups() const;

  // Whether Render() gives this text for some instances. Also false if that takes too long to tell.
  bool CouldHaveMade(std::string_view text) const;

 private:
  // A text, a field of the instance, or one of its tags.
  struct Piece {
    std::string text;  // of a tag: what stands there without it
    std::string (*field)(const Instance&) = nullptr;
    std::string tag = {};

    bool is_value() const { return field != nullptr || !tag.empty(); }
  };
  struct Section {
    bool is_repeated = false;  // for each instance
    std::string separator = {};
    std::vector<Piece> pieces = {};
  };
  struct Block {
    bool is_repeated = false;  // for each service
    std::string separator = {};
    std::vector<Section> sections = {};
    bool is_for_dns = false;  // only services whose names can be host names
  };
  using Sink = std::function<bool(std::string_view)>;
  class Parser;
  class Matcher;

  // Gives the text to `take`, piece by piece, while that returns true.
  void WriteAll(const std::vector<Instance>& instances, const std::set<std::string>& not_for_dns,
                std::string* warning, const Sink& take) const;
  static bool WriteBlock(const Block& block, const std::vector<Instance>& instances,
                         std::string* warning, const Sink& take);
  static std::string Write(const Piece& piece, const Instance& instance, std::string* warning);

  std::vector<Block> blocks_;
  std::vector<std::string> warnings_;
};

}  // namespace muster::cli
