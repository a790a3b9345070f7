#include "src/embed/results.h"

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <memory>
#include <memory_resource>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "src/base/error.h"
#include "src/base/secret_text.h"
#include "src/member/common/start_failure.h"
#include "src/member/filters/syntax.h"
#include "src/member/model/rendezvous.h"
#include "src/member/model/ring.h"

namespace muster::embed {
namespace {

// Adapts messages from the shared layers, which are worded for the agent.
std::string InLibraryWording(const std::string& text) {
  return absl::StrReplaceAll(text, {{"this agent", "this member"},
                                    {"the agent is stopping", "this member is stopping"},
                                    {"the agent's own", "the member's own"},
                                    {"start the agent a", "start the program a"}});
}

class Arena;

// A muster_member, followed by private fields that the application does not see.
struct Entry {
  muster_member shown;
  model::Rendezvous::Candidate candidate;
  model::OwnerCandidate place;
  Arena* arena = nullptr;
};

// Owns the memory of one result. A pointer to it is stored just before the result, for Of().
class Arena {
 public:
  template <typename T>
  T* New(size_t count = 1) {
    // NOLINTNEXTLINE(bugprone-sizeof-expression): many of them are pointers
    auto* const first = static_cast<T*>(memory_.allocate(count * sizeof(T), alignof(T)));
    std::uninitialized_value_construct_n(first, count);
    return first;
  }
  template <typename T>
  T* NewHead(size_t count = 1) {
    static_assert(alignof(T) == alignof(void*));
    // NOLINTNEXTLINE(bugprone-sizeof-expression)
    void** const words = New<void*>(1 + count * sizeof(T) / sizeof(void*));
    words[0] = this;
    auto* const head = static_cast<T*>(static_cast<void*>(words + 1));
    std::uninitialized_value_construct_n(head, count);
    return head;
  }
  static Arena* Of(const void* head) { return static_cast<Arena* const*>(head)[-1]; }

  const char* Copy(std::string_view text) {
    char* const copy = New<char>(text.size() + 1);
    std::copy(text.begin(), text.end(), copy);
    return copy;
  }
  const muster_member* Copy(const Peer& peer) {
    const char** const tags = New<const char*>(peer.tags.size() + 1);
    for (size_t i = 0; i < peer.tags.size(); ++i) {
      tags[i] = Copy(absl::StrCat(peer.tags[i].first, "=", peer.tags[i].second));
    }
    auto* const entry = New<Entry>();
    *entry = {{.id = Copy(peer.candidate.member.ToHex()),
               .name = Copy(peer.name),
               .address = peer.address.is_set() ? Copy(peer.address.ToString()) : "",
               .status = peer.status,
               .tags = tags,
               .is_up = peer.is_up ? 1 : 0,
               .is_self = peer.is_self ? 1 : 0,
               .zone = Copy(peer.zone)},
              peer.candidate,
              model::OwnerCandidate::Of(peer.name, peer.zone, peer.address),
              this};
    return &entry->shown;
  }
  muster_event Copy(const LibraryEvent& notice) {
    const UserEvent* const user = notice.user.get();
    return {.type = notice.type,
            .member = notice.peer ? Copy(*notice.peer) : nullptr,
            .detail = Copy(InLibraryWording(notice.detail)),
            .name = Copy(user == nullptr ? notice.name : user->name),
            .key = user == nullptr ? "" : Copy(user->key),
            .payload = user == nullptr ? "" : Copy(user->payload),
            .size = user == nullptr ? 0 : user->payload.size(),
            .is_retained = user != nullptr && user->is_retained() ? 1 : 0,
            .value = notice.value};
  }

  std::weak_ptr<Node>& source() { return source_; }

