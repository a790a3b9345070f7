#include "src/agent/events/cluster_files.h"

#include <glog/logging.h>

#include <utility>

#include "src/base/error.h"
#include "src/runtime/event_log.h"
#include "src/store/disk/durable_file.h"

namespace muster::agent {
namespace {

// Enough to list each host ID twice for a million members.
constexpr size_t kFileBytesMax = size_t{80} << 20;

void WarnIfUnsaved(const absl::Status& status) {
  if (status.ok()) return;
  LOG(WARNING) << runtime::DetailLine("cluster.unsaved", Error::Of(status).Line());
}

}  // namespace

std::optional<std::string> ClusterFile::Read() const {
  const auto text = store::ReadSmallFile(path_, kFileBytesMax);
  return text.ok() ? *text : std::string();
}

member::FolderWriter::Job ClusterFile::SaveJob(std::optional<std::string> text) const {
  return [path = path_, text = std::move(text)] {
    return text ? store::ReplaceDurably(path, *text + "\n") : store::RemoveDurably(path);
  };
}

void ClusterFile::Save(std::optional<std::string> text) const {
  folder_.Run(SaveJob(std::move(text)), WarnIfUnsaved);
}

void ClusterFile::SaveAtStart(std::optional<std::string> text) const {
  WarnIfUnsaved(folder_.Await(SaveJob(std::move(text))).value_or(absl::OkStatus()));
}

}  // namespace muster::agent
