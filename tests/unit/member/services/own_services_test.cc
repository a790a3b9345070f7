#include "src/member/services/own_services.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/member/services/error_codes.h"
#include "src/member/services/service_doctor.h"
#include "src/model/service_fields.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {
namespace {

using model::kEveryMin;
using model::ServiceStatus;
using Order = OwnServices::Order;

// Checks are commands that look for a file.
class OwnServicesTest : public testing::Test {
 protected:
  OwnServicesTest() { Begin(); }
  ~OwnServicesTest() override { services_->Close(); }
  void Begin() {
    services_ = std::make_unique<OwnServices>(
        OwnServices::Options{loop_.get(), Address::V4(0x7f000001, 7946), [this](bool is_urgent) {
                               ++changes_;
                               was_urgent_ = is_urgent;
                             }});
  }
  // The agent starts again, with the services that it has saved.
  void Restart(bool is_same_run, const std::vector<ServiceSettings>& configured = {}) {
    SavedServices saved = services_->saved();
    ClearStatusesAfterDowntime(&saved);
    services_->Close();
    Begin();
    services_->Start(configured, saved, is_same_run);
  }

  static Order Web(uint16_t port = 80) {
    Order order;
    order.name = "web";
    order.port = port;
    return order;
  }
  ServiceSettings Configured(uint16_t port = 80) const {
    ServiceSettings settings;
    settings.order = Web(port);
    settings.order.check = "exec:test -e " + temp_ / "well";
    settings.order.every = kEveryMin;
    return settings;
  }
  void BeWell(bool is_well) const {
    if (is_well) {
      temp_.Write("well", "x");
    } else {
      std::filesystem::remove(temp_ / "well");
    }
  }
  // "80 up", "81 down: the health check failed with exit code 1"
  std::string Text() const {
    std::string text;
    for (const Service& service : services_->set()) {
      absl::StrAppend(&text, text.empty() ? "" : ", ", service.port, " ",
                      kStatusNames[static_cast<size_t>(service.status)],
                      service.reason.empty() ? "" : ": ", service.reason);
    }
    return text;
  }
  bool Until(const std::string& text) {
    const bool came = loop_.RunUntil([&] { return Text() == text; });
    EXPECT_EQ(Text(), text);
    return came;
  }

  runtime::Loop loop_;
  const TempFolder temp_;
  std::unique_ptr<OwnServices> services_;
  int changes_ = 0;
  bool was_urgent_ = false;
};

// Listens on a free port of 127.0.0.1.
struct Listener {
  Listener() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(bind(fd, any, size), 0);
    EXPECT_EQ(listen(fd, 64), 0);
    EXPECT_EQ(getsockname(fd, any, &size), 0);
    port = ntohs(address.sin_port);
  }
  ~Listener() { close(fd); }

  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  uint16_t port = 0;
};

void ExpectError(const absl::Status& status, absl::StatusCode code, const std::string& part) {
  EXPECT_EQ(status.code(), code) << status;
  EXPECT_TRUE(absl::StrContains(status.message(), part)) << status;
}

TEST_F(OwnServicesTest, AHeldServiceLivesAsLongAsItsHolder) {
  EXPECT_TRUE(services_->Put(Web(), 7).ok());
  EXPECT_EQ(Text(), "80 up");
  EXPECT_TRUE(was_urgent_) << "if the agent and the program crash, the next run knows of it";
  Order draining = *services_->FindOrder({"web", 80});
  draining.status = ServiceStatus::kDraining;
  EXPECT_TRUE(services_->Put(draining, 0).ok());
  EXPECT_EQ(Text(), "80 draining");
  services_->Release({"web", 80}, 6);
  EXPECT_EQ(Text(), "80 draining") << "that was another connection";
  services_->Release({"web", 80}, 7);
  EXPECT_TRUE(was_urgent_) << "if the agent crashes, too, the next run must not show it as up";
  EXPECT_EQ(Text(), "80 down: the process that registered it disconnected");
  EXPECT_EQ(services_->FindOrder({"web", 80}), std::nullopt);
  EXPECT_TRUE(services_->saved().services.empty());
  EXPECT_TRUE(services_->Put(Web(), 8).ok()) << "it starts again";
  EXPECT_EQ(Text(), "80 up");
}

