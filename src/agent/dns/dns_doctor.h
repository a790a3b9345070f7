#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "src/api/offer/parts.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/dns/settings.h"
#include "src/runtime/loop/errands.h"

namespace muster::agent {

// The input of DnsDoctor::Examine(): the agent's DNS settings, its own name and address, and the
// names that DNS cannot represent correctly.
struct DnsCheckInput {
  dns::Settings settings;
  std::string own_name;
  Address own_address;
  // The service and member names that are invalid in DNS.
  std::vector<std::string> not_carried = {};
  // The groups of services or members that share one DNS name.
  std::vector<std::string> merged = {};
};

// Runs the `resolver` check on the configuration files below `root`. `fault` is the reason why
// applications cannot resolve `name`, or empty if they can. Blocks on disk I/O.
api::Dns::Check CheckResolver(const std::string& root, const dns::Settings& settings,
                              const std::string& name, const std::string& fault);

// Runs the DNS checks of `muster doctor`: whether the agent responds to DNS queries (`dns`),
// whether the system's resolver forwards queries to the agent (`resolver`), and whether all service
// and member names are valid in DNS (`names`). Use it only on the event loop's thread.
class DnsDoctor {
 public:
  // DnsDoctor's dependencies on the operating system, which tests replace with fakes.
  struct Host {
    std::string root = {};  // a prefix for the paths of the resolver configuration files
    // `look_up` resolves a host name and passes the addresses, or an error, to this callback. If
    // `look_up` is null, getaddrinfo() is used.
    using Resolved = std::function<void(const std::vector<Address>&, const Error& error)>;
    std::function<void(const std::string& name, const Resolved& done)> look_up = nullptr;
    uint64_t patience_ms = 3000;
  };

  explicit DnsDoctor(uv_loop_t* loop);
  DnsDoctor(uv_loop_t* loop, Host host);
  ~DnsDoctor();

  // Starts the DNS checks, and passes their results to `done`. If checks are already in progress,
  // `patient` is ignored and `done` receives the results of those checks.
  void Examine(DnsCheckInput patient, api::Dns::Examined done);
  // Aborts the DNS checks without calling their callbacks. The event loop must run one more
  // iteration to free the libuv handles.
  void Close();

 private:
  struct Examination;
  void AskAgent();
  void AskSystem();
  void NoteAnswer();
  void Finish();

  uv_loop_t* const loop_;
  const Host host_;
  runtime::Errands disk_;  // reads the resolver configuration files on another thread
  std::unique_ptr<Examination> examination_;
  bool is_closed_ = false;
};

}  // namespace muster::agent
