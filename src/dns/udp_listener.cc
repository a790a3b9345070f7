#include "src/dns/udp_listener.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <array>

#include "src/dns/packet.h"

namespace muster::dns {
namespace {

constexpr size_t kBatchSize = 16;  // datagrams in one system call

mmsghdr MessageOf(sockaddr_in6* peer, socklen_t peer_size, iovec* bytes) {
  mmsghdr message = {};
  message.msg_hdr.msg_name = peer;
  message.msg_hdr.msg_namelen = peer_size;
  message.msg_hdr.msg_iov = bytes;
  message.msg_hdr.msg_iovlen = 1;
  return message;
}

}  // namespace

// The buffers are not initialized, so their pages take no memory until a large response needs them.
struct UdpListener::Batch {
  std::array<sockaddr_in6, kBatchSize> peers;
  std::array<mmsghdr, kBatchSize> queries;
  std::array<mmsghdr, kBatchSize> answers;
  std::array<iovec, kBatchSize> query_places;
  std::array<iovec, kBatchSize> answer_places;
  // The extra byte lets the zone detect an oversized query.
  std::array<std::array<uint8_t, kMaxQuery + 1>, kBatchSize> query_bytes;
  std::array<uint8_t, 2 * kMaxMessage> answer_bytes;
};

UdpListener::UdpListener(uv_loop_t* loop, Zone* zone)
    : loop_(loop), zone_(zone), batch_(std::make_unique_for_overwrite<Batch>()) {}

UdpListener::~UdpListener() = default;

absl::Status UdpListener::Open(Address* address, int taken_over) {
  absl::Status status = socket_.Listen(loop_, this, Transport::kUdp, address, taken_over);
  SetPaused(is_paused_);
  return status;
}

void UdpListener::SetPaused(bool is_paused) {
  is_paused_ = is_paused;
  socket_.Watch(is_paused ? 0 : UV_READABLE, [](uv_poll_t* poll, int status, int) {
    auto* const self = static_cast<UdpListener*>(poll->data);
    if (status < 0) self->SetPaused(false);  // libuv has stopped watching; reading clears the error
    self->OnReadable();
  });
}

void UdpListener::OnReadable() {
  const uint64_t work_limit = zone_->work() + kWorkPerTurn;
  for (size_t done = 0; done < kDatagramsPerTurn && zone_->work() < work_limit;
       done += kBatchSize) {
    if (AnswerBatch() < kBatchSize) return;
  }
}

size_t UdpListener::AnswerBatch() {
  Batch& batch = *batch_;
  for (size_t i = 0; i < kBatchSize; ++i) {
    batch.query_places[i] = {batch.query_bytes[i].data(), batch.query_bytes[i].size()};
    batch.queries[i] = MessageOf(&batch.peers[i], sizeof(sockaddr_in6), &batch.query_places[i]);
  }
  const int received = recvmmsg(fd(), batch.queries.data(), kBatchSize, MSG_DONTWAIT, nullptr);
  if (received <= 0) return 0;
  size_t count = 0;
  size_t used = 0;
  for (size_t i = 0; i < static_cast<size_t>(received); ++i) {
    if (used > kMaxMessage) {
      Send(count);
      count = used = 0;
    }
    const mmsghdr& query = batch.queries[i];
    uint8_t* const out = batch.answer_bytes.data() + used;
    const size_t size =
        zone_->Respond({batch.query_bytes[i].data(), query.msg_len}, Transport::kUdp, out);
    if (size == 0) continue;
    batch.answer_places[count] = {out, size};
    batch.answers[count] =
        MessageOf(&batch.peers[i], query.msg_hdr.msg_namelen, &batch.answer_places[count]);
    ++count;
    used += size;
  }
  Send(count);
  return static_cast<size_t>(received);
}

void UdpListener::Send(size_t count) {
  for (size_t next = 0; next < count;) {
    const int sent =
        sendmmsg(fd(), &batch_->answers[next], static_cast<unsigned>(count - next), MSG_DONTWAIT);
    next += sent > 0 ? static_cast<size_t>(sent) : 1;  // skip a failed send; that client will retry
  }
}

}  // namespace muster::dns
