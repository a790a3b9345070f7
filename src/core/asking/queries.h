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
#include "src/core/asking/query_port.h"
#include "src/core/asking/query_sender.h"
#include "src/core/asking/responder.h"
#include "src/core/guests/guests.h"

namespace muster::core::asking {

// Implements user queries (`muster query`). It dispatches messages about incoming queries to the
// Responder, and responses to the OpenQuery that awaits them. Outgoing queries take turns to send,
// so that they share one budget of datagrams. The owner must call Run() at the time that next()
// returns.
class Queries : public QueryPort {
 public:
  // Limits the fragments in flight, over all queries, to this many full batches (about 120 kB).
  static constexpr size_t kBatchesMax = 8;

  explicit Queries(const GuestTools& tools)
      : tools_(tools), mailer_(tools), responder_(tools, &mailer_) {}

  // ---- QueryPort ----
  absl::StatusOr<uint64_t> Begin(Query query) override;
  void Cancel(uint64_t id) override;
  void Answer(uint64_t id, QueryResult result) override { responder_.Answer(id, result); }
  QueryBytes bytes() const override;

  // Returns false if `body` is not a valid query message.
  bool OnPacket(const HostId& from, std::string_view body);
  // Returns when to call Run() next. Requests that are waiting to be sent count as due no earlier
  // than `pause_until`, but query timeouts are not postponed.
  TimePoint next(TimePoint pause_until) const;
  // Handles timeouts, and sends pending requests and fragments, up to about `room` datagrams.
  // Returns how much of `room` is left.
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
  QuerySender mailer_;
  Responder responder_;
  std::array<std::unique_ptr<OpenQuery>, kQueriesMax> lanes_;
  size_t open_ = 0;
  size_t turn_ = 0;  // the index in `lanes_` of the query that sends next
  uint64_t last_number_ = 0;
};

}  // namespace muster::core::asking
