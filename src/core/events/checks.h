#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/token_bucket.h"
#include "src/core/common/turn.h"
#include "src/core/events/catch_up.h"
#include "src/core/events/mailer.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/retained.h"
#include "src/core/events/roster.h"
#include "src/core/events/transfer.h"
#include "src/core/events/tree_walk.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// Compares our marks with those of other members. Without this, nobody would miss the last event of
// a sender.
//
//   2 and 6 hop times after news   the new marks and the digest go to one fixed member each
//   every ping and ack             has the digest
//   the digests differ             we ask for the marks whose sums differ, a list at a time
//   ... in a large cluster         we walk down a tree of sums, or fetch all values (SCALE.md)
class Checks {
 public:
  static constexpr int kHopsUntilFirst = 2;
  static constexpr int kHopsUntilSecond = 6;
  // Under constant traffic digests always differ, because some events are on their way.
  static constexpr int kHopsBetweenAsks = 5;
  static constexpr Duration kPause = Duration::Seconds(1);  // if an answer had nothing new
  static constexpr Duration kForgottenWithin = Duration::Seconds(2 * 3600);  // after kMemory
  // Under constant traffic, lists would cost more than the events. So after each pair of them comes
  // a rest, for so long a mark. Digests still find what is missing.
  static constexpr Duration kRestPerMark = Duration::Millis(250);

  // With more members or marks than this, the tree takes fewer bytes.
  static constexpr size_t kFewMembers = 64;
  static constexpr size_t kFewMarks = 1024;
  static constexpr int64_t kListsPerSecond = 80;  // without news; about 100 kB

  // `only_values`: as in Start.
  Checks(const GuestTools& tools, Mailer* mailer, Roster* roster, const MarkTable& marks,
         const Retained& retained, bool only_values)
      : tools_(tools),
        turn_(tools.turn),
        mailer_(*mailer),
        roster_(*roster),
        marks_(marks),
        retained_(retained),
        catch_up_(tools.turn, tools.view, !only_values),
        walk_(tools.turn, mailer, marks),
        transfer_(tools, marks, retained),
        only_values_(only_values) {}

  // The mark of this subject has changed.
  void OnNews(const HostId& subject);
  // Puts the digest into pings.
  void ShowDigest() { tools_.ShowDigest(marks_.digest()); }
  void OnDigest(const Source& source, uint32_t theirs);
  // `is_news`: we lack something in the list.
  void OnMarks(const Source& source, const MarkList& list, bool is_news);
  void OnAsk(const Source& source, const Ask& ask);
  void OnTreeAsk(const Source& source, const TreeAsk& ask);
  void OnMember(const HostId& id) { catch_up_.OnMember(id); }
  // False: its marks must not be pulled.
  bool OnTreeAnswer(const Source& source, const TreeAnswer& answer);
  // False: the stream ends. `values` gets those that the frame has brought.
  bool OnFrame(StreamId stream, std::string_view body, std::vector<UserEventRef>* values);
  Proof proof() const { return catch_up_.proof(); }

  TimePoint next() const {
    return std::min({check_at_, ask_at(), catch_up_.complete_at(), walk_.next(), transfer_.next()});
  }
  void Run();

 private:
  TimePoint FirstCheck() const {
    return std::max(turn_.now + mailer_.hop_time() * kHopsUntilFirst, rests_until_);
  }
  bool is_busy() const { return walk_.is_active() || transfer_.is_active(); }
  TimePoint ask_at() const { return is_busy() ? TimePoint::Never() : catch_up_.ask_at(); }
  void SendAsk(const HostId& peer, const Address& to);
  void OnSums(const HostId& peer, std::span<const uint32_t> sums);
  void Audit(const std::vector<Mark>& marks, bool is_last);
  // A member does not hear of a value that it cannot read. It would pull it again and again.
  bool IsHidden(const Mark& mark, const HostId& reader) const;

  GuestTools tools_;
  Turn& turn_;
  Mailer& mailer_;
  Roster& roster_;
  const MarkTable& marks_;
  const Retained& retained_;
  CatchUp catch_up_;
  TreeWalk walk_;
  Transfer transfer_;
  const bool only_values_;
  TokenBucket lists_{kListsPerSecond, kListsPerSecond, turn_.now};
  std::vector<HostId> news_;  // subjects, newest last; at most kMarksMax
  size_t told_ = 0;           // of news_, in the first check
  TimePoint check_at_ = TimePoint::Never();
  bool is_second_ = false;  // the next check
  TimePoint rests_until_;
  TimePoint next_ask_;
  uint64_t asked_until_ = 0;  // where the next list begins
};

}  // namespace muster::core::events