TEST_F(OwnServicesTest, AProgramCanSayWhyItEnds) {
  EXPECT_TRUE(services_->Put(Web(), 7).ok());
  Order down = Web();
  down.status = ServiceStatus::kDown;
  down.reason = "exit code 1\n" + std::string(200, 'x');
  EXPECT_TRUE(services_->Put(down, 0).ok());
  services_->Release({"web", 80}, 7);
  EXPECT_TRUE(Text().starts_with("80 down: exit code 1?x")) << Text();
  EXPECT_EQ(services_->set()[0].reason.size(), kReasonBytesMax);
}

TEST_F(OwnServicesTest, AFailedApplicationStaysUntilForgetAfterAndBlocksNothing) {
  for (uint16_t port = 1; port <= 64; ++port) EXPECT_TRUE(services_->Put(Web(port), port).ok());
  for (uint16_t port = 1; port <= 64; ++port) {
    Order down = Web(port);
    down.status = ServiceStatus::kDown;
    down.reason = "the application failed with exit code 1";
    EXPECT_TRUE(services_->Put(down, 0).ok());
    services_->Release(down.key(), port);
  }
  Restart(false);
  EXPECT_TRUE(services_->Put(Order({"db", 99}), 0).ok());
  EXPECT_EQ(std::ranges::count(services_->set(), model::Listing::kStays, &Service::listing), 63);
  SavedServices saved = services_->saved();
  for (SavedServices::Entry& entry : saved.services) {
    if (entry.failed_us) *entry.failed_us -= core::Options().tombstone_for.micros();
  }
  services_->Close();
  Begin();
  services_->Start({}, saved, false);
  EXPECT_TRUE(Until("99 up"));
}

TEST_F(OwnServicesTest, AFailedStartDoesNotReplaceAnApiRegistration) {
  const Listener server;
  Order registered = Web(server.port);
  registered.check = "tcp";
  EXPECT_TRUE(services_->Put(registered, 0).ok());
  Order failed = Web(server.port);
  failed.status = ServiceStatus::kDown;
  failed.reason = "the application failed with exit code 1";
  EXPECT_TRUE(Error::Of(services_->Put(failed, 7)).Is(errors::kServiceHeld));
  services_->Release(failed.key(), 7);
  Until(absl::StrCat(server.port, " up"));
  EXPECT_TRUE(services_->Put(Web(server.port), 8).ok()) << "a healthy application takes over";
}

TEST_F(OwnServicesTest, TwoOwnersOfOneServiceAreRefused) {
  services_->Start({Configured(81)}, {}, false);
  EXPECT_TRUE(services_->Put(Web(), 7).ok());
  ExpectError(services_->Put(Web(), 8), absl::StatusCode::kAlreadyExists,
              "another process has registered web:80, which has been up for ");
  for (const OwnServices::Holder holder : {0, 8}) {
    ExpectError(services_->Put(Web(81), holder), absl::StatusCode::kAlreadyExists,
                "web:81 is a [[service]] in the config file");
  }
  ExpectError(services_->Remove({"web", 81}), absl::StatusCode::kFailedPrecondition, "config file");
  ExpectError(services_->Remove({"web", 82}), absl::StatusCode::kNotFound, "web:82");
  ExpectError(services_->Remove({"web", 80}), absl::StatusCode::kFailedPrecondition,
              "a running process has registered web:80");
  services_->Release({"web", 80}, 7);
  EXPECT_EQ(Text(),
            "80 down: the process that registered it disconnected, 81 down: not checked yet");
}

