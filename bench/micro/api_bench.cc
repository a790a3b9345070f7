// What requests cost the loop of an agent whose members are as many, and have as many tags, as may
// be. The agent and its HTTP are real; the members are made up, and answer nothing but pings.
//
// `longest_turn_ms` is the figure to watch: the most CPU time between two looks at the sockets.

#include <benchmark/benchmark.h>
#include <malloc.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "src/api/client/client.h"
#include "src/api/offer/driver_backend.h"
#include "src/api/offer/parts.h"
#include "src/api/server.h"
#include "src/base/check.h"
#include "src/base/hash.h"
#include "src/runtime/driver.h"
#include "src/runtime/sockaddr.h"
#include "src/seal/cluster_key.h"
#include "src/seal/host_key.h"
#include "src/seal/stream_sealer.h"
#include "src/wire/codec.h"
#include "src/wire/limits.h"
#include "tests/unit/api/fake_history.h"
#include "tests/unit/api/fake_services.h"
#include "tests/unit/api/fake_user_events.h"

namespace muster::api {
namespace {

constexpr uint32_t kMembers = 20'000;
constexpr uint32_t kLoopback = 0x7f000001;
constexpr Duration kPatience = Duration::Seconds(600);

// Half of the members have one long tag, on which patterns take longest; the others have as many
// tags as may be, which take longest to write.
wire::Tags TagsOf(uint32_t n) {
  wire::Tags tags;
  if (n % 2 == 0) {
    std::string value;
    for (uint64_t i = 0; value.size() < wire::limits::kTagBytesMax - 1; ++i) {
      value += (Mix64(n * 1000 + i) & 1) == 0 ? 'a' : 'b';
    }
    return {{"k", value}};
  }
  constexpr size_t kEach = wire::limits::kTagBytesMax / wire::limits::kTagsMax;
  for (const char key : std::string_view("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdef")) {
    tags.emplace_back(std::string(1, key), std::string(kEach - 1, '"'));
  }
  return tags;
}

// All have one address, where the benchmark answers for them.
wire::Attributes AttributesOf(uint32_t n, const Address& address) {
  wire::Attributes attributes;
  attributes.name = "member-" + std::to_string(Mix64(n) % 1'000'000) + "-" + std::to_string(n);
  attributes.address = address;
  attributes.tags = TagsOf(n);
  attributes.boot = 1;
  attributes.tolerance_ms = 4000;
  return attributes;
}

// Member 1 opens streams, so it has a key.
const seal::HostKey& KeyOfMember1() {
  static const seal::HostKey key =
      seal::HostKey::FromSeed(seal::Secret(std::string(seal::kKeyBytes, 'k')));
  return key;
}

HostId IdOf(uint64_t n) { return n == 1 ? KeyOfMember1().id() : HostId{n + 1, Mix64(n)}; }

// A datastore that answers when it is told to.
class Rows : public Presence {
 public:
  Rows() { status_.state = store::PresenceStatus::State::kOk; }
  const store::PresenceStatus& status() const override { return status_; }
  void List(Listed listed) override { waiting_.push_back(std::move(listed)); }
  void Purge(const HostId&, Incarnation, Purged) override {}
  void Forget(const HostId&) override {}

  bool is_asked() const { return !waiting_.empty(); }
  void Answer(std::vector<store::PresenceRow> rows) {
    const Listed listed = std::move(waiting_.back());
    waiting_.pop_back();
    listed(std::move(rows));
  }

