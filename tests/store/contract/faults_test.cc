#include <algorithm>
#include <cstdint>
#include <optional>
#include <regex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/presence_factory.h"
#include "tests/store/contract/contract.h"
#include "tests/store/servers/impostor.h"

// Each fault must end an operation in time, with a specific error code. The next operation after
// the fault must succeed.

namespace muster::store::contract {
namespace {

using absl::StatusCode;

// An error must name a SQLite file's path, but not a server's URL, which the caller adds.
bool NamesOnlyAFile(const std::string& text, const PresenceStore& store) {
  const std::string url = store.shown();
  return absl::StrContains(text, url.substr(url.find(':') + 1)) == url.starts_with("sqlite:");
}

// The same URL for another port of this host.
std::string WithPort(const std::string& url, uint16_t port) {
  return std::regex_replace(url, std::regex(R"(:\d+/)"), absl::StrCat(":", port, "/"));
}

TIMING_TEST_P(PresenceFaults, AnUnavailableStoreFailsImmediatelyAndRecovers, kStoreStall) {
  PresenceStore* store = Open();
  session_->ExpectWorks(store, 1);
  place_->TakeAway();
  for (int i = 0; i < 3; ++i) {
    const TimePoint begin = Now();
    const std::string text = ExpectError(session_->Scan(store).status(), StatusCode::kUnavailable);
    EXPECT_LT(Now() - begin, Duration::Seconds(1));
    EXPECT_TRUE(NamesOnlyAFile(text, *store)) << text;
    EXPECT_TRUE(absl::StrContains(text, GetParam().says_gone)) << text;
  }
  place_->BringBack();
  session_->ExpectWorks(store, 2);
  EXPECT_EQ(Numbers(*session_->Scan(store)), GetParam().keeps_rows ? "2,1" : "2");
}

TIMING_TEST_P(PresenceFaults, AFrozenStoreTimesOutWithoutBlockingTheLoop, kStoreStall) {
  PresenceStore* store = Open();
  session_->ExpectWorks(store);
  place_->Freeze();
  session_->RunClocks();
  const TimePoint begin = Now();
  std::optional<absl::Status> ended;
  store->Upsert(MakeRecord(1), kLife, [&](const auto& live) { ended = live.status(); });
  const Duration longest = session_->loop().LongestTurnUntil([&] { return ended.has_value(); });
  const Duration took = Now() - begin;
  session_->StopClocks();
  place_->Thaw();
  EXPECT_GE(took, PresenceStore::kOperationBudget - Duration::Millis(100));
  EXPECT_LE(took, PresenceStore::kOperationBudget + Duration::Seconds(1));
  // The limit is generous, for busy machines. The benchmark measures the exact value.
  EXPECT_LT(longest, Duration::Millis(250));
  const std::string text =
      ExpectError(ended.value_or(absl::OkStatus()), StatusCode::kDeadlineExceeded);
  EXPECT_TRUE(NamesOnlyAFile(text, *store)) << text;
  // Retry, because a disk must first finish the blocked operation.
  EXPECT_TRUE(session_->loop().RunUntil([&] { return session_->Scan(store).ok(); }));
  session_->ExpectWorks(store);
}

TEST_P(PresenceFaults, AFullStoreRejectsWritesButCanStillBeRead) {
  place_->UseSmallDisk();
  PresenceStore* store = Open();
  session_->ExpectWorks(store);
  place_->Fill();
  // Some more rows still fit into pages that are already allocated.
  absl::Status refused;
  for (uint64_t n = 2; n < 2000 && refused.ok(); ++n) {
    refused = session_->Upsert(store, MakeRecord(n)).status();
  }
  const std::string text = ExpectError(refused, StatusCode::kResourceExhausted);
  EXPECT_TRUE(NamesOnlyAFile(text, *store)) << text;
  EXPECT_TRUE(absl::StrContains(text, GetParam().says_full)) << text;
  EXPECT_FALSE(session_->Scan(store).value().rows.empty());
  place_->Free();
  session_->ExpectWorks(store, 5000);
  EXPECT_TRUE(session_->notices().empty());
}

// The connection is lost while an answer is awaited.
TEST_P(ServerFaults, AServerCrashFailsAllPendingOperationsAndTheStoreRecovers) {
  PresenceStore* store = Open();
  session_->ExpectWorks(store);
  place_->Freeze();
  std::vector<StatusCode> ended;
  for (uint64_t n = 1; n <= 5; ++n) {
    store->Upsert(MakeRecord(n), kLife,
                  [&](const auto& live) { ended.push_back(live.status().code()); });
  }
  session_->loop().RunFor(Duration::Millis(100));
  EXPECT_TRUE(ended.empty());
  place_->TakeAway();
  EXPECT_TRUE(session_->loop().RunUntil([&] { return ended.size() == 5; }));
  EXPECT_EQ(ended, std::vector<StatusCode>(5, StatusCode::kUnavailable));
  place_->BringBack();
  session_->ExpectWorks(store);
}

// The event loop may not have seen the close yet, so the first command finds the connection dead.
TEST_P(ServerFaults, ARestartBetweenTwoOperationsIsNoError) {
  PresenceStore* store = Open();
  for (int i = 0; i < 5; ++i) {
    session_->ExpectWorks(store);
    place_->TakeAway();
    place_->BringBack();
  }
  session_->ExpectWorks(store);
}

TIMING_TEST_P(ServerFaults, ConnectingToABlackHoleTimesOutAfterTwoSeconds, kStoreStall) {
  session_->RunClocks();
  const fixtures::BlackHole hole;
  PresenceStore* store = session_->Open(WithPort(place_->Url(), hole.port()));
  const TimePoint begin = Now();
  const absl::Status status = session_->Scan(store).status();
  ExpectError(status, GetParam().swallowed);
  EXPECT_TRUE(HasCause(status, errors::kDatastoreSilent)) << status;
  EXPECT_TRUE(absl::StrContains(Error::Of(status).remedy, "firewalls")) << status;
  EXPECT_GT(Now() - begin, PresenceStore::kConnectBudget - Duration::Millis(100));
  EXPECT_LT(Now() - begin, PresenceStore::kConnectBudget + Duration::Millis(500));
}

TIMING_TEST_P(ServerFaults, ClosingDoesNotWaitForTheServer, kStoreStall) {
  const fixtures::BlackHole hole;
  const fixtures::Impostor silent(session_->loop().get(),
                                  [](int, std::string_view) { return std::string(); });
  for (const uint16_t port : {hole.port(), silent.port()}) {
    PresenceStore* store = session_->Open(WithPort(place_->Url(), port));
    std::optional<absl::Status> ended;
    store->Scan([&](const auto& scan) { ended = scan.status(); });
    session_->loop().RunFor(Duration::Millis(50));
    const TimePoint begin = Now();
    EXPECT_TRUE(session_->Close(store));
    EXPECT_LE(Now() - begin, Duration::Millis(500));
    EXPECT_TRUE(ended.has_value() && absl::IsCancelled(*ended));
  }
}

TEST_P(ServerFaults, AChangedPasswordIsFoundByAStoreThatReadsItsUrlAgain) {
  PresenceStore* informed =
      session_->Open(place_->Url(), [this] { return ParseDatastoreUrl(place_->Url()); });
  PresenceStore* uninformed = Open();
  for (PresenceStore* store : {informed, uninformed}) session_->ExpectWorks(store);
  place_->ChangePassword("pw-4712");
  session_->ExpectWorks(informed);
  // The error persists until the old password is valid again, and then ends automatically.
  for (int i = 0; i < 2; ++i) {
    ExpectError(session_->Scan(uninformed).status(), StatusCode::kUnauthenticated);
  }
  place_->ChangePassword(kPassword);
  session_->ExpectWorks(uninformed);
}

TEST_P(ServerFaults, AnUnreadableOrIncompatibleUrlFailsUntilItIsCorrected) {
  const fixtures::BlackHole former;
  absl::StatusOr<DatastoreUrl> current = absl::FailedPreconditionError("cannot read the.secret");
  PresenceStore* store =
      session_->Open(WithPort(place_->Url(), former.port()), [&current] { return current; });
  const std::string first = store->shown();
  const auto error = [&] {
    return ExpectError(session_->Scan(store).status(), StatusCode::kFailedPrecondition);
  };
  EXPECT_TRUE(error().ends_with("cannot read the.secret"));
  current = ParseDatastoreUrl("none");
  const std::string kind = ParseDatastoreUrl(place_->Url())->kind;
  EXPECT_TRUE(
      error().ends_with("the datastore URL is no longer a " + kind + " URL; restart the agent"));
  EXPECT_EQ(store->shown(), first);
  current = ParseDatastoreUrl(place_->Url());
  session_->ExpectWorks(store);
  EXPECT_EQ(store->shown(), current->shown);
}

}  // namespace
}  // namespace muster::store::contract
