#include "src/store/datastore/network_errors.h"

#include <gtest/gtest.h>

#include <cerrno>

#include "absl/strings/match.h"
#include "src/store/datastore/error_codes.h"

namespace muster::store {
namespace {

TEST(ConnectErrorTest, EachCauseHasItsOwnRemedy) {
  const struct {
    int number;
    const char* ip;
    ErrorCode cause;
    const char* remedy;
  } cases[] = {
      {ECONNREFUSED, "10.0.0.1", errors::kDatastoreRefuses, "(bind)"},
      {ECONNREFUSED, "127.0.0.1", errors::kDatastoreRefuses, "container"},
      {ENETUNREACH, "10.0.0.1", errors::kDatastoreUnreachable, "a route"},
      {ENETUNREACH, "2001:db8::1", errors::kNoIpv6, "IPv4 address"},
      {EHOSTUNREACH, "10.0.0.1", errors::kDatastoreUnreachable, "host is up"},
      {ETIMEDOUT, "10.0.0.1", errors::kDatastoreSilent, "firewalls"},
      {EMFILE, "10.0.0.1", errors::kNoDescriptors, "ulimit -n"},
  };
  for (const auto& each : cases) {
    const Error error = ConnectError(each.number, each.ip, "bind");
    EXPECT_TRUE(error.Is(each.cause)) << error.code;
    EXPECT_EQ(error.kind, absl::StatusCode::kUnavailable);
    EXPECT_TRUE(absl::StrContains(error.remedy, each.remedy)) << error.Line();
  }
  EXPECT_EQ(ConnectErrnoIn("Can't create socket: Too many open files in system"), ENFILE);
  EXPECT_EQ(ConnectErrnoIn("something else"), 0);
}

TEST(HostFailuresTest, EachHostIsListedAndTheRemedyIsForTheMostRelevantError) {
  HostFailures failures;
  failures.Add("standby", Error(errors::kDatastoreReadOnly, "read-only", "use the primary"));
  failures.Add("primary", Error(errors::kDatastoreRefuses, "refused", "start it"));
  EXPECT_EQ(failures.Sum().Line(), "standby: read-only; primary: refused; for primary: start it");
  failures.Add("third", Error(errors::kDatastoreLogin, "wrong password", "correct it"));
  EXPECT_TRUE(failures.Sum().Is(errors::kDatastoreLogin));
  for (int i = 0; i < 20; ++i) failures.Add("more", Error(errors::kDatastoreRefuses, "refused"));
  EXPECT_TRUE(failures.Sum().fact.ends_with("; and 7 more")) << failures.Sum().fact;
}

}  // namespace
}  // namespace muster::store
