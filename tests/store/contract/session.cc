#include "tests/store/contract/session.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <utility>

#include "src/base/hash.h"
#include "src/store/datastore/presence_factory.h"

namespace muster::store::contract {
namespace {

int64_t RealWallMicros() {
  return std::chrono::duration_cast<std::chrono::microseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

TimePoint RealNow() { return TimePoint::FromMicros(static_cast<int64_t>(uv_hrtime() / 1000)); }

// Starts an operation, and turns the loop until it calls back.
template <typename Result, typename Start>
absl::StatusOr<Result> Await(Loop* loop, Start start) {
  const auto answer = std::make_shared<std::optional<absl::StatusOr<Result>>>();
  start([answer](absl::StatusOr<Result> result) { *answer = std::move(result); });
  if (!loop->RunUntil([&] { return answer->has_value(); })) {
    ADD_FAILURE() << "the operation never called back";
    return absl::InternalError("the operation never called back");
  }
  return std::move(**answer);
}

}  // namespace

std::string ExpectError(const absl::Status& status, absl::StatusCode code) {
  EXPECT_EQ(status.code(), code) << status;
  const std::string text(status.message());
  EXPECT_EQ(text.find(kPassword), std::string::npos) << text;
  for (const char c : text) EXPECT_TRUE(c >= ' ' && c < 0x7f) << text;
  EXPECT_FALSE(status.ok() || text.empty());
  return text;
}

HostId MakeId(uint64_t n) { return {Mix64(n), Mix64(~n)}; }

PresenceRecord MakeRecord(uint64_t n, const std::string& cluster) {
  PresenceRecord record;
  record.cluster = cluster;
  record.id = MakeId(n);
  record.name = "host-" + std::to_string(n);
  record.address = Address::V4(0x0a000000 + static_cast<uint32_t>(n), kDefaultPort);
  record.incarnation = Incarnation::Of(7, 3);
  record.tags = {{"rack", "r" + std::to_string(n % 10)}, {"zone", "eu-1a"}};
  record.agent = "muster/1.2.3";
  record.created_us = RealWallMicros() - Duration::Seconds(60).micros();
  record.refreshed_us = RealWallMicros();
  record.expires_us = record.refreshed_us + Duration::Seconds(3600).micros();
  return record;
}

Session::Session() : started_wall_us_(RealWallMicros()) { std::signal(SIGPIPE, SIG_IGN); }

Session::~Session() {
  while (!stores_.empty()) {
    if (!Close(stores_.back().get())) break;
  }
}

PresenceOptions Session::Options(const std::string& cluster) {
  PresenceOptions options;
  options.loop = loop_.get();
  options.cluster = cluster;
  options.wall_us = [this] { return started_wall_us_ + Elapsed().micros(); };
  options.monotonic = [this] { return TimePoint() + Elapsed(); };
  options.on_notice = [this](const std::string& text) { notices_.push_back(text); };
  return options;
}

Duration Session::Elapsed() {
  const std::lock_guard lock(clock_mutex_);
  if (!last_reading_) return elapsed_ += Duration::Micros(1);
  const TimePoint now = RealNow();
  return elapsed_ += now - std::exchange(*last_reading_, now);
}

void Session::RunClocks() {
  const std::lock_guard lock(clock_mutex_);
  last_reading_ = RealNow();
}

void Session::StopClocks() {
  const std::lock_guard lock(clock_mutex_);
  if (last_reading_) elapsed_ += RealNow() - *last_reading_;
  last_reading_.reset();
}

void Session::AdvanceClocks(Duration span) {
  const std::lock_guard lock(clock_mutex_);
  elapsed_ += span;
}

PresenceStore* Session::Adopt(std::unique_ptr<PresenceStore> store) {
  stores_.push_back(std::move(store));
  return stores_.back().get();
}

PresenceStore* Session::Open(const std::string& url, UrlSource fresh) {
  return Adopt(OpenPresenceStore(ParseDatastoreUrl(url).value(), std::move(fresh), Options()));
}

bool Session::Close(PresenceStore* store) {
  const auto found = std::find_if(stores_.begin(), stores_.end(),
                                  [store](const auto& each) { return each.get() == store; });
  if (found == stores_.end()) return false;
  auto closed = std::make_shared<bool>(false);
  store->Close([closed] { *closed = true; });
  EXPECT_FALSE(*closed) << "closed was called within Close";
  const bool done = loop_.RunUntil([closed] { return *closed; });
  EXPECT_TRUE(done) << "the store did not close";
  if (!done) found->release();
  stores_.erase(found);
  return done;
}

absl::StatusOr<size_t> Session::Upsert(PresenceStore* store, const PresenceRecord& record,
                                       Duration ttl) {
  return Await<size_t>(&loop_, [&](auto done) { store->Upsert(record, ttl, done); });
}

absl::StatusOr<PresenceScan> Session::Scan(PresenceStore* store) {
  return Await<PresenceScan>(&loop_, [&](auto done) { store->Scan(done); });
}

absl::StatusOr<bool> Session::Erase(PresenceStore* store, const HostId& id, Incarnation upto) {
  return Await<bool>(&loop_, [&](auto done) { store->Erase(id, upto, done); });
}

void Session::ExpectWorks(PresenceStore* store, uint64_t n) {
  const auto live = Upsert(store, MakeRecord(n));
  EXPECT_TRUE(live.ok()) << live.status();
  const auto scan = Scan(store);
  ASSERT_TRUE(scan.ok()) << scan.status();
  EXPECT_TRUE(std::any_of(scan->rows.begin(), scan->rows.end(),
                          [n](const PresenceRow& row) { return row.record.id == MakeId(n); }));
}

}  // namespace muster::store::contract
