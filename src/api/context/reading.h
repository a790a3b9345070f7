#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "src/api/context/api_context.h"
#include "src/base/hash.h"

// Reads that can wait for a change, and whose client may know the answer already.

namespace muster::api {

using Reader = std::function<void(Context& context, const Call& call)>;
// Answers now. With wait=30s&index=N it waits for a version above N, but at most 30 s.
void Read(const std::shared_ptr<Context>& context, const Call& call, Subject subject,
          const Reader& answer);

// A weak ETag.
std::string TagOf(const Digest& digest);
// `version` is the version of what this reply shows. If the client knows its ETag, it gets 304.
void AnswerRead(const Call& call, uint64_t version, Reply reply);

}  // namespace muster::api
