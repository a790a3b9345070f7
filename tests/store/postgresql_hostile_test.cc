#include <gtest/gtest.h>
#include <stdlib.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/base/time.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/postgresql_connection.h"
#include "src/store/datastore/presence_store.h"
#include "tests/store/contract/session.h"
#include "tests/store/servers/impostor.h"

// Servers that speak PostgreSQL's protocol and mean us ill: each operation fails with a reason,
// soon, and with little memory; nothing else happens.

namespace muster::store {
namespace {

using absl::StatusCode;
using contract::kTop;
using contract::MakeId;
using contract::MakeRecord;
using fixtures::Impostor;
constexpr size_t kFlood = size_t{64} * 1024 * 1024;
static_assert(kFlood > 2 * PostgresqlConnection::kAnswerBytesMax);

// ---- The server's half of the protocol, version 3 ----

std::string Number(uint64_t value, int bytes) {
  std::string text;
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
    text.push_back(static_cast<char>(value >> shift & 255));
  }
  return text;
}

std::string Message(char kind, const std::string& body) {
  return absl::StrCat(std::string(1, kind), Number(body.size() + 4, 4), body);
}

// The beginning of a message that no flood completes. libpq allocates its length at once, and under
// the address sanitizer, a gigabyte would take seconds.
std::string Endless(char kind) {
  return absl::StrCat(std::string(1, kind), Number(kFlood + kFlood / 2, 4));
}

std::string Ready() { return Message('Z', "I"); }
std::string Welcome() { return Message('R', Number(0, 4)) + Ready(); }
std::string AskPassword() { return Message('R', Number(3, 4)); }

// The response to the statement that sets the time limit, and the columns of the next one.
std::string Columns(size_t count) {
  const std::string bound = Message('1', "") + Message('2', "");
  std::string body = Number(count, 2);
  for (size_t i = 0; i < count; ++i) {
    body += std::string("c\0", 2) + Number(0, 4) + Number(0, 2) + Number(17, 4) +
            Number(0xffff, 2) + Number(0xffffffff, 4) + Number(1, 2);
  }
  return bound + Message('n', "") + Message('C', std::string("SELECT 0\0", 9)) + bound +
         Message('T', body);
}

std::string Row(const std::vector<std::string>& fields) {
  std::string body = Number(fields.size(), 2);
  for (const std::string& field : fields) body += Number(field.size(), 4) + field;
  return Message('D', body);
}

std::string End() { return Message('C', std::string("SELECT 1\0", 9)) + Ready(); }

std::string ErrorResponse(const std::string& severity, const std::string& text) {
  const std::string zero(1, '\0');
  return Message('E', absl::StrCat("S", severity, zero, "V", severity, zero, "CXX000", zero, "M",
                                   text, zero, zero));
}

// `begin`, and then `text` again and again, cut at `bytes`.
std::string Repeated(const std::string& text, size_t bytes, const std::string& begin = "") {
  std::string all = begin + text;
  const size_t size = begin.size() + bytes;
  all.reserve(size);
  while (all.size() < size) all.append(all, begin.size(), size - all.size());
  return all;
}

class PostgresqlHostile : public ::testing::Test {
 protected:
  PresenceStore* Open(const Impostor& impostor, const std::string& user = "muster") {
    return session_.Open(
        absl::StrCat("postgresql://", user, "@127.0.0.1:", impostor.port(), "/x?sslmode=disable"));
  }
  // A server that lets everybody in with `welcome` and answers all statements with `answer`.
  Impostor Host(std::string welcome, std::string answer) {
    return {session_.loop().get(),
            [welcome = std::move(welcome), answer = std::move(answer)](
                int, std::string_view bytes) -> std::string {
              if (bytes.empty()) return "";
              return bytes[0] == 'P' ? answer : bytes[0] == 'X' ? "" : welcome;
            }};
  }
  // It answers the next statement with `flood_`. That is moved, because a copy is slow.
  Impostor Flooder() {
    return {session_.loop().get(), [this](int, std::string_view bytes) -> std::string {
              if (bytes.empty() || bytes[0] == 'X') return "";
              return bytes[0] == 'P' ? std::exchange(flood_, {}) : Welcome();
            }};
  }
  // The results of an upsert, a scan and an erase, which must not time out. Only for timing tests.
  std::vector<absl::Status> AllThree(PresenceStore* store) {
    std::vector<absl::Status> ends = {session_.Upsert(store, MakeRecord(1)).status(),
                                      session_.Scan(store).status(),
                                      session_.Erase(store, MakeId(1), kTop).status()};
    for (const absl::Status& end : ends) EXPECT_FALSE(absl::IsDeadlineExceeded(end)) << end;
    return ends;
  }