TEST_F(OwnServicesTest, BadOrdersChangeNothing) {
  Order order = Web();
  order.check = "exec:reboot";
  ExpectError(services_->Put(order, 0), absl::StatusCode::kInvalidArgument, "config file");
  order.check = "udp";
  ExpectError(services_->Put(order, 0), absl::StatusCode::kInvalidArgument, "'udp'");
  order.check = "http:/" + std::string(1000, 'x');
  ExpectError(services_->Put(order, 0), absl::StatusCode::kInvalidArgument, "1006 bytes");
  order.check = "tcp";
  order.every = Duration::Millis(1);
  ExpectError(services_->Put(order, 0), absl::StatusCode::kInvalidArgument, "interval 1ms");
  ExpectError(services_->Put(Web(0), 0), absl::StatusCode::kInvalidArgument, "port 0");
  EXPECT_EQ(changes_, 0);
  EXPECT_EQ(Text(), "");
}

TEST_F(OwnServicesTest, AHostHasAtMost64) {
  for (uint16_t port = 1; port <= 64; ++port) EXPECT_TRUE(services_->Put(Web(port), port).ok());
  ExpectError(services_->Put(Web(65), 65), absl::StatusCode::kFailedPrecondition, "64 services");
  EXPECT_TRUE(services_->Put(Web(64), 0).ok()) << "it is there already";
  services_->Release({"web", 9}, 9);
  EXPECT_TRUE(services_->Put(Web(65), 65).ok()) << "a program that is gone makes room";
  EXPECT_EQ(services_->set().size(), 64u);
}

TEST_F(OwnServicesTest, OneResultOfACheckDecides) {
  services_->Start({Configured()}, {}, false);
  EXPECT_EQ(Text(), "80 down: not checked yet");
  EXPECT_TRUE(Until("80 down: the health check failed with exit code 1"));
  BeWell(true);
  EXPECT_TRUE(Until("80 up"));
  const int changes = changes_;
  BeWell(false);
  EXPECT_TRUE(Until("80 down: the health check failed with exit code 1"));
  EXPECT_EQ(changes_, changes + 1);
}

TEST_F(OwnServicesTest, TheApiCanAskForACheck) {
  Order order = Web(1);  // nobody listens there
  order.check = "tcp";
  EXPECT_TRUE(services_->Put(order, 0).ok());
  EXPECT_TRUE(was_urgent_);
  EXPECT_TRUE(Until("1 down: connection refused"));
  order.check = "";
  EXPECT_TRUE(services_->Put(order, 0).ok());
  EXPECT_EQ(Text(), "1 up") << "now the caller says how it is";
}

TEST_F(OwnServicesTest, EachRefusalHasItsCode) {
  services_->Start({Configured(81)}, {}, false);
  EXPECT_TRUE(services_->Put(Web(), 7).ok());
  EXPECT_TRUE(HasCause(services_->Put(Web(), 8), errors::kServiceHeld));
  EXPECT_TRUE(HasCause(services_->Remove({"web", 80}), errors::kServiceHeld));
  EXPECT_TRUE(HasCause(services_->Put(Web(81), 0), errors::kServiceInConfig));
  EXPECT_TRUE(HasCause(services_->Remove({"web", 81}), errors::kServiceInConfig));
  EXPECT_TRUE(HasCause(services_->Put(Web(0), 0), errors::kBadService));
  const Error missing = Error::Of(services_->Remove({"web", 82}));
  EXPECT_TRUE(missing.Is(errors::kNoSuchService));
  EXPECT_EQ(missing.remedy, "GET /v1/services lists the services");
}

TEST_F(OwnServicesTest, DoctorAcceptsServicesThatStartOrDrain) {
  EXPECT_TRUE(services_->Examine().empty());
  services_->Start({Configured(81)}, {}, false);
  Order draining = Web();
  draining.status = ServiceStatus::kDraining;
  EXPECT_TRUE(services_->Put(draining, 0).ok());
  const model::Finding row = services_->Examine().at(0);
  EXPECT_EQ(row.name, "services");
  EXPECT_EQ(row.finding, "2 services on this host, none down");
  EXPECT_FALSE(row.is_wrong);
}

TEST_F(OwnServicesTest, DoctorNamesAMissingProgramAndOthersGetTheExitCode) {
  ServiceSettings settings = Configured();
  settings.order.check = "exec:/no/such --password hunter2";
  services_->Start({settings}, {}, false);
  EXPECT_TRUE(Until("80 down: the health check failed with exit code 127"));
  const model::Finding row = services_->Examine().at(0);
  EXPECT_TRUE(row.is_wrong);
  EXPECT_EQ(
      row.finding,
      "web:80 is down: the health check failed with exit code 127 (there is no program /no/such)");
  EXPECT_EQ(row.remedy, "install it, or correct its path");
}

