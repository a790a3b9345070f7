#pragma once

#include <cstddef>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/lists.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// When members last answered a probe of ours, on any path, or a ping that we relayed. Votes tell it
// to the accuser (../judging/README.md, "Votes"). The size is limited: the oldest answer goes
// first, so members that we observe stay.
class LastAnswers {
 public:
  static constexpr size_t kMax = 64;

  void Note(TimePoint now, const HostId& id);
  // Zero if unknown.
  TimePoint Of(const HostId& id) const;
  void Forget(const HostId& id) { TakeBy(answers_, &Answer::id, id); }
  bool AreAllIn(const View& view) const { return view.HasAll(answers_, &Answer::id); }

 private:
  struct Answer {
    HostId id;
    TimePoint at;
  };
  std::vector<Answer> answers_;
};

// When this node last heard other members. This tells whether the node is cut off or its peers are
// silent (README.md, "Silence").
class Hearing : public Part {
 public:
  static constexpr Duration kLonelyAfter = Duration::Seconds(60);

  Hearing(Turn* turn, const View& view)
      : Part(turn), view_(view), messages_{turn->now}, signs_{turn->now} {}

  // A message came from `sender`. False: the sender is not a live member.
  bool OnMessage(const HostId& sender);
  // A peer admitted us, or sent its table.
  void OnWelcome();
  // The host stood still for that long and could hear nobody.
  void OnStall(Duration stall);
  // The table has changed.
  void OnChange();
  // Whether members of the last run are missed that the table does not have.
  void SetAwaiting(bool is_awaiting);
  bool is_awaiting() const { return is_awaiting_; }
  // We asked a member for an answer.
  void NoteProbe();
  // Something has come back, so others hear us.
  void NoteEcho() {
    no_echo_since_ = TimePoint::Never();
    last_echo_ = turn_.now;
  }
  TimePoint last_echo() const { return last_echo_; }
  TimePoint no_echo_since() const { return no_echo_since_; }
  bool IsMute() const {
    return !no_echo_since_.is_never() && turn_.now - no_echo_since_ >= turn_.options.tolerance;
  }
  // The host of a member refused a connection. So its agent does not run.
  void NoteRefusal(const HostId& id, const Address& address);

  // A member answered a probe of ours, or a ping that we relayed.
  void NoteAnswer(const HostId& id) {
    NoteEcho();
    if (view_.Has(id)) last_answers_.Note(turn_.now, id);
  }
  void Forget(const HostId& id) { last_answers_.Forget(id); }
  // Zero if unknown.
  TimePoint LastAnswerOf(const HostId& id) const { return last_answers_.Of(id); }

  TimePoint last_heard() const { return messages_.last; }
  // Whether at most one other member is up, or nobody was heard for long. Then there is nobody to
  // ask, and the fault may as well be ours.
  bool IsLonely() const { return view_.others_up() <= 1 || HasBeenLonelyFor(kLonelyAfter); }
  bool HasBeenLonelyFor(Duration span) const { return turn_.now - last_heard() >= span; }
  // Whether this other member might answer if our network worked.
  bool IsMissed(const MemberView& member) const;
  // Members are missed, and there was no sign of life for a tolerance.
  bool is_isolated() const { return is_isolated_; }
  TimePoint isolated_since() const { return Begin(signs_); }
  // Members are missed, and there was no sign of life in this run.
  bool awaits_first_sign() const { return misses_others_ && !has_had_sign_; }
  // Members are up or missed, and no message came for a tolerance. A refusal is no message.
  bool HearsNobody(TimePoint now) const {
    return (misses_others_ || has_others_up_) && now - last_heard() >= turn_.options.tolerance;
  }
  // Members are up, and no message came for a tolerance.
  bool is_deaf() const { return is_deaf_; }
  TimePoint deaf_since() const { return Begin(messages_); }

  // When to ask other members, because nobody was heard or has answered for a while.
  TimePoint ask_at() const;
  // False for the first question of a silence.
  bool TakeQuestion();
  // When to call the host again that refused last.
  TimePoint call_at() const;
  MemberView TakeCall();

  TimePoint next() const;
  void Run();
  void Check() const;

 private:
  struct Silence {
    TimePoint last;                        // when something was heard
    TimePoint asked = TimePoint::Never();  // the first probe since
  };
  TimePoint Begin(const Silence& silence) const;
  bool MissesOthers() const;
  TimePoint deaf_at() const;
  TimePoint isolated_at() const;
  TimePoint lasting_at() const;
  void EndWhatIsOver();

  const View& view_;
  LastAnswers last_answers_;
  Silence messages_;
  Silence signs_;                // messages and refusals
  std::vector<HostId> refused_;  // since the last message
  HostId last_refuser_;
  Address last_refusers_address_;
  TimePoint called_at_;
  TimePoint last_echo_;
  TimePoint no_echo_since_ = TimePoint::Never();
  TimePoint look_again_;  // input waited when the silence was long enough
  size_t silenced_ = 0;   // others that were up at the last message
  int questions_ = 0;     // asked in this silence
  bool has_others_up_ = false;
  bool is_awaiting_ = false;
  bool misses_others_ = false;
  bool has_had_sign_ = false;
  bool is_deaf_ = false;
  bool is_isolated_ = false;
};

}  // namespace muster::core
