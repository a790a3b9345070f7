#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "src/core/asking/fragmented_payload.h"
#include "src/core/asking/query_port.h"
#include "src/core/common/query_report.h"

// The wire messages for queries. Their kKind values continue those in asking.h. They are sent only
// to members of protocol level 4 or later. QUERIES.md shows the message flow.

namespace muster::core::asking {

// The header of every message, which identifies the query.
struct QueryRef {
  // A lane is a slot of the querying member. It holds one query at a time, and `number` increases
  // with each query, so that receivers can detect duplicates.
  uint64_t lane = 0;
  uint64_t number = 0;
  // The send time of a request, which the response echoes to measure the round-trip time. It is 0
  // in messages that neither need nor carry such an echo.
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
  uint64_t boot = 0;  // identifies the only agent process that may accept the query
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

// Requests fragments of a response. An empty set lets the receiver discard the response.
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

// Reports why the response is not available yet.
struct Progress {
  static constexpr uint8_t kKind = 5;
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

struct Reply {
  static constexpr uint8_t kKind = 6;
  QueryRef ref;
  uint8_t status = 0;  // QueryResult::Status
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