 private:
  std::weak_ptr<Node> source_;  // the node that produced a list
  std::pmr::monotonic_buffer_resource memory_{std::pmr::new_delete_resource()};
};

// Allocates a result of `count` zeroed values in a new arena, and passes both to `fill`.
template <typename T, typename Fill>
T* Make(size_t count, Fill fill) {
  auto arena = std::make_unique<Arena>();
  T* const head = arena->NewHead<T>(count);
  fill(*arena, head);
  [[maybe_unused]] const Arena* const owned_by_head = arena.release();
  return head;
}

bool MatchesTag(const muster_member& member, const filters::TagCondition& wanted) {
  for (const char* const* tag = member.tags; *tag != nullptr; ++tag) {
    const filters::TagCondition own = filters::ParseTag(*tag);
    if (own.key == wanted.key && (!wanted.value || own.value == wanted.value)) {
      return !wanted.is_negated;
    }
  }
  return wanted.is_negated;
}

bool CanOwn(const muster_member& member, const char* tag) {
  return member.is_up != 0 && (tag == nullptr || MatchesTag(member, filters::ParseTag(tag)));
}

int CodeOf(absl::StatusCode kind) {
  switch (kind) {
    case absl::StatusCode::kOk:
      return MUSTER_OK;
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
      return MUSTER_INVALID;
    case absl::StatusCode::kResourceExhausted:
      return MUSTER_BUSY;
    case absl::StatusCode::kDeadlineExceeded:
      return MUSTER_TIMEOUT;
    case absl::StatusCode::kCancelled:
      return MUSTER_STOPPED;
    default:
      return MUSTER_FAILED;
  }
}

// Truncates without splitting a UTF-8 character.
void Shorten(std::string* text, size_t bytes) {
  constexpr std::string_view kMore = "...";
  if (text->size() <= bytes) return;
  size_t end = bytes - kMore.size();
  while (end > 0 && (static_cast<unsigned char>((*text)[end]) & 0xc0) == 0x80) --end;
  text->resize(end);
  *text += kMore;
}

}  // namespace

const muster_list* MakeResult(const Roster& roster, const std::weak_ptr<Node>& source) {
  return Make<muster_list>(1, [&](Arena& arena, muster_list* list) {
    arena.source() = source;
    const muster_member** const at = arena.New<const muster_member*>(roster.peers.size() + 1);
    for (size_t i = 0; i < roster.peers.size(); ++i) at[i] = arena.Copy(roster.peers[i]);
    *list = {roster.peers.size(), at, arena.Copy(InLibraryWording(roster.doubt))};
  });
}

const muster_event* MakeResult(const LibraryEvent& notice) {
  return Make<muster_event>(
      1, [&notice](Arena& arena, muster_event* event) { *event = arena.Copy(notice); });
}

const muster_event* const* MakeResult(const std::vector<LibraryEvent>& notices) {
  return Make<const muster_event*>(notices.size() + 1, [&](Arena& arena, const muster_event** at) {
    for (const LibraryEvent& notice : notices) {
      auto* const event = arena.New<muster_event>();
      *event = arena.Copy(notice);
      *at++ = event;
    }
  });
}

const char* const* MakeResult(const std::vector<std::string>& texts) {
  return Make<const char*>(texts.size() + 1, [&texts](Arena& arena, const char** at) {
    for (const std::string& text : texts) *at++ = arena.Copy(text);
  });
}

void FreeResult(const void* result) {
  if (result != nullptr) delete Arena::Of(result);
}

std::shared_ptr<Node> SourceOf(const muster_list& list) {
  // Find the arena through an entry, because the application may have copied or filtered the list.
  if (list.count == 0) return nullptr;
  return reinterpret_cast<const Entry*>(list.at[0])->arena->source().lock();
}

const muster_member* OwnerIn(const muster_list& list, const char* key, const char* tag) {
  model::Rendezvous rendezvous(key);
  const muster_member* owner = nullptr;
  for (size_t i = 0; i < list.count; ++i) {
    const muster_member& member = *list.at[i];
    if (!CanOwn(member, tag)) continue;
    const model::Rendezvous::Candidate& own = reinterpret_cast<const Entry&>(member).candidate;
    rendezvous.Add(own);
    if (rendezvous.owner() == own) owner = &member;
  }
  return owner;
}

size_t OwnersIn(const muster_list& list, const char* key, const char* tag,
                const muster_member** owners, size_t count) {
  std::vector<const muster_member*> candidates(list.at, list.at + list.count);
  std::erase_if(candidates, [tag](const muster_member* each) { return !CanOwn(*each, tag); });
  std::vector<model::OwnerCandidate> places(candidates.size());
  std::ranges::transform(candidates, places.begin(), [](const muster_member* each) {
    return reinterpret_cast<const Entry*>(each)->place;
  });
  const std::vector<size_t> found = model::FindOwners(key, places, count);
  for (const size_t index : found) *owners++ = candidates[index];
  return found.size();
}

int FillError(const absl::Status& status, muster_error* error) {
  const int code = CodeOf(status.code());
  if (error == nullptr) return code;
  Error parts = Error::Of(status);
  // Hide secrets before truncating, which could leave an unrecognizable part of a key.
  for (std::string* part : {&parts.what, &parts.fact, &parts.remedy})
    *part = InLibraryWording(HideSecrets(*part));
  constexpr size_t kRoom = sizeof error->text - sizeof "\n  \n  try: ";
  Shorten(&parts.remedy, kRoom / 2);
  Shorten(&parts.what, kRoom / 4);
  Shorten(&parts.fact, kRoom - parts.remedy.size() - parts.what.size());
  const std::string lines = member::FormatFailure(parts);
  const std::string text(absl::StripSuffix(absl::StripPrefix(lines, "error: "), "\n"));
  error->code = code;
  std::snprintf(error->cause, sizeof error->cause, "%s", parts.code.c_str());
  std::snprintf(error->text, sizeof error->text, "%s", text.c_str());
  return code;
}

}  // namespace muster::embed
