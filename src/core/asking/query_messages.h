#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "src/core/asking/fragmented_payload.h"
#include "src/core/asking/query_port.h"
#include "src/core/common/query_report.h"

// The wire messages for queries. Their type tags (kKind) start at 3, because the messages in
// asking.h use the lower values. They are sent only to members that run 0.10.0 or later
// (wire::Level::kFourth). QUERIES.md shows the message flow.

namespace muster::core::asking {

// The header of every message, which identifies the query.
struct QueryRef {
  // The querying member has a fixed number of slots ("lanes"), each for one open query at a time.
  // `lane` identifies the slot, and `number` increases with each query. To detect duplicates, a
  // receiver therefore only needs to store the highest number of each lane.
  uint64_t lane = 0;
  uint64_t number = 0;
  // The send time, in microseconds since the query began, plus 1. The response echoes it, so that
  // the querying member can measure the round-trip time. It is 0 in messages that are not timed.
  uint64_t stamp = 0;

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(lane);
    f.Number(number);
    f.Number(stamp);
  }
};

// ---- Messages from the querying member ----

// Starts a query on the receiver. A repeated request polls for its progress.
struct Request {
  static constexpr uint8_t kKind = 3;
  QueryRef ref;
  // The start time of the agent process that is being queried. A restarted agent rejects the
  // request, because its previous process may already have run the query.
  uint64_t boot = 0;
  uint32_t left_ms = 0;
  FragmentedPayload::Head head = {};

  template <typename Fields>
  void Visit(Fields& f) {
    ref.Visit(f);
    f.Fixed(boot);
    f.Number(left_ms);
    f.Check(left_ms <= kQueryTimeMax.millis());
    head.Visit(f);
  }
};

// Requests the `missing` fragments of a response. If `missing` is empty, the querying member needs
// nothing more, and the queried member discards its stored response.
struct Fetch {
  static constexpr uint8_t kKind = 4;
  QueryRef ref;
  FragmentedPayload::Pieces missing = {};

  template <typename Fields>
  void Visit(Fields& f) {
    ref.Visit(f);
    missing.Visit(f);
  }
};

// ---- Messages from a queried member ----

// Tells the querying member why the response to its query is not available yet.
struct Progress {
  static constexpr uint8_t kKind = 5;
  // kRunning: the handler has not finished. kReceiving: fragments of the query are missing. kBusy:
  // the member has too many incoming queries. kOtherRun: Request::boot names another agent process.
  enum Stage : uint8_t { kRunning, kReceiving, kBusy, kOtherRun };
  QueryRef ref;
  uint8_t stage = kRunning;
  // For kReceiving: the query fragments that are still needed.
  FragmentedPayload::Pieces missing = {};

  template <typename Fields>
  void Visit(Fields& f) {
    ref.Visit(f);
    f.Number(stage);
    f.Check(stage <= kOtherRun);
    if (stage == kReceiving) missing.Visit(f);
  }
};

// Carries the result of the query handler, with the first fragment of the response.
struct Reply {
  static constexpr uint8_t kKind = 6;
  QueryRef ref;
  uint8_t status = 0;  // a QueryResult::Status: kAnswered, kFailed or kNoHandler
  uint32_t exit_code = 0;
  FragmentedPayload::Head head = {};

  template <typename Fields>
  void Visit(Fields& f) {
    ref.Visit(f);
    f.Number(status);
    f.Check(status <= static_cast<uint8_t>(QueryResult::Status::kNoHandler));
    f.Number(exit_code);
    head.Visit(f);
  }
};

// ---- Messages that are sent in both directions ----

// One fragment of a query or response. QueryRef::stamp is set only in the last fragment of a batch.
template <uint8_t Kind>
struct Piece {
  static constexpr uint8_t kKind = Kind;
  QueryRef ref;
  size_t index = 0;
  std::string_view bytes = {};

  template <typename Fields>
  void Visit(Fields& f) {
    ref.Visit(f);
    f.Number(index);
    f.Rest(bytes);
  }
};
using QueryPiece = Piece<7>;
using AnswerPiece = Piece<8>;

}  // namespace muster::core::asking
