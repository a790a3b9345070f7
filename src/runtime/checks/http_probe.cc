#include "src/runtime/checks/http_probe.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/checks/listeners.h"

namespace muster::runtime {
namespace {

// The most addresses to try for one host name. Each gets an equal share of the timeout to connect.
constexpr size_t kAddressesMax = 4;

std::vector<Address> LoopbackAddresses(uint16_t port) {
  return {Address::V4(0x7f000001, port), *Address::Parse("::1", port)};
}

CheckResult ApplyExpectedStatuses(CheckResult result, const std::vector<int>& statuses) {
  if (result.kind != CheckResult::Kind::kHttpStatus) return result;
  if (statuses.empty()) return result.number >= 200 && result.number < 400 ? CheckResult() : result;
  if (std::ranges::count(statuses, result.number) > 0) return {};
  absl::StrAppend(&result.reason, ", expected ", absl::StrJoin(statuses, ","));
  return result;
}

}  // namespace

HttpProbe::HttpProbe(uv_loop_t* loop, const CheckTarget* target, ResponseDrain::BodyHandler on_body)
    : loop_(loop), target_(*target), on_body_(std::move(on_body)), tls_(loop, &drain_) {
  resolver_.Start(loop, Address());
}

void HttpProbe::Start(const Address& service, Duration timeout, Done done) {
  done_ = std::move(done);
  service_ = {service.IpToString(), true, service, service.ToString()};
  timeout_ = timeout;
  // Validate the target on each attempt, because the host's addresses can change, and older
  // versions saved health checks without validating it.
  if (target_.source == CheckSource::kApi) {
    if (const absl::Status reach = CheckReach(target_, service); !reach.ok()) {
      return Finish({.kind = CheckResult::Kind::kOther,
                     .reason = "the URL of the check is not at this host or the service's address",
                     .cause = Error::Of(reach)});
    }
  }
  limit_.Start(static_cast<uint64_t>(timeout.millis_ceil()), [this] { Abort(TimeOut()); });
  const WebHost& server = target_.server.is_set() ? target_.server : service_;
  if (server.is_ip) return HandleAddresses({server.address}, {});
  if (server.is_localhost()) return HandleAddresses(LoopbackAddresses(server.address.port()), {});
  LookUp();
}

void HttpProbe::LookUp() {
  step_ = Step::kLookUp;
  // Keep at most one DNS lookup in flight. If it is slow, a later attempt uses its result.
  if (std::exchange(is_looking_up_, true)) return;
  PeerTarget server;
  server.host = target_.server.name;
  server.port = target_.server.address.port();
  resolver_.Resolve(server, [this](std::vector<Address> addresses, const Error& error) {
    is_looking_up_ = false;
    if (step_ == Step::kLookUp) HandleAddresses(std::move(addresses), error);
  });
}

void HttpProbe::HandleAddresses(std::vector<Address> addresses, const Error& error) {
  if (addresses.empty()) {
    return Finish({.kind = CheckResult::Kind::kOther,
                   .reason = "the name in the URL does not resolve",
                   .cause = error.At(target_.server.name)});
  }
  addresses_ = std::move(addresses);
  addresses_.resize(std::min(addresses_.size(), kAddressesMax));
  dialed_ = 0;
  DialNext();
}

void HttpProbe::DialNext() {
  step_ = Step::kPort;
  const Address where = addresses_[dialed_++];
  if (dialed_ < addresses_.size()) {
    share_.Start(static_cast<uint64_t>(timeout_.millis()) / addresses_.size(), [this] {
      if (!port_.has_connected()) port_.Stop();
    });
  }
  // The port probe gets twice the timeout, so that `limit_` always expires first.
  const auto handle = [this](const CheckResult& result) { HandlePort(result); };
  if (target_.has_tls) return port_.Open(loop_, where, timeout_ * 2, handle);
  port_.Start(loop_, where, Request(), timeout_ * 2, handle, &drain_);
}

void HttpProbe::HandlePort(const CheckResult& result) {
  share_.Stop();
  if (const int socket = port_.TakeSocket(); socket >= 0 && !aborted_) {
    step_ = Step::kTls;
    return tls_.Start(socket, target_, Host(), Request(),
                      [this](const CheckResult& answer) { Finish(answer); });
  } else if (socket >= 0) {
    close(socket);
  }
  if (aborted_ || port_.has_connected()) return Finish(result);
  // Report the first address's error, because the others may fail only for lack of IPv4 or IPv6.
  if (dialed_ == 1) {
    first_failure_ = result.kind == CheckResult::Kind::kOther ? TimeOut() : result;
    first_failure_.dialed = addresses_[0];
  }
  if (dialed_ < addresses_.size()) return DialNext();
  Finish(first_failure_);
}

const WebHost& HttpProbe::Host() const {
  if (target_.host.is_set()) return target_.host;
  return target_.server.is_set() ? target_.server : service_;
}

std::string HttpProbe::Request() const {
  return absl::StrCat("GET ", target_.text, " HTTP/1.1\r\nHost: ", Host().text,
                      "\r\nUser-Agent: muster\r\nAccept: */*\r\nConnection: close\r\n\r\n");
}

CheckResult HttpProbe::TimeOut() const {
  const std::string within = " within " + FormatDuration(timeout_);
  CheckResult result = {CheckResult::Kind::kTimedOut, "no answer" + within};
  if (step_ == Step::kLookUp) {
    result.reason = "the name in the URL did not resolve" + within;
    result.cause = {errors::kNameServerSilent,
                    target_.server.name + ": the name server did not respond in time",
                    "check the name servers in /etc/resolv.conf; or write the IP address in the "
                    "URL, and the name in " +
                        target_.Option("host")};
  } else if (step_ == Step::kTls) {
    tls_.ExplainTimeOut(within, &result);
  } else if (!port_.has_connected()) {
    result.dialed = addresses_[dialed_ - 1];
  }
  return result;
}

// API clients must not use a health check to read from other servers, such as an admin port.
bool HttpProbe::MayKeepBody() const {
  if (target_.source != CheckSource::kApi) return true;
  const Address& server = addresses_[dialed_ - 1];
  return server.port() == service_.address.port() && IsLocalIp(server);
}

void HttpProbe::Abort(CheckResult result) {
  if (step_ == Step::kIdle || aborted_) return;
  aborted_ = std::move(result);
  if (step_ == Step::kLookUp) return Finish({});
  if (step_ == Step::kTls) return tls_.Stop();
  port_.Stop();
}

void HttpProbe::Finish(CheckResult result) {
  if (aborted_) result = *std::exchange(aborted_, std::nullopt);
  step_ = Step::kIdle;
  limit_.Stop();
  result = ApplyExpectedStatuses(std::move(result), target_.statuses);
  if (result.kind == CheckResult::Kind::kHttpStatus && MayKeepBody()) drain_.KeepBody(on_body_);
  std::exchange(done_, nullptr)(result);
}

}  // namespace muster::runtime
