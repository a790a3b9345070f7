#pragma once

#include <optional>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "src/cli/common/command_context.h"
#include "src/cli/feed/fed_file.h"
#include "src/cli/feed/feed.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/haproxy.h"
#include "src/cli/feed/reload_command.h"

namespace muster::cli {

// Brings each list to a running HAProxy and into the file, and then runs the command. What fails is
// tried again.
class Delivery {
 public:
  Delivery(Context& context, const FeedOptions& options, FedFile::IsOwn is_own);

  // `text` is for the file, `instances` for HAProxy.
  void Take(std::string text, std::vector<Instance> instances);
  // Does what is due. True if nothing is left to do.
  bool Run();
  // Run() must be called again after this time, even without a new list.
  Duration patience() const;

 private:
  bool UpdateHaproxy();
  Result<bool> Write();

  Context& context_;
  const FeedOptions& options_;
  bool has_list_ = false;
  std::string text_;
  std::vector<Instance> instances_;
  bool is_new_ = false;  // the text has not been delivered
  TimePoint next_look_;  // at the file
  FedFile file_;
  std::optional<HaproxySocket> haproxy_;
  ReloadCommand command_;
  LastingProblem haproxy_problem_, file_problem_;
};

}  // namespace muster::cli
