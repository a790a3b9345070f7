#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "src/cli/common/failure.h"

namespace muster::cli {

// The largest file that a feed reads or writes. Hosts files with block lists reach 100 MB.
inline constexpr size_t kTargetBytesMax = size_t{256} << 20;

// The content of a file that may be replaced. Unset: it does not exist.
Result<std::optional<std::string>> ReadTarget(const std::string& path);

struct Replacement {
  std::string_view text;
  // Gets the path of a file with the new text. After a failure, the old file stays.
  std::function<std::optional<Failure>(const std::string& path)> check = nullptr;
  // Sets the new file apart from those of other writers of the same target.
  std::string writer = {};
};

// Gives new content to a file that other programs read, and keeps its owner and mode. They see the
// old content or the new, never a part, also after a crash. Only where no other file can take its
// place, it is overwritten: if it is mounted by itself, or belongs to another user.
std::optional<Failure> ReplaceFile(const std::string& path, const Replacement& replacement);

// Keeps this content of the file in a hidden file beside it, or else in the folder for temporary
// files. Returns the path of the copy.
Result<std::string> KeepCopy(const std::string& path, std::string_view text);

}  // namespace muster::cli
