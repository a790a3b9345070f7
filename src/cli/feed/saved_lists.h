#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "src/cli/common/failure.h"
#include "src/cli/feed/feed.h"
#include "src/cli/feed/last_list.h"

namespace muster::cli {

// Stores the last lists in a hidden file beside the output file, for the next feed. The output
// itself cannot serve, because a template or a program can write any format.
// `options` must outlive this object.
class SavedLists {
 public:
  explicit SavedLists(const FeedOptions& options);

  struct Loaded {
    std::vector<KeptInstance> instances;
    std::string text;  // the output that was made from them
  };
  // The result is empty unless the output file is still the one for which the lists were saved.
  Loaded Load();
  // `checksum` is that of the output. After a failure, it tries again when the lists change.
  std::optional<Failure> Save(const std::vector<KeptInstance>& instances, size_t checksum);

 private:
  const FeedOptions& options_;
  std::string path_;                // empty if the feed writes no file
  std::string content_;             // as last read or written
  std::optional<Failure> failure_;  // of the last write
};

}  // namespace muster::cli
