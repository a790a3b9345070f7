#include "src/core/events/retained.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/hash.h"
#include "src/core/events/messages.h"

namespace muster::core::events {

HostId Retained::SubjectOf(std::string_view name, std::string_view key) {
  Digest digest;
  digest.Add(name);
  digest.Add(key);
  const uint64_t hi = digest.value();
  digest.Add(hi);
  return {hi, digest.value() | 1};  // a whole id
}

absl::Status Retained::CheckRoom(TimePoint now, std::string_view name, std::string_view key,
                                 size_t bytes) const {
  const UserEventRef old = Find(SubjectOf(name, key));
  const bool is_new = old == nullptr || old->is_removal();
  const size_t freed = is_new ? 0 : old->bytes();
  const RetainedWords& words = limits_.words;
  if (is_new && keys_ >= limits_.keys_max) {
    return Error(errors::kRetainedFull,
                 absl::StrCat("the cluster already has ", keys_, " ", words.entries,
                              ", and the limit is ", limits_.keys_max),
                 absl::StrCat(words.remedy));
  }
  // Members that send at the same time can pass the limit. Values may then still shrink.
  if (bytes > freed && bytes_ - freed + bytes > limits_.bytes_max) {
    return Error(errors::kRetainedFull,
                 absl::StrCat("all ", words.entries, " would take ", bytes_ - freed + bytes,
                              " bytes together, and the limit is ", limits_.bytes_max),
                 absl::StrCat(words.remedy));
  }
  if (old == nullptr && recent_removals() >= removals_max()) {
    TimePoint oldest = now;
    for (const auto& [subject, event] : values_) {
      if (!event->is_removal() || old_removals_.contains({event->rank(), subject})) continue;
      oldest = std::min(oldest, event->sent_at);
    }
    // A removal becomes old an hour after kMemory, at the next hourly look.
    const int64_t hours = std::max<int64_t>((oldest + kMemory - now).seconds() / 3600 + 3, 1);
    return Error(errors::kRetainedFull,
                 absl::StrCat("the cluster has removed ", recent_removals(), " ", words.entries,
                              " within a week, and cannot track more removals"),
                 absl::StrCat("reuse one of the removed ones, or try again in ", hours, " hours"));
  }
  return absl::OkStatus();
}

void Retained::AddTo(Stats* stats) const {
  stats->retained_keys = keys_;
  stats->retained_bytes = bytes_;
  stats->removed_keys = recent_removals();
  stats->keys_max = limits_.keys_max;
  stats->retained_bytes_max = limits_.bytes_max;
  stats->removed_keys_max = removals_max();
}

void Retained::Count(const UserEvent& event, bool is_there) {
  if (event.is_removal()) return;
  keys_ += is_there ? 1 : -size_t{1};
  bytes_ += is_there ? event.bytes() : -event.bytes();
}

bool Retained::Merge(const UserEventRef& event, bool is_old) {
  const auto [place, is_new] = values_.try_emplace(SubjectOf(*event), event);
  if (!is_new) {
    if (event->rank() <= place->second->rank()) return false;
    Count(*place->second, false);
    old_removals_.erase({place->second->rank(), place->first});
    place->second = event;
  }
  if (is_old && event->is_removal()) old_removals_.insert({event->rank(), place->first});
  Count(*event, true);
  return true;
}

UserEventRef Retained::Find(const HostId& subject) const {
  const auto found = values_.find(subject);
  return found == values_.end() ? nullptr : found->second;
}

void Retained::Erase(const HostId& subject) {
  const auto old = values_.extract(subject);
  if (!old) return;
  Count(*old.mapped(), false);
  old_removals_.erase({old.mapped()->rank(), subject});
}

std::vector<HostId> Retained::subjects() const {
  std::vector<HostId> subjects;
  subjects.reserve(values_.size());
  for (const auto& [subject, event] : values_) subjects.push_back(subject);
  return subjects;
}

void Retained::Age(TimePoint before) {
  for (const auto& [subject, event] : values_) {
    if (event->is_removal() && event->sent_at < before) {
      old_removals_.insert({event->rank(), subject});
    }
  }
}

std::vector<HostId> Retained::Evict(bool keeps_removals) {
  std::vector<HostId> evicted;
  while (!old_removals_.empty() && (!keeps_removals || values_.size() - keys_ > removals_max())) {
    evicted.push_back(old_removals_.begin()->second);
    Erase(evicted.back());
  }
  return evicted;
}

std::vector<UserEventRef> Retained::all() const {
  std::vector<UserEventRef> all;
  for (const auto& [subject, event] : values_) {
    if (!event->is_removal()) all.push_back(event);
  }
  std::sort(all.begin(), all.end(), [](const UserEventRef& a, const UserEventRef& b) {
    return std::tie(a->name, a->key) < std::tie(b->name, b->key);
  });
  return all;
}

void Retained::Check() const {
  size_t keys = 0;
  size_t bytes = 0;
  for (const auto& [subject, event] : values_) {
    MUSTER_CHECK(event->is_retained() && SubjectOf(*event) == subject);
    if (event->is_removal()) continue;
    ++keys;
    bytes += event->bytes();
  }
  MUSTER_CHECK(keys == keys_ && bytes == bytes_);
  for (const auto& [rank, subject] : old_removals_) {
    const UserEventRef removal = Find(subject);
    MUSTER_CHECK(removal != nullptr && removal->is_removal() && removal->rank() == rank);
  }
}

}  // namespace muster::core::events