TEST_F(OwnServicesTest, DoctorNamesAListenerOnAnotherAddress) {
  const Listener listener;
  services_->MoveTo(Address::V4(0x7f000002, 7946));
  Order order = Web(listener.port);
  order.status = ServiceStatus::kDown;
  EXPECT_TRUE(services_->Put(order, 7).ok());
  const std::string fact = absl::StrCat("listens on 127.0.0.1:", listener.port);
  EXPECT_TRUE(absl::StrContains(services_->Examine().at(0).finding, fact)) << "without a check";
  order.check = "tcp";
  EXPECT_TRUE(services_->Put(order, 7).ok());
  EXPECT_TRUE(Until(absl::StrCat(listener.port, " down: connection refused")));
  EXPECT_TRUE(absl::StrContains(services_->Examine().at(0).finding, fact));
}

TEST_F(OwnServicesTest, DoctorNamesAFewAndInventsNoRemedy) {
  for (uint16_t port = 1; port <= kDownServicesNamed + 2; ++port) {
    Order order = Web(port);
    order.status = ServiceStatus::kDown;
    EXPECT_TRUE(services_->Put(order, 0).ok());
  }
  const model::Finding row = services_->Examine().at(0);
  EXPECT_TRUE(row.is_wrong);
  EXPECT_TRUE(row.finding.ends_with("web:5 is down; and 2 more")) << row.finding;
  EXPECT_EQ(row.remedy, "");
}

TEST(ServiceDoctorTest, EachRemedyStandsOnceAfterItsServices) {
  const Error mend(errors::kFailed, "it is broken", "mend it");
  const model::Finding row =
      ServicesRow({{"a:1", "", mend}, {"b:2", "why", {}}, {"c:3", "", mend}}, 3, 9);
  EXPECT_EQ(row.finding,
            "a:1 is down (it is broken); b:2 is down: why; c:3 is down (it is broken)");
  EXPECT_EQ(row.remedy, "for a:1, c:3: mend it");
}

TEST_F(OwnServicesTest, ARestartOfTheAgentChangesNothing) {
  BeWell(true);
  services_->Start({Configured(81)}, {}, false);
  EXPECT_TRUE(services_->Put(Web(80), 7).ok());
  Order kept = Web(82);
  kept.status = ServiceStatus::kDraining;
  kept.tags = {{"a", "b"}};
  EXPECT_TRUE(services_->Put(kept, 0).ok());
  EXPECT_TRUE(Until("80 up, 81 up, 82 draining"));
  const ServiceSet before = services_->set();
  Restart(true, {Configured(81)});
  EXPECT_EQ(Text(), "80 up, 81 up, 82 draining");
  for (size_t i = 0; i < before.size(); ++i) {
    EXPECT_NEAR((services_->set()[i].since - before[i].since).millis(), 0, 5);
    EXPECT_EQ(services_->set()[i].tags, before[i].tags);
  }
  EXPECT_TRUE(services_->FindOrder({"web", 80})) << "its program is awaited";
  EXPECT_TRUE(services_->Put(Web(80), 1).ok());
  services_->AwaitHolders();
  services_->Release({"web", 80}, 1);
  EXPECT_EQ(Text(), "80 up, 81 up, 82 draining") << "the API was closed, not the program";
}

TEST_F(OwnServicesTest, AProgramThatDoesNotComeBackIsGone) {
  const Listener listener;
  const std::string port = absl::StrCat(listener.port);
  EXPECT_TRUE(services_->Put(Web(listener.port), 7).ok());
  Restart(true);
  EXPECT_FALSE(
      loop_.RunUntil([&] { return Text() != port + " up"; }, OwnServices::kComeBackMs / 2));
  EXPECT_TRUE(Until(port + " down: the process that registered it did not reconnect"));
}

