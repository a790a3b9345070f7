#include "src/api/http/shared_blocks.h"

#include <utility>

#include "src/base/strings.h"

namespace muster::api {

absl::Cord SharedBlocks::Share(std::string text) {
  std::shared_ptr<const std::string> block;
  if (const auto* known = blocks_->Find(text)) {
    block = known->lock();
  } else {
    text.shrink_to_fit();
    block = std::shared_ptr<const std::string>(new std::string(std::move(text)),
                                               [blocks = blocks_](const std::string* last) {
                                                 blocks->Erase(*last);
                                                 delete last;
                                               });
    blocks_->Insert(*block, block);
  }
  return absl::MakeCordFromExternal(ToAbsl(*block), [block] {});
}

}  // namespace muster::api
