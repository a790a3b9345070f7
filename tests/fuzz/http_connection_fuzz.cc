// HTTP over a real socket, with our server and our checks of the header. The first byte of the
// input says where the other bytes are cut. It must make no difference: otherwise a proxy and the
// agent could disagree about where a request ends.

#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/api/http/exchange.h"
#include "src/api/http/http_server.h"
#include "src/api/http/long_places.h"
#include "src/base/check.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::api {
namespace {

// After this many turns of the loop without a byte, the server waits for the client.
constexpr int kQuietTurns = 10;

class Server {
 public:
  Server() {
    MUSTER_CHECK(uv_loop_init(&loop_) == 0);
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    // The kernel chooses an address that is not in the file system.
    address_.ss_family = AF_UNIX;
    MUSTER_CHECK(bind(fd, reinterpret_cast<sockaddr*>(&address_), sizeof(sa_family_t)) == 0);
    MUSTER_CHECK(getsockname(fd, reinterpret_cast<sockaddr*>(&address_), &address_size_) == 0);
    MUSTER_CHECK(listen(fd, 16) == 0);
    auto server = HttpServer::Start(
        &loop_, fd, &limits_, &places_, [this](const std::shared_ptr<Exchange>& exchange) {
          const Request& request = exchange->request();
          handled_.push_back(request.method + " " + request.target + "\n" + request.host + "\n" +
                             request.accept + "\n" + request.body);
          exchange->Answer(Reply());
        });
    MUSTER_CHECK(server.ok());
    server_ = *std::move(server);
  }

  // Sends the pieces over a new connection. Returns the requests that the server has understood.
  std::vector<std::string> Send(const std::vector<std::string_view>& pieces) {
    handled_.clear();
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    MUSTER_CHECK(connect(fd, reinterpret_cast<sockaddr*>(&address_), address_size_) == 0);
    std::string answers;
    for (const std::string_view piece : pieces) {
      // Fails if the server has closed the connection.
      static_cast<void>(send(fd, piece.data(), piece.size(), MSG_NOSIGNAL));
      Run(fd, &answers);
    }
    close(fd);
    Run(-1, &answers);
    MUSTER_CHECK(answers.empty() || answers.starts_with("HTTP/1."));
    return handled_;
  }

 private:
  void Run(int fd, std::string* answers) {
    std::array<char, 4096> buffer;
    for (int quiet = 0; quiet < kQuietTurns; ++quiet) {
      uv_run(&loop_, UV_RUN_NOWAIT);
      const ssize_t size = fd < 0 ? 0 : recv(fd, buffer.data(), buffer.size(), MSG_DONTWAIT);
      if (size <= 0) continue;
      answers->append(buffer.data(), static_cast<size_t>(size));
      quiet = 0;
    }
  }

  uv_loop_t loop_;
  const Limits limits_;
  LongPlaces places_{&limits_};
  sockaddr_storage address_ = {};
  socklen_t address_size_ = sizeof address_;
  std::unique_ptr<HttpServer> server_;
  std::vector<std::string> handled_;
};

void Try(size_t cut, std::string_view bytes) {
  static Server& server = *new Server;
  cut = std::min(cut, bytes.size());
  const std::vector<std::string> whole = server.Send({bytes});
  MUSTER_CHECK(server.Send({bytes.substr(0, cut), bytes.substr(cut)}) == whole);
}

}  // namespace
}  // namespace muster::api

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 2) return 0;
  muster::api::Try(data[0], std::string_view(reinterpret_cast<const char*>(data) + 1, size - 1));
  return 0;
}
