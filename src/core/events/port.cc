#include "src/core/events/port.h"

#include <memory>
#include <utility>

#include "src/core/events/events.h"
#include "src/core/events/gated_events.h"
#include "src/core/events/unique_numbers.h"

namespace muster::core::events {

std::optional<bool> IsEpochBefore(uint64_t epoch, uint64_t boot) {
  return UniqueNumbers::IsBefore(epoch, boot);
}

Start StartForServices(const Options& options) {
  Start start;
  // No history is needed, only room for all members to send simultaneously.
  start.events_max = 8'192;
  start.bytes_max = size_t{4} * 1024 * 1024;
  // Members that have failed or left keep their values for a while, so allow for extra keys.
  start.keys_max = static_cast<size_t>(options.Scaled(60'000));
  start.retained_bytes_max = static_cast<size_t>(options.Scaled(int64_t{64} * 1024 * 1024));
  start.words = {"members with services", "restart this agent with a higher --max-members"};
  start.member_values = "services";
  start.only_values = true;
  return start;
}

GuestMaker MakeGuest(Start start, Port** port) {
  return [start = std::move(start), port](const GuestTools& tools) {
    const auto offer = [port](auto guest) -> std::unique_ptr<Guest> {
      *port = guest.get();
      return guest;
    };
    return start.confinement == nullptr ? offer(std::make_unique<Events>(tools, start))
                                        : offer(std::make_unique<GatedEvents>(tools, start));
  };
}

}  // namespace muster::core::events