 private:
  store::PresenceStatus status_;
  std::vector<Listed> waiting_;
};

std::vector<store::PresenceRow> MakeRows() {
  std::vector<store::PresenceRow> rows(kMembers);
  for (uint32_t n = 0; n < kMembers; ++n) {
    rows[n].record.id = IdOf(n);
    rows[n].record.name = "member-" + std::to_string(n);
    rows[n].record.tags = TagsOf(n);
  }
  return rows;
}

class Agent {
 public:
  Agent() {
    uv_loop_init(&loop_);
    uv_async_init(&loop_, &wake_, [](uv_async_t*) {});
    uv_prepare_init(&loop_, &turn_);
    sockaddr_storage here = runtime::ToSockaddr(Address::V4(kLoopback, 0), false);
    socklen_t size = sizeof(here);
    MUSTER_CHECK(bind(members_fd_, reinterpret_cast<sockaddr*>(&here), size) == 0);
    getsockname(members_fd_, reinterpret_cast<sockaddr*>(&here), &size);
    members_at_ = runtime::FromSockaddr(reinterpret_cast<sockaddr*>(&here));
    uv_poll_init(&loop_, &members_, members_fd_);
    turn_.data = members_.data = this;
    uv_poll_start(&members_, UV_READABLE, [](uv_poll_t* handle, int, int) {
      static_cast<Agent*>(handle->data)->AnswerPing();
    });
    runtime::Driver::Config config;
    config.bind = Address::V4(kLoopback, 0);
    config.options = core::Options::For(core::Profile::kLan);
    config.options.batching = false;
    config.identity.id = IdOf(0);
    config.identity.attributes = AttributesOf(0, Address::V4(kLoopback, 0));
    config.log_events = false;
    driver_ = *runtime::Driver::Start(&loop_, std::move(config));
    Fill();
    MUSTER_CHECK(mkdtemp(folder_) != nullptr);
    backend_ =
        std::make_unique<DriverBackend>(driver_.get(), Parts{&user_events_, &history_, &services_});
    backend_->set_presence(&rows_);
    driver_->AddListener([this](TimePoint now, const core::Event& event) {
      backend_->events().Publish(now, event);
    });
    Server::Options options;
    options.backend = backend_.get();
    options.socket_path = std::string(folder_) + "/a.sock";
    server_ = *Server::Start(std::move(options));
  }
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;
  ~Agent() {
    server_->Close([this] { driver_->Close([this] { uv_stop(&loop_); }); });
    uv_run(&loop_, UV_RUN_DEFAULT);
    uv_close(reinterpret_cast<uv_handle_t*>(&wake_), nullptr);
    uv_close(reinterpret_cast<uv_handle_t*>(&turn_), nullptr);
    uv_close(reinterpret_cast<uv_handle_t*>(&members_), nullptr);
    uv_run(&loop_, UV_RUN_DEFAULT);
    server_.reset();
    driver_.reset();
    rmdir(folder_);
    MUSTER_CHECK(uv_loop_close(&loop_) == 0);
    close(members_fd_);
  }

  // Turns the loop while so many clients do the same, each in a thread of its own. Returns the
  // longest turn in milliseconds of CPU time, which other work on the machine does not change.
  double Serve(int clients, const std::function<void(Client&)>& client) {
    std::atomic<int> running = clients;
    std::vector<std::thread> threads;
    longest_ms_ = 0;
    last_ms_ = CpuMillis();
    uv_prepare_start(&turn_,
                     [](uv_prepare_t* handle) { static_cast<Agent*>(handle->data)->EndTurn(); });
    for (int i = 0; i < clients; ++i) {
      threads.emplace_back([&] {
        Client own = *Client::Create(server_->urls()[0]);
        client(own);
        --running;
        uv_async_send(&wake_);
      });
    }
    while (running > 0) uv_run(&loop_, UV_RUN_ONCE);
    EndTurn();
    for (std::thread& thread : threads) thread.join();
    uv_prepare_stop(&turn_);
    return longest_ms_;
  }
  runtime::Driver& driver() { return *driver_; }

 private:
  static double CpuMillis() {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) * 1e3 + static_cast<double>(time.tv_nsec) / 1e6;
  }

