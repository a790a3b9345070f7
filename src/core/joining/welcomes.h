#pragma once

#include <optional>
#include <vector>

#include "src/base/error.h"
#include "src/core/common/lists.h"
#include "src/core/common/streams.h"
#include "src/core/members/view.h"
#include "src/core/probing/prober.h"
#include "src/wire/message.h"

namespace muster::core {

// A door may advertise another address than the one that we have dialled. Its welcome waits here
// while that address is probed.
class Welcomes {
 public:
  struct Waiting {
    StreamId stream = 0;
    wire::StreamMessage answer;
    Error if_silent;
  };

  Welcomes(const View& view, const Streams& streams, Prober* prober)
      : view_(view), streams_(streams), prober_(*prober) {}

  // True: the answer waits for a probe of the kind kJoiner, whose request is `stream`.
  bool Hold(StreamId stream, const wire::StreamMessage& answer);
  // Call it when that probe or the stream ends.
  std::optional<Waiting> Take(StreamId id) { return TakeBy(waiting_, &Waiting::stream, id); }

 private:
  const View& view_;
  const Streams& streams_;
  Prober& prober_;
  std::vector<Waiting> waiting_;
};

}  // namespace muster::core