TEST_F(OwnServicesTest, AnAwaitedProgramThatDoesNotListenIsGoneSoon) {
  EXPECT_TRUE(services_->Put(Web(1), 7).ok());
  Restart(true);
  const auto is_down = [&] {
    return Text() == "1 down: the process that registered it did not reconnect";
  };
  EXPECT_FALSE(loop_.RunUntil(is_down, OwnServices::kSeekAfterMs / 2)) << "it may not use TCP";
  EXPECT_TRUE(loop_.RunUntil(is_down, OwnServices::kComeBackMs / 2));
}

TEST_F(OwnServicesTest, AProgramThatHasComeBackNeedNotListen) {
  auto listener = std::make_unique<Listener>();
  Order order = Web(listener->port);
  order.every = kEveryMin;
  EXPECT_TRUE(services_->Put(order, 7).ok());
  Restart(true);
  const std::string up = absl::StrCat(order.port, " up");
  EXPECT_FALSE(loop_.RunUntil([&] { return Text() != up; }, OwnServices::kSeekAfterMs * 3 / 2))
      << "the agent looks for it, and it listens";
  EXPECT_TRUE(services_->Put(order, 8).ok());
  listener.reset();
  EXPECT_FALSE(loop_.RunUntil([&] { return Text() != up; }, 5 * kEveryMin.millis()));
}

TEST_F(OwnServicesTest, AfterPlannedDowntimeEachHolderConfirmsItsStatusOnce) {
  EXPECT_TRUE(services_->Put(Web(80), 7).ok());
  EXPECT_TRUE(services_->Put(Web(81), 8).ok());
  EXPECT_TRUE(services_->Put(Web(82), 0).ok());
  services_->SetAway(true);
  Restart(true);
  EXPECT_EQ(Text(), "80 down: not checked yet, 81 down: not checked yet, 82 up");
  EXPECT_TRUE(services_->Put(services_->FindOrder({"web", 80}).value_or(Order()), 1).ok());
  EXPECT_TRUE(was_urgent_);
  Restart(true);
  EXPECT_EQ(Text(), "80 up, 81 down: not checked yet, 82 up");
  EXPECT_EQ(services_->saved().services[1].status, "up") << "for a rollback to 1.0.0";
}

TEST_F(OwnServicesTest, AfterARestartOfTheHostChecksFindOut) {
  BeWell(true);
  services_->Start({Configured(81)}, {}, false);
  EXPECT_TRUE(services_->Put(Web(80), 7).ok());
  EXPECT_TRUE(services_->Put(Web(82), 0).ok());
  EXPECT_TRUE(Until("80 up, 81 up, 82 up"));
  BeWell(false);
  Restart(false, {Configured(81)});
  EXPECT_EQ(Text(), "81 down: not checked yet, 82 up");
  EXPECT_TRUE(Until("81 down: the health check failed with exit code 1, 82 up"));
}

TEST_F(OwnServicesTest, WhatOnlyALaterVersionUnderstandsIsKept) {
  EXPECT_TRUE(services_->Put(Web(80), 0).ok());
  SavedServices saved = services_->saved();
  saved.services.resize(5, saved.services[0]);
  saved.services[0].json = R"({"weight":3})";
  saved.services[1].port = 65'617;
  saved.services[2].owner = "me";
  saved.services[3].port = 91;
  saved.services[3].check = "udp";
  saved.services[4].port = 90;
  saved.services[4].status = "fine";
  for (size_t i = 1; i < 4; ++i) saved.services[i].json = absl::StrCat(i);
  services_->Close();
  Begin();
  services_->Start({}, saved, true);
  EXPECT_EQ(Text(), "80 up, 90 down: not checked yet");
  EXPECT_EQ(services_->saved().unread, (std::vector<std::string>{"1", "2", "3"}));
  EXPECT_EQ(services_->saved().services[0].json, R"({"weight":3})");
  EXPECT_TRUE(services_->Put(Web(80), 0).ok());
  EXPECT_EQ(services_->saved().services[0].json, "") << "the new order has no weight";
}

}  // namespace
}  // namespace muster::member