  void EndTurn() {
    longest_ms_ = std::max(longest_ms_, CpuMillis() - last_ms_);
    std::vector<store::PresenceRow> rows;
    if (rows_.is_asked()) rows = MakeRows();
    last_ms_ = CpuMillis();
    if (!rows.empty()) rows_.Answer(std::move(rows));
  }

  void Send(const wire::Packet& packet) {
    std::string datagram;
    codec_.EncodePacket(packet, {}, &datagram);
    const sockaddr_storage to = runtime::ToSockaddr(driver_->bound(), false);
    sendto(members_fd_, datagram.data(), datagram.size(), 0, reinterpret_cast<const sockaddr*>(&to),
           sizeof(sockaddr_in));
  }

  void AnswerPing() {
    char bytes[wire::limits::kDatagramBytesMax];
    const ssize_t size = recv(members_fd_, bytes, sizeof(bytes), MSG_DONTWAIT);
    wire::Packet ping;
    if (size <= 0 ||
        codec_.DecodePacket({bytes, static_cast<size_t>(size)}, &ping) != wire::Reject::kNone) {
      return;
    }
    if (ping.type != wire::PacketType::kPing) return;
    wire::Packet ack;
    ack.type = wire::PacketType::kAck;
    ack.sender = ping.target_prefix == IdOf(1).hi ? IdOf(1) : IdOf(ping.target_prefix - 1);
    ack.epoch = 1;
    ack.answers = ping.sequence;
    ack.view = driver_->node().members().view_cell();
    Send(ack);
  }

  wire::Update RecordOf(uint32_t n) const {
    wire::Update update;
    update.id = IdOf(n);
    update.incarnation = Incarnation::Of(1, 0);
    update.attributes = AttributesOf(n, members_at_);
    update.attributes_hash = wire::AttributesHash(*update.attributes);
    return update;
  }

  // Member 1 joins through the agent, and then sends its table.
  void Fill() {
    wire::StreamMessage message;
    message.type = wire::StreamType::kJoin;
    message.sender = IdOf(1);
    message.epoch = 1;
    message.boot = 1;
    message.cluster = "default";
    message.updates = {RecordOf(1)};
    std::string frames;
    Append(message, &frames);
    SendUntil(frames, 2);
    frames.clear();
    message.type = wire::StreamType::kSyncSummary;
    message.updates.clear();
    for (uint32_t n = 2; n < kMembers; ++n) {
      message.updates.push_back(RecordOf(n));
      message.last = n + 1 == kMembers;
      if (message.updates.size() < 50 && !message.last) continue;
      Append(message, &frames);
      message.updates.clear();
    }
    SendUntil(frames, kMembers);
  }

  void Append(const wire::StreamMessage& message, std::string* frames) {
    std::string frame;
    codec_.EncodeFrame(message, {}, &frame);
    *frames += frame;
  }

  // Sends over a new stream, and waits until the agent knows so many members.
  void SendUntil(std::string_view frames, size_t members) {
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_storage to = runtime::ToSockaddr(driver_->bound(), false);
    MUSTER_CHECK(connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof(sockaddr_in)) == 0);
    seal::StreamSealer sealer(seal::StreamSealer::Side::kOpener, {.host = &KeyOfMember1()});
    sealer.Write(frames);
    std::string output;
    size_t done = 0;  // of output
    while (driver_->node().members().size() < members) {
      char bytes[4096];
      const ssize_t got = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
      if (got > 0) {
        sealer.Append({bytes, static_cast<size_t>(got)});
        using Result = seal::StreamSealer::Result;
        std::string_view body;
        Result result = Result::kAgreed;
        while (result != Result::kNeedMore) {
          result = sealer.Next(&body);
          MUSTER_CHECK(result != Result::kJunk && result != Result::kWrongKey);
        }
      }
      if (done == output.size()) {
        output = sealer.TakeOutput();
        done = 0;
      }
      const ssize_t sent =
          send(fd, output.data() + done, output.size() - done, MSG_DONTWAIT | MSG_NOSIGNAL);
      if (sent > 0) done += static_cast<size_t>(sent);
      uv_run(&loop_, UV_RUN_NOWAIT);
    }
    close(fd);
  }

