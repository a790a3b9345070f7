// The functions of muster.h. They check and copy their arguments, and let no exception out.

#include "src/embed/include/muster.h"

#include <cstddef>
#include <cstring>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/user_event.h"
#include "src/base/version.h"
#include "src/embed/node.h"
#include "src/embed/results.h"
#include "src/embed/running_member.h"
#include "src/embed/settings.h"
#include "src/embed/views.h"
#include "src/member/filters/syntax.h"
#include "src/member/settings.h"

struct muster_node {
  std::shared_ptr<muster::embed::Node> node;
};

namespace muster::embed {
namespace {

using Done = RunningMember::Done;

// Copies at most one byte more than the limit, so that validation still rejects an oversized text.
std::string TextOf(const char* text) {
  return text == nullptr ? "" : std::string(text, strnlen(text, Settings::kTextBytesMax + 1));
}

std::optional<std::string> TextIfGiven(const char* text) {
  return text == nullptr ? std::nullopt : std::optional(TextOf(text));
}

// Likewise copies at most one entry more than the limit.
std::vector<std::string> TextsOf(const char* const* texts) {
  std::vector<std::string> all;
  while (texts != nullptr && *texts != nullptr && all.size() <= member::kListEntriesMax) {
    all.push_back(TextOf(*texts++));
  }
  return all;
}

absl::Status CheckFlags(int flags, int known, const char* name) {
  if ((flags & ~known) == 0) return absl::OkStatus();
  return Error(errors::kBadValue, absl::StrCat("this function does not support the flags ", flags),
               absl::StrCat("use 0 or ", name));
}

// The only exceptions come from the standard library, when memory is exhausted.
template <typename Body>
int Attempt(muster_error* error, Body body) {
  try {
    return FillError(body(), error);
  } catch (const std::exception&) {
    if (error != nullptr) *error = {MUSTER_FAILED, "no_memory", "there is not enough memory"};
    return MUSTER_FAILED;
  }
}

// The copied shared_ptr keeps the node alive during the call, even if another thread closes it.
template <typename Body>
int With(const muster_node* handle, muster_error* error, Body body) {
  return Attempt(error, [&]() -> absl::Status {
    if (handle == nullptr) {
      return Error(errors::kBadValue, "the node is NULL", "check the result of muster_open()");
    }
    const std::shared_ptr<Node> node = handle->node;
    return body(*node);
  });
}

template <typename Command>
int Call(const muster_node* handle, muster_error* error, Command command) {
  return With(handle, error, [&](Node& node) { return node.Call(command); });
}

template <typename Command>
int Await(const muster_node* handle, muster_error* error, Command command) {
  return With(handle, error, [&](Node& node) { return node.Await(command); });
}

// Runs `take` on the member's thread, and stores its result in `view`.
template <typename View, typename Take>
absl::Status Read(Node& node, View* view, Take take) {
  return node.Call([&](const RunningMember& running) {
    *view = take(running.member());
    return absl::OkStatus();
  });
}

void WarnOfTag(const muster_list* list, const char* tag) {
  if (list == nullptr || tag == nullptr) return;
  Attempt(nullptr, [&] {
    const std::string warning = filters::TagWarning(tag);
    const std::shared_ptr<Node> node = warning.empty() ? nullptr : SourceOf(*list);
    if (node != nullptr) node->WarnOfFilter(warning);
    return absl::OkStatus();
  });
}

void WarnOfName(Node& node, filters::Names names, const char* name) {
  if (name != nullptr) node.WarnOfFilter(filters::ExactNameWarning(names, TextOf(name)));
}

}  // namespace

// Inside a namespace, GCC does not take the visibility of these functions from the header.
#pragma GCC visibility push(default)
extern "C" {
// NOLINTBEGIN(readability-identifier-naming): the names of C

const char* muster_version() { return kVersion; }

muster_node* muster_open(const char* const* settings, muster_error* error) {
  std::unique_ptr<muster_node> handle;
  const int code = Attempt(error, [&]() -> absl::Status {
    handle = std::make_unique<muster_node>();
    MUSTER_ASSIGN_OR_RETURN(handle->node, Node::Open(TextsOf(settings)));
    return absl::OkStatus();
  });
  return code == MUSTER_OK ? handle.release() : nullptr;
}

int muster_ready(muster_node* node, int ms, muster_error* error) {
  return Await(node, error, [ms](RunningMember& running, Done done) {
    running.AwaitReady(ms, std::move(done));
  });
}

int muster_join(muster_node* node, const char* host, int ms, muster_error* error) {
  return Await(node, error, [=](RunningMember& running, Done done) {
    running.Join(TextOf(host), ms, std::move(done));
  });
}

int muster_away(muster_node* node, int seconds, muster_error* error) {
  return Call(node, error, [seconds](const RunningMember& running) {
    return running.member().driver().SetAway(Duration::Seconds(seconds));
  });
}

int muster_leave(muster_node* node, int ms, muster_error* error) {
  return With(node, error, [ms](Node& open) { return open.Leave(ms); });
}

void muster_stop(muster_node* node) {
  With(node, nullptr, [](Node& open) {
    open.Halt("it was stopped");
    return absl::OkStatus();
  });
}

void muster_close(muster_node* node) {
  if (node == nullptr) return;
  const auto close = [node] {
    Node::Close(node->node);
    return absl::OkStatus();
  };
  if (Attempt(nullptr, close) == MUSTER_OK) delete node;
}

int muster_fd(muster_node* node) { return node == nullptr ? -1 : node->node->fd(); }

const muster_event* muster_next(muster_node* node, int ms) {
  const muster_event* event = nullptr;
  With(node, nullptr, [&](Node& open) {
    if (const std::optional<LibraryEvent> notice = open.Next(ms)) event = MakeResult(*notice);
    return absl::OkStatus();
  });
  return event;
}

const muster_list* muster_members(muster_node* node, const char* service) {
  const muster_list* list = nullptr;
  With(node, nullptr, [&](Node& open) {
    WarnOfName(open, filters::Names::kServices, service);
    Roster roster;
    const absl::Status read = Read(open, &roster, [service](const member::Member& member) {
      return service == nullptr ? MembersOf(member) : ServersOf(member, TextOf(service));
    });
    if (!read.ok()) roster = {{}, absl::StrCat("this member has stopped: ", read.message())};
    list = MakeResult(roster, open.weak_from_this());
    return absl::OkStatus();
  });
  return list;
}

const muster_member* muster_owner(const muster_list* list, const char* key, const char* tag) {
  WarnOfTag(list, tag);
  return list == nullptr || key == nullptr ? nullptr : OwnerIn(*list, key, tag);
}

size_t muster_owners(const muster_list* list, const char* key, const char* tag,
                     const muster_member** owners, size_t count) {
  WarnOfTag(list, tag);
  size_t found = 0;
  Attempt(nullptr, [&] {
    if (list != nullptr && key != nullptr && owners != nullptr)
      found = OwnersIn(*list, key, tag, owners, count);
    return absl::OkStatus();
  });
  return found;
}

int muster_set_tags(muster_node* node, const char* const* tags, muster_error* error) {
  return Call(node, error,
              [tags](RunningMember& running) { return running.SetTags(TextsOf(tags)); });
}

int muster_offer(muster_node* node, const char* service, const char* status, muster_error* error) {
  return muster_offer_with(node, service, status, nullptr, nullptr, error);
}

int muster_offer_with(muster_node* node, const char* service, const char* status, const char* ip,
                      const char* const* tags, muster_error* error) {
  return Call(node, error, [=](RunningMember& running) {
    return running.Offer(TextOf(service), TextIfGiven(status), TextIfGiven(ip),
                         tags == nullptr ? std::nullopt : std::optional(TextsOf(tags)));
  });
}

int muster_send(muster_node* node, const char* name, const char* key, const void* payload,
                size_t size, int flags, muster_error* error) {
  return With(node, error, [=](Node& open) -> absl::Status {
    MUSTER_RETURN_IF_ERROR(CheckFlags(flags, MUSTER_RETAIN, "MUSTER_RETAIN"));
    if (payload == nullptr && size > 0) {
      return Error(errors::kBadEvent, absl::StrCat("the payload is NULL, but its size is ", size),
                   "pass a payload, or a size of 0");
    }
    core::events::Draft draft{TextOf(name), TextOf(key), "", flags == MUSTER_RETAIN};
    if (const size_t max = UserEvent::PayloadBytesMax(draft.is_retained); size > max) {
      return Error(errors::kPayloadTooLarge,
                   absl::StrCat("the payload has ", size, " bytes, and the limit is ", max),
                   "store the data elsewhere, and send its location");
    }
    if (size > 0) draft.payload.assign(static_cast<const char*>(payload), size);
    return open.Call([&draft](RunningMember& running) { return running.Send(std::move(draft)); });
  });
}

const muster_event* const* muster_retained(muster_node* node, const char* name) {
  const muster_event* const* values = nullptr;
  With(node, nullptr, [&](Node& open) -> absl::Status {
    WarnOfName(open, filters::Names::kEvents, name);
    std::vector<LibraryEvent> notices;
    MUSTER_RETURN_IF_ERROR(Read(open, &notices, [name](const member::Member& member) {
      return RetainedOf(member, TextIfGiven(name));
    }));
    values = MakeResult(notices);
    return absl::OkStatus();
  });
  return values;
}

int muster_replace_key(muster_node* node, const char* key, int flags, muster_error* error) {
  return Await(node, error, [=](RunningMember& running, Done done) {
    const absl::Status known = CheckFlags(flags, MUSTER_FORCE, "MUSTER_FORCE");
    if (!known.ok()) return done(known);
    std::string text = TextOf(key);
    absl::StripAsciiWhitespace(&text);
    running.ReplaceKey(std::move(text), flags == MUSTER_FORCE, std::move(done));
  });
}

const char* const* muster_counters(muster_node* node) {
  const char* const* counters = nullptr;
  With(node, nullptr, [&](Node& open) -> absl::Status {
    std::vector<std::string> lines;
    MUSTER_RETURN_IF_ERROR(Read(open, &lines, CountersOf));
    lines.push_back(absl::StrCat("queue_resets=", open.resets()));
    counters = MakeResult(lines);
    return absl::OkStatus();
  });
  return counters;
}

void muster_free(const void* result) { FreeResult(result); }

// NOLINTEND(readability-identifier-naming)
}  // extern "C"
#pragma GCC visibility pop

}  // namespace muster::embed
