#include "src/runtime/seed_book.h"

#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <utility>

#include "src/base/error.h"
#include "src/base/system_error.h"
#include "src/runtime/event_log.h"
#include "src/runtime/join_remedy.h"
#include "src/runtime/programs/environment.h"
#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

constexpr size_t kLookupThreadsMax = 16;

struct NameQuestion {
  uint64_t number = 0;
  std::string name;
  std::vector<Address> addresses = {};
  int error = 0;  // of getaddrinfo
};

void LookUp(NameQuestion* question) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* list = nullptr;
  question->error = getaddrinfo(question->name.c_str(), nullptr, &hints, &list);
  if (question->error != 0) return;
  for (const addrinfo* entry = list; entry != nullptr; entry = entry->ai_next) {
    question->addresses.push_back(FromSockaddr(entry->ai_addr));
  }
  freeaddrinfo(list);
}

void AddOnce(const Address& address, std::vector<Address>* list) {
  if (std::find(list->begin(), list->end(), address) == list->end()) list->push_back(address);
}

}  // namespace

// What the loop shares with the threads. They can outlive the resolver.
struct Resolver::Desk {
  std::mutex lock;
  std::deque<NameQuestion> questions;
  std::vector<NameQuestion> answers;
  size_t threads = 0;
  uv_async_t* answered = nullptr;  // null: closed
};

void Resolver::Start(uv_loop_t* loop, const Address& local) {
  loop_ = loop;
  local_ = local;
}

[[gnu::cold]] void Resolver::Resolve(const PeerTarget& target, Done done) {
  if (!target.is_name()) {
    if (CanReach(local_, target.address)) {
      done({target.address}, {});
    } else {
      done({}, OtherVersionError(local_));
    }
    return;
  }
  if (desk_ == nullptr) {
    desk_ = std::make_shared<Desk>();
    answered_.Open(this, uv_async_init, loop_,
                   [](uv_async_t* async) { static_cast<Resolver*>(async->data)->TakeAnswers(); });
    desk_->answered = answered_.get();
  }
  std::unique_lock held(desk_->lock);
  if (desk_->threads < kLookupThreadsMax) {
    auto* const shared = new std::shared_ptr<Desk>(desk_);
    pthread_t thread{};
    if (const int error = pthread_create(&thread, nullptr, Work, shared); error != 0) {
      delete shared;
      held.unlock();
      return done({}, SystemError(error).At("cannot look up the name"));
    }
    pthread_detach(thread);
    ++desk_->threads;
  }
  lookups_[next_number_] = {target.port, std::move(done)};
  desk_->questions.push_back({next_number_++, target.host});
}

void* Resolver::Work(void* shared_desk) {
  const std::unique_ptr<std::shared_ptr<Desk>> shared(
      static_cast<std::shared_ptr<Desk>*>(shared_desk));
  Desk& desk = **shared;
  std::unique_lock held(desk.lock);
  while (desk.answered != nullptr && !desk.questions.empty()) {
    NameQuestion question = std::move(desk.questions.front());
    desk.questions.pop_front();
    held.unlock();
    LookUp(&question);
    held.lock();
    desk.answers.push_back(std::move(question));
    if (desk.answered != nullptr) uv_async_send(desk.answered);
  }
  --desk.threads;
  return nullptr;
}

[[gnu::cold]] void Resolver::TakeAnswers() {
  std::unique_lock held(desk_->lock);
  const std::vector<NameQuestion> answers = std::exchange(desk_->answers, {});
  held.unlock();
  for (const NameQuestion& answer : answers) {
    const auto lookup = lookups_.extract(answer.number);
    if (!lookup) return;  // a callback has closed the resolver
    std::vector<Address> usable;
    for (const Address& ip : answer.addresses) {
      if (CanReach(local_, ip)) AddOnce(ip.WithPort(lookup.mapped().port), &usable);
    }
    if (prefers_ipv4_ && std::ranges::any_of(usable, &Address::is_v4)) {
      std::erase_if(usable, [](const Address& address) { return !address.is_v4(); });
    }
    Error error;
    if (answer.error != 0) {
      error = LookupError(answer.error);
    } else if (usable.empty()) {
      error = OtherVersionError(local_);
    }
    lookup.mapped().done(std::move(usable), error);
  }
}

void Resolver::Close() {
  if (desk_ == nullptr) return;
  lookups_.clear();
  const std::shared_ptr<Desk> desk = std::move(desk_);
  const std::lock_guard held(desk->lock);
  desk->answered = nullptr;
  answered_.Close();
}

