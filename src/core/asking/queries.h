#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/asking/open_query.h"
#include "src/core/asking/query_mailer.h"
#include "src/core/asking/query_port.h"
#include "src/core/asking/responder.h"
#include "src/core/guests/guests.h"

namespace muster::core::asking {

// The queries of users: passes each message to its part, and lets the own queries send in turn.
class Queries : public QueryPort {
 public:
  // Full batches under way, of all queries together: about 120 kB. Short ones count by their
  // pieces.
  static constexpr size_t kBatchesMax = 8;

  explicit Queries(const GuestTools& tools)
      : tools_(tools), mailer_(tools), responder_(tools, &mailer_) {}

  // ---- QueryPort ----
  absl::StatusOr<uint64_t> Begin(Query query) override;
  void Cancel(uint64_t id) override;
  void Answer(uint64_t id, QueryResult result) override { responder_.Answer(id, result); }
  QueryBytes bytes() const override;

  // False: it is no valid message of queries.
  bool OnPacket(const HostId& from, std::string_view body);
  // Nothing is sent before `pause_until`.
  TimePoint next(TimePoint pause_until) const;
  // Sends about `room` datagrams at most, and returns what is left of it.
  size_t Run(size_t room);
  void Check() const;

 private:
  template <typename Message>
  bool PassRequest(const HostId& from, std::string_view body);
  template <typename Message>
  bool PassResponse(const HostId& from, std::string_view body);
  size_t Send(size_t room);
  bool has_room_for_batch() const;

  GuestTools tools_;
  QueryMailer mailer_;
  Responder responder_;
  std::array<std::unique_ptr<OpenQuery>, kQueriesMax> lanes_;
  size_t open_ = 0;
  size_t turn_ = 0;  // the lane that sends next
  uint64_t last_number_ = 0;
};

}  // namespace muster::core::asking
