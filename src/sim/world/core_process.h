#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/sim/world/member_process.h"

namespace muster::sim {

// The agent's own protocol as a simulated process: a plain core::Node. Its events for users stay in
// core::Effects::events(); the cluster maps their host ids to hosts.
class CoreProcess : public Process {
 public:
  // `pool` must outlive the process.
  CoreProcess(const core::Options& options, core::Identity identity, uint64_t seed, TimePoint now,
              core::RecordPool* pool, const core::NodeStart& start, std::vector<Address> seeds);

  // Runs this command when the process starts.
  void BeginWith(std::function<void()> command) { first_command_ = std::move(command); }

  core::Node& node() { return node_; }
  const core::Node& node() const { return node_; }

  // ---- Process ----
  void OnStart(TimePoint now, Outputs& out) override;
  void OnDatagram(TimePoint now, const Address& from, std::string_view bytes,
                  Outputs& out) override;
  void OnStreamOpened(TimePoint now, core::StreamId stream, const StreamPeer& peer,
                      Outputs& out) override;
  void OnStreamMessage(TimePoint now, core::StreamId stream, std::string_view message,
                       Outputs& out) override;
  void OnStreamEnded(TimePoint now, core::StreamId stream, core::StreamEnd end,
                     Outputs& out) override;
  void OnDeadline(TimePoint now, core::Backlog backlog, Outputs& out) override;
  void OnLeave(TimePoint now, Outputs& out) override;
  void OnLateSend(TimePoint sent_at, uint32_t tag) override;
  TimePoint NextDeadline() const override { return node_.NextDeadline(); }
  Standing StandingOf(int member, const HostId& id) const override;
  size_t UpCount() const override;
  size_t ViewCount() const override { return node_.members().up_count(); }
  uint64_t ViewHash() const override { return node_.members().view_cell().hash; }
  size_t QueueDepth() const override { return node_.queue_depth(); }
  uint64_t digest() const override { return node_.digest(); }
  void Check() const override { node_.Check(); }
  size_t DatagramBytesMax() const override;
  Duration StreamBudget() const override { return node_.options().stream_budget; }
  // One frame, its length included.
  size_t MessageSize(std::string_view bytes) const override;

 private:
  core::Node node_;
  std::vector<Address> seeds_;
  std::function<void()> first_command_;
};

}  // namespace muster::sim
