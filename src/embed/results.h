#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/embed/include/muster.h"
#include "src/embed/views.h"

// Turns views into the structs of muster.h. A result owns all that it points to.

namespace muster::embed {

class Node;

const muster_list* MakeResult(const Roster& roster, const std::weak_ptr<Node>& source = {});
const muster_event* MakeResult(const Notice& notice);
const muster_event* const* MakeResult(const std::vector<Notice>& notices);
const char* const* MakeResult(const std::vector<std::string>& texts);
void FreeResult(const void* result);

// The node that returned this list. Null: it has been closed, or the list is empty.
std::shared_ptr<Node> SourceOf(const muster_list& list);

// `list` is a result. `tag` is a tag filter with an exact value, or null.
const muster_member* OwnerIn(const muster_list& list, const char* key, const char* tag);
size_t OwnersIn(const muster_list& list, const char* key, const char* tag,
                const muster_member** owners, size_t count);

// Returns the code. If the text is too long, the remedy stays whole. `error` may be null.
int FillError(const absl::Status& status, muster_error* error);

}  // namespace muster::embed
