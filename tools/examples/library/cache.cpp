// A cache that keeps each value on two of its copies. The arguments are the member's settings:
//
//   cache name=c2 join=10.0.1.11
//
// Send any copy a datagram on port 6380: "put KEY VALUE" answers "ok REPLICAS", and "get KEY"
// answers "ok VALUE" or "none". Of two values, the one with the later time wins. Nothing expires,
// and anybody who reaches the ports may write.

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <functional>
#include <iostream>
#include <map>
#include <muster.hpp>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace {

constexpr std::size_t kReplicas = 2;
constexpr char kClientPort[] = "6380", kCopyPort[] = "6381";
constexpr int kPatienceMs = 300;
constexpr std::size_t kDatagramMax = 65536;

// ---- Datagrams ----

// `attach` is bind or connect. -1: it has failed.
int OpenSocket(const std::string& address, int (*attach)(int, const sockaddr*, socklen_t)) {
  const std::size_t colon = address.rfind(':'), bracket = address[0] == '[' ? 1 : 0;
  const std::string ip = address.substr(bracket, colon - 2 * bracket);
  addrinfo* found = nullptr;
  if (getaddrinfo(ip.c_str(), &address[colon + 1], nullptr, &found) != 0) return -1;
  int fd = socket(found->ai_family, SOCK_DGRAM, 0);
  if (attach(fd, found->ai_addr, found->ai_addrlen) != 0) close(std::exchange(fd, -1));
  freeaddrinfo(found);
  return fd;
}

// Empty: nothing has come in time.
std::string Receive(int fd, sockaddr* from = nullptr, socklen_t* size = nullptr) {
  pollfd wait{fd, POLLIN, 0};
  if (poll(&wait, 1, kPatienceMs) != 1) return "";
  char text[kDatagramMax];
  const ssize_t length = recvfrom(fd, text, sizeof text, 0, from, size);
  return {text, length < 0 ? 0 : static_cast<std::size_t>(length)};
}

std::string Ask(const muster_member* copy, const std::string& request) {
  const int fd = OpenSocket(copy->address, connect);
  send(fd, request.data(), request.size(), 0);
  std::string answer = Receive(fd);
  close(fd);
  return answer;
}

void Serve(int fd, const std::atomic<bool>& runs,
           const std::function<std::string(std::string)>& answer_to) {
  while (runs) {
    sockaddr_storage storage{};
    auto* const from = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    const std::string request = Receive(fd, from, &size);
    if (request.empty()) continue;
    const std::string answer = answer_to(request);
    sendto(fd, answer.data(), answer.size(), 0, from, size);
  }
}

std::string TakeWord(std::string* text) {
  std::string word = text->substr(0, text->find_first_of(" \n"));
  text->erase(0, word.size() + 1);
  return word;
}

// ---- The cache ----

class Cache {
 public:
  explicit Cache(muster::Node* node) : node_(*node) {}

  // "KEY ENTRY" stores an entry, and "KEY" reads it. An entry is "TIME VALUE".
  std::string AnswerCopy(std::string request) {
    const std::string key = TakeWord(&request);
    const std::lock_guard held(mutex_);
    if (request.empty()) return "ok " + (entries_.count(key) != 0 ? entries_[key] : "");
    entries_[key] = std::max(entries_[key], request);
    return "ok";
  }

  std::string AnswerClient(std::string request) {
    const std::string verb = TakeWord(&request), key = TakeWord(&request);
    const muster::List copies = node_.servers("cache");
    if (!copies.doubt().empty()) std::cerr << "warning: " << copies.doubt() << '\n';
    if (verb == "put") {
      const auto now = std::chrono::system_clock::now().time_since_epoch().count();
      return "ok " + std::to_string(Store(copies, key, std::to_string(now) + " " + request));
    }
    // One more, because a new owner may not have the entry yet.
    std::string newest;
    for (const muster_member* owner : copies.Owners(key, kReplicas + 1))
      newest = std::max(newest, Ask(owner, key));
    TakeWord(&newest);
    return TakeWord(&newest).empty() ? "none" : "ok " + newest;
  }

  // After each change of the copies, gives all entries to their owners. It does so again a second
  // later, for the writes of copies that had not seen the change yet.
  void Repair() {
    for (int passes = 0;;) {
      const muster::Event event = node_.Next(std::chrono::seconds(1));
      if (event && std::string(event->type) == "self.stopped") {
        std::cerr << event->detail << '\n';
        return;
      }
      if (event) passes = 2;
      if (passes > 0 && Spread()) --passes;
    }
  }

 private:
  static std::size_t Store(const muster::List& copies, const std::string& key,
                           const std::string& entry) {
    const std::string request = key + " " + entry;
    std::size_t stored = 0;
    for (const muster_member* owner : copies.Owners(key, kReplicas))
      stored += Ask(owner, request) == "ok" ? 1 : 0;
    return stored;
  }

  bool Spread() {
    const muster::List copies = node_.servers("cache");
    std::unique_lock held(mutex_);
    const auto entries = entries_;
    held.unlock();
    return std::all_of(entries.begin(), entries.end(), [&](const auto& each) {
      return Store(copies, each.first, each.second) == kReplicas;
    });
  }

  muster::Node& node_;
  std::mutex mutex_;
  std::map<std::string, std::string> entries_;
};

int Listen(const std::string& port) {
  const int fd = OpenSocket("[::]:" + port, bind);
  if (fd < 0) throw std::runtime_error("cannot listen on the UDP port " + port);
  return fd;
}

}  // namespace

int main(int argc, char** argv) try {
  sigset_t ends;
  sigemptyset(&ends);
  for (const int number : {SIGINT, SIGTERM}) sigaddset(&ends, number);
  pthread_sigmask(SIG_BLOCK, &ends, nullptr);

  std::vector<std::string> settings(argv + 1, argv + argc);
  settings.emplace_back("events=service.*,member.restarted");
  muster::Node node(settings);
  Cache cache(&node);
  const int copies = Listen(kCopyPort), clients = Listen(kClientPort);
  node.Ready(std::chrono::seconds(30));
  node.Offer(std::string("cache:") + kCopyPort);

  std::atomic<bool> runs = true;
  std::thread threads[] = {
      std::thread(
          [&] { Serve(copies, runs, [&](const auto& text) { return cache.AnswerCopy(text); }); }),
      std::thread([&] {
        Serve(clients, runs, [&](const auto& text) { return cache.AnswerClient(text); });
      }),
      std::thread([&] {
        cache.Repair();
        kill(getpid(), SIGTERM);
      })};
  sigwaitinfo(&ends, nullptr);

  // The safe end: leave, stop, join. The destructor of the node comes last.
  const int left = muster_leave(node.get(), 5000, nullptr);
  node.Stop();
  runs = false;
  for (std::thread& thread : threads) thread.join();
  return left == MUSTER_OK ? 0 : 1;
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
