// Calls every method of muster.hpp, with two members in one process.
//
// Arguments: a key file for each of them, and a new key.
#include <poll.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <muster.hpp>
#include <string>
#include <thread>
#include <utility>

using namespace std::literals;

#define EXPECT(condition) Expect(condition, #condition, __LINE__)
#define EVENTUALLY(condition) Expect(Eventually([&] { return condition; }), #condition, __LINE__)

namespace {

constexpr auto kDeadline = 120s;

void Expect(bool holds, const char* condition, int line) {
  if (holds) return;
  std::printf("line %d: %s\n", line, condition);
  std::exit(1);
}

template <typename Condition>
bool Eventually(Condition holds) {
  const auto end = std::chrono::steady_clock::now() + kDeadline;
  while (!holds()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(20ms);
  }
  return true;
}

template <typename Call>
muster::Error ErrorOf(Call call) {
  try {
    call();
  } catch (const muster::Error& error) {
    return error;
  }
  return muster::Error(muster_error{});
}

muster::Event Await(muster::Node& node, std::string_view type) {
  while (muster::Event event = node.Next(kDeadline)) {
    if (event->type == type) return event;
  }
  std::printf("no event %s\n", std::string(type).c_str());
  std::exit(1);
}

void TagsAndServices(muster::Node& a, muster::Node& b) {
  b.SetTags({"role=db"});
  const auto owner = [&a] {
    const muster::List list = a.members();
    const muster_member* found = list.Owner("job", "role=db");
    return std::string(found != nullptr ? found->name : "");
  };
  EVENTUALLY(owner() == "b");

  b.Offer("web:8080");
  EXPECT(Await(a, "service.up")->name == "web"s);
  const muster::List servers = a.servers("web");
  EXPECT(servers.size() == 1 && servers.Owner("job") == *servers.begin());
  for (const muster_member* server : servers) EXPECT(server->address == "127.0.0.2:8080"s);
  b.Offer("web:8080", "draining");
  Await(a, "service.draining");
  b.Withdraw("web:8080");
  EVENTUALLY(a.servers("web").size() == 0);
}

void Events(muster::Node& a, muster::Node& b) {
  b.Send("note", "one\0two"sv);
  pollfd wait = {a.fd(), POLLIN, 0};
  EXPECT(poll(&wait, 1, kDeadline / 1ms) == 1);
  const muster::Event note = Await(a, "user");
  EXPECT(std::string_view(note->payload, note->size) == "one\0two"sv);
  b.Send("empty", {});
  EXPECT(Await(a, "user")->size == 0);

  b.Send("feature", "on", "dark", MUSTER_RETAIN);
  EVENTUALLY(a.retained().size() == 1);
  for (const muster_event* value : a.retained("feature")) EXPECT(value->key == "dark"s);
  EXPECT(a.retained("other").size() == 0);

  bool has_counted = false;
  for (const char* counter : b.counters()) has_counted |= counter == "events_sent=3"s;
  EXPECT(has_counted);
}

}  // namespace

int main(int count, char** words) {
  EXPECT(count == 4);
  const muster::Error error = ErrorOf([] { muster::Node({"name=a", "profile=moon"}); });
  EXPECT(error.code == MUSTER_INVALID && !error.cause.empty());
  EXPECT(std::string_view(error.what()).find("moon") != std::string_view::npos);

  muster::Node a({"name=a", "bind=127.0.0.1", "tolerance=120s", "key-file="s + words[1]});
  a.Ready(muster::Node::kForever);
  {
    muster::Node moved({"name=b", "bind=127.0.0.2", "tolerance=120s", "key-file="s + words[2]});
    muster::Node b = std::move(moved);
    EXPECT(muster_fd(b.get()) == b.fd());
    b.Join("127.0.0.1", kDeadline);
    b.Ready(kDeadline);
    EVENTUALLY(a.members().size() == 2 && a.members().doubt().empty());
    TagsAndServices(a, b);
    Events(a, b);
    EXPECT(ErrorOf([&] { a.ReplaceKey(words[3]); }).code == MUSTER_BUSY);
    b.ReplaceKey(words[3]);
    b.Away(1min);
    Await(a, "member.away");
    b.Away(0s);
  }
  EXPECT(Await(a, "member.left")->member->name == "b"s);

  a.Leave(kDeadline);
  Await(a, "self.stopped");
  EXPECT(a.Next(muster::Node::kForever) == nullptr);
  EXPECT(a.members().size() == 0 && !a.members().doubt().empty());
  EXPECT(ErrorOf([&] { a.counters(); }).code == MUSTER_STOPPED);
  EXPECT(ErrorOf([&] { a.retained(); }).cause == "member_stopped");
}
