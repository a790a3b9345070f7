#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/peer_target.h"
#include "src/runtime/programs/program_run.h"

namespace muster::runtime {

// Turns targets into addresses. The system's resolver looks names up on short-lived threads, which
// wait for nothing else, and for which nothing waits. IP addresses are returned inside the call.
// Use one thread.
class Resolver {
 public:
  // All addresses of the target that a socket bound to `local` can reach, in the system's order. If
  // there are none, `error` has the reason.
  using Done = std::function<void(std::vector<Address> addresses, const Error& error)>;

  ~Resolver() { Close(); }
  void Start(uv_loop_t* loop, const Address& local);
  // A name with addresses of both IP versions then gives only those of IPv4.
  void set_prefers_ipv4(bool prefers) { prefers_ipv4_ = prefers; }
  // Never calls back after Close().
  void Resolve(const PeerTarget& target, Done done);
  // Does not wait for what is being looked up.
  void Close();
  uv_loop_t* loop() const { return loop_; }

 private:
  struct Desk;
  struct Lookup {
    uint16_t port = 0;
    Done done;
  };
  static void* Work(void* shared_desk);
  void TakeAnswers();

  uv_loop_t* loop_ = nullptr;
  Address local_;
  bool prefers_ipv4_ = false;
  std::shared_ptr<Desk> desk_;   // null until the first name
  Handle<uv_async_t> answered_;  // open while there is a desk
  std::map<uint64_t, Lookup> lookups_;
  uint64_t next_number_ = 0;
};

// The peers that the user configured, with the latest addresses of their names and commands. Use
// one thread.
class SeedBook {
 public:
  // `resolver` must outlive the book, and must be closed before the book is destroyed.
  SeedBook(Resolver* resolver, std::vector<PeerTarget> targets);

  // Looks up all names again, and runs all commands. `done` runs after the last answer; inside the
  // call if there is nothing to wait for. Does nothing while a round is under way. A name or
  // command that fails keeps its addresses. `changed` runs for each one that has other addresses
  // now.
  void Refresh(
      const std::function<void()>& done, const std::function<void()>& changed = [] {});
  // Kills the commands that run. `closed` runs when they have ended; inside the call if there are
  // none. Only then may the book be destroyed.
  void Close(std::function<void()> closed);

  // A command counts as a name.
  bool has_names() const { return has_names_; }
  // All known addresses, without duplicates, in the order of the configuration.
  std::vector<Address> addresses() const;
  // The peers, as they may be shown.
  std::vector<std::string> texts() const;
  // "NAME: REASON" for the first name that the last round could not resolve.
  const Error& error() const { return error_; }

 private:
  struct Seed {
    PeerTarget target;
    std::vector<Address> addresses;
    std::unique_ptr<ProgramRun> program = nullptr;  // of a command
    std::string logged = {};                        // the problem of its last run
  };
  void Run(Seed* seed, const Resolver::Done& done);
  void ResolveAll(const std::vector<PeerTarget>& peers, const Resolver::Done& done);
  void CloseIfIdle();

  Resolver* resolver_;
  std::vector<Seed> seeds_;
  bool has_names_ = false;
  size_t waiting_ = 0;
  Error error_;
  Error round_error_;
  std::function<void()> closed_;
};

}  // namespace muster::runtime
