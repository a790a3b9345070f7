#include "src/member/queries/path_check.h"

#include <memory>
#include <optional>
#include <utility>

namespace muster::member {
namespace {

using core::PingPath;

constexpr int kPings = 3;
// UDP pings are spaced, so that one short burst of loss does not drop them all.
constexpr Duration kUdpSpacing = Duration::Millis(200);
// Linux retransmits a lost SYN after 1 s. The TCP handshake, the hello and the ping take one round
// trip each.
constexpr Duration kTcpPatience = Duration::Millis(1500);
constexpr int64_t kTcpRoundTrips = 3;

// Kept alive by the callbacks of its outstanding pings and timers.
class PathCheck : public std::enable_shared_from_this<PathCheck> {
 public:
  PathCheck(PathCheckTools tools, const HostId& id, std::function<void(const PathsFound&)> done)
      : tools_(std::move(tools)), id_(id), done_(std::move(done)) {}

  void Start() {
    PingOverUdp(kPings);
    for (int i = 0; i < kPings; ++i) Ping(PingPath::kStream);
  }

 private:
  struct Path {
    int failures = 0;
    std::optional<bool> works;
  };

  void PingOverUdp(int pings) {
    if (udp_.works.has_value()) return;
    Ping(PingPath::kDatagram);
    if (pings == 1) return;
    tools_.after(kUdpSpacing, [self = shared_from_this(), pings] { self->PingOverUdp(pings - 1); });
  }

  void Ping(PingPath path) {
    const auto take = std::bind_front(&PathCheck::OnPinged, shared_from_this(), path);
    if (!tools_.ping(id_, path, take).ok()) take(false, Duration());
  }

  void OnPinged(PingPath over, bool is_answered, Duration rtt) {
    const bool is_tcp = over == PingPath::kStream;
    Path& path = is_tcp ? tcp_ : udp_;
    Path& other = is_tcp ? udp_ : tcp_;
    if (is_answered || ++path.failures == kPings) Decide(path, is_answered);
    if (!is_answered || other.works.has_value()) return;
    // This response bounds the round-trip time, so the other path can use a shorter timeout. A TCP
    // response has already taken longer than a UDP ping needs.
    tools_.after(is_tcp ? kUdpSpacing * kPings : kTcpPatience + rtt * kTcpRoundTrips,
                 [self = shared_from_this(), &other] { self->Decide(other, false); });
  }

  void Decide(Path& path, bool works) {
    if (path.works.has_value()) return;
    path.works = works;
    if (udp_.works.has_value() && tcp_.works.has_value()) {
      std::exchange(done_, nullptr)({*udp_.works, *tcp_.works});
    }
  }

  const PathCheckTools tools_;
  const HostId id_;
  std::function<void(const PathsFound&)> done_;
  Path udp_;
  Path tcp_;
};

}  // namespace

void CheckPaths(PathCheckTools tools, const HostId& id,
                std::function<void(const PathsFound&)> done) {
  std::make_shared<PathCheck>(std::move(tools), id, std::move(done))->Start();
}

}  // namespace muster::member
