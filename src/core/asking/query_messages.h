#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "src/core/asking/parcel.h"
#include "src/core/asking/query_port.h"
#include "src/core/common/query_report.h"

// The messages of queries. Their kinds go on from those in asking.h. Only members of level 4 get
// them. QUERIES.md shows their order.

namespace muster::core::asking {

// Stands at the beginning of each message.
struct QueryRef {
  // The asking member has one query at a time in each of its lanes, with rising numbers.
  uint64_t lane = 0;
  uint64_t number = 0;
  // The asking member sets it in what needs a response, and the response repeats it. Others have 0.
  uint64_t stamp = 0;

  template <typename Fields>
  void Visit(Fields& f) {
    f.Fixed(lane);
    f.Number(number);
    f.Number(stamp);
  }
};

// ---- From the asking member ----

// "Take this query." If it comes again: "how far are you?"
struct Request {
  static constexpr uint8_t kKind = 3;
  QueryRef ref;
  uint64_t boot = 0;  // of the only run that may take it
  uint32_t left_ms = 0;
  Parcel::Head head = {};

  template <typename Fields>
  void Visit(Fields& f) {
    ref.Visit(f);
    f.Fixed(boot);
    f.Number(left_ms);
    f.Check(left_ms <= kQueryTimeMax.millis());
    head.Visit(f);
  }
};

// "Send me some of these pieces of your answer." Without pieces: "I need it no more."
struct Fetch {
  static constexpr uint8_t kKind = 4;
  QueryRef ref;
  Parcel::Pieces missing = {};

  template <typename Fields>
  void Visit(Fields& f) {
    ref.Visit(f);
    missing.Visit(f);
  }
};

// ---- From a member that is asked ----

// "I have no answer yet."
struct Progress {
  static constexpr uint8_t kKind = 5;
  enum Stage : uint8_t { kRunning, kReceiving, kBusy, kOtherRun };
  QueryRef ref;
  uint8_t stage = kRunning;
  Parcel::Pieces missing = {};  // kReceiving: of the query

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
  Parcel::Head head = {};

  template <typename Fields>
  void Visit(Fields& f) {
    ref.Visit(f);
    f.Number(status);
    f.Check(status <= static_cast<uint8_t>(QueryResult::Status::kNoHandler));
    f.Number(exit_code);
    head.Visit(f);
  }
};

// ---- In both directions ----

// Only the last one of a batch has a stamp.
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
