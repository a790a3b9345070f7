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

// The agent's settings and names, which DnsDoctor checks.
struct DnsCheckInput {
  dns::Settings settings;
  std::string own_name;
  Address own_address;
  // The service and member names that are invalid in DNS.
  std::vector<std::string> not_carried = {};
  // The groups of services or members that share one DNS name.
  std::vector<std::string> merged = {};
};

// Runs the DNS checks of `muster doctor`: whether the agent responds (`dns`), whether the system's
// resolver forwards to it (`resolver`), and whether all names are valid in DNS (`names`).
class DnsDoctor {
 public:
  // The doctor's access to the operating system, which tests replace.
  struct Host {
    std::string root = {};  // a prefix for the paths of the resolver configuration files
    // `look_up` works like runtime::Resolver::Resolve(). If it is null, getaddrinfo() is used.
    using Resolved = std::function<void(const std::vector<Address>&, const Error& error)>;
    std::function<void(const std::string& name, const Resolved& done)> look_up = nullptr;
    uint64_t patience_ms = 3000;
  };

  explicit DnsDoctor(uv_loop_t* loop);
  DnsDoctor(uv_loop_t* loop, Host host);
  ~DnsDoctor();

  // Runs the checks. If they are already running, `done` receives the result of that run.
  void Examine(DnsCheckInput patient, api::Dns::Examined done);
  // Cancels all callbacks. The loop must run one more iteration to release the handles.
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