[[gnu::cold]] SeedBook::SeedBook(Resolver* resolver, std::vector<PeerTarget> targets)
    : resolver_(resolver) {
  for (PeerTarget& target : targets) {
    Seed& seed = seeds_.emplace_back(Seed{std::move(target), {}});
    if (!seed.target.command.empty()) {
      seed.program = std::make_unique<ProgramRun>();
      seed.program->KeepData(PrintedPeers::kBytesMax);
    } else if (!seed.target.is_name()) {
      seed.addresses.push_back(seed.target.address);
    }
    has_names_ = has_names_ || seed.addresses.empty();
  }
}

void SeedBook::Refresh(const std::function<void()>& done, const std::function<void()>& changed) {
  if (waiting_ > 0) return;
  round_error_ = {};
  // Start at 1, so that an answer inside the call does not end the round early.
  waiting_ = 1;
  const auto count_down = [this, done] {
    if (--waiting_ > 0) return;
    error_ = std::exchange(round_error_, {});
    done();
  };
  for (Seed& seed : seeds_) {
    if (!seed.target.is_name() && seed.program == nullptr) continue;
    ++waiting_;
    const auto take = [this, &seed, count_down, changed](std::vector<Address> addresses,
                                                         const Error& error) {
      if (addresses.empty()) {
        if (round_error_.ok()) round_error_ = error.At(seed.target.text);
      } else if (addresses != seed.addresses) {
        seed.addresses = std::move(addresses);
        changed();
      }
      count_down();
    };
    seed.program != nullptr ? Run(&seed, take) : resolver_->Resolve(seed.target, take);
  }
  count_down();
}

void SeedBook::Run(Seed* seed, const Resolver::Done& done) {
  const auto read = [this, seed, done](const ProgramRun::Result& result) {
    if (closed_) return CloseIfIdle();
    // The output of a command that has failed can end in the middle of an address.
    const PrintedPeers printed = result.problem.empty()
                                     ? PrintedPeers::Read(result.data)
                                     : PrintedPeers::Failed(result.problem, result.exit_code);
    Error problem = printed.problem;
    if (result.is_late)
      problem.remedy =
          "this timeout cannot be changed: write the addresses to a file from a scheduled job, and "
          "make the command print that file";
    const std::string said = PlainLine(result.output);
    if (!problem.ok() && !said.empty()) problem.fact += "; its error output was: " + said;
    // A member runs it again and again, and no join fails that would report the problem.
    const std::string& fact = printed.problem.fact;
    if (std::exchange(seed->logged, fact) != fact && !fact.empty()) {
      LogLine line;
      line.Add("event", "join.command").Add("detail", problem.At(seed->target.text).Line());
      if (result.lacks_datastore) line.Add("note", kDatastoreWithheld);
      LogWarning(line.text());
    }
    printed.peers.empty() ? done({}, problem) : ResolveAll(printed.peers, done);
  };
  seed->program->Start(resolver_->loop(), {"/bin/sh", "-c", seed->target.command},
                       open("/dev/null", O_RDONLY | O_CLOEXEC), PrintedPeers::kTimeMax, read);
}

void SeedBook::ResolveAll(const std::vector<PeerTarget>& peers, const Resolver::Done& done) {
  struct Answers {
    std::vector<std::vector<Address>> of_peer;
    size_t missing = 0;
    Error error;
  };
  const auto answers = std::make_shared<Answers>();
  answers->of_peer.resize(peers.size());
  answers->missing = peers.size();
  for (size_t i = 0; i < peers.size(); ++i) {
    resolver_->Resolve(peers[i], [answers, i, done, text = peers[i].text](
                                     std::vector<Address> addresses, const Error& error) {
      if (addresses.empty() && answers->error.ok()) answers->error = error.At(text);
      answers->of_peer[i] = std::move(addresses);
      if (--answers->missing > 0) return;
      std::vector<Address> all;
      for (const std::vector<Address>& some : answers->of_peer) {
        all.insert(all.end(), some.begin(), some.end());
      }
      done(std::move(all), answers->error);
    });
  }
}

void SeedBook::Close(std::function<void()> closed) {
  closed_ = std::move(closed);
  for (const Seed& seed : seeds_) {
    if (seed.program != nullptr) seed.program->Kill();
  }
  CloseIfIdle();
}

void SeedBook::CloseIfIdle() {
  for (const Seed& seed : seeds_) {
    if (seed.program != nullptr && seed.program->is_running()) return;
  }
  std::exchange(closed_, nullptr)();
}

std::vector<Address> SeedBook::addresses() const {
  std::vector<Address> all;
  std::set<Address> known;
  for (const Seed& seed : seeds_) {
    for (const Address& address : seed.addresses) {
      if (known.insert(address).second) all.push_back(address);
    }
  }
  return all;
}

std::vector<std::string> SeedBook::texts() const {
  std::vector<std::string> all;
  for (const Seed& seed : seeds_) all.push_back(seed.target.text);
  return all;
}

}  // namespace muster::runtime
