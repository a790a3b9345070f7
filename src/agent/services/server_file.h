#pragma once

#include <string>
#include <vector>

#include "src/agent/common/delayed_writer.h"
#include "src/api/offer/service_directory.h"
#include "src/core/members/member_table.h"

// servers.jsonl in the data folder: the servers of other members that balancers use (DOUBT.md).

namespace muster::agent {

inline constexpr const char* kServerFileName = "/servers.jsonl";

// Copies what the file should hold now.
DelayedWriter::Render RenderServers(const api::ServiceDirectory& services,
                                    const core::MemberTable& members);

// Waits for the disk, and logs what cannot be read.
std::vector<api::KeptServer> ReadServers(const std::string& path);

}  // namespace muster::agent
