#include "src/runtime/checks/service_check.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/model/service_fields.h"
#include "src/runtime/checks/port_probe.h"
#include "src/runtime/sockaddr.h"
#include "tests/unit/runtime/loop.h"

namespace muster::runtime {
namespace {

// Accepts connections on 127.0.0.1, and sends each one the same bytes.
class Listener {
 public:
  Listener(Loop* loop, std::string answer) : loop_(*loop), answer_(std::move(answer)) {
    uv_tcp_init(loop_.get(), &socket_);
    socket_.data = this;
    const sockaddr_storage any = ToSockaddr(Address::V4(0x7f000001, 0), false);
    uv_tcp_bind(&socket_, reinterpret_cast<const sockaddr*>(&any), 0);
    EXPECT_EQ(
        uv_listen(reinterpret_cast<uv_stream_t*>(&socket_), 16,
                  [](uv_stream_t* socket, int) { static_cast<Listener*>(socket->data)->Accept(); }),
        0);
    sockaddr_storage bound{};
    int size = sizeof bound;
    uv_tcp_getsockname(&socket_, reinterpret_cast<sockaddr*>(&bound), &size);
    address = FromSockaddr(reinterpret_cast<const sockaddr*>(&bound));
  }
  ~Listener() {
    for (const auto& client : clients_) uv_close(reinterpret_cast<uv_handle_t*>(client.get()), {});
    bool closed = false;
    socket_.data = &closed;
    uv_close(reinterpret_cast<uv_handle_t*>(&socket_),
             [](uv_handle_t* handle) { *static_cast<bool*>(handle->data) = true; });
    EXPECT_TRUE(loop_.RunUntil([&] { return closed; }));
  }
  size_t connections() const { return clients_.size(); }

  Address address;

 private:
  void Accept() {
    auto* const client =
        reinterpret_cast<uv_stream_t*>(clients_.emplace_back(std::make_unique<uv_tcp_t>()).get());
    uv_tcp_init(loop_.get(), clients_.back().get());
    uv_accept(reinterpret_cast<uv_stream_t*>(&socket_), client);
    uv_buf_t bytes = uv_buf_init(answer_.data(), static_cast<unsigned>(answer_.size()));
    if (!answer_.empty()) uv_try_write(client, &bytes, 1);
  }

  Loop& loop_;
  std::string answer_;
  uv_tcp_t socket_;
  std::vector<std::unique_ptr<uv_tcp_t>> clients_;
};

// A port that nobody listens on.
Address FreePort(Loop* loop) { return Listener(loop, "").address; }

class ServiceCheckTest : public testing::Test {
 protected:
  ~ServiceCheckTest() override {
    if (check_ != nullptr) loop_.Close(*check_);
  }
  // `every` is also the timeout of a check. Without it, checks have the longest timeout, and follow
  // each other soon.
  void Start(const std::string& check, const Address& where,
             std::optional<Duration> every = std::nullopt) {
    const absl::StatusOr<CheckTarget> target = ParseCheck(check);
    ASSERT_TRUE(target.ok()) << target.status();
    results_.clear();
    check_ = std::make_unique<ServiceCheck>(loop_.get(), *target, where,
                                            every.value_or(Duration::Seconds(10)),
                                            [this, every](const CheckResult& result) {
                                              results_.push_back(result.reason);
                                              last_ = result;
                                              if (!every) check_->Hurry();
                                            });
    EXPECT_TRUE(results_.empty()) << "a result within the constructor";
  }
  // The next result. More may have come behind it.
  std::string Next() {
    const size_t before = results_.size();
    EXPECT_TRUE(loop_.RunUntil([&] { return results_.size() > before; }));
    return results_.size() > before ? results_[before] : "no result";
  }

