#include "src/runtime/stand_in.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/socket.h>

#include <utility>

#include "src/base/check.h"
#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

seal::DatagramSealer::Identity PreviousRunOf(const core::Identity& identity) {
  MUSTER_CHECK(sodium_init() >= 0);
  uint64_t run = 0;
  randombytes_buf(&run, sizeof run);
  return {identity.cluster, identity.id, identity.epoch - 1, run};
}

}  // namespace

[[gnu::cold]] StandIn::StandIn(int udp, const core::Identity& identity,
                               const seal::Credentials& credentials, uint64_t limit_ms)
    : keys_(credentials.keys == nullptr ? seal::KeyRing() : credentials.keys->Copy()),
      sealer_({&keys_, nullptr, credentials.encryption}, PreviousRunOf(identity),
              &seal::StrongCipher()),
      codec_(identity.cluster) {
  ack_.type = wire::PacketType::kAck;
  ack_.sender = identity.id;
  ack_.epoch = identity.epoch - 1;

  sockaddr_storage local{};
  socklen_t size = sizeof local;
  if (getsockname(udp, reinterpret_cast<sockaddr*>(&local), &size) != 0) return;
  const Address bound = FromSockaddr(reinterpret_cast<const sockaddr*>(&local));
  if (bound.is_unspecified()) udp_.set_source(identity.attributes.address);
  has_loop_ = uv_loop_init(&loop_) == 0;
  const int copy = has_loop_ ? fcntl(udp, F_DUPFD_CLOEXEC, 0) : -1;
  if (copy < 0 || !udp_.Open(&loop_, bound, copy).ok()) return;

  const auto on_packet = [this](const Address& from, std::string_view bytes) {
    if (!Answer(from, bytes) && held_.size() < kHeldMax)
      held_.push_back({from, std::string(bytes)});
  };
  const auto on_stop = [](uv_async_t* async) { uv_stop(async->loop); };
  const auto run = [](void* loop) { uv_run(static_cast<uv_loop_t*>(loop), UV_RUN_DEFAULT); };
  limit_.Start(limit_ms, [this] { udp_.Close(); });
  if (!udp_.StartReading(on_packet, nullptr).ok() ||
      stop_.Open(this, uv_async_init, &loop_, on_stop) != 0 ||
      uv_thread_create(&thread_.emplace(), run, &loop_) != 0) {
    thread_.reset();
  }
}

bool StandIn::Answer(const Address& from, std::string_view bytes) {
  const seal::DatagramSealer::Opened opened = sealer_.Open(from, bytes);
  const bool is_our_ping = opened.reject == wire::Reject::kNone &&
                           codec_.DecodePacket(opened.datagram, &ping_) == wire::Reject::kNone &&
                           ping_.type == wire::PacketType::kPing && ping_.sender != ack_.sender &&
                           (ping_.target_prefix == 0 || ping_.target_prefix == ack_.sender.hi);
  if (!is_our_ping) return false;
  ack_.answers = ping_.sequence;
  ack_.for_run = ping_.from_run;
  encoded_.clear();
  // No sender is verified here, so prevent amplification: the ack must not be larger than the ping.
  if (codec_.EncodePacket(ack_, "", &encoded_) > opened.datagram.size()) return false;
  const seal::DatagramSealer::Outgoing outgoing = sealer_.Seal(from, ping_.sender.hi, encoded_);
  udp_.Send(from, outgoing.bytes, 0);
  return true;
}

void StandIn::Stop() {
  if (!std::exchange(has_loop_, false)) return;
  if (thread_) {
    uv_async_send(stop_.get());
    uv_thread_join(&*thread_);
  }
  udp_.Close();
  limit_.Close();
  stop_.Close();
  uv_run(&loop_, UV_RUN_DEFAULT);
  uv_loop_close(&loop_);
}

std::vector<StandIn::Datagram> StandIn::Finish() {
  Stop();
  return std::move(held_);
}

}  // namespace muster::runtime
