#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/core/network/best_link.h"

namespace muster::core {

// Finds out what is wrong with this host's network while the host still takes part: no datagram
// gets through, or only some members can reach it (README.md, "Broken links").
class Links : public Part {
 public:
  // Members that are asked when one answer from anybody would be enough.
  static constexpr size_t kAskedAtOnce = 16;

  Links(Turn* turn, const View& view, BestLink* best, Probes* probes)
      : Part(turn), view_(view), best_(*best), probes_(*probes) {}

  // A member answered a probe of ours.
  void OnAnswer(const Flight& flight, AnswerPath path);
  void OnChange(const Change& change);
  // Probes some random members in the next Run.
  void LookAround() { look_at_ = turn_.now; }
  // What this host should say of itself: bits of wire::Note.
  uint32_t notes() const;

  TimePoint next() const { return std::min(ask_at_, look_at_); }
  void Run();
  void Check() const;

 private:
  // A member that answers, but not to datagrams of ours.
  struct Broken {
    HostId id;
    int answers = 0;  // in a row that came by a relay or over TCP
    int asked = 0;    // datagrams since, all without an answer
  };
  void OnDatagram(const HostId& id);
  void OnTcpAlone(const MemberView& member);
  bool HasPeerWithUdp() const;
  // `asked`: counts only links that have left so many further datagrams without an answer.
  bool HasBrokenLinks(int asked) const;
  void Ask(const MemberView& member);
  void AskBroken(Duration every);

  const View& view_;
  BestLink& best_;
  Probes& probes_;
  std::vector<Broken> broken_;
  int tcp_alone_ = 0;   // answers in a row that came over TCP; counts back while lacks_udp_
  TimePoint asked_at_;  // when many members were asked by datagram
  bool lacks_udp_ = false;
  bool is_partly_reachable_ = false;
  TimePoint look_at_ = TimePoint::Never();
  TimePoint ask_at_ = TimePoint::Never();
};

}  // namespace muster::core
