#include "src/api/context/topics.h"

#include <algorithm>
#include <utility>

#include "src/api/offer/shapes.h"

namespace muster::api {
namespace {

// The estimated size of a topic with its patterns and versions, excluding its editor.
constexpr size_t kTopicBytes = size_t{16} * 1024;
// Below this memory use, unused topics are not worth a cleanup timer that wakes the agent.
constexpr size_t kWorthCleaningBytes = size_t{256} * 1024;

size_t BytesOf(Topic& topic) { return kTopicBytes + topic.editor().bytes(); }

// Each reader and each job holds a reference to its topic.
bool IsIdle(const std::shared_ptr<Topic>& topic) { return topic.use_count() == 1; }

}  // namespace

uint64_t CatalogVersion(const Backend& backend) {
  return backend.version() + backend.services()->version();
}

bool Topic::WasTheSameAt(uint64_t version) const {
  return std::ranges::binary_search(same_at_, version);
}

uint64_t Topics::VersionOf(Subject subject) const {
  if (subject == Subject::kCatalog) return CatalogVersion(*backend_);
  return subject == Subject::kServices ? ServicesVersion(*backend_) : backend_->version();
}

std::shared_ptr<Topic> Topics::Find(const std::string& key, Subject subject,
                                    const std::function<std::unique_ptr<Editor>()>& make) {
  if (std::shared_ptr<Topic> topic = FindExisting(key)) return topic;
  DropOldest();
  topics_.emplace(key, std::make_shared<Topic>(subject, make()));
  return FindExisting(key);
}

std::shared_ptr<Topic> Topics::FindExisting(const std::string& key) {
  const auto found = topics_.find(key);
  if (found == topics_.end()) return nullptr;
  found->second->used_ = backend_->now();
  ScheduleCleanup(*found->second);
  return found->second;
}

bool Topics::IsUpToDate(const Topic& topic, uint64_t index) const {
  return index == VersionOf(topic.subject_) || topic.WasTheSameAt(index);
}

void Topics::Publish(Topic& topic, const std::shared_ptr<Edition>& edition) {
  const uint64_t version = edition->version;
  if (edition == topic.latest_ || (topic.latest_ && version < topic.latest_->version)) return;
  const std::shared_ptr<Edition> before = std::exchange(topic.latest_, edition);
  std::vector<uint64_t>& same_at = topic.same_at_;
  if (before && before->news != edition->news) same_at.clear();
  // If one version produced two different responses, it is unknown which of them a client has.
  if (!before || before->version < version) same_at.push_back(version);
  waiters_->Wake(&topic, [&](uint64_t& index) {
    if (topic.WasTheSameAt(index)) index = version;
    return index < version;
  });
  if (same_at.size() > Topic::kVersionsMax) same_at.erase(same_at.begin());
  ScheduleCleanup(topic);
}

void Topics::Look(const std::shared_ptr<Topic>& topic) {
  if (topic->is_looking_ || !waiters_->Has(topic.get())) return;
  if (topic->latest_ && topic->latest_->version >= VersionOf(topic->subject_)) return;
  topic->is_looking_ = true;
  // The first edition starts immediately, because it must show the version that the client has.
  std::shared_ptr<Edition> first = topic->latest_ ? nullptr : topic->editor_->Current(nullptr);
  slices_->Add(nullptr, [this, topic, edition = std::move(first)]() mutable {
    if (edition == nullptr) edition = topic->editor_->Current(nullptr);
    if (!edition->Step()) return false;
    topic->is_looking_ = false;
    topic->used_ = backend_->now();
    Publish(*topic, edition);
    Look(topic);
    return true;
  });
}

void Topics::LookAtAll(bool is_heartbeat) {
  // A list that is expected to be complete shortly must not end a long poll.
  constexpr standing::List kList = standing::List::kServices;
  const bool is_passing = IsOnItsWay(backend_->facts(), kList);
  const std::string before =
      std::exchange(warning_, is_passing ? backend_->warning() : backend_->warning(kList));
  // A warning has no version, so a client can miss it between two requests. Heartbeats repeat it.
  const bool warns = !warning_.empty() && (is_heartbeat || warning_ != before);
  for (const auto& [key, topic] : topics_) {
    if (IsIdle(topic)) continue;
    if (warns && topic->subject_ == Subject::kServices) waiters_->End(topic.get());
    Look(topic);
  }
}

void Topics::EndWaits(Subject subject) {
  for (const auto& [key, topic] : topics_) {
    if (topic->subject_ == subject) waiters_->End(topic.get());
  }
}

void Topics::ScheduleCleanup(Topic& topic) {
  if (cleaning_ != 0 || topics_.size() * kTopicBytes + BytesOf(topic) <= kWorthCleaningBytes)
    return;
  cleaning_ = timers_->Set(backend_->now() + kIdleFor, [this] { DropUnused(); });
}

void Topics::DropOldest() {
  // Each size is read only once, because a topic's share of a snapshot grows as others are dropped.
  std::vector<std::pair<decltype(topics_)::iterator, size_t>> idle;
  size_t bytes = 0;
  for (auto each = topics_.begin(); each != topics_.end(); ++each) {
    if (!IsIdle(each->second)) continue;
    bytes += idle.emplace_back(each, BytesOf(*each->second)).second;
  }
  if (bytes <= kIdleBytesMax) return;
  std::ranges::sort(idle, {}, [](const auto& each) { return each.first->second->used_; });
  for (size_t i = 0; bytes > kIdleBytesMax / 2; ++i) {
    bytes -= idle[i].second;
    topics_.erase(idle[i].first);
  }
}

void Topics::DropUnused() {
  const TimePoint now = backend_->now();
  std::erase_if(topics_, [now](const auto& each) {
    return IsIdle(each.second) && each.second->used_ + kIdleFor <= now;
  });
  size_t bytes = 0;
  for (const auto& [key, topic] : topics_) bytes += BytesOf(*topic);
  const bool goes_on = bytes > kWorthCleaningBytes;
  cleaning_ = goes_on ? timers_->Set(now + kIdleFor, [this] { DropUnused(); }) : 0;
}

void Topics::Clear() {
  timers_->Cancel(std::exchange(cleaning_, 0));
  topics_.clear();
}

}  // namespace muster::api
