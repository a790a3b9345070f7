#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "src/api/offer/parts.h"

namespace muster::agent {

// Whether the agent can write its data folder. Each file of the agent reports its last write. The
// log has one line when the first file begins to fail, and one when all of them work again.
class FolderWatch {
 public:
  enum File : uint8_t { kIdentity, kEvents, kHistory, kServices, kMembers, kServers, kFiles };

  explicit FolderWatch(std::string path) { state_.path = std::move(path); }
  FolderWatch(const FolderWatch&) = delete;
  FolderWatch& operator=(const FolderWatch&) = delete;

  void Note(File file, const absl::Status& written);
  const api::DataFolderState& state() const { return state_; }

 private:
  api::DataFolderState state_;
  std::array<absl::Status, kFiles> outcomes_;
};

}  // namespace muster::agent
