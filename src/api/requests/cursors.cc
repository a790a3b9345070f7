#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/api/http/exchange.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/pattern.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/base/status_macros.h"

// Lists and removes cursors. Readers create and move them: see events.cc.

namespace muster::api {
namespace {

absl::StatusOr<std::vector<CursorState>> CursorsNamed(const Backend& backend,
                                                      const std::string& glob) {
  MUSTER_ASSIGN_OR_RETURN(const Pattern pattern, Pattern::Glob(glob));
  std::vector<CursorState> cursors = backend.user_events()->cursors();
  std::erase_if(cursors, [&](const CursorState& cursor) { return !pattern.Matches(cursor.name); });
  return cursors;
}

CursorAnswer CursorShape(const Backend& backend, const CursorState& cursor) {
  CursorAnswer answer;
  answer.name = cursor.name;
  answer.after = cursor.after.ToString();
  answer.readers = static_cast<int64_t>(cursor.readers);
  answer.last_read = backend.TimeText(cursor.read_at);
  if (cursor.readers == 0) answer.expires = backend.TimeText(cursor.ends_at);
  return answer;
}

}  // namespace

Outcome ListCursors(Context& context, Call& call) {
  const std::string* const glob = call.target().Find("name");
  MUSTER_ASSIGN_OR_RETURN(auto cursors,
                          CursorsNamed(context.backend, glob == nullptr ? "*" : *glob));
  const auto shape = [&context](const CursorState& cursor) {
    return CursorShape(context.backend, cursor);
  };
  return call.List(std::move(cursors), shape, CursorsAnswer(), &CursorsAnswer::cursors);
}

Outcome RemoveCursors(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const auto cursors, CursorsNamed(context.backend, call.subject()));
  if (cursors.empty()) {
    return MakeError({errors::kNoSuchCursor,
                      absl::StrCat("there is no cursor '", call.subject(), "'"),
                      "list the cursors with 'muster cursors list'"});
  }
  RemovedCursors answer;
  for (const CursorState& cursor : cursors) {
    const bool is_in_use = cursor.readers > 0 || cursor.is_of_handler;
    (is_in_use ? answer.in_use : answer.removed).push_back(cursor.name);
    if (!is_in_use) context.backend.user_events()->RemoveCursor(cursor.name);
  }
  if (!answer.removed.empty()) {
    return call.WhenSaved(Stored::kCursors, [answer] { return MakeReply(answer); });
  }
  return MakeError({errors::kCursorInUse,
                    absl::StrCat("the cursor '", cursors[0].name, "' is in use"),
                    "first stop the application or remove the [[handler]] that reads it"});
}

}  // namespace muster::api
