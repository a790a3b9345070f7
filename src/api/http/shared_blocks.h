#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/cord.h"
#include "src/base/lookup_map.h"

namespace muster::api {

// Deduplicates blocks of response text, so that many slow readers of a long list use about as much
// memory as one. A block is freed with the last Cord that refers to it. This class is not
// thread-safe.
class SharedBlocks {
 public:
  absl::Cord Share(std::string text);
  size_t size() const { return blocks_->size(); }

 private:
  // Indexes the text blocks by content: each key points into the string that its value refers to. A
  // block removes itself from the map when it is freed, which can happen after this object is
  // destroyed, so the blocks share ownership of the map.
  using Blocks = LookupMap<std::string_view, std::weak_ptr<const std::string>>;
  std::shared_ptr<Blocks> blocks_ = std::make_shared<Blocks>();
};

}  // namespace muster::api