  Loop loop_;
  std::vector<std::string> results_;
  CheckResult last_;
  std::unique_ptr<ServiceCheck> check_;
};

TEST_F(ServiceCheckTest, TcpNeedsAListener) {
  const Listener listener(&loop_, "");
  Start("tcp", listener.address);
  EXPECT_EQ(Next(), "");
  EXPECT_EQ(Next(), "") << "it is checked again";
  loop_.Close(*check_);
  check_.reset();
  Start("tcp", FreePort(&loop_));
  EXPECT_EQ(Next(), "connection refused");
  EXPECT_EQ(last_.kind, CheckResult::Kind::kRefused);
}

TEST_F(ServiceCheckTest, AServiceThatStartsLateIsFoundSoon) {
  const Address where = FreePort(&loop_);
  Start("tcp", where, Duration::Seconds(3600));
  EXPECT_EQ(Next(), "connection refused");
  EXPECT_EQ(Next(), "connection refused");
}

TEST_F(ServiceCheckTest, HttpWantsAGoodStatus) {
  for (const auto& [answer, problem] : std::vector<std::pair<std::string, std::string>>{
           {"HTTP/1.1 200 OK\r\n\r\n", ""},
           {"HTTP/1.0 302 Found\r\n\r\n", ""},
           {"HTTP/1.1 103 Early Hints\r\nLink: " + std::string(999, 'x') +
                "\r\n\r\nHTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n\r\n",
            ""},
           {"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 500 No\r\n\r\n", "HTTP status 500"},
           {"HTTP/1.1 404 Not Found\r\n\r\n", "HTTP status 404"},
           {"HTTP/1.1 503 Service Unavailable\r\n\r\n", "HTTP status 503"},
           {"220 mail.example.com ESMTP\r\n", "the answer is not HTTP"}}) {
    const Listener listener(&loop_, answer);
    Start("http:/health", listener.address);
    EXPECT_EQ(Next(), problem) << answer;
    loop_.Close(*check_);
    check_.reset();
  }
}

TEST_F(ServiceCheckTest, ACheckThatHangsHasFailedAndNeverOverlapsItself) {
  const Listener listener(&loop_, "");
  Start("http:/health", listener.address, Duration::Millis(1));
  // The next try can begin right after a result. So this looks after each turn of the loop.
  bool has_overlapped = false;
  EXPECT_TRUE(loop_.RunUntil([&] {
    has_overlapped |= listener.connections() > results_.size() + 1;
    return results_.size() >= 2 && listener.connections() >= 2;
  }));
  EXPECT_FALSE(has_overlapped);
  for (const std::string& result : results_) EXPECT_EQ(result, "no answer within 1.000s");
}

TEST_F(ServiceCheckTest, ACommandSaysItByItsExitCode) {
  char path[] = "/tmp/muster-check-XXXXXX";
  const std::string folder = mkdtemp(path);
  Start("exec:test -e " + folder + "/well || exit 3", Address());
  EXPECT_EQ(Next(), "the health check failed with exit code 3");
  std::ofstream(folder + "/well") << "x";
  EXPECT_TRUE(loop_.RunUntil([&] { return results_.back().empty(); })) << results_.back();
  std::filesystem::remove_all(folder);
}

TEST_F(ServiceCheckTest, AResultHasTheOutputBesideItsReason) {
  Start("exec:echo out; echo err >&2; exit 4", Address());
  EXPECT_EQ(Next(), "the health check failed with exit code 4");
  EXPECT_EQ(last_.kind, CheckResult::Kind::kExitCode);
  EXPECT_EQ(last_.number, 4);
  EXPECT_EQ(last_.output, "out\nerr\n");
}

TEST_F(ServiceCheckTest, OnlyThreeBadAnswersInARowCount) {
  char path[] = "/tmp/muster-check-XXXXXX";
  const std::string folder = mkdtemp(path);
  // Each run takes the next exit code.
  std::ofstream(folder + "/codes") << "0\n1\n2\n0\n3\n4\n5\n6\n0\n";
  Start("exec:cd " + folder + "; read code < codes; sed -i 1d codes; exit ${code:-0}", Address());
  EXPECT_TRUE(loop_.RunUntil([&] { return results_.size() >= 5; }));
  results_.resize(5);
  EXPECT_EQ(results_, (std::vector<std::string>{"", "", "the health check failed with exit code 5",
                                                "the health check failed with exit code 6", ""}));
  std::filesystem::remove_all(folder);
}

TEST_F(ServiceCheckTest, AClosedPortCountsAtOnceAndAHurriedCheckFindsIt) {
  CheckTarget target;
  target.failures = model::kFailuresMax;
  auto listener = std::make_unique<Listener>(&loop_, "");
  check_ = std::make_unique<ServiceCheck>(
      loop_.get(), target, listener->address, Duration::Seconds(3600),
      [this](const CheckResult& result) { results_.push_back(result.reason); });
  EXPECT_EQ(Next(), "");
  listener.reset();
  check_->Hurry();
  EXPECT_EQ(Next(), "connection refused");
}

TEST_F(ServiceCheckTest, ACommandThatHangsIsKilled) {
  Start("exec:sleep 1000", Address(), Duration::Millis(1));
  EXPECT_EQ(Next(), "the health check did not end within 1.000s and was killed");
}

// The process between the test and the command is what gets killed.
TEST(ExecCheckTest, ACommandThatHangsEndsAlsoWithoutItsChecker) {
  char path[] = "/tmp/muster-check-XXXXXX";
  const std::string folder = mkdtemp(path);
  const std::string fifo = folder + "/fifo";
  ASSERT_EQ(mkfifo(fifo.c_str(), 0600), 0);
  pollfd output = {open(fifo.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC), POLLIN, 0};
  const pid_t checker = fork();
  if (checker == 0) {
    uv_loop_t loop;
    uv_loop_init(&loop);
    const ServiceCheck check(&loop, *ParseCheck("exec:exec >" + fifo + "; echo; sleep 60; true"),
                             Address(), Duration::Millis(1), [](const CheckResult&) {});
    uv_run(&loop, UV_RUN_DEFAULT);
    _exit(0);
  }
  EXPECT_EQ(poll(&output, 1, 10'000), 1) << "it has not begun";
  kill(checker, SIGKILL);
  EXPECT_EQ(waitpid(checker, nullptr, 0), checker);
  char line = 0;
  EXPECT_EQ(read(output.fd, &line, 1), 1);
  EXPECT_EQ(poll(&output, 1, 10'000), 1) << "some process still has the file open";
  EXPECT_EQ(read(output.fd, &line, 1), 0);
  close(output.fd);
  std::filesystem::remove_all(folder);
}

TEST_F(ServiceCheckTest, CanBeClosedAtAnyTime) {
  const Listener listener(&loop_, "");
  for (const std::string check : {"tcp", "http:/", "https:/", "exec:sleep 1000"}) {
    Start(check, listener.address);
    loop_.Close(*check_);  // before it began
    check_.reset();
    Start(check, listener.address);
    uv_run(loop_.get(), UV_RUN_NOWAIT);
    const size_t before = results_.size();
    loop_.Close(*check_);  // while it works
    check_.reset();
    EXPECT_EQ(results_.size(), before) << check;
  }
  bool closed = false;
  ServiceCheck* own = nullptr;
  own = new ServiceCheck(loop_.get(), CheckTarget(), listener.address, Duration::Millis(1),
                         [&](const CheckResult&) {
                           own->Close([&] {
                             delete own;
                             closed = true;
                           });
                         });
  EXPECT_TRUE(loop_.RunUntil([&] { return closed; })) << "within a result";
}

// A loop that is late for one try lets that connection through.
TEST(PortProbeTest, TheServerDoesNotGetItsConnections) {
  Loop loop;
  const Listener listener(&loop, "");
  PortProbe probe;
  size_t well = 0;
  for (size_t tries = 1; tries <= 20; ++tries) {
    probe.Start(loop.get(), listener.address, "", Duration::Seconds(9),
                [&](const CheckResult& result) { well += result.is_well() ? 1 : 0; });
    ASSERT_TRUE(loop.RunUntil([&] { return well == tries; }));
  }
  EXPECT_LT(listener.connections(), 5u);
}

TEST(PortProbeTest, CanBeUsedAgain) {
  Loop loop;
  const Listener listener(&loop, "HTTP/1.1 204 No Content\r\n\r\n");
  PortProbe probe;
  probe.Stop();
  std::vector<std::string> results;
  const auto add = [&](const CheckResult& result) { results.push_back(result.reason); };
  probe.Start(loop.get(), listener.address, "", Duration::Seconds(9), add);
  probe.Stop();
  EXPECT_TRUE(loop.RunUntil([&] { return results.size() == 1; }));
  EXPECT_EQ(results.back(), "it was stopped");
  probe.Start(loop.get(), listener.address, "GET / HTTP/1.0\r\n\r\n", Duration::Seconds(9), add);
  EXPECT_TRUE(loop.RunUntil([&] { return results.size() == 2; }));
  EXPECT_EQ(results.back(), "HTTP status 204");
}

}  // namespace
}  // namespace muster::runtime
