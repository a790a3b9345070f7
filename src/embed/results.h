#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/embed/include/muster.h"
#include "src/embed/views.h"

// Converts the structs of views.h into those of muster.h. A result owns all the memory that it
// points to, and the caller must release it with FreeResult().

namespace muster::embed {

class Node;

const muster_list* MakeResult(const Roster& roster, const std::weak_ptr<Node>& source = {});
const muster_event* MakeResult(const LibraryEvent& notice);
const muster_event* const* MakeResult(const std::vector<LibraryEvent>& notices);
const char* const* MakeResult(const std::vector<std::string>& texts);
void FreeResult(const void* result);

// Returns the node that produced this list, or null if the node is closed or the list is empty.
std::shared_ptr<Node> SourceOf(const muster_list& list);

// OwnerIn() and OwnersIn() implement muster_owner() and muster_owners(). The members in `list` must
// come from MakeResult(). `tag` is a tag filter with an exact value, or null.
const muster_member* OwnerIn(const muster_list& list, const char* key, const char* tag);
size_t OwnersIn(const muster_list& list, const char* key, const char* tag,
                const muster_member** owners, size_t count);

// Returns the MUSTER_* code for `status`, and fills `error` unless it is null. If the message is
// too long, its parts are truncated separately, so that the suggested fix is not lost.
int FillError(const absl::Status& status, muster_error* error);

}  // namespace muster::embed
