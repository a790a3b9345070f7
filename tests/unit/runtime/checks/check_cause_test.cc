#include "src/runtime/checks/check_cause.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <initializer_list>
#include <sstream>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/runtime/checks/check_command.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/checks/listeners.h"
#include "tests/testing/temp_folder.h"

namespace muster::runtime {
namespace {

constexpr char kListeningRow[] = "   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000\n";
constexpr char kConnectedRow[] = "   2: 0B01000A:1F90 0C01000A:D431 01 00000000:00000000\n";

Listeners ListenersIn(const std::string& text) {
  std::istringstream table(text);
  Listeners listeners;
  listeners.Read(table);
  return listeners;
}

std::vector<Address> AddressList(std::initializer_list<const char*> texts) {
  std::vector<Address> addresses;
  for (const char* const text : texts) addresses.push_back(*Address::Parse(text, 8080));
  return addresses;
}

Error RefusalAt(const char* where, std::initializer_list<const char*> listeners,
                bool is_local = true) {
  return ExplainRefusal({AddressList(listeners)}, *Address::Parse(where, 8080), is_local);
}

Error CauseOfCommand(const std::string& command, CheckResult::Kind kind, int number) {
  const CheckResult result = {kind, "", number, "", FindFaultOfCommand(command)};
  return FindCause({CheckTarget::Kind::kExec, command}, Address(), result, nullptr);
}

TEST(ListenersTest, ParsesTheKernelsSocketTables) {
  const Listeners ipv4 =
      ListenersIn(std::string("  sl  local_address rem_address   st tx_queue rx_queue\n") +
                  kListeningRow + kConnectedRow + "   3: nonsense\n" +
                  "   1: 0B01000A:1F91 00000000:0000 0A 00000000:00000000\n");
  EXPECT_EQ(ipv4.On(8080), AddressList({"127.0.0.1"}));
  EXPECT_EQ(ipv4.On(8081), AddressList({"10.0.1.11:8081"}));
  const Listeners ipv6 = ListenersIn(
      "   0: 000080FE000000000000000001000000:1F90 00000000000000000000000000000000:0000 0A\n"
      "   1: 00000000000000000000000000000000:0016 00000000000000000000000000000000:0000 0A\n");
  EXPECT_EQ(ipv6.all, AddressList({"fe80::1", "[::]:22"}));
  EXPECT_TRUE(ListenersIn("").all.empty());
}

TEST(ListenersTest, ReadsOnlyTheBeginningOfALongTable) {
  std::string busy = kListeningRow, crowded;
  for (size_t i = 0; i <= Listeners::kRowsMax; ++i) {
    busy += kConnectedRow;
    crowded += kListeningRow;
  }
  std::istringstream table(busy);
  Listeners listeners;
  listeners.Read(table);
  EXPECT_TRUE(listeners.is_complete);
  EXPECT_EQ(listeners.all.size(), 1u);
  EXPECT_LT(static_cast<size_t>(table.tellg()), busy.size() / 10);
  EXPECT_FALSE(ListenersIn(crowded).is_complete);
}

TEST(CheckCauseTest, ReportsAListenerOnTheWrongAddress) {
  const Error loopback = RefusalAt("10.0.1.11", {"127.0.0.1"});
  EXPECT_TRUE(loopback.Is(errors::kListensElsewhere));
  EXPECT_EQ(loopback.Line(),
            "the service listens on 127.0.0.1:8080, where other hosts cannot reach it; configure "
            "it to listen on 10.0.1.11 or on 0.0.0.0");
  EXPECT_EQ(RefusalAt("10.0.1.11", {"::1", "10.9.9.9"}).fact,
            "the service listens on 10.9.9.9:8080, but this host advertises 10.0.1.11");
  EXPECT_EQ(RefusalAt("fd00::1", {"0.0.0.0"}).Line(),
            "the service listens on 0.0.0.0:8080 (IPv4 only), but this host advertises fd00::1; "
            "configure it to listen on fd00::1 or on [::]");
  EXPECT_EQ(RefusalAt("10.0.1.11", {"::"}).fact,
            "the service listens on [::]:8080 (IPv6 only), but this host advertises 10.0.1.11");
}

TEST(CheckCauseTest, ReportsAListenerFaultOnlyIfTheSocketTableProvesIt) {
  const Address where = *Address::Parse("10.0.1.11:8080");
  EXPECT_TRUE(RefusalAt("10.0.1.11", {"0.0.0.0:22"}).Is(errors::kNoListener));
  EXPECT_TRUE(RefusalAt("10.0.1.11", {"0.0.0.0", "::"}).Is(errors::kCheckFailed));
  EXPECT_TRUE(ExplainRefusal({{}, false}, where, true).ok());
  for (const char* const good : {"10.0.1.11", "0.0.0.0", "::"}) {
    EXPECT_TRUE(FindListenerFault({AddressList({good})}, where, true).ok()) << good;
  }
}

TEST(CheckCauseTest, DetectsThatTheAdvertisedAddressIsNotLocal) {
  EXPECT_TRUE(IsLocalIp(*Address::Parse("127.0.0.1")));
  EXPECT_TRUE(RefusalAt("10.0.1.11", {"0.0.0.0"}, false).Is(errors::kAddressNotLocal));
  EXPECT_TRUE(RefusalAt("10.0.1.11", {"172.17.0.2"}, false).Is(errors::kAddressNotLocal));
  EXPECT_TRUE(RefusalAt("10.0.1.11", {}, false).Is(errors::kNoListener));
  EXPECT_EQ(RefusalAt("10.0.1.11", {"127.0.0.1"}, false).remedy,
            "configure it to listen on 0.0.0.0");
}

TEST(CheckCauseTest, OnlyTheAddressOfTheHostIsCalledAdvertised) {
  const Address where = *Address::Parse("172.17.0.2:8080");
  const Listeners loopback = {AddressList({"127.0.0.1"})};
  EXPECT_TRUE(FindListenerFault(loopback, where, false, AddressOf::kService).ok());
  EXPECT_EQ(ExplainRefusal(loopback, where, false, AddressOf::kService).fact,
            "no process accepts TCP connections at 172.17.0.2:8080");
  EXPECT_EQ(ExplainRefusal({AddressList({"10.0.1.11"})}, where, true, AddressOf::kService).fact,
            "the service listens on 10.0.1.11:8080, but its registered address is 172.17.0.2");
}

TEST(CheckCauseTest, AUrlIsExplainedByTheAddressThatWasDialed) {
  const CheckResult refused = {.kind = CheckResult::Kind::kRefused,
                               .dialed = *Address::Parse("127.0.0.1:8080")};
  const Error cause =
      FindCause(*ParseCheck("http://localhost:8080"), *Address::Parse("10.0.1.11:443"), refused,
                [] { return Listeners{AddressList({"10.0.1.11"})}; });
  EXPECT_EQ(cause.Line(),
            "the service listens on 10.0.1.11:8080, but the health check URL points to 127.0.0.1; "
            "configure it to listen on 127.0.0.1 or on 0.0.0.0, or correct the URL");
}

TEST(CheckCauseTest, ExplainsWhyACommandCannotRun) {
  const TempFolder folder;
  const auto fact = [](const std::string& command, int exit_code) {
    return CauseOfCommand(command, CheckResult::Kind::kExitCode, exit_code).fact;
  };
  EXPECT_EQ(fact("PW=secret /no/such -p secret", 127), "there is no program /no/such");
  EXPECT_EQ(fact("no-such | grep ok", 1), "there is no program no-such in $PATH");
  EXPECT_EQ(fact(folder.Write("plain", "true\n"), 126), folder / "plain is not executable");
  EXPECT_EQ(fact(folder.Write("crlf", "#!/bin/sh\r\n", 0700), 127),
            folder / "crlf has Windows line endings");
  EXPECT_EQ(fact("cd /; no-such", 127),
            "a program or library that the health check needs was not found");
  EXPECT_EQ(fact("sh -c false", 1), "");
}

TEST(CheckCauseTest, ALocalSystemErrorIsNotBlamedOnTheService) {
  const auto cause = [](int number) {
    return CauseOfCommand("true", CheckResult::Kind::kSystemError, number);
  };
  EXPECT_TRUE(cause(EMFILE).Is(errors::kNoDescriptors));
  EXPECT_TRUE(cause(EAGAIN).remedy.starts_with("raise the limit for processes"));
  EXPECT_EQ(cause(ENOENT).fact, "an exec: check needs /bin/sh, which is missing");
}

TEST(CheckCommandTest, ExtractsTheProgramNameOnlyIfItIsUnambiguous) {
  EXPECT_EQ(ProgramOfCommand(" pg_isready -q"), "pg_isready");
  EXPECT_EQ(ProgramOfCommand("exec ./probe|cat"), "./probe");
  EXPECT_EQ(ProgramOfCommand("A='x y' B=\"/z\" /bin/probe"), "/bin/probe");
  EXPECT_EQ(ProgramOfCommand("/opt/a=b/probe secret"), "/opt/a=b/probe");
  for (const char* const command :
       {"", "cd /srv && ./probe", "$HOME/probe", "'/bin/probe secret'", "PW=my secret probe",
        "PW=$(cat /secret) probe", "PW='open /secret", "2>/dev/null probe", "(probe)"}) {
    EXPECT_EQ(ProgramOfCommand(command), "") << command;
  }
}

TEST(CheckCommandTest, HidesArgumentsThatTheOutputQuotes) {
  EXPECT_EQ(WithoutArguments("probe: 900 s behind", "/bin/probe -q"), "probe: 900 s behind");
  EXPECT_EQ(WithoutArguments("bad option --pw=s3-cr.et here", "probe --pw=s3-cr.et"),
            "bad option --... here");
  EXPECT_EQ(WithoutArguments("denied: hunter2", "mysql -phunter2"), "denied: ...");
  EXPECT_EQ(WithoutArguments("denied: hunter2", "PW=hun'ter'2 mysql"), "denied: ...");
  EXPECT_EQ(WithoutArguments("sh: `probe a b (' is bad", "probe a b ("),
            "sh: `probe ... ... (' is bad");
}

}  // namespace
}  // namespace muster::runtime