  uv_loop_t loop_;
  uv_async_t wake_;
  uv_prepare_t turn_;
  uv_poll_t members_;
  int members_fd_ = socket(AF_INET, SOCK_DGRAM, 0);
  Address members_at_;
  wire::Codec codec_{"default"};
  double last_ms_ = 0;
  double longest_ms_ = 0;
  char folder_[32] = "/tmp/muster-bench-XXXXXX";
  Rows rows_;
  FakeUserEvents user_events_;
  FakeHistory history_{&user_events_.later};
  FakeServices services_;
  std::unique_ptr<runtime::Driver> driver_;
  std::unique_ptr<DriverBackend> backend_;
  std::unique_ptr<Server> server_;
};

Agent& TheAgent() {
  static Agent agent;
  return agent;
}

// One request of each client, all at the same time.
void Call(benchmark::State& state, int clients, const char* method, const std::string& path) {
  std::atomic<double> status = 0;
  std::atomic<double> bytes = 0;
  double longest_ms = 0;
  for (auto _ : state) {
    const auto client = [&](Client& own) {
      const absl::StatusOr<Response> response = own.Call(method, path, "", kPatience);
      status = response.ok() ? response->status : 0;
      bytes = response.ok() ? static_cast<double>(response->body.size()) : 0;
    };
    longest_ms = std::max(longest_ms, TheAgent().Serve(clients, client));
  }
  state.counters["longest_turn_ms"] = longest_ms;
  state.counters["status"] = status.load();
  state.counters["bytes"] = bytes.load();
}

// Many small patterns, as a request has room for; and those that take longest on a tag.
std::string ManyPatterns() {
  std::string path = "/v1/members?limit=1";
  for (int i = 0; i < 40; ++i) path += "&tag=k=.*a.b" + std::to_string(i);
  return path;
}

#define CASE(name, clients, method, path) \
  BENCHMARK_CAPTURE(Call, name, clients, method, path)->Unit(benchmark::kMillisecond)->UseRealTime()

CASE(nothing, 1, "GET", "/v1/health/live");
CASE(all_members, 1, "GET", "/v1/members");
CASE(all_members_8_times, 8, "GET", "/v1/members");
CASE(one_page, 1, "GET", "/v1/members?limit=100");
CASE(worst_pattern, 1, "GET", "/v1/members?tag=k=[ab]*a[ab]{240}c");
CASE(many_patterns, 1, "GET", ManyPatterns());
CASE(one_member, 1, "GET", "/v1/members/nobody");
CASE(one_member_64_times, 64, "GET", "/v1/members/nobody");
CASE(status, 1, "GET", "/v1/status");
CASE(metrics, 1, "GET", "/metrics");
CASE(reachability, 1, "POST", "/v1/reachability?timeout=100ms");
CASE(datastore_rows, 1, "GET", "/v1/presence");

// The first line of an event stream holds all members.
void Hello(benchmark::State& state) {
  double longest_ms = 0;
  for (auto _ : state) {
    longest_ms = std::max(longest_ms, TheAgent().Serve(1, [](Client& own) {
      own.Stream("/v1/events", kPatience, [](std::string_view) { return false; }).IgnoreError();
    }));
  }
  state.counters["longest_turn_ms"] = longest_ms;
}
BENCHMARK(Hello)->Unit(benchmark::kMillisecond)->UseRealTime();

}  // namespace
}  // namespace muster::api

int main(int argc, char** argv) {
  mallopt(M_MMAP_THRESHOLD, 64 * 1024);  // as the agent does
  benchmark::Initialize(&argc, argv);
  muster::api::TheAgent();  // no case pays for its start
  benchmark::RunSpecifiedBenchmarks();
  return 0;
}
