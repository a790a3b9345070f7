#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/cord.h"
#include "src/base/lookup_map.h"

namespace muster::api {

// Holds equal parts of answers once, for as long as any answer has them. So many slow readers of a
// long list cost about as much memory as one.
class SharedBlocks {
 public:
  absl::Cord Share(std::string text);
  size_t size() const { return blocks_->size(); }

 private:
  // A key points into its value. Cords can outlive this object.
  using Blocks = LookupMap<std::string_view, std::weak_ptr<const std::string>>;
  std::shared_ptr<Blocks> blocks_ = std::make_shared<Blocks>();
};

}  // namespace muster::api