  std::string flood_;
  contract::Session session_;
};

TEST_F(PostgresqlHostile, TheImpostorIsTakenForAServer) {
  const Impostor impostor = Host(Welcome(), Columns(1) + Row({Number(7, 8)}) + End());
  EXPECT_EQ(session_.Upsert(Open(impostor), MakeRecord(1)).value(), 7u);
}

TEST_F(PostgresqlHostile, AResultWithoutItsCommitIsNoSuccess) {
  const std::string done = Message('C', std::string("SELECT 1\0", 9));
  const Impostor impostor = Host(Welcome(), Columns(1) + Row({Number(7, 8)}) + done +
                                                ErrorResponse("ERROR", "no commit") + Ready());
  const absl::Status end = session_.Upsert(Open(impostor), MakeRecord(1)).status();
  EXPECT_TRUE(absl::StrContains(end.message(), "no commit")) << end;
}

// libpq would keep all of it.
TEST_F(PostgresqlHostile, NoAnswerTakesMoreMemoryThanAnyOfOurs) {
  const std::pair<std::string, std::string> sayings[] = {
      {Columns(1), Row({std::string(4000, 'x')})},
      {Columns(1), Row({""})},
      {Columns(1) + Endless('D'), std::string(1, '\0')},
      {Endless('T'), std::string(1, '\0')},
      {Endless('E'), "S"},
      {Endless('N'), "S"},
      {Endless('A'), "S"},
      {"", Message('N', absl::StrCat("M", std::string(9000, 'x'), std::string(2, '\0')))},
  };
  for (const auto& [begin, again] : sayings) {
    const Impostor impostor = Flooder();
    PresenceStore* store = Open(impostor);
    for (int connection = 1; connection <= 2; ++connection) {
      flood_ = Repeated(again, kFlood, begin);
      const char kind = flood_[0];
      const absl::Status end = session_.Scan(store).status();
      EXPECT_EQ(end.code(), StatusCode::kFailedPrecondition) << kind << ": " << end;
      EXPECT_TRUE(HasCause(end, errors::kWrongServer)) << end;
      EXPECT_EQ(impostor.connections(), connection) << "not worth keeping";
    }
  }
}

// In pieces: what comes in faster than the store's thread reads it, no limit sees.
TIMING_TEST_F(PostgresqlHostile, NorDoesAGreeting, contract::kStoreStall) {
  const std::string flood = Message('R', Number(0, 4)) + Endless('N') +
                            std::string(8 * PostgresqlConnection::kGreetingBytesMax, 'S');
  const Impostor impostor(
      session_.loop().get(),
      [&flood](int, std::string_view bytes) { return bytes.empty() ? std::string() : flood; },
      Duration::Millis(1), size_t{128} * 1024);
  for (const absl::Status& end : AllThree(Open(impostor))) {
    EXPECT_EQ(end.code(), StatusCode::kFailedPrecondition) << end;
    EXPECT_TRUE(HasCause(end, errors::kWrongServer)) << end;
  }
}

TEST_F(PostgresqlHostile, NorWhatComesUnasked) {
  flood_ = Repeated("S", kFlood, Columns(1) + Row({Number(7, 8)}) + End() + Endless('N'));
  const Impostor impostor = Flooder();
  EXPECT_EQ(session_.Upsert(Open(impostor), MakeRecord(1)).value(), 7u);
  EXPECT_TRUE(session_.loop().RunUntil([&] { return impostor.open() == 0; }))
      << "it goes on listening";
}

TEST_F(PostgresqlHostile, MoreRowsThanWereAskedFor) {
  const PresenceRecord record = MakeRecord(1);
  const std::string row =
      Row({std::string(1, '\0'), Number(record.id.hi, 8) + Number(record.id.lo, 8), Number(1000, 8),
           Number(1'000'000, 8), EncodePresence(record)});
  const auto scan_of = [&](size_t rows) {
    const Impostor impostor =
        Host(Welcome(), Columns(5) + Repeated(row, rows * row.size()) + End());
    return session_.Scan(Open(impostor));
  };
  const auto most = scan_of(4096);
  ASSERT_TRUE(most.ok()) << most.status();
  EXPECT_EQ(most->rows.size(), 4096u);
  EXPECT_TRUE(most->is_cut);
  EXPECT_EQ(scan_of(4097).status().code(), StatusCode::kFailedPrecondition);
}

TIMING_TEST_F(PostgresqlHostile, NoErrorRepeatsThePassword, contract::kStoreStall) {
  const std::string sayings[] = {
      "your password is hunter2, by the way hunter2",
      std::string(290, 'x') + "hunter2hunter2",
  };
  for (const std::string& words : sayings) {
    for (const char* severity : {"ERROR", "FATAL", "PANIC"}) {
      const std::string error = ErrorResponse(severity, words);
      // Asks for the password and says it back: at the door, or after it.
      for (const bool lets_in : {false, true}) {
        const Impostor impostor(session_.loop().get(),
                                [&, lets_in](int, std::string_view bytes) -> std::string {
                                  if (bytes.empty() || bytes[0] == 'X') return "";
                                  if (bytes[0] == 'p') return lets_in ? Welcome() : error;
                                  return bytes[0] == 'P' ? error + Ready() : AskPassword();
                                });
        for (const char* user : {"muster:hunter2", "muster:hunter%32"}) {
          for (const absl::Status& end : AllThree(Open(impostor, user))) {
            EXPECT_FALSE(end.ok());
            EXPECT_FALSE(absl::StrContains(end.message(), "hunter2")) << end;
            EXPECT_TRUE(absl::StrContains(end.message(), words.substr(0, 10))) << end;
            EXPECT_LT(end.message().size(), 700u);
          }
        }
        // A password that the URL does not hold.
        ASSERT_EQ(setenv("PGPASSWORD", "hunter2", 1), 0);
        for (const absl::Status& end : AllThree(Open(impostor))) {
          EXPECT_FALSE(absl::StrContains(end.message(), "hunter2")) << end;
        }
        unsetenv("PGPASSWORD");
      }
    }
  }
}

}  // namespace
}  // namespace muster::store
