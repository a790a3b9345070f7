#include "src/base/error.h"

#include <gtest/gtest.h>

#include <cerrno>

#include "absl/status/statusor.h"
#include "src/base/error_codes.h"
#include "src/base/older_errors.h"
#include "src/base/system_error.h"

namespace muster {
namespace {

TEST(Error, RoundTripsThroughAStatusEvenIfItsFieldsContainSeparators) {
  const Error sent =
      Error(errors::kBadSetting, "a; b", "c\nd; try: e", "f; g").WithSetting("--name");
  const absl::StatusOr<int> carried = sent;
  EXPECT_EQ(Error::Of(carried.status()), sent);
  EXPECT_TRUE(absl::IsInvalidArgument(carried.status()));
  EXPECT_EQ(carried.status().message(), "a; b; c\nd; try: e; f; g");
}

TEST(Error, APlainStatusHasAGeneralCodeAndNoRemedy) {
  EXPECT_EQ(Error::Of(absl::NotFoundError("a; b")), Error(errors::kNotFound, "a; b"));
  EXPECT_TRUE(HasCause(absl::InternalError("a"), errors::kFailed));
  EXPECT_TRUE(absl::IsInternal(Error::Of(absl::InternalError("a"))));
  EXPECT_TRUE(Error::Of(absl::OkStatus()).ok());
  EXPECT_TRUE(absl::Status(Error()).ok());
}

TEST(Error, AddingContextKeepsTheOriginalRemedy) {
  const Error cause(errors::kDiskFull, "no space", "free some");
  EXPECT_EQ(
      cause.During("cannot write a").During("cannot start").At("web-1").OrTry("pray"),
      Error(errors::kDiskFull, "web-1: cannot start", "cannot write a: no space", "free some"));
  EXPECT_EQ(Error(errors::kBusy, "busy").At("web-1").OrTry("wait").Line(), "web-1: busy; wait");
}

TEST(SystemError, EachCauseHasItsOwnRemedyAndAnUnknownOneHasNone) {
  EXPECT_TRUE(FileError(ENOSPC, "/my data/a").remedy.ends_with("df -i '/my data'"));
  EXPECT_TRUE(FileError(EACCES, "/etc/a").remedy.ends_with("namei -l /etc/a"));
  EXPECT_TRUE(FileError(EROFS, "a").Is(errors::kDiskReadOnly));
  EXPECT_TRUE(FileError(EMFILE, "a").Is(errors::kNoDescriptors));
  EXPECT_EQ(FileError(EXDEV, "a").remedy, "");
  EXPECT_EQ(SystemError(EACCES).remedy, "");
}

TEST(OlderErrors, ErrorMessagesOfOlderAgentsAreMappedToCodes) {
  EXPECT_EQ(ReadOlderJoinError("10.0.0.1:7946: the cluster is sealed, and this agent has no key "
                               "(this agent runs muster 0.9.0); start it with --key-file")
                .code,
            "key_missing");
  EXPECT_EQ(
      ReadOlderJoinError("a: the name is held; this agent is b; choose another --name"),
      Error(errors::kFailed, "a: the name is held; this agent is b", "choose another --name"));
  EXPECT_TRUE(ReadOlderApiError(errors::kUnavailable, "the agent is stopping", "")
                  .Is(errors::kAgentStopping));
  constexpr char kRestart[] =
      "/usr/bin/muster does not start with the options of this agent: exit code 2: error: bad "
      "value; it has no unit; try: write 5s; or 1m";
  EXPECT_EQ(ReadOlderBrokenProgram(kRestart), "/usr/bin/muster");
  EXPECT_EQ(ReadOlderStartError(kRestart),
            Error(errors::kBadSetting, "bad value", "it has no unit", "write 5s; or 1m"));
  EXPECT_TRUE(ReadOlderStartError("exit code 127").ok());
}

}  // namespace
}  // namespace muster
